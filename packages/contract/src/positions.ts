/** A jump in the positions: the log entry `index` has the position `position`, and later entries count on from there. */
export interface PositionStep {
  readonly index: number
  readonly position: number
  /** The day before which finished orders were put away, if that caused the jump. */
  readonly since?: string
}

/**
 * Gives each log entry a position, which readers of events get as the id of an event. Until the shop is restored from a copy, the
 * position of an entry is its index. After a restore, positions continue at a higher number. Otherwise, readers who already had
 * events that are newer than the copy would miss the next events.
 */
export class Positions {
  readonly steps: PositionStep[]

  constructor(steps: readonly PositionStep[] = []) {
    this.steps = [...steps]
  }

  step({ index, position, since }: PositionStep): void {
    if (since !== undefined || position !== this.of(index)) this.steps.push({ index, position, ...(since && { since }) })
  }

  /** The day before which finished orders were put away; undefined if the shop has all its orders. */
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
