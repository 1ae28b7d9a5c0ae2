/**
 * Reads tap's output for `bazaar test`. It prints a dot for each file that passes, and ends with the skipped tests, the
 * failures, and the counts. A file also fails if it leaves something behind, has no tests, or skips one in CI.
 *
 * The argument is a file with the run's standard error.
 */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { Parser } from 'tap-parser'
import { removeLeftovers } from './leftovers.js'

/**
 * @import { Result } from 'tap-parser'
 * @typedef {{ tests: Result[], skips: string[], directory?: string }} FileOutput
 */

/** @type {string[]} */
const skips = []
/** @type {string[]} */
const failures = []
const counts = { passed: 0, failed: 0 }

/** @type {FileOutput} */
let output = { tests: [], skips: [] }
/** @type {Promise<void>[]} */
const checks = []

// Each child of the root is a test file, and the root's next result closes it.
const parser = new Parser()
parser.on('child', file => {
  file.on('assert', (/** @type {Result} */ test) => output.tests.push(test))
  file.on('comment', (/** @type {string} */ line) => {
    output.directory ??= /^# TMPDIR=(.+)/.exec(line)?.[1]
  })
})
parser.on('assert', file => {
  checks.push(checkFile(file, output))
  output = { tests: [], skips: [] }
})
parser.on('skip', (/** @type {Result} */ { name, fullname, skip }) => {
  // tap calls a file without tests skipped. `checkFile` has already failed that file.
  if (name !== fullname) output.skips.push(`${fullname}: ${skip}`)
})
parser.on('fail', (/** @type {Result} */ result) => {
  // The stack trace already points to the source code, and every file has the same command line.
  const { at, source, command, args, ...diag } = result.diag ?? {}
  failures.push(Parser.stringify([['assert', { ...result, name: result.fullname, diag }]]).trim())
})

process.stdin.pipe(parser)
await once(parser, 'complete')
await Promise.all(checks)

if (counts.failed === 0 && (!parser.ok || checks.length === 0)) {
  failures.push("tap didn't finish the run")
  counts.failed = 1
}

// Passing tests provoke warnings on purpose, so those are worth showing only beside a failure.
const stderr = readFileSync(process.argv[2] ?? '', 'utf8').trim()
if (counts.failed > 0 && stderr !== '') failures.unshift(`standard error of all files:\n${stderr}`)

console.log(['', ...skips, ...failures, `${counts.passed} passed, ${counts.failed} failed`].join('\n\n'))
process.exitCode = counts.failed === 0 ? 0 : 1

/**
 * @param {Result} file
 * @param {FileOutput} output
 */
async function checkFile(file, { tests, skips: fileSkips, directory }) {
  const leftovers = directory === undefined ? [] : await removeLeftovers(directory)
  const problems = leftovers.map(leftover => `left behind ${leftover}`)
  if (file.ok && tests.length === 0) problems.push('has no tests')

  for (const skip of fileSkips) {
    if (process.env.CI === 'true' && !skip.includes(': soak only')) problems.push(`skipped a test in CI: ${skip}`)
    else skips.push(`skipped ${skip}`)
  }
  failures.push(...problems.map(problem => `${file.name} ${problem}`))

  // Only a result that closes a `t.test` counts as a test that passed. The others are assertions on the root `t`.
  const isOk = file.ok && problems.length === 0
  counts.passed += tests.filter(
    ({ ok, skip, todo, closingTestPoint }) => ok && closingTestPoint && !skip && !todo,
  ).length
  counts.failed += isOk ? 0 : Math.max(1, tests.filter(({ ok }) => !ok).length)
  process.stdout.write(isOk ? '.' : `\nFAILED ${file.name}\n`)
}
