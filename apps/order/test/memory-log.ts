import { newestFormat } from '@bazaar/client'
import { BazaarError, encodeLogLine, LineCursor } from '@bazaar/contract'
import type { Leadership, LogStatus, ReplicatedLog } from '../src/log/replicated-log.ts'

/** The term of the first leader. It's far from the small numbers that tests use for indexes and orders. */
export const firstTerm = 41

/** Few enough that most reads need several batches. */
const linesPerBatch = 5

/** An in-memory log with a single member. A test can delay commits and take leadership away. */
export class MemoryLog implements ReplicatedLog {
  readonly isDatabaseBacked = false
  leadership: Leadership = { isLeader: false, leader: null, term: firstTerm - 1 }
  isWritable = true
  maxSupportedFormat = newestFormat
  readonly assumedFormats = {}
  readonly duties = []
  appliedIndex = 0
  readonly knownCommitIndex = 0
  /** Commits and barriers wait while this is true. */
  isPaused = false
  readonly #lines: string[] = []
  #isReadingBatch = false
  #lastBatch: Buffer | null = null
  #waiters: { index: number; resolve: () => void; reject: (error: Error) => void }[] = []
  onCommitted: (lines: LineCursor) => void = () => {}
  onLeadershipChange: (leadership: Leadership) => void = () => {}

  /** The proposed entries, as log lines. */
  get proposedLines(): readonly string[] {
    return this.#lines
  }

  get status(): LogStatus {
    const role = this.leadership.isLeader ? 'leader' : 'follower'
    return { role, lastIndex: this.#lines.length, commitIndex: this.appliedIndex }
  }

  async start(): Promise<void> {}

  async stop(): Promise<void> {}

  becomeLeader(): void {
    this.leadership = { isLeader: true, leader: 'order-1', term: this.leadership.term + 1 }
    this.#append(null)
    this.onLeadershipChange(this.leadership)
  }

  /** Makes another replica the leader. Uncommitted entries are lost. */
  stepDown(): void {
    this.#lines.length = this.appliedIndex
    this.leadership = { isLeader: false, leader: 'order-2', term: this.leadership.term + 1 }
    for (const { reject } of this.#waiters.splice(0)) reject(new BazaarError('NOT_LEADER', 'deposed', 'order-2'))
    this.onLeadershipChange(this.leadership)
  }

  async propose(payloads: readonly string[]): Promise<number> {
    const firstIndex = this.#lines.length + 1
    for (const payload of payloads) this.#append(payload)
    await this.#waitUntilApplied(this.#lines.length)
    return firstIndex
  }

  readBarrier(): Promise<void> {
    return this.#waitUntilApplied(this.#lines.length)
  }

  resume(): void {
    this.isPaused = false
    this.#commit()
  }

  getBatchEnd(from: number, to: number): number {
    this.#isReadingBatch = true
    return Math.min(to, from + linesPerBatch - 1)
  }

  /** A batch that was sized with `getBatchEnd` is overwritten by the next read, as in a log that reuses its buffer. */
  readLines(from: number, to: number): Buffer {
    const lines = Buffer.from(this.#lines.slice(from - 1, to).join(''), 'latin1')
    this.#lastBatch?.fill('#')
    this.#lastBatch = this.#isReadingBatch ? lines : null
    this.#isReadingBatch = false
    return lines
  }

  #append(payload: string | null): void {
    this.#lines.push(encodeLogLine(this.#lines.length + 1, this.leadership.term, payload))
    queueMicrotask(() => this.#commit())
  }

  #waitUntilApplied(index: number): Promise<void> {
    if (!this.leadership.isLeader) return Promise.reject(new BazaarError('NOT_LEADER', 'not the leader', null))
    return new Promise((resolve, reject) => {
      this.#waiters.push({ index, resolve, reject })
      queueMicrotask(() => this.#commit())
    })
  }

  #commit(): void {
    if (this.isPaused) return

    const from = this.appliedIndex
    this.appliedIndex = this.#lines.length
    const lines = this.#lines.slice(from).join('')
    if (lines !== '') this.onCommitted(new LineCursor(Buffer.from(lines, 'latin1')))

    const waiters = this.#waiters
    this.#waiters = waiters.filter(({ index }) => index > this.appliedIndex)
    for (const { index, resolve } of waiters) {
      if (index <= this.appliedIndex) resolve()
    }
  }
}
