import { type Clock, sleep } from '@bazaar/contract'
import { isDiskFull } from '@bazaar/service'

const retryDelayMs = 200

interface DiskFullRetrierDeps {
  readonly clock: Clock
  readonly isStopped: () => boolean
  /** Called after every retry that finds the disk still full. */
  readonly onFull: () => void
  /** Called once no write is waiting anymore. */
  readonly onWritable: () => void
}

/** Retries writes while the disk is full. Until they succeed, a replica can't store orders, entries or votes. */
export class DiskFullRetrier {
  readonly #deps: DiskFullRetrierDeps
  #waitingCount = 0

  constructor(deps: DiskFullRetrierDeps) {
    this.#deps = deps
  }

  get isFull(): boolean {
    return this.#waitingCount > 0
  }

  /**
   * Runs `write`, and retries it for as long as the disk is full. If `write` is synchronous and succeeds at once, its
   * result is returned directly instead of as a promise.
   */
  run<T>(write: () => T | Promise<T>): T | Promise<T> {
    try {
      const result = write()
      return result instanceof Promise ? result.catch(error => this.#retry(write, error)) : result
    } catch (error) {
      return this.#retry(write, error)
    }
  }

  async #retry<T>(write: () => T | Promise<T>, firstError: unknown): Promise<T> {
    const { clock, isStopped, onFull, onWritable } = this.#deps
    let lastError = firstError
    this.#waitingCount++

    while (isDiskFull(lastError) && !isStopped()) {
      await sleep(clock, retryDelayMs)
      try {
        const result = await write()
        if (--this.#waitingCount === 0) onWritable()
        return result
      } catch (error) {
        lastError = error
        if (isDiskFull(error)) onFull()
      }
    }

    throw lastError
  }
}
