/** Reads the intact lines of several damaged logs side by side, also those that come after the damage. */
import { decodeLogLine, LineCursor, maxLogLineBytes } from '@bazaar/contract'
import type { DiskFile } from '../log/disk.ts'

export type ReadableLog = Pick<DiskFile, 'size' | 'read'>

/** Consecutive lines of one log, from the byte `start` to `end`. `index` and `term` are those of the last line. */
export interface LineSpan {
  readonly log: ReadableLog
  readonly start: number
  readonly end: number
  readonly index: number
  readonly term: number
}

type Line = LineSpan & { readonly text: string }

/** One entry's line in each log, or undefined where that line is damaged or missing. */
export interface AlignedLines {
  readonly index: number
  readonly lines: readonly (Line | undefined)[]
}

/** The highest term, order number, and event ID (`position`) in any intact line, even one that can't be kept. */
export type HighestValues = Record<'term' | 'orderNumber' | 'position', number>

/** Yields every entry that any log has, in order. Raises `highest` along the way. */
export function* alignLogs(logs: readonly ReadableLog[], highest: HighestValues): Generator<AlignedLines> {
  const readers = logs.map(log => readOrderedLines(log, highest))
  const nextLines = readers.map(reader => reader.next().value)

  while (nextLines.some(Boolean)) {
    const index = Math.min(...nextLines.map(line => line?.index ?? Number.POSITIVE_INFINITY))
    const lines = nextLines.map(line => (line?.index === index ? line : undefined))
    yield { index, lines }

    for (const [log, reader] of readers.entries()) {
      if (lines[log]) nextLines[log] = reader.next().value
    }
  }
}

/** Yields the intact lines whose indexes and terms are in order. The others still count for `highest`. */
function* readOrderedLines(log: ReadableLog, highest: HighestValues): Generator<Line, undefined> {
  let previous = { index: 0, term: 0, end: 0 }

  for (const line of readIntactLines(log)) {
    raiseHighest(highest, line)

    // The lines after damaged bytes may be from another history. If the damage cost no line, drop the next one. That
    // forces a gap, so the rest is kept only if another log confirms it.
    const minIndex = previous.index + (line.start === previous.end ? 1 : 2)
    if (line.index < minIndex || line.term < previous.term) continue

    previous = line
    yield line
  }
}

function raiseHighest(highest: HighestValues, { text }: Line): void {
  const entry = decodeLogLine(text)
  highest.term = Math.max(highest.term, entry.term)
  if ('number' in entry) highest.orderNumber = Math.max(highest.orderNumber, entry.number)

  if (entry.type === 'restored') {
    highest.orderNumber = Math.max(highest.orderNumber, entry.lastOrder)
    highest.position = Math.max(highest.position, entry.position)
  }
}

function* readIntactLines(log: ReadableLog): Generator<Line> {
  for (let offset = 0; offset < log.size;) {
    const cursor = new LineCursor(log.read(offset, 2 * maxLogLineBytes))
    while (cursor.next()) {
      if (cursor.verify()) {
        const { start, end, index, term, text } = cursor
        yield { log, start: offset + start, end: offset + end, index, term, text }
      } else {
        // If a newline was destroyed, an intact line may begin inside this one.
        const innerStart = cursor.text.lastIndexOf('{"index":')
        if (innerStart > 0) cursor.end = cursor.start + innerStart
      }
    }

    // If the chunk has no newline, no intact line can begin in its first half.
    offset += cursor.end || maxLogLineBytes
  }
}
