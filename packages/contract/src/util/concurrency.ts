/**
 * Runs an async function one call at a time. All callers that arrive during a call share the next one, so nobody gets a
 * result that was computed before they arrived.
 */
export class CoalescedCall<Result> {
  readonly #call: () => Promise<Result>
  #current: Promise<unknown> = Promise.resolve()
  #next: Promise<Result> | null = null

  constructor(call: () => Promise<Result>) {
    this.#call = call
  }

  run(): Promise<Result> {
    this.#next ??= this.#runAfter(this.#current)
    return this.#next
  }

  async #runAfter(current: Promise<unknown>): Promise<Result> {
    await current.catch(() => {})
    this.#next = null
    const result = this.#call()
    this.#current = result

    return result
  }
}

/** Returns a function that runs async tasks one at a time, in call order. A failed task doesn't block later ones. */
export function createSerialQueue(): <Result>(task: () => Promise<Result>) => Promise<Result> {
  let tail: Promise<unknown> = Promise.resolve()
  return task => {
    const result = tail.then(task)
    tail = result.catch(() => {})
    return result
  }
}
