import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { buyOneUnit, startBuyers } from '../support/buyers.ts'
import { repoRoot } from '../support/exec.ts'
import { copyBuiltRepo } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

interface Outcome {
  status: number | null
  stdout: string
  stderr: string
  /** When it began to write on standard output (`performance.now()`). */
  firstWordMs: number
}

/** A clone in a folder of its own, with a shop that it starts. */
class Clone {
  readonly folder = mkdtempSync(join(tmpdir(), 'bz-'))
  readonly data = join(this.folder, 'data')
  readonly #env = { ...process.env, NODE_OPTIONS: '', ADMIN_TOKEN: '', BAZAAR_DATA: this.data, BAZAAR_PORT: '0' }

  constructor(t: Test) {
    t.teardown(async () => {
      await this.run('down')
      rmSync(this.folder, { recursive: true })
    })
  }

  async run(...words: string[]): Promise<Outcome> {
    const child = spawn(join(this.folder, 'bin/bazaar'), words, { cwd: this.folder, env: this.#env })
    const outcome = { stdout: '', stderr: '' }
    for (const name of ['stdout', 'stderr'] as const) {
      child[name].setEncoding('utf8').on('data', text => {
        outcome[name] += text
      })
    }

    let firstWordMs = 0
    child.stdout.once('data', () => {
      firstWordMs = performance.now()
    })

    const [status] = await once(child, 'close')
    return { status, firstWordMs, ...outcome }
  }

  /** Starts a shop as releases without `--detach` can, too, and returns its URL. */
  async up(): Promise<string> {
    const words = ['up', '--stock', '1000000']
    const child = spawn(join(this.folder, 'bin/bazaar'), words, {
      cwd: this.folder,
      env: this.#env,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    let said = ''
    child.stdout.setEncoding('utf8').on('data', text => {
      said += text
    })
    while (!said.includes('ready ')) await Promise.race([once(child.stdout, 'data'), once(child, 'exit')])

    return /^ready (\S+)$/m.exec(said)?.[1] ?? ''
  }

  async pids(): Promise<number[]> {
    const { processes, pid } = JSON.parse((await this.run('status', '--json')).stdout)
    return [pid, ...processes.map((each: { pid: number }) => each.pid)]
  }

  log(name: string): string {
    return readFileSync(join(this.data, `logs/${name}.log`), 'utf8')
  }
}

t.test('new code waits until the upgrade, which no client notices', async t => {
  const clone = new Clone(t)
  copyBuiltRepo(repoRoot, clone.folder)
  const { numbers, stop } = startBuyers(await clone.up(), 10)

  const source = join(clone.folder, 'apps/order/src/main.ts')
  appendFileSync(source, "console.log('this is new')\n")
  const before = await clone.pids()
  t.match(await clone.run('status'), { status: 0, stderr: /newer than the shop that runs here: "\S+ upgrade" gives/ })
  t.match(await clone.run('install'), { status: 1, stderr: /nothing is built/ })

  await clone.run('kill', 'order-1')
  await waitFor('it is back', async () => (await clone.run('status')).stdout.split(' up ').length === 6)
  t.notMatch(clone.log('order-1'), 'this is new', 'what dies comes back as it was')

  t.match(await clone.run('upgrade'), { status: 0, stdout: /(\S+ restarted\n){5}upgraded/ })
  for (const name of ['order-1', 'order-2', 'order-3']) t.match(clone.log(name), 'this is new')
  const after = await clone.pids()
  t.equal(after[0], before[0], 'the supervisor stays')
  t.notOk(
    after.slice(1).some(pid => before.includes(pid)),
    'all others are new',
  )
  t.strictSame(await stop(), [])
  t.equal(new Set(numbers).size, numbers.length)
  t.match(await clone.run('status'), { status: 0, stderr: '' }, 'all is built')
})

const git = (folder: string, ...words: string[]) => execFileSync('git', words, { cwd: folder, encoding: 'utf8' }).trim()
const hasRelease = (commit: string) => spawnSync('git', ['cat-file', '-e', commit], { cwd: repoRoot }).status === 0
const isLong = process.env.BAZAAR_SOAK !== '1' && 'installs two releases; with --soak'

function checkout(clone: Clone, commit: string): void {
  git(repoRoot, 'clone', '--quiet', repoRoot, clone.folder)
  git(clone.folder, 'checkout', '--quiet', commit)
}

t.test(
  'a shop of 6557d3f is upgraded and goes back while it sells',
  { skip: isLong || !hasRelease('6557d3f') },
  async t => {
    const clone = new Clone(t)
    checkout(clone, '6557d3f')
    const url = await clone.up()
    const { numbers, stop } = startBuyers(url, 20)
    git(clone.folder, 'checkout', '--quiet', git(repoRoot, 'rev-parse', 'HEAD'))
    t.match(await clone.run('upgrade'), { status: 0, stdout: /upgraded/ })

    const headers = { authorization: `Bearer ${readFileSync(join(clone.data, 'admin-token'), 'latin1').trim()}` }
    const toPack = await fetch(`${url}/orders?packed=false`, { headers })
    t.match(await toPack.json(), { data: [], next: null }, 'of the orders from before nothing is to pack')

    const upgraded = numbers.length
    t.match(await clone.run('upgrade', '--to', '6557d3f'), { status: 0 })
    t.ok(numbers.length > upgraded)
    t.strictSame(await stop(), [])
    t.strictSame(
      numbers.toSorted((one, other) => one - other),
      Array.from(numbers, (_, place) => place + 1),
    )
    t.equal((await fetch(`${url}/orders/${numbers.length}`)).status, 200)
  },
)

t.test(
  'a shop of ae5cb29 closes for its upgrade, and says so before',
  { skip: isLong || !hasRelease('ae5cb29') },
  async t => {
    const clone = new Clone(t)
    checkout(clone, 'ae5cb29')
    const last = await buyOneUnit(await clone.up())
    git(clone.folder, 'checkout', '--quiet', git(repoRoot, 'rev-parse', 'HEAD'))
    t.match(await clone.run('upgrade'), { status: 1, stderr: /up to half a minute, and there is no way back/ })
    t.match(await clone.run('restart'), { status: 1, stderr: /an older release started the shop .* upgrade --close/ })

    const { status, stdout, firstWordMs } = await clone.run('upgrade', '--close')
    t.match({ status, stdout }, { status: 0, stdout: /^closing the shop/ })
    t.ok(performance.now() - firstWordMs < 30_000)

    const url = /^ready (\S+)$/m.exec(stdout)?.[1] ?? ''
    t.equal(await buyOneUnit(url), last + 1)
    await waitFor('the new format', async () => (await clone.run('upgrade', '--to', 'ae5cb29')).status === 2)
  },
)
