import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { buyOneUnit } from '../support/buyers.ts'
import { checkOutRelease, latestRelease } from '../support/releases.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { bearer, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const replicas = ['order-1', 'order-2', 'order-3']
const backupFile = join(createTempDirectory(), 'all.copy')
const archive = ['--since', '2020-01-01']

const getLogPath = (shop: TestShop, name: string) => join(shop.dataDirectory, name, 'log.jsonl')
const readLogs = (shop: TestShop) => replicas.map(name => readFileSync(getLogPath(shop, name), 'latin1'))
const waitForEqualLogs = (shop: TestShop) => waitFor('equal logs', () => new Set(readLogs(shop)).size === 1)

async function stopCleanly(shop: TestShop): Promise<void> {
  await waitForEqualLogs(shop)
  await shop.runOrThrow('down')
}

async function restore(t: Test, ...args: string[]): Promise<TestShop> {
  const shop = new TestShop(t)
  await shop.runOrThrow('restore', backupFile, ...args)
  return shop
}

/** Starts the shop without order-3, and then lets `old`'s order-3 join. Resolves once that replica has refused. */
async function joinOldReplica(t: Test, shop: TestShop, old: TestShop): Promise<void> {
  await shop.up()
  await buyOneUnit(shop.url)
  await shop.runOrThrow('kill', 'order-3', '--hold')

  const directory = join(shop.dataDirectory, 'order-3')
  rmSync(directory, { recursive: true })
  cpSync(join(old.dataDirectory, 'order-3'), directory, { recursive: true })
  await shop.run('start', 'order-3')

  const refusal = `cannot continue: ${directory} has a different order log than the leader`
  await waitFor('the refusal', () => shop.readLog('order-3').includes(refusal))
  t.equal(readLogs(shop)[2], readLogs(old)[2], 'the old log is untouched')
}

// The backup has orders 1 and 2. Order 3 comes after it.
const original = new TestShop(t)
await original.up()
for (const key of ['a', 'b']) await buyOneUnit(original.url, key)
await original.requestOrThrow('PUT', '/orders/1/address', { name: 'Kim Example' })
await original.runOrThrow('backup', backupFile)
await buyOneUnit(original.url, 'c')
await stopCleanly(original)

for (const args of [[], archive]) {
  t.test(`a replica from before "restore ${args.join(' ')}" refuses to join, and its advice works`, async t => {
    const shop = await restore(t, ...args)
    await joinOldReplica(t, shop, original)

    await shop.runOrThrow('down')
    rmSync(join(shop.dataDirectory, 'order-3'), { recursive: true })
    await shop.up()
    await waitForEqualLogs(shop)
    t.hasStrict(await shop.requestOrThrow('GET', '/orders/1/address'), { name: 'Kim Example' })
  })

  t.test(`two runs of "restore ${args.join(' ')}" end in different terms`, async t => {
    const terms = new Set<number>()
    // Two runs have the same term once in 250,000 times, so this takes three.
    for (let run = 0; run < 3; run++) {
      const [log] = readLogs(await restore(t, ...args, '--next-number', '3'))
      terms.add(JSON.parse(log.trimEnd().split('\n').at(-1)).term)
    }
    t.ok(terms.size > 1)
  })
}

t.test("recover repairs an archive's damaged logs, and the latest release opens them with the tokens", async t => {
  const shop = await restore(t, ...archive, '--next-number', '3')
  await shop.up()
  const [kept, removed] = [await shop.addToken('kept'), await shop.addToken('removed')]
  await shop.requestOrThrow('DELETE', '/tokens/removed')
  for (const key of ['d', 'e', 'f']) await buyOneUnit(shop.url, key)
  await stopCleanly(shop)

  // Each log loses another order, and no ring is left to repair it.
  const [intactLog] = readLogs(shop)
  for (const [position, name] of replicas.entries()) {
    writeFileSync(getLogPath(shop, name), intactLog.replace(`"number":${position + 1},`, '"number":#,'), 'latin1')
    rmSync(join(shop.dataDirectory, name, 'log.ring'))
  }

  const starting = shop.run('up', '-d')
  const advice = /logs that were set aside with: \S+ recover --data/
  await waitFor('status names recover', async () => advice.test((await shop.run('status')).stdout))
  await shop.runOrThrow('down')
  await starting

  assertShape(t, await shop.run('recover'), { status: 1, stderr: /has 5 orders once it is repaired from the others/ })
  assertShape(t, await shop.run('recover', '--accept-loss'), {
    status: 0,
    stdout: /every replica has the log with 5 orders and can vote; the next order gets number 1101/,
  })
  for (const log of readLogs(shop)) t.equal(log.slice(0, intactLog.length), intactLog)
  t.notOk(readdirSync(join(shop.dataDirectory, 'order-3')).includes('incoming.jsonl'))

  const released = new TestShop(t, {
    repoDirectory: await checkOutRelease(latestRelease),
    environment: { BAZAAR_DATA: shop.dataDirectory },
  })
  released.dataDirectory = shop.dataDirectory
  await released.up()
  const getAddress = (token: string) => released.request('GET', '/orders/1/address', undefined, bearer(token))
  t.hasStrict(await getAddress(shop.adminToken), { status: 200, data: { name: 'Kim Example' } })
  t.hasStrict(await released.request('GET', '/orders/5', undefined, bearer(kept)), { status: 200 })
  t.hasStrict(await getAddress(removed), { status: 401 })
  t.equal(await buyOneUnit(released.url), 1101)
})
