export interface PendingRequest<Result> {
  readonly resolve: (result: Result) => void
  readonly reject: (error: Error) => void
}

interface PendingProposal {
  readonly request: PendingRequest<number>
  readonly firstIndex: number
  readonly lastIndex: number
}

interface PendingRead {
  readonly request: PendingRequest<void>
  /** The entry that must be applied before the read can proceed. Null until leadership is confirmed. */
  index: number | null
}

/** The pending calls to `propose` and `readBarrier`. Each resolves once the entries it's waiting for are applied. */
export class PendingRequests {
  /** The proposals whose entries are in the leader's log, oldest first. */
  readonly #proposals: PendingProposal[] = []
  readonly #reads = new Map<number, PendingRead>()
  #lastReadId = 0

  addProposal(request: PendingRequest<number>, firstIndex: number, lastIndex: number): void {
    this.#proposals.push({ request, firstIndex, lastIndex })
  }

  /** Returns the new read's ID. */
  addRead(request: PendingRequest<void>): number {
    this.#lastReadId++
    this.#reads.set(this.#lastReadId, { request, index: null })
    return this.#lastReadId
  }

  confirmRead(id: number, index: number): void {
    const read = this.#reads.get(id)
    if (read !== undefined) read.index = index
  }

  /** Resolves the requests that were waiting for entries up to `appliedIndex`. This is when an order is confirmed. */
  resolveUpTo(appliedIndex: number): void {
    while (this.#proposals.length > 0) {
      const oldest = this.#proposals[0] as PendingProposal
      if (oldest.lastIndex > appliedIndex) break
      this.#proposals.shift()
      oldest.request.resolve(oldest.firstIndex)
    }

    for (const [id, { request, index }] of this.#reads) {
      if (index === null || index > appliedIndex) continue
      this.#reads.delete(id)
      request.resolve()
    }
  }

  rejectRead(id: number, error: Error): void {
    this.#reads.get(id)?.request.reject(error)
    this.#reads.delete(id)
  }

  /** Rejects everything because this replica is no longer the leader. The next leader may still commit the entries. */
  rejectAll(error: Error): void {
    for (const { request } of this.#proposals) request.reject(error)
    this.#proposals.length = 0

    for (const { request } of this.#reads.values()) request.reject(error)
    this.#reads.clear()
  }
}
