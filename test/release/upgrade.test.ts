import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { bazaarVersion } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { assertShape } from '../support/assert-shape.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { repoRoot } from '../support/exec.ts'
import { skipUnlessSoak } from '../support/soak.ts'
import { createTempDirectory } from '../support/temp-directory.ts'

interface CommandResult {
  status: number | null
  stdout: string
  stderr: string
  /** The value of `performance.now()` when the command first wrote to stdout. */
  firstOutputAt: number
}

/** A clone of the repository in a temporary directory, and the shop that it starts. */
class Clone {
  readonly directory = createTempDirectory()
  readonly dataDirectory = join(this.directory, 'data')
  readonly #executable = join(this.directory, 'bin/bazaar')
  readonly #env = {
    ...process.env,
    NODE_OPTIONS: '',
    ADMIN_TOKEN: '',
    BAZAAR_DATA: this.dataDirectory,
    BAZAAR_PORT: '0',
  }

  constructor(t: Test) {
    t.teardown(() => this.run('down'))
  }

  async run(...args: string[]): Promise<CommandResult> {
    const child = spawn(this.#executable, args, { cwd: this.directory, env: this.#env })
    const output = { stdout: '', stderr: '' }
    for (const stream of ['stdout', 'stderr'] as const) {
      child[stream].setEncoding('utf8').on('data', text => {
        output[stream] += text
      })
    }

    let firstOutputAt = 0
    child.stdout.once('data', () => {
      firstOutputAt = performance.now()
    })

    const [status] = await once(child, 'close')
    return { status, firstOutputAt, ...output }
  }

  /** Starts a shop and returns its URL. It runs in the foreground because ae5cb29 has no `--detach`. */
  async up(): Promise<string> {
    const child = spawn(this.#executable, ['up', '--stock', '1000000'], {
      cwd: this.directory,
      env: this.#env,
      stdio: ['ignore', 'pipe', 'inherit'],
    })

    let output = ''
    child.stdout.setEncoding('utf8').on('data', text => {
      output += text
    })
    while (!output.includes('ready ')) await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])

    return parseShopUrl(output)
  }
}

for (const [description, isUpgraded, problem] of [
  ['a shop on 2.0', false, /order-1 runs 2\.0\.0, and only a shop on 3\.0 or later .* upgrade --close/],
  ['a shop on 3.0 that 2.0 started', true, /supervisor is from a release before 3\.0, .*; run .* upgrade --close/],
] as const) {
  t.test(`${description} is refused, and --close keeps its options`, { skip: getSkipReason('d4c4b946') }, async t => {
    const clone = new Clone(t)
    cloneRelease(clone, 'd4c4b946')
    const port = String(await findFreePort())
    const url = parseShopUrl((await clone.run('up', '-d', '--port', port, '--replicas', '1')).stdout)
    const lastOrderNumber = await buyOneUnit(url)
    if (isUpgraded) {
      git(clone.directory, 'checkout', '--quiet', '72a666b52')
      assertShape(t, await clone.run('upgrade'), { status: 0, stdout: /upgraded/ })
    }

    const readStatus = async () => JSON.parse((await clone.run('status', '--json')).stdout)
    const listPids = async () => (await readStatus()).processes.map(({ pid }) => pid)
    const pids = await listPids()

    checkOutLatestCommit(clone)
    assertShape(t, await clone.run('upgrade'), { status: 1, stderr: problem })
    t.strictSame(await listPids(), pids)

    assertShape(t, await clone.run('upgrade', '--close'), { status: 0, stdout: /^closing the shop/ })
    t.equal((await listPids()).length, 3, 'it still has one replica')
    assertShape(t, await readStatus(), { version: bazaarVersion, nodeVersion: /^26\./ })
    t.equal(await buyOneUnit(url), lastOrderNumber + 1)
    t.notOk(existsSync(join(clone.dataDirectory, 'keep-format')))
    assertShape(t, await clone.run('upgrade'), { status: 0, stdout: /upgraded/ })
  })
}

t.test('a shop on ae5cb29 warns before it closes for an upgrade', { skip: getSkipReason('ae5cb29') }, async t => {
  const clone = new Clone(t)
  cloneRelease(clone, 'ae5cb29')
  const lastOrderNumber = await buyOneUnit(await clone.up())

  checkOutLatestCommit(clone)
  assertShape(t, await clone.run('upgrade'), { status: 1, stderr: /you can't roll back.* up to 30 seconds/ })

  const { status, stdout, firstOutputAt } = await clone.run('upgrade', '--close')
  assertShape(t, { status, stdout }, { status: 0, stdout: /^closing the shop/ })
  t.ok(performance.now() - firstOutputAt < 30_000, 'the shop is closed for less than the promised 30 seconds')

  t.equal(await buyOneUnit(parseShopUrl(stdout)), lastOrderNumber + 1)
  assertShape(t, await clone.run('upgrade', '--to', 'ae5cb29'), { status: 2, stderr: /from a release before 3\.0/ })
})

function parseShopUrl(output: string): string {
  return /^ready (\S+)$/m.exec(output)?.[1] ?? ''
}

function getSkipReason(commit: string): string | false {
  const hasCommit = spawnSync('git', ['cat-file', '-e', commit], { cwd: repoRoot }).status === 0
  return skipUnlessSoak || (!hasCommit && 'needs the full Git history')
}

function git(cwd: string, ...args: string[]): string {
  return execFileSync('git', args, { cwd, encoding: 'utf8' }).trim()
}

function cloneRelease(clone: Clone, commit: string): void {
  git(repoRoot, 'clone', '--quiet', repoRoot, clone.directory)
  git(clone.directory, 'checkout', '--quiet', commit)
}

function checkOutLatestCommit(clone: Clone): void {
  git(clone.directory, 'checkout', '--quiet', git(repoRoot, 'rev-parse', 'HEAD'))
}
