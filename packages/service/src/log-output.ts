import { writeSync } from 'node:fs'

/** How many lines may wait for a stalled reader, so that they can't use up the memory. */
const maxQueuedLines = 100_000

/** How many lines a full queue drops at once. Dropping them one by one would move the whole queue for each new line. */
const linesPerDrop = 1000

const maxLinesPerWrite = 100

/** How long to wait before writing to a full pipe again. */
const retryDelayMs = 20

/** How long an exiting process waits for a stalled reader to take its last lines. */
const maxFlushMs = 10_000

/** Pino's number for the level `warn`. */
const warnLevel = 40

/**
 * Writes each of pino's lines at once, so that no write is in flight when the process dies. While the pipe is full, the
 * lines wait in a queue, so that a stalled reader doesn't block requests. A full queue drops its oldest lines, because
 * the newest ones explain a crash, and a warning marks the gap.
 *
 * That takes a non-blocking pipe or socket, as the supervisor and systemd give a service. A stalled terminal blocks it.
 *
 * Lines that fail for another reason are dropped. Pino's own destination retries them forever at exit, so a process
 * whose supervisor has died would never end.
 */
export class LogOutput {
  readonly #fd: number
  readonly #queue: Buffer[] = []
  /** What a full pipe hasn't taken of the last write. It goes before the gap and the queue. */
  #unwritten: Buffer = Buffer.alloc(0)
  #gap: Gap | null = null
  #isWaitingToRetry = false

  constructor(fd: number) {
    this.#fd = fd
  }

  write(line: string): void {
    if (this.#queue.length >= maxQueuedLines) this.#dropOldestLines()

    this.#queue.push(Buffer.from(line))
    if (!this.#isWaitingToRetry) this.#writeOrRetryLater()
  }

  /** Blocks until the queued lines are written, or can't be. Pino calls this after a fatal error. */
  flushSync(): void {
    const deadlineMs = performance.now() + maxFlushMs
    while (!this.#writeUntilFull() && performance.now() < deadlineMs) sleepSync(retryDelayMs)

    // The process flushes again when it exits, and mustn't wait for the same lines twice.
    this.#queue.length = 0
    this.#unwritten = Buffer.alloc(0)
    this.#gap = null
  }

  #dropOldestLines(): void {
    const dropped = this.#queue.splice(0, linesPerDrop)
    const lineCount = (this.#gap?.lineCount ?? 0) + dropped.length
    this.#gap = { lineCount, lastLine: dropped.at(-1) as Buffer }
  }

  #writeOrRetryLater(): void {
    this.#isWaitingToRetry = !this.#writeUntilFull()
    if (this.#isWaitingToRetry) setTimeout(() => this.#writeOrRetryLater(), retryDelayMs)
  }

  /** Writes as much as the pipe takes. Returns whether nothing is left to write. */
  #writeUntilFull(): boolean {
    while (this.#unwritten.length > 0 || this.#queue.length > 0) {
      if (this.#unwritten.length === 0) this.#unwritten = this.#takeNextLines()

      try {
        this.#unwritten = this.#unwritten.subarray(writeSync(this.#fd, this.#unwritten))
      } catch (error) {
        if (isPipeFull(error)) return false
        this.#unwritten = Buffer.alloc(0)
      }
    }

    return true
  }

  #takeNextLines(): Buffer {
    const lines = this.#queue.splice(0, maxLinesPerWrite)
    if (this.#gap !== null) lines.unshift(formatGapWarning(this.#gap))
    this.#gap = null

    return Buffer.concat(lines)
  }
}

/** The lines that were dropped from the front of the queue. */
interface Gap {
  lineCount: number
  lastLine: Buffer
}

/** The warning has the time of the last dropped line, so that it stays in place when logs are sorted by time. */
function formatGapWarning({ lineCount, lastLine }: Gap): Buffer {
  const { time, name } = JSON.parse(lastLine.toString())
  const msg = `dropped ${lineCount} log lines that weren't read in time`
  return Buffer.from(`${JSON.stringify({ level: warnLevel, time, name, msg })}\n`)
}

function isPipeFull(error: unknown): boolean {
  return (error as NodeJS.ErrnoException | null)?.code === 'EAGAIN'
}

function sleepSync(ms: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms)
}
