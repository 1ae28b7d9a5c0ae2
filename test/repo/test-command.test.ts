// The real tap runs small test files with this project's preload and reporter.
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { repoRoot } from '../support/exec.ts'
import { createTempDirectory } from '../support/temp-directory.ts'

const project = createTempDirectory()
for (const path of [
  'bin',
  'test',
  'apps/a/test/integration',
  'apps/frontend/test',
  'packages/a/test',
  'infra/test',
  'tools/test',
]) {
  mkdirSync(join(project, path), { recursive: true })
}
for (const path of ['.taprc', 'tools/test/run.sh']) cpSync(join(repoRoot, path), join(project, path))
for (const path of ['node_modules', 'tools/test/preload.js', 'tools/test/reporter.js']) {
  symlinkSync(join(repoRoot, path), join(project, path))
}
writeFileSync(join(project, 'package.json'), '{ "type": "module" }')
writeFileSync(join(project, 'bin/bazaar'), '#!/bin/sh\necho "$*" >>launched\n', { mode: 0o755 })

function runFile(path: string, source: string, variables = {}) {
  writeFileSync(join(project, path), `import t from 'tap'\n${source}`)
  return runCommand([path], variables)
}

function runCommand(args: string[], variables = {}) {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(_?TAP|CI$)/.test(name))
  const env = { ...Object.fromEntries(inherited), ...variables }
  return spawnSync('sh', ['tools/test/run.sh', ...args], { cwd: project, env, encoding: 'utf8' })
}

const runTests = (name: string, source: string, variables = {}) => runFile(`test/${name}.test.ts`, source, variables)

t.test('each file is in exactly one tier, even a unit test that the quick tier excludes', async t => {
  const quick = ['packages/a/test/sum.test.ts']
  const slow = ['apps/a/test/integration/start.test.ts', 'apps/frontend/test/wiring.test.ts', 'test/long.test.ts']
  for (const path of [...quick, ...slow]) {
    const source = `t.test('one', async () => process.getBuiltinModule('fs').appendFileSync('ran', '${path}\\n'))`
    writeFileSync(join(project, path), `import t from 'tap'\n${source}`)
    t.teardown(() => rmSync(join(project, path)))
  }

  const listRunFiles = (...args: string[]) => {
    writeFileSync(join(project, 'ran'), '')
    runCommand(args)
    return readFileSync(join(project, 'ran'), 'utf8').trim().split('\n').sort()
  }
  t.strictSame([listRunFiles(), listRunFiles('--slow')], [quick, slow])
})

t.test('a file that passes prints only a dot', async t => {
  const source = `t.test('one', async t => { t.ok(1); console.error('careful'); t.ok(2) })
    t.test('two', async t => t.ok(1))`
  t.hasStrict(runTests('passes', source), { status: 0, stdout: '.\n\n2 passed, 0 failed\n', stderr: '' })
})

t.test('the counts are of tests, and every failed assertion is listed', async t => {
  const { status, stdout } = runTests(
    'counts',
    `t.test('right', async t => t.ok(1))
    t.test('wrong twice', async t => { t.fail('first'); t.ok(1); t.fail('second') })
    t.test('wrong inside', async t => { t.test('inner', async t => t.fail('third')) })
    t.test('throws', async () => { throw new Error('fourth') })
    t.test('later', { todo: true }, async () => {})`,
  )

  t.equal(status, 1)
  t.strictSame(stdout.match(/(?<=^not ok .* > )\w+$/gm), ['first', 'second', 'third', 'fourth'])
  t.match(stdout, /\n1 passed, 3 failed\n$/)
})

t.test('a file that crashes, exits early, or has no tests fails', async t => {
  const sources = {
    crashes: `t.test('dies', async () => process.kill(process.pid, 'SIGKILL'))`,
    exits: `t.test('exits', async t => { t.ok(1); process.exit() })`,
    imports: `import './missing.ts'`,
    empty: '',
  }
  for (const [name, source] of Object.entries(sources)) {
    assertShape(t, runTests(name, source), { status: 1, stdout: /\n0 passed, [1-9] failed\n$/ }, name)
  }
})

t.test('a failure shows the standard error', async t => {
  t.match(runTests('imports', `import './missing.ts'`).stdout, /ERR_MODULE_NOT_FOUND/)
})

t.test('a file that leaves a file or a process behind fails, and both are removed', async t => {
  const { status, stdout } = runTests(
    'leaves',
    `import { spawn } from 'node:child_process'
    import { writeFileSync } from 'node:fs'
    t.test('untidy', async t => {
      writeFileSync(process.env.TMPDIR + '/forgotten', '')
      const child = spawn('sleep', ['600'], { stdio: 'ignore', detached: true })
      child.unref()
      writeFileSync('leftovers.json', JSON.stringify({ pid: child.pid, directory: process.env.TMPDIR }))
      t.ok(1)
    })`,
  )
  const { pid, directory } = JSON.parse(readFileSync(join(project, 'leftovers.json'), 'utf8'))

  t.equal(status, 1)
  t.strictSame(stdout.match(/(?<=leaves.test.ts left behind ).*/g), ['forgotten', `process ${pid}: sleep 600`])
  t.match(stdout, /\n1 passed, 1 failed\n$/)
  t.notOk(existsSync(directory))
  t.equal(spawnSync('cat', [`/proc/${pid}/cmdline`], { encoding: 'utf8' }).stdout, '')
})

t.test('a skipped test is listed, and fails in CI unless it is only for a soak', async t => {
  const skip = (reason: string) => `t.test('sum', async t => { t.ok(1); t.pass('shell', { skip: '${reason}' }) })`
  const ci = { CI: 'true' }

  assertShape(t, runTests('skips', skip('needs bash')), { status: 0, stdout: /^skipped .* shell: needs bash$/m })
  assertShape(t, runTests('skips', skip('needs bash'), ci), { status: 1, stdout: /\n1 passed, 1 failed\n$/ })
  assertShape(t, runTests('skips', skip('soak only: takes hours'), ci), { status: 0 })
})

t.test('only the selected files that need a build or the AWS tools ask for them', async t => {
  const launches = {
    'apps/a/test/unit.test.ts': '',
    'apps/a/test/integration/process.test.ts': 'install\n',
    'infra/test/stack.test.ts': 'install --aws\n',
  }

  for (const [path, expected] of Object.entries(launches)) {
    writeFileSync(join(project, 'launched'), '')
    t.equal(runFile(path, `t.test('one', async t => t.ok(1))`).status, 0, path)
    t.equal(readFileSync(join(project, 'launched'), 'utf8'), expected, path)
  }
})
