/** Merges concurrent calls of a function into one. Callers never join a running call, which may be stale, but share the next. */
export class SharedCall<Result> {
  readonly #call: () => Promise<Result>
  #current: Promise<unknown> = Promise.resolve()
  #next: Promise<Result> | null = null

  constructor(call: () => Promise<Result>) {
    this.#call = call
  }

  result(): Promise<Result> {
    this.#next ??= this.#after(this.#current)
    return this.#next
  }

  async #after(current: Promise<unknown>): Promise<Result> {
    await current.catch(() => {})
    this.#next = null
    const result = this.#call()
    this.#current = result
    return result
  }
}
