/** Thrown when the system breaks an invariant. The message begins with the invariant's name. */
export class Violation extends Error {
  override readonly name = 'Violation'
}

/** Checks every commit (I5) and election (I6) during a run, and keeps the committed log for the final checks. */
export class SafetyMonitor {
  readonly #lines: string[] = []
  readonly #leaderByTerm = new Map<number, string>()
  /** The first violation of the run. */
  violation: Violation | null = null
  /** Called when the first replica commits a line, before it applies the line. */
  onNewCommit: (line: string) => void = () => {}

  /** The committed log, line by line. */
  get lines(): readonly string[] {
    return this.#lines
  }

  /** Records that a replica has committed this line at `index`. */
  recordCommit(replica: string, index: number, line: string): void {
    const committed = this.#lines[index - 1]
    if (committed === undefined && index === this.#lines.length + 1) {
      this.#lines.push(line)
      this.onNewCommit(line)
    } else if (committed !== line) {
      this.reportViolation(
        `I5: ${replica} committed ${line.trim()} at index ${index}, others ${committed?.trim() ?? 'nothing yet'}`,
      )
    }
  }

  recordLeader(replica: string, term: number): void {
    const existingLeader = this.#leaderByTerm.get(term)
    if (existingLeader === undefined) this.#leaderByTerm.set(term, replica)
    else if (existingLeader !== replica)
      this.reportViolation(`I6: ${replica} and ${existingLeader} both lead in term ${term}`)
  }

  reportViolation(message: string): void {
    this.violation ??= new Violation(message)
  }
}
