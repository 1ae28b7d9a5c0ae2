/** Runs an async function one call at a time. Everyone who asks during a call shares the next call, so no result is stale. */
export class CoalescedCall<Result> {
  readonly #call: () => Promise<Result>
  #current: Promise<unknown> = Promise.resolve()
  #next: Promise<Result> | null = null

  constructor(call: () => Promise<Result>) {
    this.#call = call
  }

  run(): Promise<Result> {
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

/** Returns a function that runs async steps one after the other, in the order of the calls. A failed step stops no later step. */
export function createSerialQueue(): <Result>(step: () => Promise<Result>) => Promise<Result> {
  let last: Promise<unknown> = Promise.resolve()
  return step => {
    const result = last.then(step)
    last = result.catch(() => {})
    return result
  }
}
