/** Runs an async function one call at a time. Everyone who asks during a call shares the next call, so no result is stale. */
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
