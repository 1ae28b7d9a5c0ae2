/** What the clocks on the walls show when a run begins, in ms since 1970. */
const startMs = Date.UTC(2030, 0)

/** The clock on each machine's wall, that orders are stamped with. People set it, so it may be wrong, and jump either way. */
export class WallClocks {
  readonly #now: () => number
  /** How far each clock is ahead that was set, and when it was, in ms since the start of the run. */
  readonly #set = new Map<string, { readonly aheadMs: number; readonly at: number }>()

  /** `now` is the time since the start of the run, in ms. */
  constructor(now: () => number) {
    this.#now = now
  }

  /** In whole ms since 1970, as `Date.now` has it; without a machine's name the right time. */
  now(machine?: string): number {
    const aheadMs = machine === undefined ? 0 : (this.#set.get(machine)?.aheadMs ?? 0)
    return Math.floor(startMs + this.#now() + aheadMs)
  }

  /** When a machine's clock was last set, in ms since the start of the run; 0 is never. */
  lastAdjustedAt(machine: string): number {
    return this.#set.get(machine)?.at ?? 0
  }

  /** Sets a machine's clock forwards, or back. */
  adjust(machine: string, byMs: number): void {
    this.#set.set(machine, { aheadMs: (this.#set.get(machine)?.aheadMs ?? 0) + byMs, at: this.#now() })
  }
}
