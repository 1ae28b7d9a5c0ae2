import { unsafeCharacterPattern } from '@bazaar/contract'

/** Formats milliseconds with at least three digits, such as `0.312`, `4.57` or `1240`. Null becomes a dash. */
export function formatMs(milliseconds: number | null): string {
  if (milliseconds === null) return '–'

  // Rounds before choosing the number of decimals, so that 9.996 becomes `10.0` and not `10.00`.
  const rounded = Number(milliseconds.toPrecision(3))
  if (rounded >= 100) return milliseconds.toFixed(0)
  if (rounded >= 10) return milliseconds.toFixed(1)

  return milliseconds.toFixed(rounded >= 1 ? 2 : 3)
}

export function formatMean({ mean, ci95 }: { mean: number | null; ci95: number | null }): string {
  return ci95 === null ? formatMs(mean) : `${formatMs(mean)} ± ${formatMs(ci95)}`
}

export function formatCount(count: number): string {
  return Math.round(count).toLocaleString('en-US')
}

export function formatPercent(ratio: number | null): string {
  return ratio === null ? '–' : `${(ratio * 100).toFixed(0)} %`
}

export function pluralize(count: number, noun: string): string {
  return `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`
}

const graphemes = new Intl.Segmenter('en')

/** Characters that are two columns wide on a terminal, such as emoji and Chinese characters (Unicode Annex 11). */
const wide =
  /\p{Emoji_Presentation}|\ufe0f|[\u1100-\u115f\u2e80-\u303e\u3041-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6\u{20000}-\u{3fffd}]/u

/** Characters without a width of their own, such as accents that a terminal draws over the letter before. */
const unseen = /^[\p{Mn}\p{Me}\p{Cf}]+$/u

/** How many columns of a terminal a text takes. */
export function getDisplayWidth(text: string): number {
  return [...graphemes.segment(text)].reduce((sum, { segment }) => sum + graphemeWidth(segment), 0)
}

const graphemeWidth = (grapheme: string): number => (unseen.test(grapheme) ? 0 : wide.test(grapheme) ? 2 : 1)

export function truncateToWidth(text: string, widthMax: number): string {
  if (getDisplayWidth(text) <= widthMax) return text

  let kept = ''
  let width = 1
  for (const { segment } of graphemes.segment(text)) {
    width += graphemeWidth(segment)
    if (width > widthMax) break
    kept += segment
  }

  return `${kept}…`
}

/** Rounds all numbers in an object to four decimals, because people also read the JSON files with results. */
export function roundDeep<Value>(value: Value): Value {
  if (typeof value === 'number') return (Math.round(value * 1e4) / 1e4) as Value
  if (Array.isArray(value)) return value.map(roundDeep) as Value
  if (value === null || typeof value !== 'object') return value
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, roundDeep(item)])) as Value
}

/** A table of texts. A column is aligned on the left if its heading begins with `<`, and otherwise on the right. */
export type Table = readonly [headings: readonly string[], rows: readonly (readonly string[])[]]

const unfit = new RegExp(`${unsafeCharacterPattern.source}+`, 'gu')

export function formatTextTable(...[headings, given]: Table): string {
  const rows = given.map(row => row.map(cell => cell.replace(unfit, ' ')))
  const names = headings.map(heading => heading.replace(/^</, ''))
  const widths = names.map((name, at) => Math.max(name.length, ...rows.map(row => (row[at] ?? '').length)))

  const line = (cells: readonly string[]): string => {
    const padded = cells.map((cell, at) => {
      const width = widths[at] ?? 0
      return headings[at]?.startsWith('<') ? cell.padEnd(width) : cell.padStart(width)
    })

    return padded.join('  ').trimEnd()
  }

  return [line(names), widths.map(width => '─'.repeat(width)).join('──'), ...rows.map(line)].join('\n')
}

export function formatMarkdownTable(...[headings, rows]: Table): string {
  const line = (cells: readonly string[]): string => `| ${cells.map(cell => cell.replaceAll('|', '\\|')).join(' | ')} |`
  const rule = line(headings.map(heading => (heading.startsWith('<') ? '---' : '---:')))
  return [line(headings.map(heading => heading.replace(/^</, ''))), rule, ...rows.map(line)].join('\n')
}
