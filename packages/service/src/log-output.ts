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
  /** What a full pipe hasn't taken of the last write. It goes before the queue. */
  #unwritten: Buffer = Buffer.alloc(0)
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
    let bytes = this.#take(Number.POSITIVE_INFINITY)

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
    const bytes = this.#take(this.#unwritten.length > 0 ? 0 : maxLinesPerWrite)
    this.#isWriting = bytes.length > 0
    if (!this.#isWriting) return

    write(this.#fd, bytes, (error, writtenCount) => {
      if (isPipeFull(error)) {
        this.#unwritten = bytes
        setTimeout(() => this.#writeNext(), retryDelayMs)
        return
      }

      if (error === null) this.#unwritten = bytes.subarray(writtenCount)
      this.#writeNext()
    })
  }

  /** Removes and returns the unwritten bytes, followed by up to `lineCount` queued lines. */
  #take(lineCount: number): Buffer {
    const bytes = Buffer.concat([this.#unwritten, ...this.#queue.splice(0, lineCount)])
    this.#unwritten = Buffer.alloc(0)
    return bytes
  }
}

function isPipeFull(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | null)?.code === 'EAGAIN'
}

function sleepSync(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}
