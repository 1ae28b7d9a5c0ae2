import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { repoRoot } from '../support/exec.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { skipUnlessSoak } from '../support/soak.ts'
import { repoUnderTest, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const replicas = ['order-1', 'order-2', 'order-3']
const cart = { lines: [{ name: 'Tux', quantity: 1 }], extras: [{ title: 'Shipping', price: 4.9 }], packed: false }

function readOrderLog({ dataDirectory }: TestShop, replica = 'order-1'): string {
  // With PostgreSQL, a replica keeps its local copy of the order log in `copy.jsonl`.
  const localCopy = join(dataDirectory, replica, 'copy.jsonl')
  const path = existsSync(localCopy) ? localCopy : join(dataDirectory, replica, 'log.jsonl')
  return readFileSync(path, 'latin1')
}

function listReplicaFiles({ dataDirectory }: TestShop): string[][] {
  return replicas.map(name => readdirSync(join(dataDirectory, name)))
}

function readReplicaState(shop: TestShop) {
  return { files: listReplicaFiles(shop), logs: replicas.map(name => readOrderLog(shop, name)) }
}

t.test('an order log locks out older releases, and the log of a newer release is left untouched', async t => {
  const shop = new TestShop(t)
  await shop.up()
  await shop.request('PUT', '/products/Tux', { price: 25.99, title: 'Penguin' })
  await waitFor('the entry that locks out 6557d3f', () =>
    readOrderLog(shop).includes('"type":"restored","lastOrder":0,'),
  )
  t.hasStrict(await shop.request('POST', '/orders', cart), { data: { number: 1, total: 30.89 } })

  await shop.runOrThrow('down')
  t.match(readOrderLog(shop), /"type":"format","version":4,.*"key":4,/, 'the log has the entry that locks out b636a80')

  for (const name of replicas) {
    const lastLine = readOrderLog(shop, name).trimEnd().split('\n').at(-1) as string
    const { index, term } = JSON.parse(lastLine)
    const formatLine = encodeLogLine(index + 1, term, '"type":"format","version":99,"key":null,"release":"9.1.0"')
    appendFileSync(
      join(shop.dataDirectory, name, 'log.jsonl'),
      `${formatLine}a line in the future format, which looks corrupt today\n`,
    )
  }

  rmSync(join(shop.dataDirectory, 'order-2/state.json'))
  const stateBefore = readReplicaState(shop)

  const expectedError =
    /the log has format 99, but this release of Bazaar only reads formats up to \d+: install release 9\.1\.0 or later/
  assertShape(t, await shop.run('up', '-d'), { status: 1, stdout: expectedError })
  assertShape(t, await shop.run('recover'), { status: 1, stderr: expectedError })
  t.strictSame(readReplicaState(shop), stateBefore)
})

const releases = ['6557d3f', 'b636a80', '7007e95']
const hasReleases = releases.every(
  commit => spawnSync('git', ['cat-file', '-e', commit], { cwd: repoRoot }).status === 0,
)
const skip = skipUnlessSoak || (!hasReleases && 'needs the full Git history') || postgresSkipReason

t.test('each release opens only the order logs that it can read', { skip }, async t => {
  const server = await ReplicatedPostgresServer.create()
  t.teardown(() => server.destroy())
  const { directory } = new TestShop(t)

  const getClone = (commit: string): string => {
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

      const startWith = async (clone: string) => {
        shop.repoDirectory = clone
        await shop.up()
      }

      const assertRejectedBy = async (commit: string) => {
        const filesBefore = listReplicaFiles(shop)

        // Release 6557d3f has no `up -d`, so `timeout` stops the shop in case it does open.
        const { status, stdout } = await shop.exec('timeout', '120', join(getClone(commit), 'bin/bazaar'), 'up')
        t.hasStrict(
          { status, isOpen: stdout.includes('ready http') },
          { status: 1, isOpen: false },
          `${commit} doesn't start`,
        )
        t.strictSame(listReplicaFiles(shop), filesBefore, `${commit} doesn't move any files`)
      }

      await startWith(getClone('b636a80'))
      await shop.request('PUT', '/products/Tux', { price: 25.99, title: 'Penguin' })
      await shop.runOrThrow('down')

      await startWith(repoUnderTest)
      await waitFor('the entry that locks format 3', () => readOrderLog(shop).includes('"type":"restored"'))
      await shop.runOrThrow('down')
      await assertRejectedBy('6557d3f')

      await startWith(getClone('b636a80'))
      t.hasStrict(
        await shop.request('POST', '/orders', { name: 'Tux', quantity: 1 }),
        { data: { number: 1 } },
        'b636a80 reads format 3',
      )

      await shop.runOrThrow('down')

      await startWith(getClone('7007e95'))
      t.hasStrict(await shop.request('POST', '/orders', cart), { data: { number: 2, total: 30.89 } })
      await shop.runOrThrow('down')

      await startWith(repoUnderTest)
      await waitFor('the entry that locks format 4', () => readOrderLog(shop).includes('"key":4,'))

      if (storage === 'postgres') {
        const leadAsOldRelease =
          "SET application_name = 'bazaar order-1 reads format 3'; UPDATE bazaar_leader SET term = term"
        await waitFor(
          'the trigger',
          () => server.sql("SELECT 1 FROM pg_trigger WHERE tgname = 'bazaar_format_4'") === '1',
        )
        t.throws(() => server.sql(leadAsOldRelease), /the log has format 4, which this release of Bazaar cannot read/)
      }

      await shop.runOrThrow('down')
      for (const commit of ['b636a80', '6557d3f']) await assertRejectedBy(commit)

      for (const clone of [getClone('7007e95'), repoUnderTest]) {
        await startWith(clone)
        t.hasStrict(await shop.request('GET', '/orders?packed=false'), { data: [{ number: 2, total: 30.89 }] })
        t.notMatch(await shop.runOrThrow('status'), 'learner', 'every replica is a voting member')
        await shop.runOrThrow('down')
      }
    })
  }
})
