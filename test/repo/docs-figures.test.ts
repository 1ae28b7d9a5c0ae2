import t, { type Test } from 'tap'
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

const readmeRows = extractTableRows('README.md')
const evaluationRows = extractTableRows('docs/internals/evaluation.md')

function checkFigure(t: Test, shown: string, measured: string | undefined, label: string): void {
  t.ok(isRoundedFrom(shown, parseNumber(measured)), `${label}: the README has ${shown}, the evaluation has ${measured}`)
}

t.test("the README's latency table matches the evaluation", async t => {
  // In both documents, this is the first table with a row for each order probability p.
  const findRow = (rows: string[][], label: string): string[] => rows.find(cells => cells[0] === label) ?? []
  const headings = findRow(evaluationRows, 'p')
  t.ok(headings.includes('PostgreSQL with a standby'))
  t.strictSame(findRow(readmeRows, 'p'), headings)

  for (const p of ['0', '0.2', '0.4', '0.6', '0.8']) {
    const [shown, measured] = [findRow(readmeRows, p), findRow(evaluationRows, p)]
    for (let column = 1; column < headings.length; column++) {
      checkFigure(t, shown[column] ?? '', measured[column], `p = ${p}, ${headings[column]}`)
    }
  }
})

t.test("the README's throughput figures match the evaluation", async t => {
  const sentences = extractSentences('README.md').filter(sentence => sentence.includes('orders per second'))
  t.ok(sentences.length > 0, 'the README states a throughput')

  // Each sentence gives the connections, Bazaar's throughput, and its speedups without and with a standby.
  for (const sentence of sentences) {
    const [connections, throughput = '', speedup = '', standbySpeedup = ''] = sentence.match(/\d[\d,.]*\d|\d/g) ?? []
    const row = evaluationRows.find(([label]) => label === `${connections} connections, 12 products`) ?? []
    checkFigure(t, throughput, row[1], sentence)
    checkFigure(t, speedup, row[3], sentence)
    checkFigure(t, standbySpeedup, row[5], sentence)
  }
})
