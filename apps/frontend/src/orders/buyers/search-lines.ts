/** Matches the start of a record write, or of an order's entry. The log format fixes the order of these members. */
const headPattern = /^\{"index":\d+,"term":\d+,"type":"(?:(records)"|order","number":(\d+),)/

/**
 * Returns the lines of one chunk of the log that `SearchIndex` needs. Parsing takes most of the time of building the
 * index, and most lines of an online store are record writes or outdated versions of an order.
 */
export function selectSearchLines(lines: readonly string[]): string[] {
  const heads = lines.map(line => headPattern.exec(line))

  // An order's entry replaces its earlier ones, unless the entry has `dataAt`, which refers to an earlier one's `data`.
  const spans = new Map<string, { first: number; lastComplete: number }>()
  for (const [position, line] of lines.entries()) {
    const number = heads[position]?.[2]
    if (number === undefined) continue

    const span = spans.getOrInsert(number, { first: position, lastComplete: position })
    if (!line.includes('"dataAt":')) span.lastComplete = position
  }

  return lines.filter((_, position) => {
    const [, isRecordWrite, number = ''] = heads[position] ?? []

    // The last line is always needed, because its index tells how far the log has been read.
    if (isRecordWrite) return position === lines.length - 1

    // An order's first entry is needed too. Its place in the log decides which titles the order's products had.
    const span = spans.get(number)
    return span === undefined || position === span.first || position >= span.lastComplete
  })
}
