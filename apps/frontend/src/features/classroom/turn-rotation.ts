/** How long a student has to kill a replica before the turn passes on. */
const turnDurationMs = 20_000

/** Decides whose turn it is in the challenge, in which students take turns killing a replica. */
export class TurnRotation {
  /** The customer number of the student who had the latest turn. Null if nobody was connected then. */
  #lastStudent: number | null = null
  #turnStartedAtMs = 0

  /**
   * Returns the student whose turn it is now, or null if nobody is connected. The turn moves on when the current
   * student has used it (`currentStudent` is null), has left, or has run out of time.
   */
  advance(currentStudent: number | null, connectedStudents: readonly number[]): number | null {
    const isConnected = currentStudent !== null && connectedStudents.includes(currentStudent)
    const hasTimeLeft = performance.now() - this.#turnStartedAtMs < turnDurationMs
    if (isConnected && hasTimeLeft) return currentStudent

    const students = connectedStudents.toSorted((a, b) => a - b)
    const nextStudent = students.find(student => student > (this.#lastStudent ?? 0))
    this.#lastStudent = nextStudent ?? students[0] ?? null
    this.#turnStartedAtMs = performance.now()
    return this.#lastStudent
  }
}
