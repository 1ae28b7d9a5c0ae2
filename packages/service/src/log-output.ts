import { write, writeSync } from 'node:fs'

/** How many lines may wait for a stalled reader. Further lines are dropped, so that they can't use up the memory. */
const maxQueuedLines = 100_000

const maxLinesPerWrite = 100

/** How long to wait before writing to a full pipe again. */
const retryDelayMs = 20

/** How long an exiting process waits for a stalled reader to take its last lines. */
const maxFlushMs = 10_000

/**
 * Writes log lines in the background, so that a stalled reader doesn't block requests. Lines that can't be written are
 * dropped. Pino's own destination retries them forever at exit, so a process whose supervisor has died would never end.
 */
export class LogOutput {
  readonly #fd: number
  readonly #queue: Buffer[] = []
  #isWriting = false

  constructor(fd: number) {
    this.#fd = fd
  }

  write(line: string): void {
    if (this.#queue.length >= maxQueuedLines) return

    this.#queue.push(Buffer.from(line))
    if (!this.#isWriting) this.#writeNext()
  }

  /** Blocks until the queued lines are written, or can't be. Pino calls this after a fatal error. */
  flushSync(): void {
    const deadlineMs = performance.now() + maxFlushMs
    let bytes = Buffer.concat(this.#queue.splice(0))

    while (bytes.length > 0 && performance.now() < deadlineMs) {
      try {
        bytes = bytes.subarray(writeSync(this.#fd, bytes))
      } catch (error) {
        if (!isPipeFull(error)) return
        sleepSync(retryDelayMs)
      }
    }
  }

  #writeNext(): void {
    this.#isWriting = this.#queue.length > 0
    if (!this.#isWriting) return

    const bytes = Buffer.concat(this.#queue.splice(0, maxLinesPerWrite))
    write(this.#fd, bytes, (error, writtenCount) => {
      if (isPipeFull(error)) {
        this.#queue.unshift(bytes)
        setTimeout(() => this.#writeNext(), retryDelayMs)
        return
      }

      if (error === null && writtenCount < bytes.length) this.#queue.unshift(bytes.subarray(writtenCount))
      this.#writeNext()
    })
  }
}

function isPipeFull(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | null)?.code === 'EAGAIN'
}

function sleepSync(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}
