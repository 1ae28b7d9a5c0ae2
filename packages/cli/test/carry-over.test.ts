import { readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { getBuyerPagePath } from '@bazaar/contract'
import { rebuiltKeyPrefix } from '@bazaar/contract/log/original-numbers'
import t from 'tap'
import { TestRestore } from './restore-fixture.ts'

const ada = { buyer: { name: 'Ada', address: { city: 'Graz', country: 'AT' } }, note: 'Rings twice' }
const bob = { buyer: { name: 'Bob' } }
const tombstone = { isErased: true, country: 'AT', history: [{ type: 'erased', at: '2020-01-02T00:00Z', by: 'kim' }] }

const addBody = (shop: TestRestore, path: string, content: object) =>
  shop.addRecord(path, '', Buffer.from(JSON.stringify(content)))

function readBody(shop: TestRestore, path: string) {
  const id = shop.readLog().records.get(path)?.body?.id
  return JSON.parse(shop.read(`order-1/bodies/${id}`).slice(16))
}

function listBodiesWith({ data }: TestRestore, text: string): string[] {
  const directory = join(data, 'order-1/bodies')
  return readdirSync(directory).filter(id => readFileSync(join(directory, id)).includes(text))
}

/** Returns a shop that has erased the buyers of orders 1 and 3, and a backup from before that, which lacks order 3. */
async function createShop() {
  const shop = new TestRestore()
  for (const number of [1, 2]) shop.addOrder(number, { packed: false, at: Date.now() })
  addBody(shop, 'buyers/0', { 1: ada, 2: bob })
  const backup = await shop.writeBackup('old.jsonl')

  shop.addOrder(3)
  addBody(shop, 'buyers/0', { 1: tombstone, 2: bob, 3: tombstone })
  shop.addRecord('erased/buyers/0', '[1,3]')
  shop.addRecord('currency', 'EUR')
  await shop.run()

  return { shop, backup }
}

t.beforeEach(() => void delete process.env.ADMIN_TOKEN)

for (const options of [[], ['--since', '2021-01-01']]) {
  t.test(`erased customers stay erased after ${['--replace', ...options].join(' ')}`, async t => {
    const { shop, backup } = await createShop()
    await shop.runFrom(backup, '--replace', ...options)

    t.strictSame(readBody(shop, 'buyers/0'), { 1: tombstone, 2: bob })
    t.strictSame(listBodiesWith(shop, 'Ada'), [])
    t.equal(shop.readLog().records.get('erased/buyers/0')?.value, '[1,3]')
    t.equal(shop.readLog().records.get('currency')?.value, 'EUR')
    t.match(shop.output, "that directory is a backup which erasing a customer doesn't reach")
  })
}

t.test('the log alone is enough to repeat an erasure, and a number that will be issued again is spared', async t => {
  const { shop, backup } = await createShop()
  rmSync(join(shop.data, 'order-1/bodies'), { recursive: true })
  await shop.runFrom(backup, '--replace', '--next-number', '3')

  t.strictSame(readBody(shop, 'buyers/0'), { 1: { isErased: true, country: 'AT' }, 2: bob })
  t.equal(shop.readLog().records.get('erased/buyers/0')?.value, '[1]')
})

t.test('a customer who was erased from a rebuilt order is noted under the number that Stripe knows', async t => {
  const shop = new TestRestore()
  shop.addOrder(1)
  const backup = await shop.writeBackup('old.jsonl')

  // The numbers 1 and 3 were issued twice, so they also belong to other customers.
  const originals = { 1101: 1, 1102: 2, 1103: 3, 1104: 4 }
  for (const [number, original] of Object.entries(originals)) {
    shop.addOrder(Number(number), { key: `${rebuiltKeyPrefix}${number}`, reference: String(original) })
  }
  shop.addOrder(3)
  shop.addRecord(`erased/${getBuyerPagePath(1101)}`, '[1101,1102,1103]')
  await shop.run()
  await shop.runFrom(backup, '--replace')

  t.equal(shop.readLog().records.get('erased/buyers/0')?.value, '[2]')
})

t.test("another order with an erased one's number keeps its customer", async t => {
  for (const sharedKey of ['order-2', 'of-another-shop']) {
    const other = new TestRestore()
    other.addOrder(1, { key: 'another-customer' })
    other.addOrder(2, { key: sharedKey })
    addBody(other, 'buyers/0', { 1: ada })

    const { shop } = await createShop()
    await shop.runFrom(await other.writeBackup(), '--replace')
    t.strictSame(readBody(shop, 'buyers/0'), { 1: ada })
    t.equal(shop.readLog().records.get('currency')?.value, sharedKey === 'order-2' ? 'EUR' : undefined)
  }
})

t.test('a shop that goes back still knows the backups that it made later', async t => {
  const [first, second, third] = [1, 2, 3].map(sequence => ({ name: `bazaar-a-00000${sequence}` }))
  const shop = new TestRestore()
  shop.addRecord('location', 'here')
  const started = { state: 'started', backups: [first], unverifiedTimes: [2000] }
  addBody(shop, 'backup-progress', { shopId: 'a', destinations: { disk: started } })
  const backup = await shop.writeBackup('old.jsonl')

  const finished = { state: 'succeeded', backups: [third, second], unverifiedTimes: [4000] }
  addBody(shop, 'backup-progress', { shopId: 'a', destinations: { disk: finished, bucket: finished } })
  await shop.run()
  await shop.runFrom(backup, '--replace')

  t.strictSame(readBody(shop, 'backup-progress').destinations, {
    disk: { state: 'started', backups: [third, second, first], unverifiedTimes: [2000, 4000] },
    bucket: finished,
  })
})
