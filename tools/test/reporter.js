/**
 * The reporter of `bazaar test`. It reads tap's output, prints a dot for each file that passes, and ends with the
 * skipped tests, the failures, and the counts. tap's own reporters take a quarter as long as the tests themselves.
 */
import { Parser } from 'tap-parser'

/** @import { Result } from 'tap-parser' */

/** @type {string[]} */
const skips = []
/** @type {string[]} */
const failures = []
let passed = 0
let failed = 0
let hasFailedTest = false

const parser = new Parser()

// Each child is a test file. Its results that close a subtest are its tests, and the others are loose assertions.
parser.on('child', file => {
  file.on('assert', (/** @type {Result} */ { ok, skip, todo, closingTestPoint }) => {
    if (ok && closingTestPoint && !skip && !todo) passed += 1
    if (!ok) failed += 1
    hasFailedTest ||= !ok
  })
})

parser.on('skip', ({ fullname, skip }) => skips.push(`skipped ${fullname}: ${skip}`))
parser.on('fail', addFailure)

parser.on('assert', (/** @type {Result} */ file) => {
  process.stdout.write(file.ok ? '.' : `\nFAILED ${file.name}\n`)
  // A file can also fail outside of its tests, by crashing or by leaving something behind.
  if (!file.ok && !hasFailedTest) failed += 1
  hasFailedTest = false
})

parser.on('complete', () => console.log(['', ...skips, ...failures, `\n${passed} passed, ${failed} failed`].join('\n')))
process.stdin.pipe(parser)

/** @param {Result} result */
function addFailure(result) {
  // The stack trace already points to the source code, and every file has the same command line.
  const { at, source, command, args, ...diag } = result.diag ?? {}
  failures.push(`\n${Parser.stringify([['assert', { ...result, name: result.fullname, diag }]]).trim()}`)
}
