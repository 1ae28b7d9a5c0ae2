import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { delimiter, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { booleanOption, CommandLineError, defineCommand, exitCodes, projectRoot } from '../terminal/index.ts'
import { runTestFile, type TestFileOptions, type TestFileResult } from '../testing/run-test-file.ts'
import { installOptionalTools } from './install.ts'

const bin = join(projectRoot, 'node_modules/.bin')

/** The test files that measure the shop's speed. They run alone, so that other tests do not slow them down. */
const measuringFiles = (isSoak: boolean) =>
  ['cluster', ...(isSoak ? ['bench', 'deploy-machine', 'unread'] : [])].map(name => `test/${name}.test.ts`)

/** The slowest test files. They start first, so that no CPU idles at the end of the run. `bazaar test --unit` skips them. */
const slowFiles = [
  /^test\/deploy-/,
  /^infra\/test\/deploy/,
  /^test\/(up|package|postgres|\w+-machines|container|upgrade|storefront|bench|cluster)\.test/,
]

/** Test files of medium length. They start after the slowest files, and before the quick ones. */
const longFiles = /^(test\/(page|simulation)|packages\/lab|apps\/order\/test\/\w+-log)/
const fileTimeoutSeconds = 900
const soakTimeoutSeconds = 7200

type Run = () => Promise<TestFileResult>

export const testCommand = defineCommand({
  meta: { name: 'test', description: 'Runs every check and test of the project.' },
  args: {
    file: {
      type: 'positional',
      optional: true,
      description: 'run only test files with this text in their path, and no checks',
    },
    unit: booleanOption('run only the tests that do not start a shop'),
    soak: booleanOption('run the random tests for hours instead of seconds'),
  },
  async run({ args }) {
    installOptionalTools('test')
    const { file: wanted = '' } = args
    const withInfra = !args.unit && (wanted === '' || wanted.includes('infra')) && hasInfra()
    const env = { ...process.env, PATH: [bin, process.env.PATH].join(delimiter) }
    const options: TestFileOptions = {
      cwd: projectRoot,
      env: args.soak ? { ...env, BAZAAR_SOAK: '1' } : env,
      timeoutSeconds: args.soak ? soakTimeoutSeconds : fileTimeoutSeconds,
    }
    const isSlow = (file: string) => slowFiles.some(kind => kind.test(file))
    const files = testFiles(withInfra).filter(file => file.includes(wanted) && !(args.unit && isSlow(file)))
    if (files.length === 0) throw new CommandLineError(`no test file has ${JSON.stringify(wanted)} in its path`)

    const runsOf = (names: readonly string[]) => names.map(file => () => runTestFile(file, options))
    const alone = files.filter(file => measuringFiles(args.soak).includes(file))
    const together = new Set([...slowFiles, longFiles, /./].flatMap(kind => files.filter(file => kind.test(file))))
    const results = [
      ...(await runAll(wanted === '' ? checks(withInfra, env) : [], availableParallelism())),
      ...(await runAll(runsOf([...together].filter(file => !alone.includes(file))), availableParallelism() + 1)),
      ...(await runAll(runsOf(alone), 1)),
    ]
    const failed = results.flatMap(({ failures }) => failures).length
    console.log(`\n${results.reduce((sum, { passed }) => sum + passed, 0)} passed, ${failed} failed`)
    process.exitCode = failed === 0 ? exitCodes.ok : exitCodes.failed
  },
})

function testFiles(withInfra: boolean): string[] {
  const folders = ['.', 'packages/*', 'apps/*', ...(withInfra ? ['infra'] : [])]
  return folders.flatMap(folder => globSync(`${folder}/test/**/*.test.ts`, { cwd: projectRoot }).sort())
}

/** Installs the tools for AWS, which the tests of `infra` need. If that fails, these tests are skipped. */
function hasInfra(): boolean {
  try {
    installOptionalTools('infra')
    return true
  } catch (error) {
    console.log(`skipped  infra: ${(error as Error).message}`)
    return false
  }
}

/** The static checks: lint, dead code, and a type check of `infra`. The build has already type-checked the other sources. */
function checks(withInfra: boolean, env: NodeJS.ProcessEnv): Run[] {
  const programs = [
    ...(withInfra ? [['types of infra', 'tsc', '-p', 'infra'] as const] : []),
    ['style', 'biome', 'check', '--error-on-warnings', '.'],
    ['dead code', 'knip'],
  ] as const

  return programs.map(([file, program, ...words]) => async () => {
    const began = performance.now()
    const child = spawn(program, words, { cwd: projectRoot, env, stdio: ['ignore', 'pipe', 'pipe'] })
    const [[status], ...output] = await Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)])
    const result = { file, passed: 1, failed: 0, skipped: [], failures: [], durationMs: performance.now() - began }

    return status === 0 ? result : { ...result, passed: 0, failed: 1, failures: [output.join('\n').trim()] }
  })
}

/** Runs `jobs` test files or checks at the same time, and prints each result as soon as it is known. */
async function runAll(runs: readonly Run[], jobs: number): Promise<TestFileResult[]> {
  const results: TestFileResult[] = []
  const waiting = runs.values()

  const work = async () => {
    for (const run of waiting) {
      const result = await run()
      results.push(result)
      report(result)
    }
  }

  await Promise.all(Array.from({ length: jobs }, work))
  return results
}

function report({ file, passed, failed, skipped, failures, durationMs }: TestFileResult): void {
  const counts = `${passed} passed${failed > 0 ? `, ${failed} failed` : ''}`
  const time = (durationMs / 1000).toFixed(1).padStart(6)
  console.log(`${failed === 0 ? 'ok    ' : 'FAILED'}   ${file.padEnd(52)} ${counts.padStart(22)} ${time} s`)
  for (const name of skipped) console.log(`skipped  ${name}`)
  for (const failure of failures) console.log(`\n${failure}\n`.replaceAll('\n', '\n    '))
}
