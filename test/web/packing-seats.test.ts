import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { buy } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

// Tests an order with a mug and a workshop seat, as a packer sees it who may not edit products.
const browser = await launchBrowser()
const stripe = await startStripe(t)
const mailServer = await startMockSmtpServer()
t.teardown(() => mailServer.stop())

const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')
await openStore(store, { mail: mailServer.account })
await store.requestOrThrow('PUT', '/products/MUG', { title: 'Mug', price: 30, quantity: 5 })
await store.requestOrThrow('PUT', '/products/SEAT', { title: 'Workshop seat', price: 65, quantity: 6 })
const seat = await store.requestOrThrow('POST', '/listings', {
  title: 'Workshop seat',
  delivery: 'none',
  variants: [{ name: 'SEAT', values: [] }],
})

const address = { line1: 'Gleisweg 9', line2: null, postal_code: '04229', city: 'Leipzig', state: null, country: 'DE' }
const lines = ['MUG', 'SEAT'].map(name => ({ name, quantity: 1 }))
const { number } = await buy(store, stripe, { lines, delivery: 'To Germany' }, { address })

const { token } = await store.requestOrThrow('POST', '/tokens', { name: 'packer', may: ['orders'] })
const page = await openPage(t, browser, `${store.url}/shop#token=${token}`, { viewport: { width: 375, height: 667 } })
const goTo = (fragment: string) => page.evaluate(`location.hash = '${fragment}'`)

t.test('the shipping email lists only the mug', async t => {
  const { text } = await store.requestOrThrow('GET', `/orders/${number}/emails/shipped`)
  t.match(text, /Items shipped\W+Mug/)
  t.notMatch(text, 'Workshop seat')
})

t.test('a pay-later order for a seat is never one to ship, even in a tab that has only shown the Register', async t => {
  await goTo('register')
  await page.reload()
  await page.getByRole('button', { name: 'Add Workshop seat' }).click()
  await page.getByRole('region', { name: 'Current sale' }).locator('[aria-expanded]').click()
  for (const name of ['Pay later', 'Create order']) await page.getByRole('button', { name }).click()
  await page.getByText('Mark it as paid in Orders when the money arrives.').waitFor({ state: 'attached' })

  const { state, packed } = await store.requestOrThrow('GET', `/orders/${number + 1}`)
  t.strictSame([state, packed], ['held', undefined])
})

t.test('the list and the slip mark the seat, and the pick list leaves it out', async t => {
  await goTo('ship')
  await page.getByText('emails the customer').waitFor()
  assertShape(t, await page.locator('.items li').allTextContents(), [/Mug$/, /Workshop seatNeeds no shipping$/])

  await goTo('ship/slips')
  await page.getByRole('article').getByText('Needs no shipping').waitFor()
  t.equal(await page.locator('.tick:visible').count(), 1)

  await goTo('ship/pick-list')
  await page.getByRole('heading', { name: 'Items for 1 order' }).waitFor()
  t.strictSame(await page.locator('.pick-list .grow > b').allTextContents(), ['Mug'])
})

t.test('the packer checks off only the mug', async t => {
  await goTo('ship/one')
  await page.getByRole('button', { name: '1 item to check off' }).waitFor()
  t.match(await page.getByRole('listitem').filter({ hasText: 'Workshop seat' }).textContent(), 'Needs no shipping')
  t.equal(await page.getByRole('checkbox').count(), 1)
  t.strictSame(await findAccessibilityViolations(page), [])
})

t.test('the editor warns before a product in open orders stops needing shipping', async t => {
  await store.requestOrThrow('PUT', '/products/BOWL', { title: 'Bowl', price: 20, quantity: 5 })
  const editor = await openPage(t, browser, `${store.url}/shop#token=${store.adminToken}`)
  const warning = editor.getByText('This product is in open orders.')

  for (const [sku, name, warnings] of [
    ['SEAT', 'Workshop seat', 0],
    ['BOWL', 'Bowl', 0],
    ['MUG', 'Mug', 1],
  ] as const) {
    await editor.goto(`${store.url}/shop#products/${sku}`)
    await editor.getByRole('heading', { name }).waitFor()
    t.equal(await warning.count(), 0)
    await editor.getByRole('radio', { name: 'Needs no shipping' }).check()
    t.equal(await warning.count(), warnings, name)
  }
})

const changeSeat = (change: object) =>
  store.requestOrThrow('PUT', '/listings', { listings: [{ id: seat.id, ...change }] })

t.test('an open tab follows a change of the listing', async t => {
  await changeSeat({ delivery: 'ship' })
  await page.getByRole('button', { name: '2 items to check off' }).waitFor()
  t.equal(await page.getByText('Needs no shipping').count(), 0)

  await changeSeat({ delivery: 'none' })
  await page.getByRole('button', { name: '1 item to check off' }).waitFor()
})

t.test('a seat needs no shipping as a draft or archived either', async t => {
  for (const hideSeat of [
    () => changeSeat({ isDraft: true }),
    () => store.requestOrThrow('DELETE', '/products/SEAT'),
  ]) {
    await hideSeat()
    await page.reload()
    await page.getByRole('button', { name: /to check off/ }).waitFor()
    t.equal(await page.getByRole('checkbox').count(), 1)

    const { text } = await store.requestOrThrow('GET', `/orders/${number}/emails/shipped`)
    t.notMatch(text, 'Workshop seat')
  }
})

t.test('with only the seat left, the order stays in Ship, and closes without a question about tracking', async t => {
  await store.requestOrThrow('PATCH', `/orders/${number}`, { lines: [{ name: 'MUG', returned: 1 }] })
  await page.getByText('Don’t pack Mug').waitFor()
  t.equal(await page.getByPlaceholder('Tracking number').count(), 0)

  await goTo('ship/ready/export')
  await page.getByRole('dialog', { name: 'Export 0 addresses' }).waitFor()

  await goTo('ship')
  t.equal(await page.getByText('Oldest first.').innerText(), 'Oldest first.', 'no email is promised')
  await page.getByRole('button', { name: `Ship order #${number}` }).click()
  await page.getByText('1 order marked as shipped.').waitFor()
  t.strictSame(browserErrors, [])
})
