import t from 'tap'
import { runTestFile } from '../../src/testing/run-test-file.ts'
import { planTests, type TestTier } from '../../src/testing/test-plan.ts'

const importTap = "import t from 'tap'\n"

const failingFiles = {
  mixed: {
    source: `${importTap}t.test('sums', async t => {
        t.equal(1, 1)
        t.equal(1, 2, 'one is two')
        t.pass('one', { skip: 'no x' })
      })
      t.test('moon', { skip: 'too far' }, async () => {})`,
    passed: 1,
    skipped: ['sums > one: no x', 'moon: too far'],
    failure: /^not ok 2 - sums > one is two\n[\s\S]*mixed\.ts:4:[\s\S]*-2\n +\+1\n/,
  },
  endless: { source: 'for (;;) {}', passed: 0, failure: /^the file timed out after 1 s$/ },
  early: {
    source: `${importTap}t.test('exits', async t => { t.ok(1); process.exit() })`,
    passed: 1,
    failure: /test unfinished/,
  },
  killed: {
    source: `${importTap}t.pass(); process.kill(process.pid, 'SIGKILL')`,
    passed: 1,
    failure: /^the file ended with SIGKILL$/,
  },
  broken: { source: 'process.exit(9)', passed: 0, failure: /^the file ended with status 9$/ },
  empty: { source: importTap, passed: 0, failure: /^the file has no tests$/ },
  untidy: {
    source: `${importTap}import { spawn } from 'node:child_process'
      import { mkdtempSync } from 'node:fs'
      import { tmpdir } from 'node:os'
      mkdtempSync(tmpdir() + '/lost-')
      spawn('sleep', ['1000'], { detached: true, stdio: 'ignore' }).unref()
      t.pass()`,
    passed: 1,
    failure: /^the file left behind \S+\/lost-\w+, process \d+: sleep 1000$/,
  },
}

t.test('the runner counts every assertion, and reports each way in which a file can fail', async t => {
  const cases = Object.entries(failingFiles)
  const cwd = t.testdir(Object.fromEntries(cases.map(([name, { source }]) => [`${name}.ts`, source])))

  await Promise.all(
    cases.map(async ([name, { passed, skipped = [], failure }]) => {
      const timeoutSeconds = name === 'endless' ? 1 : 120
      const result = await runTestFile(`${name}.ts`, { cwd, env: process.env, timeoutSeconds })
      t.match(result, { file: `${name}.ts`, passed, failed: 1, skipped, failures: [failure] }, name)
    }),
  )
})

t.test('in CI, a skipped test fails the run unless it is soak-only', async t => {
  const cwd = t.testdir({
    'skips.ts': `${importTap}t.test('slow', { skip: 'soak only: takes hours' }, async () => {})
      t.test('browser', { skip: 'needs Chromium' }, async () => {})`,
  })
  const options = { cwd, env: process.env, timeoutSeconds: 120 }

  const inCI = await runTestFile('skips.ts', { ...options, failsOnSkip: true })
  t.strictSame(inCI.skipped, ['slow: soak only: takes hours'])
  t.strictSame(inCI.failures, ['only soak tests may be skipped here: browser: needs Chromium'])

  const elsewhere = await runTestFile('skips.ts', options)
  t.equal(elsewhere.failed, 0)
  t.equal(elsewhere.skipped.length, 2)
})

t.test('each file is in one tier, a filter searches both, and the slowest files start first', async t => {
  const root = t.testdir({
    test: { cluster: { 'orders.test.ts': '' }, deploy: { 'boot.test.ts': '' } },
    apps: { order: { test: { 'ledger.test.ts': '', integration: { 'log.test.ts': '' } } } },
    infra: { test: { 'deploy.test.ts': '' } },
  })
  const plan = (tier: TestTier, filter = '') => planTests(root, { tier, filter, isSoak: false }).parallel
  const deployments = ['test/deploy/boot.test.ts', 'infra/test/deploy.test.ts']

  t.strictSame(plan('unit'), ['apps/order/test/ledger.test.ts'])
  t.strictSame(plan('quick'), ['test/cluster/orders.test.ts', 'apps/order/test/ledger.test.ts'])
  t.strictSame(plan('slow'), [...deployments, 'apps/order/test/integration/log.test.ts'])
  t.strictSame(plan('all', 'deploy'), deployments)
})
