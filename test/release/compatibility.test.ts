import { appendFileSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogLine } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { checkOutRelease, latestRelease } from '../support/releases.ts'
import { TestShop } from '../support/test-shop.ts'

const replicas = ['order-1', 'order-2', 'order-3']
const cart = { lines: [{ name: 'Tux', quantity: 1 }], extras: [{ title: 'Shipping', price: 4.9 }], packed: false }

function readOrderLog({ dataDirectory }: TestShop, replica: string): string {
  return readFileSync(join(dataDirectory, replica, 'log.jsonl'), 'latin1')
}

function listReplicaFiles({ dataDirectory }: TestShop): string[][] {
  return replicas.map(name => readdirSync(join(dataDirectory, name)))
}

function readReplicaState(shop: TestShop) {
  return { files: listReplicaFiles(shop), logs: replicas.map(name => readOrderLog(shop, name)) }
}

t.test('the log of a newer release is left untouched', async t => {
  const shop = new TestShop(t)
  await shop.up()
  t.hasStrict(await shop.request('POST', '/orders', cart), { data: { number: 1, total: 30.89 } })

  await shop.runOrThrow('down')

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

t.test('the latest release opens what archive and restore --replace write', async t => {
  const shop = new TestShop(t)
  const released = new TestShop(t, { repoDirectory: await checkOutRelease(latestRelease) })
  released.dataDirectory = shop.dataDirectory

  /** Places an order in the latest release, and returns the numbers of all orders. */
  const sellInRelease = async () => {
    await released.up()
    await released.requestOrThrow('POST', '/orders', cart)
    const orders = await released.requestOrThrow('GET', '/orders')
    await released.runOrThrow('down')
    return orders.map(({ number }) => number)
  }

  await sellInRelease()
  await shop.runOrThrow('archive', '--since', '2020-01-01', 'archive')
  t.strictSame(await sellInRelease(), [1, 101])

  await shop.runOrThrow('restore', 'archive/all.copy', '--replace')
  t.strictSame(await sellInRelease(), [1, 1201])

  released.dataDirectory = join(released.directory, 'trial')
  await released.runOrThrow('restore', join(shop.directory, 'archive/all.copy'))
  t.strictSame(await sellInRelease(), [1, 1101])
})
