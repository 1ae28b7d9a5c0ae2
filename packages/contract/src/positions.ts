/** A jump in the event ids after a restore from a backup: the log entry `index` gets the id `position`. */
export interface PositionStep {
  readonly index: number
  readonly position: number
  /** Set if `restore --since` caused the jump: orders that were finished before this day were dropped from the log. */
  readonly since?: string
}

/**
 * Maps log indexes to positions, the event ids that clients see. The two are equal until the shop is restored from a backup.
 * After a restore, positions jump ahead, so that new events never reuse ids that clients have already seen.
 */
export class Positions {
  readonly steps: PositionStep[]

  constructor(steps: readonly PositionStep[] = []) {
    this.steps = [...steps]
  }

  step({ index, position, since }: PositionStep): void {
    if (since !== undefined || position !== this.of(index)) this.steps.push({ index, position, ...(since && { since }) })
  }

  /** The day of `restore --since`: orders finished before it were dropped. Undefined if the shop has all its orders. */
  get since(): string | undefined {
    return this.steps.findLast(({ since }) => since)?.since
  }

  of(index: number): number {
    const step = this.steps.findLast(step => step.index <= index)
    return step === undefined ? index : step.position + index - step.index
  }

  /** The index of the last log entry whose position is at most `position`. */
  indexAt(position: number): number {
    const at = this.steps.findLastIndex(step => step.position <= position)
    const step = this.steps[at]
    const index = step === undefined ? position : step.index + position - step.position
    return Math.min(index, (this.steps[at + 1]?.index ?? Number.POSITIVE_INFINITY) - 1)
  }

  /** True if a log entry has this position, or will get it. False if the entry with this position was lost in a restore. */
  has(position: number): boolean {
    return this.of(this.indexAt(position)) === position
  }
}
