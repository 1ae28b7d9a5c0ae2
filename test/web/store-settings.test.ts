import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startCluster } from '@bazaar/cluster'
import type { OrderDetails } from '@bazaar/contract'
import t from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { startMockStripe } from '../support/mocks/stripe.ts'
import { waitFor } from '../support/wait.ts'

/** What the owner does for a store that takes money. */
const data = mkdtempSync(join(tmpdir(), 'bazaar-online-'))
t.teardown(() => rmSync(data, { recursive: true, force: true }))
const browser = await launchBrowser()
const stripe = await startMockStripe()
t.teardown(() => stripe.stop())
process.env.BAZAAR_STRIPE_URL = stripe.url
const products = [{ name: 'LP-01', title: 'Night Trains, vinyl', price: 34, quantity: 300 }]

/** The owner's own website, which has nothing but a button. */
let button = ''
const website = createServer((_request, response) => response.setHeader('content-type', 'text/html').end(button))
await new Promise<void>(resolve => website.listen(0, '127.0.0.1', resolve))
t.teardown(() => website.close())
const websiteUrl = `http://127.0.0.1:${(website.address() as AddressInfo).port}`
const cluster = await startCluster({ data, products, currency: 'EUR', restock: 0, cors: [websiteUrl] })
t.teardown(() => cluster.stop())
const signedIn = `${cluster.url}/#token=${cluster.adminToken}`
const page = await openPage(t, browser, signedIn)
const other = await openPage(t, browser, signedIn, { locale: 'de-DE', viewport: { width: 390, height: 800 } })

const read = async <T>(path: string): Promise<T> => {
  const headers = { authorization: `Bearer ${cluster.adminToken}` }
  return ((await (await fetch(cluster.url + path, { headers })).json()) as { data: T }).data
}

/** Places an order, or changes the one with this number. */
async function change(number: number | '', body: object): Promise<OrderDetails> {
  const headers = { authorization: `Bearer ${cluster.adminToken}` }
  const [method, path] = number === '' ? ['POST', '/orders'] : ['PATCH', `/orders/${number}`]
  const answer = await fetch(cluster.url + path, { method, headers, body: JSON.stringify(body) })
  return ((await answer.json()) as { data: OrderDetails }).data
}

const key = 'sk_test_4eC39HqLyjWDarjtT1zdp7dc'

t.test('a band opens its store on one page, and a wrong key takes nothing of what was typed', async t => {
  await page.getByRole('link', { name: 'Online' }).click()
  await page.getByLabel('Name', { exact: true }).fill('Night Trains, the tour')
  await page.getByLabel('Secret key').fill('sk_test_wrong')
  await page.getByRole('button', { name: 'Open the store' }).click()
  await page.getByRole('alert').filter({ hasText: 'First say how customers get their goods.' }).waitFor()
  await page.getByLabel('What customers choose').fill('To Germany and Austria')
  await page.getByLabel('Countries').first().fill('Germny, AT')
  await page.getByText('“Germny” is no country that Stripe knows.').waitFor()
  await page.getByLabel('Countries').first().fill('germany and AT')
  await page.getByText('Customers give an address in: Germany, Austria.').waitFor()
  await page.getByLabel('Price', { exact: true }).first().fill('4,90')
  await page.getByLabel('What customers choose').nth(1).fill('Pick up')
  await page.getByLabel('Text of Imprint').fill('Example Band, 10115 Berlin')

  // A phone loads the page anew by itself.
  await page.reload()
  await page.getByLabel('Secret key').fill('sk_test_wrong')
  await page.getByRole('button', { name: 'Open the store' }).click()
  await page
    .locator('section', { hasText: 'Money' })
    .getByRole('alert')
    .filter({ hasText: 'Stripe refuses this key: Invalid API Key provided.' })
    .waitFor()
  t.equal(await page.getByLabel('Secret key').inputValue(), 'sk_test_wrong')

  await page.getByLabel('Secret key').fill(key)
  await page.getByRole('button', { name: 'Open the store' }).click()
  await page.getByRole('heading', { name: /^Customers can buy at/ }).waitFor()
  t.match(await read('/store'), {
    name: 'Night Trains, the tour',
    delivery: [
      { title: 'To Germany and Austria', countries: ['DE', 'AT'], price: 4.9 },
      { title: 'Pick up', countries: [], price: 0 },
    ],
    pages: [{ title: 'Imprint', text: 'Example Band, 10115 Berlin' }],
  })

  const kept = await page.evaluate(
    'JSON.stringify([{ ...localStorage }, { ...sessionStorage }]) + document.body.innerHTML',
  )
  t.notMatch(kept, key, 'the browser keeps no key')
})

