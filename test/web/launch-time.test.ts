import t from 'tap'
import { browserErrors, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

// Tests that a sale starts when the seller means it to, in a browser whose time zone isn't the shop's.

const shop = new TestShop(t, storeOptions(await startStripe(t), { TZ: 'Asia/Tokyo' }))
await shop.up('--replicas', '1')
const browser = await launchBrowser()
const page = await openPage(t, browser, `${shop.url}/shop#token=${shop.adminToken}`, { timezoneId: 'America/New_York' })

const press = (name: string) => pressButton(page.getByRole('button', { name, exact: true }))
const openAdmin = (view: string) => page.goto(`${shop.url}/shop#${view}`)
const readStore = () => shop.requestOrThrow('GET', '/store')

// Until the shop's time zone has loaded, the field uses the browser's.
const field = page.getByLabel(/^Launch time \((?!America\/New_York)/)

t.test('a half-typed launch time keeps the first Stripe key from opening the store', async t => {
  await shop.requestOrThrow('PUT', '/store', { name: 'Pots', delivery: [{ title: 'Pickup', countries: [], price: 0 }] })
  await openAdmin('settings/store')
  await field.pressSequentially('0606')
  await openAdmin('settings/payments')
  await page.getByLabel(/^Secret key/).fill('sk_test_pots')
  await page.keyboard.down('Enter')
  await page.locator('[aria-invalid]:focus').or(page.getByText('Stripe is connected')).waitFor()
  await page.keyboard.up('Enter')
  t.equal(await page.getByText('Enter both a date and a time').count(), 1)
  t.hasStrict(await readStore(), { state: 'none', stripe: null })
})

t.test('saving another section opens the store only together with its launch time', async t => {
  await openStore(shop, { isOpen: false })
  await openAdmin('settings/store')
  await page.reload()
  await page.getByRole('switch', { name: 'Store is open' }).check()
  await field.pressSequentially('0606')
  await openAdmin('settings/payments')
  await page.getByLabel(/^Ways to pay/).fill('Cards')
  await press('Save')
  await page.getByText('Saved, except for').waitFor()
  t.hasStrict(await readStore(), { state: 'closed', paymentMethods: 'Cards' })

  await openAdmin('settings/store')
  await field.fill('2099-05-01T18:00')
  await press('Save')
  await page.getByText(/^Opens May 1, 6:00\sPM$/).waitFor()
  t.hasStrict(await readStore(), { state: 'soon', opens: '2099-05-01T09:00:00.000Z' })
})

t.test("a city sets the time zone, which also applies to a product's unsaved launch time", async t => {
  await shop.requestOrThrow('PUT', '/products/BOWL', { price: 60, quantity: 1 })
  await openAdmin('products/BOWL')
  await page.getByRole('textbox', { name: 'Title' }).waitFor()
  await page.getByLabel('Launch time (Asia/Tokyo)').fill('2099-05-01T18:00')

  await openAdmin('settings/system')
  await press('Time zone: Asia/Tokyo')
  await page.getByLabel('Your shop’s time zone').fill('Leeds')
  await press('Save')
  await page.getByText('Enter a time zone, such as').waitFor()
  await page.getByLabel('Your shop’s time zone').fill('London')
  await press('Save')
  await page.getByRole('dialog').waitFor({ state: 'detached' })

  await openAdmin('products/BOWL')
  t.equal(await page.getByLabel('Launch time (Europe/London)').inputValue(), '2099-05-01T18:00')
  await press('Save')
  await page.locator('.unsaved').waitFor({ state: 'detached' })
  t.hasStrict(await shop.requestOrThrow('GET', '/listings?name=BOWL'), [{ opens: '2099-05-01T17:00:00.000Z' }])
})

t.test('a half-typed launch time still counts after a visit to another screen, until it is removed', async t => {
  for (const view of ['settings/store', 'products/BOWL']) {
    await openAdmin(view)
    await page.reload()
    await field.press('Backspace')
    await openAdmin('settings/payments')
    await field.waitFor({ state: 'detached' })
    await openAdmin(view)
    await field.press('Tab')
    await press('Save')
    await page
      .locator('[aria-invalid]:focus')
      .or(page.getByText(/^\w+ saved\.$/))
      .waitFor()
    if (!t.equal(await field.getAttribute('aria-invalid'), 'true', view)) return

    await press('Remove the unfinished time')
    await press('Save')
    await page.getByText(/^\w+ saved\.$/).waitFor()
  }

  t.hasStrict(await readStore(), { state: 'open', opens: null })
  t.hasStrict(await shop.requestOrThrow('GET', '/listings?name=BOWL'), [{ opens: null }])
})

t.test("a new time zone doesn't conflict with an unsaved launch time, but a colleague's launch time does", async t => {
  const save = async () => {
    await press('Save')
    return page.getByText(/^Settings saved|Someone else just changed/).innerText()
  }

  await shop.requestOrThrow('PUT', '/store', { opens: '2099-05-01T09:00Z' })
  await openAdmin('settings/store')
  await page.reload()
  await field.fill('2099-06-01T18:00')
  await shop.requestOrThrow('PUT', '/clock', { timeZone: 'Europe/Berlin' })
  await page.getByLabel('Launch time (Europe/Berlin)').waitFor()
  t.equal(await save(), 'Settings saved.')
  t.hasStrict(await readStore(), { opens: '2099-06-01T16:00:00.000Z' })

  await page.reload()
  await field.fill('2099-07-01T18:00')
  await shop.requestOrThrow('PUT', '/store', { opens: '2099-08-01T09:00Z' })
  t.match(await save(), 'Someone else just changed: Launch time.')
  await press('Save')
  await page.getByText('Settings saved.').waitFor()
  t.hasStrict(await readStore(), { opens: '2099-07-01T16:00:00.000Z' })
})

t.test('the pages logged no errors', async t => t.strictSame(browserErrors, []))
