import { availableParallelism } from 'node:os'
import { delimiter, join } from 'node:path'
import { booleanOption, CommandLineError, defineCommand, exitCodes, projectRoot } from '../terminal/index.ts'
import { runTestFile, type TestFileOptions, type TestFileResult } from '../testing/run-test-file.ts'
import { listStaticChecks, runStaticCheck } from '../testing/static-checks.ts'
import { planTests } from '../testing/test-plan.ts'
import { installOptionalTools } from './install.ts'

const fileTimeoutSeconds = 1500
const soakTimeoutSeconds = 7200

export const testCommand = defineCommand({
  meta: { name: 'test', description: "Run all of the project's checks and tests." },
  args: {
    file: {
      type: 'positional',
      optional: true,
      description: 'run only the test files with this text in their path, and skip the static checks',
    },
    unit: booleanOption("run only the unit tests, which don't start a shop or a browser"),
    soak: booleanOption('also run the slowest tests, and run the randomized ones for hours instead of seconds'),
  },
  async run({ args }) {
    const { file: filter = '', unit: isUnitOnly, soak: isSoak } = args
    const isCI = process.env.CI === 'true'

    installOptionalTools('test')
    const needsInfraTools = !isUnitOnly && (filter === '' || filter.includes('infra'))
    const hasInfraTools = needsInfraTools && installInfraTools(isCI)

    const { parallel, serial } = planTests(projectRoot, { filter, isUnitOnly, isSoak, hasInfraTools })
    if (parallel.length + serial.length === 0) {
      throw new CommandLineError(`no test file has ${JSON.stringify(filter)} in its path`)
    }

    const options = createTestOptions(isSoak, isCI)
    const checks = filter === '' ? listStaticChecks(hasInfraTools) : []
    const results = [
      ...(await runConcurrently(checks, availableParallelism(), check => runStaticCheck(check, options))),
      // Tests spend part of their time waiting, so one more file than there are cores keeps the cores busy.
      ...(await runConcurrently(parallel, availableParallelism() + 1, file => runTestFile(file, options))),
      ...(await runConcurrently(serial, 1, file => runTestFile(file, options))),
    ]

    const passed = results.reduce((sum, result) => sum + result.passed, 0)
    const failed = results.reduce((sum, result) => sum + result.failed, 0)
    console.log(`\n${passed} passed, ${failed} failed`)
    process.exitCode = failed === 0 ? exitCodes.ok : exitCodes.failed
  },
})

/** Installs the AWS tools. Outside CI, a failure only skips the tests of `infra`. */
function installInfraTools(isCI: boolean): boolean {
  try {
    installOptionalTools('infra')
    return true
  } catch (error) {
    if (isCI) throw error

    console.log(`skipped  infra: ${(error as Error).message}`)
    return false
  }
}

function createTestOptions(isSoak: boolean, isCI: boolean): TestFileOptions {
  const path = [join(projectRoot, 'node_modules/.bin'), process.env.PATH].join(delimiter)

  return {
    cwd: projectRoot,
    env: { ...process.env, PATH: path, ...(isSoak && { BAZAAR_SOAK: '1' }) },
    timeoutSeconds: isSoak ? soakTimeoutSeconds : fileTimeoutSeconds,
    failsOnSkip: isCI,
  }
}

/** Runs up to `concurrency` items at a time, and prints each result as soon as it is known. */
async function runConcurrently<Item>(
  items: readonly Item[],
  concurrency: number,
  run: (item: Item) => Promise<TestFileResult>,
): Promise<TestFileResult[]> {
  const results: TestFileResult[] = []
  // The workers share one iterator, so each item runs once.
  const queue = items.values()

  const runWorker = async () => {
    for (const item of queue) {
      const result = await run(item)
      results.push(result)
      printResult(result)
    }
  }

  await Promise.all(Array.from({ length: concurrency }, runWorker))
  return results
}

function printResult({ file, passed, failed, skipped, failures, durationMs }: TestFileResult): void {
  const status = failed === 0 ? 'ok' : 'FAILED'
  const counts = failed === 0 ? `${passed} passed` : `${passed} passed, ${failed} failed`
  const seconds = (durationMs / 1000).toFixed(1)
  console.log(`${status.padEnd(8)} ${file.padEnd(60)} ${counts.padStart(22)} ${seconds.padStart(6)} s`)

  for (const name of skipped) console.log(`skipped  ${name}`)
  for (const failure of failures) console.log(`\n${failure}\n`.replaceAll('\n', '\n    '))
}
