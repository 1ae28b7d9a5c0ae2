import t from 'tap'
import { extractSentences, extractTableRows, parseNumber } from '../support/docs/markdown.ts'

/** True if `shown` is `measured` rounded to the precision of `shown`, such as 16,000 for 16,292 or 0.19 for 0.185. */
function isRoundedFrom(shown: string, measured: number): boolean {
  const digits = /\d[\d,]*(\.\d+)?/.exec(shown)?.[0] ?? ''
  const [integerPart = '', decimals] = digits.replaceAll(',', '').split('.')

  // The first two digits are always significant.
  const trailingZeros = /(?<=\d\d)0*$/.exec(integerPart)?.[0].length ?? 0
  const precision = decimals === undefined ? 10 ** trailingZeros : 10 ** -decimals.length

  // Slightly more than half allows for floating-point error.
  return Math.abs(parseNumber(shown) - measured) <= precision * 0.5001
}

t.test("the README's figures match the evaluation", async t => {
  const readmeRows = extractTableRows('README.md')
  const evaluationRows = extractTableRows('docs/evaluation.md')
  let comparisonCount = 0

  const readFigure = (rowLabel: RegExp, column: number): number => {
    const row = evaluationRows.find(([label = '']) => rowLabel.test(label))
    return parseNumber(row?.[column])
  }

  const compare = (shown: string, measured: number, label: string): void => {
    t.ok(isRoundedFrom(shown, measured), `${label}: the README has ${shown}, docs/evaluation.md has ${measured}`)
    comparisonCount += 1
  }

  // The README has a column for each order probability p, where the evaluation has a row.
  const header = readmeRows.find(cells => cells[1]?.startsWith('p = ')) ?? []
  const probabilities = header.slice(1).map(cell => cell.replace('p = ', ''))
  const evaluationColumns = { bazaar: 1, original: 3 }

  for (const [label = '', ...cells] of readmeRows.filter(cells => cells.length === header.length)) {
    const isBazaar = label.startsWith('Bazaar')
    if (!isBazaar && !label.includes('original')) continue

    const column = isBazaar ? evaluationColumns.bazaar : evaluationColumns.original
    for (const [index, cell] of cells.entries()) {
      compare(cell, readFigure(new RegExp(`^${probabilities[index]}$`), column), label)
    }
  }

  // Rows that are labeled with a load have the same columns as the evaluation's first table.
  for (const [label = '', ...cells] of readmeRows.filter(([label = '']) => /^\d+( connection|, )/.test(label))) {
    const suffix = label.includes('hot') ? ', one hot' : '(, 12|$)'
    const rowLabel = new RegExp(`^${parseNumber(label)} connections?${suffix}`)
    for (const [index, cell] of cells.entries()) compare(cell, readFigure(rowLabel, index + 1), label)
  }

  for (const sentence of extractSentences('README.md').filter(sentence => /64 (connections|clients)/.test(sentence))) {
    const shown = /([\d,]+) orders a second/.exec(sentence)?.[1]
    if (shown !== undefined) compare(shown, readFigure(/^64 connections, 12/, 1), 'throughput with 64 connections')
  }

  t.ok(comparisonCount > 0, 'the README has figures that this test understands')
})
