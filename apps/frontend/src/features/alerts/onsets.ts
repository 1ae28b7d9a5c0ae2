/** A problem's onset is the time when this server first saw it. It's an alert's `since`, and a restart resets it. */
export class Onsets {
  #times = new Map<string, number>()

  /** Returns when each of the current problems began, in ms since 1970, and forgets those that have ended. */
  observe(problems: readonly string[], now: number): ReadonlyMap<string, number> {
    // A clock that was set back must not postpone an alert.
    this.#times = new Map(problems.map(problem => [problem, Math.min(this.#times.get(problem) ?? now, now)]))
    return this.#times
  }

  has(problem: string): boolean {
    return this.#times.has(problem)
  }
}
