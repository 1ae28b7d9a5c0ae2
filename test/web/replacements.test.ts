import t, { type Test } from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { FakeClock } from '../support/fake-clock.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { buy } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// Sends replacements in the admin, and checks the orders, the stock, the report, and the emails.

const stripe = await startStripe(t)
const smtp = await startMockSmtpServer()
t.teardown(() => smtp.stop())

const store = new TestShop(t, storeOptions(stripe))
const clock = new FakeClock(store)
await store.up('--replicas', '1')
await openStore(store, { mail: smtp.account, stripeTax: 'exclusive' })

const stocks = { Blue: 20, Green: 20, Red: 0, White: 1 }
const colors = Object.keys(stocks)
for (const [name, quantity] of Object.entries(stocks)) await store.addProduct({ name, price: 20, quantity })
await store.requestOrThrow('POST', '/listings', {
  title: 'Mug',
  options: [{ name: 'Color', values: colors }],
  variants: colors.map(name => ({ name, values: [name] })),
})

const browser = await launchBrowser()
const page = await openPage(t, browser, `${store.url}/shop#token=${store.adminToken}`)
const dialog = page.getByRole('dialog')
const createButton = dialog.getByRole('button', { name: 'Create replacement' })
let buyerCount = 0

const visit = (path: string) => page.goto(`${store.url}/shop#${path}`)
const listReplacements = (number: number) => store.requestOrThrow('GET', `/orders?reference=R-${number}`)

async function ship(number: number): Promise<void> {
  await store.requestOrThrow('PATCH', `/orders/${number}`, { packed: true })
  const listEmails = () => store.requestOrThrow('GET', `/orders/${number}/emails`)
  await waitFor('the shipping email', async () => (await listEmails()).some(({ kind }) => kind === 'shipped'))

  // The email waits for a minute, so that Undo can still cancel it.
  clock.advance(60_000)
  stripe.clockOffset += 60
  await waitFor('the emails to be sent', async () => (await listEmails()).every(({ status }) => status === 'sent'))
}

async function sellMugs(): Promise<{ number: number; email: string }> {
  const email = `buyer${++buyerCount}@example.org`
  const cart = { lines: [{ name: 'Blue', quantity: 2 }], delivery: 'To Germany', language: 'de' }
  const { number } = await buy(store, stripe, cart, { email, tax: 400 })
  await store.waitForOrder(number, 'to be confirmed', ({ payment }) => payment?.emailStatus === 'sent')
  await ship(number)
  return { number, email }
}

async function chooseReplacement(number: number, color: string): Promise<void> {
  await visit(`orders/${number}`)
  await page.getByRole('heading', { name: `#${number}` }).waitFor()
  await page.getByRole('button', { name: 'Send a replacement' }).click()
  await dialog.getByRole('combobox').selectOption(color)
}

async function waitForReplacement(number: number): Promise<void> {
  await dialog.waitFor({ state: 'detached' })
  await store.waitForOrder(number, 'to have an address', order => 'buyer' in order)
}

async function readMoney(): Promise<Record<string, number>> {
  const { total, charged, refunded, tax } = await store.getSales()
  return { total, charged, refunded, tax }
}

/** The shop gets the page's orders, but the page gets no response until `meanwhile` has finished. */
async function createWithLostResponses(meanwhile?: () => Promise<void>): Promise<void> {
  let isLosing = true
  await page.route('**/orders', async route => {
    if (!isLosing) return route.continue()
    await route.fetch()
    await route.abort()
  })

  await createButton.click()
  await page.getByText(/^Not confirmed yet: Replacement/).waitFor()
  await meanwhile?.()
  isLosing = false
}

const mishaps: Record<string, (t: Test) => Promise<void>> = {
  'a double click': () => createButton.dblclick(),
  'a lost response': () => createWithLostResponses(),
  'a reload': t =>
    createWithLostResponses(async () => {
      await page.reload()
      await dialog.getByRole('combobox').selectOption('Green')
      t.equal(await createButton.isDisabled(), true, 'the reopened dialog waits for the first request')
    }),
}

for (const [mishap, create] of Object.entries(mishaps)) {
  t.test(`${mishap} gives one replacement, with its address and one email`, async t => {
    const { number, email } = await sellMugs()
    const original = await store.getOrder(number)
    const stock = await store.getStock('Green')
    const money = await readMoney()

    await chooseReplacement(number, 'Green')
    await create(t)
    await waitForReplacement(number + 1)

    const replacements = await listReplacements(number)
    t.strictSame(
      replacements.map(({ lines, total, packed, buyer, data }) => [
        lines.map(({ name, quantity }) => [name, quantity]),
        total,
        packed,
        buyer,
        data,
      ]),
      [[[['Green', 1]], 0, false, original.buyer, undefined]],
    )

    await ship(number + 1)
    t.equal(smtp.listEmailsTo(email).length, 3, 'the confirmation, and a shipping email for each parcel')
    t.strictSame(await store.getOrder(number), original)
    t.strictSame(await readMoney(), money)
    t.equal(await store.getStock('Green'), stock - 1)
    t.hasStrict(money, { total: 40 * buyerCount, tax: 4 * buyerCount })
  })
}

t.test('if a variant sells out meanwhile, the same dialog can send another', async t => {
  const { number } = await sellMugs()
  await chooseReplacement(number, 'White')
  t.strictSame(await dialog.locator('option:disabled').allTextContents(), ['Red · Sold out'])
  t.strictSame(await findAccessibilityViolations(page), [])

  await store.requestOrThrow('POST', '/orders', { name: 'White', quantity: 1 })
  await createButton.click()
  await dialog.getByText(/none available/).waitFor()
  await dialog.getByRole('combobox').selectOption('Green')
  await createButton.click()
  await waitForReplacement(number + 2)
  t.equal((await listReplacements(number)).length, 1)
})

t.test("the first order's dialogs name all its replacements, and their slips name it", async t => {
  await chooseReplacement(2, 'Blue')
  await createButton.click()
  await waitForReplacement(10)
  await store.requestOrThrow('POST', '/orders', { name: 'Blue', quantity: 1, reference: 'R-1' })

  for (const name of ['return', 'refund', 'cancel']) {
    await visit(`orders/1/${name}`)
    await dialog.getByRole('heading', { name }).waitFor()
    if (name !== 'cancel') await dialog.getByRole('button', { name: 'Select all items' }).click()
    await dialog.locator('[type=submit]:enabled:not([aria-disabled=true])').waitFor()

    t.strictSame(await dialog.locator('.alert p').allTextContents(), [
      'Replacement #2 · Shipped',
      'Replacement #10 · Not shipped yet',
    ])
    t.equal(await dialog.getByLabel(/back in stock/).isChecked(), false, name)
  }

  await store.requestOrThrow('PUT', '/orders/1/address', { email: null })
  await visit('orders/1/erase')
  await page.reload()
  await dialog.getByRole('link', { name: '#2' }).waitFor()
  t.strictSame(await dialog.getByRole('link').allTextContents(), ['#2', '#10'])

  await visit('ship/slips/10')
  await page.reload()
  t.match(await page.locator('.slip .remark').textContent(), 'Ersatzlieferung zur Bestellung #1.')
  t.strictSame(browserErrors, [])
})
