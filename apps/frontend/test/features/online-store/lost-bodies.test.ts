import { getBuyerPagePath, recordPaths, systemClock } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { assertShape } from '../../../../../test/support/assert-shape.ts'
import { createImage } from '../../../../../test/support/store/store-setup.ts'
import { listLostRecordAlerts, lossNoticeMs } from '../../../src/features/alerts/lost-record-alerts.ts'
import { createSnapshotWrites } from '../../../src/features/online-store/storage/store-records.ts'
import { BuyerDirectory } from '../../../src/orders/buyers/buyer-directory.ts'
import { FakeProductCatalog } from '../../fixtures/fake-product-catalog.ts'
import { FakeRecords } from '../../fixtures/fake-records.ts'
import { FakeRecordLog, startStoreServer } from '../../fixtures/store-servers.ts'

async function createShop(t: Test) {
  const log = new FakeRecordLog()
  const catalog = new FakeProductCatalog()
  catalog.put('Kite', { title: undefined })

  const start = async () => {
    const server = await startStoreServer(t, log, { stripeUrl: 'http://127.0.0.1:1', catalog })
    await server.listings.waitUntilLoaded()
    return { ...server, listAlerts: (now = Date.now()) => listLostRecordAlerts(server.shared.records, now) }
  }
  const first = await start()

  /** Returns a server that has nothing cached. */
  const restartWithout = async (...prefixes: string[]) => {
    await first.stop()
    for (const path of log.records.keys()) {
      if (prefixes.some(prefix => path.startsWith(prefix))) log.lostPaths.add(path)
    }
    return start()
  }

  return { first, restartWithout }
}

t.test('lost buyers can be entered again, and their alert outlasts that', async t => {
  const { first, restartWithout } = await createShop(t)
  await first.shared.records.write([{ path: getBuyerPagePath(101), body: Buffer.from('{"101":{"note":"Old"}}') }])

  const { shared, listAlerts } = await restartWithout(recordPaths.buyers)
  const buyers = new BuyerDirectory({ records: shared.records, clock: systemClock, wallClock: Date.now })
  t.equal(await buyers.get(101), null)
  await buyers.setNote(101, 'New')
  t.equal((await buyers.get(101))?.note, 'New')

  assertShape(t, listAlerts(), [{ kind: 'record-lost', cause: 'buyers', subject: '#100–#199' }])
  t.strictSame(listAlerts(Date.now() + lossNoticeMs), [])
  t.strictSame(listAlerts(Date.now() - 2 * lossNoticeMs), [], 'the clock was set back')
})

t.test("Stripe can't fill in an erased buyer after their page is lost", async t => {
  const { first, restartWithout } = await createShop(t)
  const open = ({ records }: typeof first.shared) =>
    new BuyerDirectory({ records, clock: systemClock, wallClock: Date.now })
  const buyer = { name: 'Kim', email: null, phone: null, address: null }

  await open(first.shared).erase(1, undefined)
  const olderReleasesPage = getBuyerPagePath(101)
  await first.shared.records.write([{ path: olderReleasesPage, body: Buffer.from('{"101":{"isErased":true}}') }])
  await open(first.shared).pages.noteErasures(olderReleasesPage)

  const buyers = open((await restartWithout(recordPaths.buyers)).shared)
  const names = []
  for (const number of [2, 1, 101, 102]) {
    await buyers.saveCheckout(number, { buyer, country: null, language: null, orderUrl: null })
    names.push((await buyers.get(number))?.buyer?.name)
  }
  t.strictSame(names, ['Kim', undefined, undefined, 'Kim'])
})

t.test('a listing stays on sale without its texts and image, until they are replaced', async t => {
  const { first, restartWithout } = await createShop(t)
  const bytes = createImage(1000)
  const image = await first.images.add(bytes)
  const variants = [{ name: 'Kite', values: [] }]
  const { id } = await first.listings.editor.create({ title: 'Kite', description: 'Red', images: [image.id], variants })

  const { images, listings, listAlerts } = await restartWithout(recordPaths.listingTexts, recordPaths.imageUploads)
  t.equal(await images.read(image.id), null)
  t.hasStrict(await listings.get(id), { title: 'Kite', description: '' })
  t.strictSame((await listings.get(id))?.images, [])
  t.strictSame(
    listAlerts()
      .map(({ cause, subject }) => `${cause} ${subject}`)
      .sort(),
    ['image Kite', 'texts Kite'],
  )

  await images.add(bytes)
  await listings.editor.update(id, { description: 'Blue' })
  assertShape(t, await listings.get(id), { description: 'Blue', images: [{ id: image.id }] })
  t.strictSame(listAlerts(), [])
})

t.test('a store without its settings and secrets closes, and still knows its payments', async t => {
  const { first, restartWithout } = await createShop(t)
  const settings = { ...first.store.settings, isOpen: true, currency: 'EUR', marks: ['mark'] }
  const secrets = { key: null, since: null, account: 'Kites', mail: null }
  await first.shared.records.write(await createSnapshotWrites(first.shared, {}, settings, secrets))

  const { store, shared, listAlerts } = await restartWithout(recordPaths.storeSettings, recordPaths.storeSecrets)
  t.strictSame([store.state, store.currency, store.shopTag, store.secrets], ['closed', 'EUR', 'mark', null])
  assertShape(t, listAlerts(), [{ cause: 'settings' }, { cause: 'secrets' }])

  await shared.records.write(await createSnapshotWrites(shared, store.snapshot.versions, store.settings, secrets))
  await store.waitUntilLoaded()
  t.strictSame([store.exists, store.secrets, listAlerts()], [true, secrets, []])
})

t.test('the alert about a lost image names at most ten listings', async t => {
  const records = new FakeRecords()
  const path = `${recordPaths.imageUploads}photo`
  await records.write([{ path: recordPaths.bodyLosses + path, value: '{"at":0}' }])
  const useImageIn = async (titles: string) => {
    const toWrite = title => ({
      path: recordPaths.listings + title,
      value: JSON.stringify({ title, images: ['photo'] }),
    })
    await records.write([...titles].map(toWrite))
    return listLostRecordAlerts(records, 0).map(({ subject }) => subject)
  }

  t.strictSame(await useImageIn('ABCDEFGHIJ'), ['A, B, C, D, E, F, G, H, I, J'])
  t.strictSame(await useImageIn('K'), ['A, B, C, D, E, F, G, H, I, J, …'])
})
