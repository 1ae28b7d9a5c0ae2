import type { ListingChange, ListingPage } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { createImage } from '../../../../../../test/support/store/store-setup.ts'
import { ListingReader } from '../../../../src/features/online-store/listings/listing-reader.ts'
import { FakeProductCatalog } from '../../../fixtures/fake-product-catalog.ts'
import { FakeRecordLog, startStoreServer } from '../../../fixtures/store-servers.ts'

async function createShop(t: Test, names: string[]) {
  const catalog = new FakeProductCatalog()
  for (const name of names) catalog.put(name)

  // Without a Stripe API key, nothing is sent to this URL.
  const { listings, images } = await startStoreServer(t, new FakeRecordLog(), {
    stripeUrl: 'http://127.0.0.1:1',
    catalog,
  })
  await listings.waitUntilLoaded()

  const customers = new ListingReader(listings, 'customers')
  return { catalog, listings, images, customers, editors: new ListingReader(listings, 'editors') }
}

/** Returns a listing whose SKUs are named after their colors. */
function withColors(title: string, ...colors: string[]): ListingChange {
  return {
    title,
    options: [{ name: 'Color', values: colors }],
    variants: colors.map(color => ({ name: color, values: [color] })),
  }
}

const summarize = ({ data, next }: ListingPage) => ({ ids: data.map(({ id }) => id), next })
const emptyPage = { data: [], next: null }

t.test('customers find a draft, or a listing without active SKUs, in no way', async t => {
  const { catalog, listings, customers, editors } = await createShop(t, ['red', 'blue', 'green'])
  await listings.editor.create(withColors('Merged', 'red'))
  await listings.editor.saveAll([{ id: 'draft', ...withColors('Draft', 'red', 'blue'), isDraft: true }])
  await listings.editor.create(withColors('Retired', 'green'))
  catalog.deactivate('green')

  for (const id of ['draft', 'merged', 'blue', 'retired', 'green']) {
    t.ok(await editors.get(id), id)
    t.equal(await customers.get(id), undefined, id)
  }
  for (const query of [{}, { custom: true }, { name: 'red' }, { name: 'green' }, { limit: 1 }]) {
    t.not((await editors.list(query)).data.length, 0)
    t.strictSame(await customers.list(query), emptyPage, JSON.stringify(query))
  }
})

t.test('pages are full, and `next` gives no hidden listing away', async t => {
  const { listings, customers, editors } = await createShop(t, ['a', 'b', 'c', 'd', 'e', 'f'])
  for (const id of ['b', 'd', 'f']) await listings.editor.update(id, { isDraft: true })

  t.strictSame(summarize(await customers.list({ limit: 2 })), { ids: ['a', 'c'], next: 'c' })
  t.strictSame(summarize(await customers.list({ limit: 1, after: 'c' })), { ids: ['e'], next: null })
  t.strictSame(summarize(await editors.list({ limit: 2 })), { ids: ['a', 'b'], next: 'b' })
})

t.test('a page has 100 listings by default', async t => {
  const ids = Array.from({ length: 101 }, (_, index) => `item-${100 + index}`)
  const { customers } = await createShop(t, ids)

  t.strictSame(summarize(await customers.list({})), { ids: ids.slice(0, 100), next: 'item-199' })
  t.strictSame(summarize(await customers.list({ after: 'item-100' })), { ids: ids.slice(1), next: null })
})

t.test('customers see no trace of an inactive variant, and nothing that only serves editing', async t => {
  const { catalog, listings, images, customers, editors } = await createShop(t, ['red', 'secret'])
  await listings.editor.setSkuDescription('red', 'Bright')
  await listings.editor.setSkuDescription('secret', 'A secret color')

  const { id: image } = await images.add(createImage(100))
  const saved = await listings.editor.create({
    ...withColors('Shirt', 'red', 'secret'),
    variants: [
      { name: 'red', values: ['red'] },
      { name: 'secret', values: ['secret'], image },
    ],
    imageSources: { '0123456789abcdef': image },
  })
  catalog.deactivate('secret')

  const visible = {
    ...saved,
    description: 'Bright',
    options: [{ name: 'Color', values: ['red'] }],
    variants: saved.variants.slice(0, 1),
    imageSources: {},
    version: 0,
  }
  t.notMatch(JSON.stringify(visible), new RegExp(`secret|${image}`))
  for (const id of ['shirt', 'red']) t.strictSame(await customers.get(id), visible)
  for (const query of [{}, { name: 'red' }]) t.strictSame((await customers.list(query)).data, [visible])
  t.strictSame(await customers.list({ name: 'secret' }), emptyPage)

  t.strictSame((await editors.list({ name: 'secret' })).data, [saved])
  t.strictSame(saved.imageSources, { '0123456789abcdef': image })

  catalog.put('secret')
  t.equal((await customers.get('shirt'))?.variants.length, 2)
})

t.test('a listing that becomes a draft while its texts are read stays hidden', async t => {
  const { listings, customers } = await createShop(t, ['a', 'b'])
  const { directory, editor } = listings
  const { readTexts } = directory

  const unpublishDuringNextRead = (id: string) => {
    directory.readTexts = async () => {
      directory.readTexts = readTexts
      const { description } = await editor.update(id, { isDraft: true, description: 'Secret' })
      return { description }
    }
  }

  unpublishDuringNextRead('a')
  t.strictSame(await customers.list({ limit: 1 }), { data: [], next: 'a' })

  unpublishDuringNextRead('b')
  t.equal(await customers.get('b'), undefined)
})
