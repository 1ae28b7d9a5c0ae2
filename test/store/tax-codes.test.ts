import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { commonTaxCodes } from '@bazaar/contract/store/listing-rules'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import { buy, checkOut } from '../support/store/buyer.ts'
import { liveKey, openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

const stripe = await startStripe(t)
const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')

const { books, clothing, goods } = commonTaxCodes
const unknownCode = 'txcd_12345678'
const cart = { lines: ['book', 'shirt'].map(name => ({ name, quantity: 1 })), delivery: 'Pickup' }
for (const { name } of cart.lines) await store.addProduct({ name, quantity: 10 })

const setCode = (id: string, taxCode: string | null) => store.request('PUT', `/listings/${id}`, { taxCode })
const getCode = async (id: string) => (await store.requestOrThrow('GET', `/listings/${id}`)).taxCode
const listSentCodes = () =>
  stripe
    .all('product')
    .slice(0, 2)
    .reverse()
    .map(product => product.tax_code)

t.test('a code that was saved unchecked is checked before the store begins to send it', async t => {
  const rejection = { reason: 'INVALID', cause: 'tax-code', name: 'book' }
  await store.requestOrThrow('PUT', '/store', { stripeTax: 'inclusive' })
  t.equal((await setCode('book', unknownCode)).status, 200)
  t.hasStrict((await store.request('PUT', '/store', { key: liveKey })).error, rejection, 'with the first key')

  await openStore(store, { stripeTax: null })
  await checkOut(store, cart)
  t.strictSame(listSentCodes(), [null, null], 'no code is sent without Stripe Tax')
  t.hasStrict((await store.request('PUT', '/store', { stripeTax: 'inclusive' })).error, rejection, 'with Stripe Tax')

  await setCode('book', books)
  await store.requestOrThrow('PUT', '/store', { stripeTax: 'inclusive' })
})

t.test('a new code is saved only once Stripe has accepted it', async t => {
  t.match((await setCode('shirt', 'clothes')).error.message, 'a Stripe tax code such as')
  assertShape(t, (await setCode('shirt', unknownCode)).error, { reason: 'INVALID', message: /Invalid tax code/ })

  const created = await store.request('POST', '/listings', {
    variants: [{ name: 'cap', values: [] }],
    taxCode: unknownCode,
  })
  t.equal(created.status, 400)

  const listings = [
    { id: 'book', taxCode: unknownCode },
    { id: 'shirt', taxCode: clothing },
  ]
  assertShape(t, await store.requestOrThrow('PUT', '/listings', { listings }), [
    { error: { code: 400 } },
    { version: Number },
  ])

  stripe.rule = () => refusal(503, 'Stripe is down.')
  t.equal((await setCode('shirt', goods)).error.reason, 'PAYMENT_DOWN')
  t.equal((await store.request('PUT', '/listings', { listings })).error?.reason, 'PAYMENT_DOWN', 'for the whole list')
  t.equal((await setCode('shirt', clothing)).status, 200, 'a saved code needs no check')
  stripe.rule = null

  t.strictSame([await getCode('book'), await getCode('shirt')], [books, clothing])
})

t.test('a cart with a book and a shirt reaches Stripe with two tax codes, and both exports have them', async t => {
  await buy(store, stripe, cart, { tax: 615 })
  t.strictSame(listSentCodes(), [books, clothing])

  const exportSales = async (option: string) => {
    const file = join(store.directory, `${option}.csv`)
    await store.runOrThrow('sales', '--from', 'yesterday', `--${option}`, file)
    return readFileSync(file, 'utf8')
  }
  t.match(await exportSales('csv'), /,tax code,exchanged\r\nbook,.*,txcd_35010000,0\r\nshirt,.*,txcd_30011000,0\r\n/)
  t.match(await exportSales('payments'), /,tax code\r\n.*,"txcd_35010000 [\d.]+, txcd_30011000 [\d.]+"\r\n$/)
})

t.test('a revoked key is named as the reason, because trying again would not help', async t => {
  stripe.rule = () => refusal(401, 'Expired API Key provided.')
  assertShape(t, (await setCode('shirt', goods)).error, { reason: 'INVALID', message: /fix the Stripe API key/ })
})
