import t, { type Test } from 'tap'
import { extractTableRows, parseNumber, readRepoFile } from '../support/docs/markdown.ts'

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

const evaluationPath = 'docs/internals/evaluation.md'
const readmeRows = extractTableRows('README.md')
const evaluationRows = extractTableRows(evaluationPath)

/** Returns the first row with this label. For an order probability p, that row is in the table about the cache. */
const findRow = (rows: string[][], label: string): string[] => rows.find(cells => cells[0] === label) ?? []

/** Compares each cell of the README's table with the evaluation's cell that has the same row and column labels. */
function checkTable(t: Test, firstHeading: string, rowLabels: readonly string[]): void {
  const [, ...headings] = findRow(readmeRows, firstHeading)
  t.not(headings.length, 0, 'the README has the table')

  for (const label of rowLabels) {
    const [, ...cells] = findRow(readmeRows, label)

    for (const [column, heading] of headings.entries()) {
      const shown = cells[column] ?? ''
      const measured = findRow(evaluationRows, label)[findRow(evaluationRows, firstHeading).indexOf(heading)]
      const message = `${label}, ${heading}: the README has ${shown}, the evaluation has ${measured}`
      t.ok(isRoundedFrom(shown, parseNumber(measured)), message)
    }
  }
}

t.test("the README's latency table matches the evaluation", async t => {
  checkTable(t, 'p', ['0', '0.2', '0.4', '0.6', '0.8'])
})

t.test("the README's comparison with PostgreSQL matches the evaluation", async t => {
  const headings = findRow(evaluationRows, 'Workload')
  const getThroughput = (connections: string, server: string): number =>
    parseNumber(findRow(evaluationRows, `${connections}, 12 products`)[headings.indexOf(server)])
  const getSpeedup = (connections: string, server: string): number =>
    getThroughput(connections, 'Bazaar') / getThroughput(connections, server)

  const sentence = /with 64 connections it takes ([\d,]+) orders per second, .* takes ([\d,]+)\./
  const [, bazaar, postgres] = sentence.exec(readRepoFile('README.md')) ?? []
  t.equal(parseNumber(bazaar), getThroughput('64 connections', 'Bazaar'))
  t.equal(parseNumber(postgres), getThroughput('64 connections', 'PostgreSQL'))

  t.ok(getSpeedup('64 connections', 'PostgreSQL') > 1, 'Bazaar is faster under load')
  t.ok(getSpeedup('1 connection', 'PostgreSQL') < 1, 'with one connection, PostgreSQL alone is faster')
})

t.test("the README's failover figures match the evaluation", async t => {
  const phrases = [/--failover \d+/, /[\d.]+ ms at the median/, /[\d.]+ ms at most/, /[\d,]+ requests, \d+ failed/]

  for (const phrase of phrases) {
    const shown = phrase.exec(readRepoFile('README.md'))?.[0] ?? `no match for ${phrase}`
    t.equal(shown, phrase.exec(readRepoFile(evaluationPath))?.[0])
  }
})
