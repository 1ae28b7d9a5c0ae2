import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { repoRoot } from '../support/exec.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { repoUnderTest, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const replicas = ['order-1', 'order-2', 'order-3']
const basket = { lines: [{ name: 'Tux', quantity: 1 }], extras: [{ title: 'Shipping', price: 4.9 }], packed: false }

const logOf = ({ dataDirectory }: TestShop, replica = 'order-1') => {
  const copy = join(dataDirectory, replica, 'copy.jsonl')
  return readFileSync(existsSync(copy) ? copy : join(dataDirectory, replica, 'log.jsonl'), 'latin1')
}

const filesOf = ({ dataDirectory }: TestShop) => replicas.map(name => readdirSync(join(dataDirectory, name)))

t.test('a log is closed to older releases, and the log of a newer release is left alone', async t => {
  const shop = new TestShop(t)
  await shop.up()
  await shop.request('PUT', '/products/Tux', { price: 25.99, title: 'Penguin' })
  await waitFor('an entry that stops 6557d3f', () => logOf(shop).includes('"type":"restored","lastOrder":0,'))
  t.match(await shop.request('POST', '/orders', basket), { data: { number: 1, total: 30.89 } })

  await shop.runOrThrow('down')
  t.match(logOf(shop), /"type":"format","version":4,.*"key":4,/, 'an entry that stops b636a80')

  for (const name of replicas) {
    const { index, term } = JSON.parse(logOf(shop, name).trimEnd().split('\n').at(-1) as string)
    const format = encodeLogLine(index + 1, term, '"type":"format","version":99,"key":null,"release":"9.1.0"')
    appendFileSync(
      join(shop.dataDirectory, name, 'log.jsonl'),
      `${format}a line of that format, which looks damaged today\n`,
    )
  }

  rmSync(join(shop.dataDirectory, 'order-2/state.json'))
  const before = [filesOf(shop), replicas.map(name => logOf(shop, name))]
  const advice =
    /the log has format 99, and this release of Bazaar reads no newer one than \d: install release 9\.1\.0 or a later/
  t.match(await shop.run('up', '-d'), { status: 1, stdout: advice })
  t.match(await shop.run('recover'), { status: 1, stderr: advice })
  t.strictSame([filesOf(shop), replicas.map(name => logOf(shop, name))], before)
})

const releases = ['6557d3f', 'b636a80', '7007e95']
const hasReleases = releases.every(
  commit => spawnSync('git', ['cat-file', '-e', commit], { cwd: repoRoot }).status === 0,
)
const isLong =
  (process.env.BAZAAR_SOAK !== '1' && 'installs three releases; with --soak') || !hasReleases || postgresSkipReason

t.test('each release opens the logs that it can read, and no other', { skip: isLong }, async t => {
  const server = await ReplicatedPostgresServer.create()
  t.teardown(() => server.destroy())
  const { directory } = new TestShop(t)

  const cloneOf = (commit: string): string => {
    const clone = join(directory, commit)
    if (existsSync(clone)) return clone
    execFileSync('git', ['clone', '--quiet', repoRoot, clone])
    execFileSync('git', ['checkout', '--quiet', commit], { cwd: clone })

    return clone
  }

  for (const storage of ['files', 'postgres']) {
    await t.test(`on ${storage}`, async t => {
      const shop = new TestShop(t)
      if (storage === 'postgres') shop.environment.BAZAAR_DATABASE = server.url

      const upWith = async (clone: string) => {
        shop.repoDirectory = clone
        await shop.up()
      }

      const isRefusedBy = async (commit: string) => {
        const before = filesOf(shop)
        // Release 6557d3f has no `up -d`. `timeout` ends a shop that has opened.
        const { status, stdout } = await shop.exec('timeout', '120', join(cloneOf(commit), 'bin/bazaar'), 'up')
        t.match(
          { status, isOpen: stdout.includes('ready http') },
          { status: 1, isOpen: false },
          `${commit} does not open`,
        )
        t.strictSame(filesOf(shop), before, 'and puts nothing aside')
      }

      await upWith(cloneOf('b636a80'))
      await shop.request('PUT', '/products/Tux', { price: 25.99, title: 'Penguin' })
      await shop.runOrThrow('down')
      await upWith(repoUnderTest)
      await waitFor('format 3 is closed', () => logOf(shop).includes('"type":"restored"'))
      await shop.runOrThrow('down')
      await isRefusedBy('6557d3f')
      await upWith(cloneOf('b636a80'))
      t.match(
        await shop.request('POST', '/orders', { name: 'Tux', quantity: 1 }),
        { data: { number: 1 } },
        'b636a80 reads format 3',
      )

      await shop.runOrThrow('down')

      await upWith(cloneOf('7007e95'))
      t.match(await shop.request('POST', '/orders', basket), { data: { number: 2, total: 30.89 } })
      await shop.runOrThrow('down')
      await upWith(repoUnderTest)
      await waitFor('format 4 is closed', () => logOf(shop).includes('"key":4,'))

      if (storage === 'postgres') {
        const lead = "SET application_name = 'bazaar order-1 reads format 3'; UPDATE bazaar_leader SET term = term"
        await waitFor(
          'the trigger',
          () => server.sql("SELECT 1 FROM pg_trigger WHERE tgname = 'bazaar_format_4'") === '1',
        )
        t.throws(() => server.sql(lead), /the log has format 4, which this release of Bazaar cannot read/)
      }

      await shop.runOrThrow('down')
      for (const commit of ['b636a80', '6557d3f']) await isRefusedBy(commit)
      for (const clone of [cloneOf('7007e95'), repoUnderTest]) {
        await upWith(clone)
        t.match(await shop.request('GET', '/orders?packed=false'), { data: [{ number: 2, total: 30.89 }] })
        t.notMatch(await shop.runOrThrow('status'), 'learner', 'every replica has its vote')
        await shop.runOrThrow('down')
      }
    })
  }
})
