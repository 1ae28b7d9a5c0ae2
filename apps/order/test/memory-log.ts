import { newestFormat } from '@bazaar/client'
import { BazaarError, encodeLogLine, LineCursor } from '@bazaar/contract'
import type { Leadership, LogStatus, ReplicatedLog } from '../src/log/replicated-log.ts'

/** A log of one member in memory. A test can hold commits back and take leadership away. */
export class MemoryLog implements ReplicatedLog {
  readonly isDatabaseBacked = false
  leadership: Leadership = { isLeader: false, leader: null, term: 0 }
  isWritable = true
  maxSupportedFormat = newestFormat
  appliedIndex = 0
  /** Commits and barriers wait while this is true. */
  isPaused = false
  readonly #lines: string[] = []
  #waiting: { until: number; resolve: () => void; reject: (error: Error) => void }[] = []
  onCommitted: (lines: LineCursor) => void = () => {}
  onLeadershipChange: (leadership: Leadership) => void = () => {}

  /** What was proposed, as it stands in the log. */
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

  /** Another one leads; what was not committed is lost. */
  stepDown(): void {
    this.#lines.length = this.appliedIndex
    this.leadership = { isLeader: false, leader: 'order-2', term: this.leadership.term + 1 }
    for (const { reject } of this.#waiting.splice(0)) reject(new BazaarError('NOT_LEADER', 'deposed', 'order-2'))
    this.onLeadershipChange(this.leadership)
  }

  async propose(facts: readonly string[]): Promise<number> {
    const first = this.#lines.length + 1
    for (const fact of facts) this.#append(fact)
    await this.#applied(this.#lines.length)
    return first
  }

  readBarrier(): Promise<void> {
    return this.#applied(this.#lines.length)
  }

  resume(): void {
    this.isPaused = false
    this.#commit()
  }

  getBatchEnd(from: number, to: number): number {
    return Math.min(to, from + 399)
  }

  readLines(from: number, to: number): Buffer {
    return Buffer.from(this.#lines.slice(from - 1, to).join(''), 'latin1')
  }

  #append(fact: string | null): void {
    this.#lines.push(encodeLogLine(this.#lines.length + 1, this.leadership.term, fact))
    queueMicrotask(() => this.#commit())
  }

  #applied(until: number): Promise<void> {
    if (!this.leadership.isLeader) return Promise.reject(new BazaarError('NOT_LEADER', 'not me', null))
    return new Promise((resolve, reject) => {
      this.#waiting.push({ until, resolve, reject })
      queueMicrotask(() => this.#commit())
    })
  }

  #commit(): void {
    if (this.isPaused) return

    const from = this.appliedIndex
    this.appliedIndex = this.#lines.length
    const lines = this.#lines.slice(from).join('')
    if (lines !== '') this.onCommitted(new LineCursor(Buffer.from(lines, 'latin1')))
    const waiting = this.#waiting
    this.#waiting = waiting.filter(({ until }) => until > this.appliedIndex)

    for (const { until, resolve } of waiting) {
      if (until <= this.appliedIndex) resolve()
    }
  }
}
