import { readFileSync, writeFileSync } from 'node:fs'
import { type Alert, dayMs } from '@bazaar/contract'

/**
 * How much running time has to pass before a clock that jumped, or a new server's, is trusted. Until then, no customers
 * are erased automatically, and no unused images or queued emails expire. Sign-in links and reservations still do.
 */
const waitAfterJumpMs = dayMs

/** A shorter gap is a correction, or a night asleep or off. Nothing tells a longer one apart from a jump. */
const maxGapMs = dayMs

const checkIntervalMs = 10_000
const saveIntervalMs = 60_000

interface ClockState {
  /** The last time that the clock showed. */
  seenAt: number
  /** The running time that is left until the clock is trusted. */
  waitMs: number
  /** The time that the clock showed before the jump that caused the wait. */
  jumpedFrom: number | null
}

export interface ClockGuardDeps {
  /** Keeps the state across restarts. Each server has its own, as it has its own clock. */
  readonly path: string
  readonly wallClock: () => number
  /** Doesn't change when the clock is set. */
  readonly getUptimeMs: () => number
}

/** Notices when this server's clock jumps ahead, so that nothing is deleted for an age that it doesn't have. */
export class ClockGuard {
  readonly #deps: ClockGuardDeps
  readonly #state: ClockState
  #uptimeMs: number
  #savedAt = 0

  constructor(deps: ClockGuardDeps) {
    this.#deps = deps
    this.#uptimeMs = deps.getUptimeMs()

    // A new or restored shop has no earlier time to compare with, so it waits too, but without an alert.
    this.#state = readState(deps.path) ?? { seenAt: deps.wallClock(), waitMs: waitAfterJumpMs, jumpedFrom: null }
    this.#check()
  }

  /** Ask right before deleting by age, with no `await` between this and reading the time. */
  isTrusted(): boolean {
    this.#check()
    return this.#state.waitMs === 0
  }

  listAlerts(): Alert[] {
    if (this.isTrusted() || this.#state.jumpedFrom === null) return []

    const since = new Date(this.#state.jumpedFrom).toISOString()
    const message =
      'The server’s clock jumped ahead, or the shop was off for more than a day. Check the server’s date and time. ' +
      'Old customer data and unused images aren’t deleted until the shop has run for 24 hours.'
    return [{ kind: 'clock-jumped', since, message }]
  }

  /** Keeps the file current until `signal` aborts. */
  start(signal: AbortSignal): void {
    const timer = setInterval(() => {
      if (Math.abs(this.#deps.wallClock() - this.#savedAt) >= saveIntervalMs) this.#save()
    }, checkIntervalMs).unref()

    signal.addEventListener('abort', () => {
      clearInterval(timer)
      this.#save()
    })
  }

  #check(): void {
    const state = this.#state
    const now = this.#deps.wallClock()
    const uptimeMs = this.#deps.getUptimeMs()
    const elapsedMs = uptimeMs - this.#uptimeMs

    state.waitMs = Math.max(0, state.waitMs - Math.max(0, elapsedMs))
    if (state.waitMs === 0) state.jumpedFrom = null

    if (now - state.seenAt - elapsedMs > maxGapMs) {
      state.waitMs = waitAfterJumpMs
      state.jumpedFrom ??= state.seenAt
    }

    state.seenAt = now
    this.#uptimeMs = uptimeMs
  }

  #save(): void {
    this.#check()
    this.#savedAt = this.#state.seenAt

    try {
      writeFileSync(this.#deps.path, JSON.stringify(this.#state), { mode: 0o600 })
    } catch {
      // An old or damaged file only makes the next run wait longer.
    }
  }
}

function readState(path: string): ClockState | null {
  try {
    const { seenAt, waitMs, jumpedFrom } = JSON.parse(readFileSync(path, 'utf8'))
    return [seenAt, waitMs, jumpedFrom ?? 0].every(Number.isFinite) ? { seenAt, waitMs, jumpedFrom } : null
  } catch {
    return null
  }
}