t.test('two owners who save at once keep what both have changed, and one field is never lost silently', async t => {
  await other.getByRole('link', { name: 'Online' }).click()
  const [name, sentence] = [other.getByLabel('Name', { exact: true }), page.getByLabel('A sentence below it')]
  await name.fill('Nachtzüge')
  await sentence.fill('We pack on Mondays.')
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText('Saved.').waitFor()
  await other.getByRole('button', { name: 'Speichern' }).click()
  await other.getByText('Gespeichert.').waitFor()
  t.match(await read('/store'), { name: 'Nachtzüge', text: 'We pack on Mondays.' })

  await page.getByLabel('Name', { exact: true }).fill('Night Trains')
  await name.fill('Züge')
  await other.getByRole('button', { name: 'Speichern' }).click()
  await other.getByText('Gespeichert.').waitFor()
  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByRole('alert').filter({ hasText: 'Somebody else has changed this, too: Name.' }).waitFor()
  t.match(await read('/store'), { name: 'Züge' })

  await page.getByRole('button', { name: 'Save' }).click()
  await page.getByText('Saved.').waitFor()
  t.match(await read('/store'), { name: 'Night Trains' })
})

t.test('a picture from a phone is made smaller, without the place where it was taken', async t => {
  const drawn = `(async () => {
    const canvas = new OffscreenCanvas(3000, 1500)
    canvas.getContext('2d').fillRect(0, 0, 3000, 1500)
    return [...new Uint8Array(await (await canvas.convertToBlob({ type: 'image/jpeg' })).arrayBuffer())]
  })()`
  const [start, rest] = [Buffer.from([0xff, 0xd8]), Buffer.from((await page.evaluate(drawn)) as number[]).subarray(2)]
  const place = Buffer.from('Exif\0\0 52.52 N, 13.40 E')
  const photo = Buffer.concat([start, Buffer.from([0xff, 0xe1, 0, place.length + 2]), place, rest])
  await page.getByRole('link', { name: 'Products', exact: true }).click()
  await page.getByRole('link', { name: 'Night Trains, vinyl' }).click()
  await page.getByLabel('Another picture').setInputFiles({ name: 'p.jpg', mimeType: 'image/jpeg', buffer: photo })

  const picture = page.getByRole('img', { name: 'Picture of Night Trains, vinyl' })
  await picture.waitFor()
  await page.getByLabel('Text', { exact: true }).fill('Numbered, 300 copies')

  // What is typed stays, whatever else is looked at before it is saved.
  await page.getByRole('button', { name: 'Close' }).click()
  await page.getByRole('link', { name: 'Night Trains, vinyl' }).click()
  await page.getByRole('region').or(page.getByRole('complementary')).getByRole('button', { name: 'Save' }).click()
  await waitFor('the list for customers', async () => {
    const [product] = await read<{ picture?: string; text?: string }[]>('/store/products')
    return product?.picture !== undefined && product.text === 'Numbered, 300 copies'
  })

  const stored = Buffer.from(await (await fetch(`${cluster.url}/products/LP-01/picture`)).arrayBuffer())
  t.notOk(stored.includes('Exif'))
  t.equal(await picture.evaluate('document.querySelector(".picture img").naturalWidth'), 1200)
})

/** A customer orders a record in the store, and pays. */
async function sell(): Promise<OrderDetails> {
  const body = JSON.stringify({ lines: [{ name: 'LP-01', quantity: 1 }] })
  const answer = await fetch(`${cluster.url}/checkout`, { method: 'POST', body })
  const { data } = (await answer.json()) as { data: { page: string; number: number } }
  stripe.pay(data.page)
  await waitFor('the payment', async () => (await read<{ state: string }>(`/checkout/${data.page}`)).state === 'paid')

  return read(`/orders/${data.number}`)
}

