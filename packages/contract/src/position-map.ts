/** A jump in the event ids after a restore from a backup: the log entry `index` gets the id `position`. */
export interface PositionJump {
  readonly index: number
  readonly position: number
  /** The cut-off date, if the backup was restored with `--since DATE`, which drops the orders finished before that date. */
  readonly since?: string
}

/**
 * Maps log indexes to positions, the event ids that clients see. The two are equal until the shop is restored from a backup.
 * After a restore, positions jump ahead, so that new events never reuse ids that clients have already seen.
 */
export class PositionMap {
  readonly steps: PositionJump[]

  constructor(steps: readonly PositionJump[] = []) {
    this.steps = [...steps]
  }

  addJump({ index, position, since }: PositionJump): void {
    if (since !== undefined || position !== this.toPosition(index)) {
      this.steps.push({ index, position, ...(since && { since }) })
    }
  }

  /** The cut-off date that was given to `restore --since`: orders finished earlier are gone. Undefined if none were dropped. */
  get since(): string | undefined {
    return this.steps.findLast(({ since }) => since)?.since
  }

  toPosition(index: number): number {
    const step = this.steps.findLast(step => step.index <= index)
    return step === undefined ? index : step.position + index - step.index
  }

  /** Converts an event id (`position`) to a log index. An id that a restore skipped maps to the last entry before the gap. */
  toIndex(position: number): number {
    const at = this.steps.findLastIndex(step => step.position <= position)
    const step = this.steps[at]
    const index = step === undefined ? position : step.index + position - step.position
    return Math.min(index, (this.steps[at + 1]?.index ?? Number.POSITIVE_INFINITY) - 1)
  }

  /** False if no event can ever have the id `position`, because the ids jumped over it when a backup was restored. */
  has(position: number): boolean {
    return this.toPosition(this.toIndex(position)) === position
  }
}
