import { getSystemTimeZone } from './days.ts'
import { createFormatEvent, type LogEvent } from './log-entry.ts'

/** After a restore, skip at least this many order numbers, because orders lost since the backup may have used them. */
const gapMin = 1000

/** After a data loss, the skipped order numbers end at a multiple of this, so that people notice the gap. */
const gapUnit = 100

/** After a data loss, event ids jump to the next multiple of this, far above any id that a client has seen. */
const positionsUnit = 1e9

/** The end of a log: its highest order number, the event id (`position`) of its last entry, and its format version. */
export interface LogTail {
  readonly lastOrder: number
  readonly position: number
  readonly format: number
}

/** The next order number after a data loss. Skips some numbers, because the lost orders may have used them. */
export function nextOrderNumberAfterDataLoss(lastOrder: number): number {
  return Math.ceil((lastOrder + Math.max(gapMin, lastOrder / 10)) / gapUnit) * gapUnit + 1
}

/** The log entries to append after a data loss. They make order numbers and event ids jump ahead, so that none is reused. */
export function createDataLossEvents(end: LogTail, nextOrder: number): LogEvent[] {
  const position = (Math.floor(end.position / positionsUnit) + 1) * positionsUnit
  const restored: LogEvent = { type: 'restored', lastOrder: nextOrder - 1, position, key: `restored ${position}` }
  return end.format < 3 ? [createFormatEvent(3, { zone: getSystemTimeZone() }), restored] : [restored]
}
