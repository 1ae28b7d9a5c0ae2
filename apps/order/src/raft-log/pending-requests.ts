export interface PendingRequest<Result> {
  readonly resolve: (answer: Result) => void
  readonly reject: (error: Error) => void
}

/** The pending calls of `propose` and `barrier`. Each call resolves once the log entries that it waits for are applied. */
export class PendingRequests {
  /** The proposals whose entries are in the leader's log, oldest first, each with the index of its first and its last entry. */
  readonly #proposals: { caller: PendingRequest<number>; first: number; last: number }[] = []
  /** Pending reads by id. Each waits until entry `index` is applied; `index` is Infinity until the leader is confirmed. */
  readonly #reads = new Map<number, { caller: PendingRequest<void>; index: number }>()
  #lastReadId = 0

  addProposal(caller: PendingRequest<number>, first: number, last: number): void {
    this.#proposals.push({ caller, first, last })
  }

  addRead(caller: PendingRequest<void>): number {
    this.#reads.set(++this.#lastReadId, { caller, index: Number.POSITIVE_INFINITY })
    return this.#lastReadId
  }

  confirmRead(id: number, index: number): void {
    const read = this.#reads.get(id)
    if (read !== undefined) read.index = index
  }

  /** Answers all callers that wait for entries up to this index. This is the moment at which an order is confirmed. */
  resolveUpTo(appliedIndex: number): void {
    for (let [next] = this.#proposals; next !== undefined && next.last <= appliedIndex; [next] = this.#proposals) {
      this.#proposals.shift()
      next.caller.resolve(next.first)
    }

    for (const [id, { caller, index }] of this.#reads) {
      if (index > appliedIndex) continue
      this.#reads.delete(id)
      caller.resolve()
    }
  }

  rejectRead(id: number, error: Error): void {
    this.#reads.get(id)?.caller.reject(error)
    this.#reads.delete(id)
  }

  /** Refuses all callers, because this replica no longer leads. The next leader may still commit their entries. */
  rejectAll(error: Error): void {
    for (const { caller } of [...this.#proposals.splice(0), ...this.#reads.values()]) caller.reject(error)
    this.#reads.clear()
  }
}
