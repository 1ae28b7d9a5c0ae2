import { ownZone } from './days.ts'
import { type Fact, formatFact } from './log-entry.ts'

/** The fewest order numbers that are skipped after a loss. A large shop skips a tenth of its numbers. */
const gapMin = 1000
/** After a loss, order numbers go on 1 above a multiple of this, such as 1101, so that people notice the gap. */
const gapUnit = 100
/** After a loss, the positions of events go on at a multiple of this. No program can have read events up to there before. */
const positionsUnit = 1e9

/** How far a log has got: its highest order number, the position of its last entry (see `Positions`), and its format. */
export interface LogEnd {
  readonly lastOrder: number
  readonly position: number
  readonly format: number
}

/** The number of the next order if the log may have lost its end. Customers may have numbers above `lastOrder`, so some are skipped. */
export function numberAfterLoss(lastOrder: number): number {
  return Math.ceil((lastOrder + Math.max(gapMin, lastOrder / 10)) / gapUnit) * gapUnit + 1
}

/** The entries to append to a log that has lost its end, so that no order number and no position of an event is used twice. */
export function factsAfterLoss(end: LogEnd, nextOrder: number): Fact[] {
  const position = (Math.floor(end.position / positionsUnit) + 1) * positionsUnit
  const restored: Fact = { type: 'restored', lastOrder: nextOrder - 1, position, key: `restored ${position}` }
  return end.format < 3 ? [formatFact(3, { zone: ownZone() }), restored] : [restored]
}
