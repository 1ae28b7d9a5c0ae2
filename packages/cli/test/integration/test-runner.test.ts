import { delimiter, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { repoRoot, run } from '../../../../test/support/exec.ts'
import { reportCoverage, startCoverage } from '../../src/testing/coverage.ts'
import { runTestFile } from '../../src/testing/run-test-file.ts'
import { listStaticChecks } from '../../src/testing/static-checks.ts'
import { planTests, resolveFilter, type TestTier } from '../../src/testing/test-plan.ts'

const importTap = "import t from 'tap'\n"

const failingFiles = {
  mixed: {
    source: `${importTap}t.test('sums', async t => {
        t.equal(1, 1)
        t.equal(1, 2, 'one is two')
        t.pass('one', { skip: 'no x' })
      })
      t.test('moon', { skip: 'too far' }, async () => {})`,
    passed: 0,
    skipped: ['sums > one: no x', 'moon: too far'],
    failure: /^not ok 2 - sums > one is two\n[\s\S]*mixed\.ts:4:[\s\S]*-2\n +\+1\n/,
  },
  endless: { source: 'for (;;) {}', passed: 0, failure: /^the file timed out after 1 s$/ },
  early: {
    source: `${importTap}t.test('exits', async t => { t.ok(1); process.exit() })`,
    passed: 0,
    failure: /test unfinished/,
  },
  killed: {
    source: `${importTap}t.pass(); process.kill(process.pid, 'SIGKILL')`,
    passed: 0,
    failure: /^the file ended with SIGKILL$/,
  },
  broken: { source: 'process.exit(9)', passed: 0, failure: /^the file ended with status 9$/ },
  empty: { source: importTap, passed: 0, failure: /^the file has no tests$/ },
  bare: { source: `${importTap}t.ok(1); t.ok(2)`, passed: 0, failure: /^the file has no tests$/ },
  untidy: {
    source: `${importTap}import { spawn } from 'node:child_process'
      import { mkdtempSync } from 'node:fs'
      import { tmpdir } from 'node:os'
      mkdtempSync(tmpdir() + '/lost-')
      spawn('sleep', ['1000'], { detached: true, stdio: 'ignore' }).unref()
      t.test('passes', async t => t.pass())`,
    passed: 1,
    failure: /^the file left behind \S+\/lost-\w+, process \d+: sleep 1000$/,
  },
}

t.test('the runner reports each way in which a file can fail', async t => {
  const cases = Object.entries(failingFiles)
  const cwd = t.testdir(Object.fromEntries(cases.map(([name, { source }]) => [`${name}.ts`, source])))

  await Promise.all(
    cases.map(async ([name, { passed, skipped = [], failure }]) => {
      const timeoutSeconds = name === 'endless' ? 1 : 120
      const result = await runTestFile(`${name}.ts`, { cwd, env: process.env, timeoutSeconds })
      assertShape(t, result, { file: `${name}.ts`, passed, failed: 1, skipped, failures: [failure] }, name)
    }),
  )
})

t.test("the runner shows a file's standard error only if the file fails", async t => {
  const createSource = (isOk: boolean) =>
    `${importTap}console.error('careful'); t.test('one', async t => t.ok(${isOk}))`
  const cwd = t.testdir({ 'good.ts': createSource(true), 'bad.ts': createSource(false) })
  const options = { cwd, env: process.env, timeoutSeconds: 120 }

  const [good, bad] = await Promise.all([runTestFile('good.ts', options), runTestFile('bad.ts', options)])
  t.strictSame(good.failures, [])
  t.strictSame([bad.failed, bad.failures.at(-1)], [1, "the file's standard error:\ncareful"])
})

t.test("with the quick tier's prepared modules, an error that no test awaits still fails its file", async t => {
  const createSource = (statement: string) =>
    `${importTap}t.test('one', async t => { t.pass(); ${statement}; await new Promise(setImmediate) })`
  const cwd = t.testdir({
    'clean.ts': createSource(''),
    'throws.ts': createSource("setImmediate(() => { throw new Error('stray') })"),
    'rejects.ts': createSource("Promise.reject(new Error('stray'))"),
    'exits.ts': createSource("process.on('exit', () => { throw new Error('stray') })"),
    'http.ts': createSource("t.equal((await import('node:http')).WebSocket, WebSocket)"),
  })
  await run(process.execPath, [join(repoRoot, 'bin/prepare-tests.js')])
  const nodeArgs = ['--import', pathToFileURL(join(repoRoot, 'bin/test-hooks.js')).href]
  const runFile = (file: string) => runTestFile(file, { cwd, env: process.env, nodeArgs, timeoutSeconds: 120 })

  t.hasStrict(await runFile('clean.ts'), { passed: 1, failed: 0 })
  t.hasStrict(await runFile('http.ts'), { passed: 1, failed: 0 }, 'node:http keeps its exports')

  // tap reports a stray error twice if its test is still running, with or without the prepared modules.
  for (const [file, expectedFailed] of Object.entries({ 'throws.ts': 2, 'rejects.ts': 2, 'exits.ts': 1 })) {
    const { failed, failures } = await runFile(file)
    t.equal(failed, expectedFailed, file)
    t.match(failures.join('\n'), new RegExp(`stray\\n.*${file}:2`, 's'))
  }
})

t.test('the runner counts tests, and lists every failed assertion', async t => {
  const cwd = t.testdir({
    'counts.ts': `${importTap}t.test('right', async t => { t.ok(1); t.ok(2); t.ok(3) })
      for (const value of [1, 2, 3]) t.ok(value, 'an assertion on the root is not a test')
      t.test('wrong twice', async t => { t.fail('first'); t.ok(1); t.fail('second') })
      t.test('wrong inside', async t => { t.test('inner', async t => t.fail('third')) })
      t.test('throws', async () => { throw new Error('fourth') })
      t.test('right inside', async t => { t.test('inner', async t => { t.ok(1); t.ok(2) }) })
      t.test('later', { todo: true }, async () => {})`,
  })
  const result = await runTestFile('counts.ts', { cwd, env: process.env, timeoutSeconds: 120 })

  assertShape(t, result, { passed: 2, failed: 3, failures: [/> first/, /> second/, /inner > third/, /> fourth/] })
  t.equal(result.failures.length, 4)
})

t.test("coverage counts each package's branches, and says how many files weren't loaded", async t => {
  const cwd = t.testdir({
    '.taprc': `extends: ${join(repoRoot, '.taprc')}`,
    apps: { math: { src: { 'sign.ts': 'export const sign = (n: number) => (n < 0 ? -1 : 1)', 'unused.ts': '' } } },
    'sign.ts': `${importTap}import { sign } from './apps/math/src/sign.ts'
      t.test('positive', async t => t.equal(sign(2), 1))`,
  })
  const env = { PATH: [join(repoRoot, 'node_modules/.bin'), process.env.PATH].join(delimiter) }
  const options = { cwd, env, timeoutSeconds: 120 }

  await runTestFile('sign.ts', startCoverage(options))
  t.match(reportCoverage(options), /^apps\/math +66\.7% +100\.0% +1 of 2$/m)
})

t.test('in CI, a skipped test fails the run unless it is soak-only', async t => {
  const cwd = t.testdir({
    'skips.ts': `${importTap}t.test('slow', { skip: 'soak only: takes hours' }, async () => {})
      t.test('browser', { skip: 'needs Chromium' }, async () => {})
      t.test('lint', async t => { t.ok(1); t.pass('shell', { skip: 'not installed' }) })
      t.test('sum', async t => t.ok(1))`,
  })
  const options = { cwd, env: process.env, timeoutSeconds: 120 }

  const inCI = await runTestFile('skips.ts', { ...options, failsOnSkip: true })
  t.strictSame(inCI.skipped, ['slow: soak only: takes hours'])
  t.strictSame(inCI.failures, [
    'only soak tests may be skipped here: browser: needs Chromium',
    'only soak tests may be skipped here: lint > shell: not installed',
  ])
  t.hasStrict(inCI, { passed: 1, failed: 2 })

  const elsewhere = await runTestFile('skips.ts', options)
  t.hasStrict(elsewhere, { passed: 2, failed: 0 })
  t.equal(elsewhere.skipped.length, 3)
})

t.test('each file is in one tier, a filter searches both, and the slowest files start first', async t => {
  const root = t.testdir({
    test: { cluster: { 'orders.test.ts': '' }, deploy: { 'boot.test.ts': '' } },
    apps: { order: { test: { domain: { 'ledger.test.ts': '' }, log: { integration: { 'log.test.ts': '' } } } } },
    infra: { test: { 'deploy.test.ts': '' } },
  })
  const plan = (tier: TestTier, ...filters: string[]) => planTests(root, { tier, filters, isSoak: false }).parallel
  const deployments = ['test/deploy/boot.test.ts', 'infra/test/deploy.test.ts']

  t.strictSame(plan('unit'), ['apps/order/test/domain/ledger.test.ts'])
  t.strictSame(plan('quick'), ['test/cluster/orders.test.ts', 'apps/order/test/domain/ledger.test.ts'])
  t.strictSame(plan('slow'), [...deployments, 'apps/order/test/log/integration/log.test.ts'])
  t.strictSame(plan('all', 'deploy'), deployments)
  t.strictSame(plan('all', 'ledger', 'deploy', 'boot'), [...deployments, 'apps/order/test/domain/ledger.test.ts'])
})

t.test('a path is relative to the working directory, and other text is left alone', async t => {
  const outside = t.testdir({ orders: {}, clone: { app: { test: { 'a.test.ts': '' } } } })
  const root = join(outside, 'clone')
  const app = join(root, 'app')

  t.equal(resolveFilter(root, app, './test/a.test.ts'), 'app/test/a.test.ts')
  t.equal(resolveFilter(root, app, 'test/'), 'app/test/')
  t.equal(resolveFilter(root, outside, join(app, 'test/a.test.ts')), 'app/test/a.test.ts')
  t.equal(resolveFilter(root, app, 'orders'), 'orders')
  t.equal(resolveFilter(root, outside, 'orders'), 'orders')
})

t.test("a package's test script runs the files that it gets, and otherwise its own folder", async t => {
  const runScript = (directory: string, ...args: string[]) =>
    run(process.execPath, ['--run', 'test', '--', ...args], { cwd: join(repoRoot, directory) })

  const output = await runScript('apps/order', './test/domain/order-states.test.ts')
  t.strictSame(output.match(/\S+\.test\.ts/g), ['apps/order/test/domain/order-states.test.ts'])

  await t.rejects(runScript('apps/order', 'order-states', 'misspelled'), /no test file has "misspelled" in its path/)
  await t.rejects(runScript('infra', '--unit'), /no test file has "infra\/" in its path/)
})

t.test("the template's tests are quick if the AWS tools are installed, and slow otherwise", async t => {
  const root = t.testdir({
    with: { infra: { test: { 'template.test.ts': '' }, node_modules: { 'aws-cdk-lib': {} } } },
    without: { infra: { test: { 'template.test.ts': '' } } },
  })
  const plan = (clone: string, tier: TestTier) => planTests(join(root, clone), { tier, filters: [], isSoak: false })

  t.strictSame(plan('with', 'quick').parallel, ['infra/test/template.test.ts'])
  t.strictSame(plan('with', 'slow').parallel, [])
  t.strictSame(plan('without', 'quick').parallel, [])
  t.strictSame(plan('without', 'slow').parallel, ['infra/test/template.test.ts'])
})

t.test('the quick tier checks the types of infra only if the AWS tools are installed', async t => {
  const root = t.testdir({ with: { infra: { node_modules: { 'aws-cdk-lib': {} } } }, without: { infra: {} } })
  const listProjects = (clone: string) =>
    listStaticChecks(join(root, clone), 'quick')
      .filter(({ command }) => command === 'tsc')
      .flatMap(({ args }) => args.filter(arg => !arg.startsWith('--')))

  t.strictSame(listProjects('with'), ['.', 'tools/test', 'infra'])
  t.strictSame(listProjects('without'), ['.', 'tools/test'])
})