const paidBack = ({ data = {} }: OrderDetails) => stripe.charges.get(data.payment ?? '')?.amount_refunded

t.test('an order of the store shows where it goes, and its money goes back, a part or all of it', async t => {
  const order = await sell()
  await page.goto(`${cluster.url}/shop#orders/${order.number}`)
  await page.getByText('1 Example Street').waitFor()
  const kept = await page.evaluate('JSON.stringify([{ ...localStorage }, { ...sessionStorage }])')
  t.notMatch(kept, /Example Street|mara@/, 'the browser keeps no address')

  await page.getByRole('button', { name: 'Give money back' }).click()
  await page.getByLabel('Amount, €38.90 at most').fill('3,90')
  await page.getByLabel('Reason').fill('scratched')
  await page.getByRole('button', { name: 'Pay it back' }).click()
  await page.getByText('Noted: scratched').waitFor()
  t.equal(paidBack(order), 390)

  await page.getByRole('button', { name: 'Cancel and pay back €35.00' }).click()
  // A packer is faster: the owner's answer was for an order that nobody had packed.
  await change(order.number, { packed: true })
  await page.getByRole('button', { name: 'Cancel and pay back €35.00' }).click()
  await page.getByText(`Order ${order.number} was packed just now. It was paid when you opened it.`).waitFor()
  t.equal(paidBack(order), 390)

  await page.getByRole('button', { name: 'Cancel and pay back €35.00' }).click()
  await page.getByRole('button', { name: 'Cancel and pay back €35.00' }).click()
  await page.getByText('Cancelled; not for sale again').waitFor()

  // The cancellation is in the log before Stripe is asked for the money.
  await waitFor('the refund', () => paidBack(order) === 3890)
})

t.test('the day tells cash, cards and the store apart, and all money that is owed stands in one list', async t => {
  const lines = [{ name: 'LP-01', quantity: 1 }]
  await change('', { lines, data: { payment: 'card' } })
  const { number } = await change('', { lines, data: { payment: 'cash' } })
  await change(number, { state: 'cancelled' })
  await page.getByRole('link', { name: 'Day', exact: true }).click()

  for (const way of ['In cash €34.00', 'By card €34.00', 'In the store €0.00']) {
    await page.getByRole('row', { name: way }).waitFor()
  }

  await page.getByRole('heading', { name: 'Give back €34.00.' }).waitFor()
  await page.getByRole('link', { name: `Order ${number}` }).click()
  await page.getByRole('button', { name: 'I gave back €34.00' }).click()
  await page.getByText('€34.00 given back in all').waitFor()
  await page.getByRole('link', { name: 'Day', exact: true }).click()
  await page.getByRole('row', { name: 'In cash €0.00' }).waitFor()
  t.equal(await page.getByRole('heading', { name: /^Give back/ }).count(), 0)
})

t.test('the button in the documents is the one that the page shows, and sells on another website', async t => {
  await page.getByRole('link', { name: 'Online' }).click()
  button = (await page.getByText('<button').textContent()) ?? ''
  const store = readFileSync(new URL('../../docs/store.md', import.meta.url), 'utf8')
  t.equal(button.replaceAll(`${cluster.url}/`, 'https://shop.example/'), /```html\n(.*?)\n```/s.exec(store)?.[1])

  const context = await browser.newContext()
  t.teardown(() => context.close())
  const visitor = await context.newPage()
  await visitor.goto(websiteUrl)
  await visitor.getByRole('button', { name: 'Buy' }).click()
  await visitor.getByRole('button', { name: 'Pay', exact: true }).click()
  await visitor.getByRole('heading', { name: /^Thank you/ }).waitFor()
})

t.test('axe finds nothing, nothing is wider than a phone, and the browser had nothing to complain of', async t => {
  for (const each of [page, other]) t.same(await findAccessibilityViolations(each), [])
  t.ok(await other.evaluate('document.documentElement.scrollWidth <= innerWidth'))
  t.same(browserErrors, [])
})
