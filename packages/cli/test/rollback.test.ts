import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { keepFormatFile } from '@bazaar/data-directory'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { repoRoot } from '../../../test/support/exec.ts'
import { mockModule } from '../../../test/support/mock-module.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'

const projectRoot = createTempDirectory()
const data = createTempDirectory()
const lock = join(data, keepFormatFile)
let restartExitCode = 0
let restartArgs: string[] = []

const commit = 'git -c user.name=Test -c user.email=test@example.com commit -q --allow-empty -m old'
const shell = (script: string) => execFileSync('sh', ['-ec', script], { cwd: projectRoot, encoding: 'utf8' })
writeFileSync(join(projectRoot, 'package.json'), JSON.stringify({ packageManager: 'pnpm@10.2.3' }))
shell(`git init -q; mkdir bin; touch bin/bazaar; git add bin; ${commit}; git tag old`)

await mockModule(import.meta.resolve('@bazaar/cluster'), {
  connectCluster: () => ({ status: async () => ({ data }), restart: async () => {} }),
  fetchKeptFormat: async () => 1,
  fetchLogFormat: async () => 1,
})
await mockModule(import.meta.resolve('../../terminal/src/project-root.ts'), {
  projectRoot,
  requireSourceCheckout: () => {},
})
await mockModule(import.meta.resolve('../../terminal/src/child-process.ts'), {
  runProgram: async (_program: string, args: string[]) => {
    restartArgs = args
    return restartExitCode
  },
})
await mockModule(import.meta.resolve('../src/commands/exchange-bundles.ts'), { exchangeBundles: () => {} })
await mockModule(import.meta.resolve('../src/systemd/service-unit.ts'), { updateInstalledUnit: () => {} })
await mockModule(import.meta.resolve('../src/commands/process-control.ts'), { performRollingRestart: async () => {} })
const { upgradeCommand } = await import('../src/commands/upgrade.ts')
const { runCommand } = await import('@bazaar/terminal')

async function upgrade(exitCode: number, ...args: string[]): Promise<void> {
  restartExitCode = exitCode
  await runCommand(upgradeCommand, ['--data', data, ...args])
  process.exitCode = 0
}

t.test('a rollback that fails after the checkout keeps the format until a rollback or upgrade succeeds', async t => {
  t.capture(console, 'log')
  const errors = t.capture(console, 'error')

  for (const args of [['--to', 'old'], []]) {
    await upgrade(1, '--to', 'old')
    await t.rejects(upgrade(0, '--to', 'misspelled'))
    t.ok(existsSync(lock))
    assertShape(t, errors.args(), [[/delete .*keep-format/]])

    await upgrade(0, ...args)
    t.notOk(existsSync(lock))
  }
})

t.test('a lock that a person or a deployment created is left as it is', async t => {
  writeFileSync(lock, 'a commit')
  await upgrade(0, '--to', 'old')
  t.equal(readFileSync(lock, 'utf8'), 'a commit')
})

t.test("--close is passed on to the other version's upgrade command", async t => {
  shell('mkdir -p packages/cli/src/commands; touch packages/cli/src/commands/upgrade.ts')
  shell(`git add packages; ${commit}; git tag upgradable`)

  await upgrade(0, '--to', 'upgradable', '--close')
  t.strictSame(restartArgs, ['upgrade', '--data', data, '--close'])

  await upgrade(0, '--to', 'upgradable')
  t.strictSame(restartArgs, ['upgrade', '--data', data])

  await upgrade(0, '--to', 'old', '--close')
  t.strictSame(restartArgs, ['restart', '--data', data], 'restart has no such option')
})

t.test("after pnpm 12 has installed, a running shop can't roll back to a launcher that uses pnpm 10", async t => {
  shell(`cp '${repoRoot}/bin/bazaar' bin; git add bin; ${commit}; git tag current`)
  mkdirSync(join(projectRoot, 'node_modules'))
  writeFileSync(join(projectRoot, 'node_modules/.modules.yaml'), 'packageManager: pnpm@12.1.0\n')

  await t.rejects(upgrade(0, '--to', 'old'), /can't roll back while the shop runs: old would recreate node_modules/)
  t.equal(shell('git describe --tags'), 'current\n')
  await t.resolves(upgrade(0, '--to', 'current'))
})
