/** The wall-clock time at the start of a run, in ms since 1970. */
const startMs = Date.UTC(2030, 0)

/** Each machine's wall clock, which timestamps orders. People can set it, so it may be wrong and jump either way. */
export class WallClocks {
  readonly #now: () => number
  /** For each adjusted clock, how far ahead it is, and when it was last set, in ms since the start of the run. */
  readonly #adjustments = new Map<string, { readonly aheadMs: number; readonly at: number }>()

  /** `now` is the time since the start of the run, in ms. */
  constructor(now: () => number) {
    this.#now = now
  }

  /** Returns a machine's time as `Date.now` would. Without a machine, returns the true time. */
  now(machine?: string): number {
    const aheadMs = machine === undefined ? 0 : (this.#adjustments.get(machine)?.aheadMs ?? 0)
    return Math.floor(startMs + this.#now() + aheadMs)
  }

  /** Returns when a machine's clock was last set, in ms since the start of the run, or 0 if it never was. */
  lastAdjustedAt(machine: string): number {
    return this.#adjustments.get(machine)?.at ?? 0
  }

  /** Sets a machine's clock forward or back. */
  adjust(machine: string, byMs: number): void {
    this.#adjustments.set(machine, { aheadMs: (this.#adjustments.get(machine)?.aheadMs ?? 0) + byMs, at: this.#now() })
  }
}
