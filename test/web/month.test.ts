import { readFileSync } from 'node:fs'
import type { CheckoutResponse, OrderDetails } from '@bazaar/contract'
import type { Page } from 'playwright-core'
import t from 'tap'
import { browserErrors, launchBrowser, openPage } from '../support/browser.ts'
import { FakeClock } from '../support/fake-clock.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { scan } from '../support/scanner.ts'
import { isSoak } from '../support/soak.ts'
import { buy, getRefundedCents } from '../support/store/buyer.ts'
import { findMatchingFiles } from '../support/store/plain-text.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// A seller's month after a record release. The seller and the packers use only the admin.

const orderCount = isSoak ? 300 : 60
const ordersPerPacker = isSoak ? 50 : 4
const initialStock = 1000

const stripe = await startStripe(t)
const smtp = await startMockSmtpServer()
t.teardown(() => smtp.stop())

const store = new TestShop(t, storeOptions(stripe))
const clock = new FakeClock(store)
await store.up()
await openStore(store, { mail: smtp.account, contactEmail: 'merch@example.org' })
await store.requestOrThrow('PUT', '/products/VINYL', { title: 'Night Trains LP', price: 24, quantity: initialStock })

interface Purchase extends CheckoutResponse {
  name: string
  email: string
  quantity: number
}

const purchases: Purchase[] = []
const sentDuringKill = new Set<string>()

const browser = await launchBrowser()
const openAdmin = (token: string, viewport: { width: number; height: number }) =>
  openPage(t, browser, `${store.url}/shop#token=${token}`, { viewport })
let seller: Page

const goTo = (page: Page, fragment: string) => page.evaluate(`location.hash = '${fragment}'`)
const getTrackingNumber = (number: number) => `003404341610${String(number).padStart(8, '0')}`
const listEmails = (subject: RegExp) => smtp.emails.filter(email => subject.test(email.subject))
const countRecipients = (subject: RegExp) => new Set(listEmails(subject).map(({ to }) => to)).size

/** The last purchases are the ones that the packers don't reach. */
const getPurchase = (fromEnd: number) => purchases.at(-fromEnd) as Purchase

function advanceDays(days: number): void {
  clock.advance(days * 86_400_000)
  stripe.clockOffset += days * 86_400
}

async function confirm(label: string | RegExp): Promise<void> {
  const dialog = seller.getByRole('dialog')
  await dialog.getByRole('button', { name: label }).click()
  await dialog.waitFor({ state: 'detached' })
}

async function findOrder({ name, number }: Purchase): Promise<void> {
  await goTo(seller, 'orders')
  await seller.getByRole('searchbox').fill(name.replace('ü', 'u').toLowerCase())
  await seller.getByRole('link', { name: `#${number} ${name}` }).click()
  await seller.getByRole('heading', { name: `#${number}`, exact: true }).waitFor()
}

async function download(button: string | RegExp): Promise<string[]> {
  const [file] = await Promise.all([
    seller.waitForEvent('download'),
    seller.getByRole('button', { name: button }).click(),
  ])
  const [, ...rows] = readFileSync(await file.path(), 'utf8')
    .trim()
    .split('\r\n')
  return rows
}

async function buyNext(index: number): Promise<void> {
  const buyer = { name: `Käufer Müller-${1000 + index}`, email: `buyer-${index}@example.org` }
  const quantity = 1 + (index % 2)
  const checkout = await buy(store, stripe, { lines: [{ name: 'VINYL', quantity }] }, buyer)
  purchases.push({ ...checkout, ...buyer, quantity })
}

/** Scans the items and the label of each order that the phone offers, and returns the orders' numbers. */
async function pack(packerName: string): Promise<number[]> {
  const { token } = await store.requestOrThrow('POST', '/tokens', { name: packerName, may: ['orders'] })
  const phone = await openAdmin(token, { width: 390, height: 844 })
  await goTo(phone, 'ship/one')

  const numbers: number[] = []
  while (numbers.length < ordersPerPacker) {
    const { number, quantity } = await waitFor('the next order', async () => {
      const heading = await phone.getByRole('heading', { level: 1 }).textContent()
      return purchases.find(({ number }) => heading === `Order #${number}` && !numbers.includes(number)) ?? null
    })

    for (let unit = 0; unit < quantity; unit++) await scan(phone, 'VINYL')
    await scan(phone, getTrackingNumber(number))
    await phone.getByRole('button', { name: 'Mark as shipped' }).click()
    await phone.getByText(`Order #${number} was marked as shipped.`).waitFor()
    numbers.push(number)
  }

  await phone.close()
  return numbers
}

t.test(`${orderCount} buyers order, and the job runner is killed while their confirmations are queued`, async t => {
  // After a quarter of the emails, the mail server takes messages but acknowledges none.
  smtp.beforeAcknowledging = ({ messageId }) =>
    smtp.emails.length > orderCount / 4 ? new Promise(() => sentDuringKill.add(messageId)) : undefined

  let nextIndex = 0
  const buyInTurn = async () => {
    while (nextIndex < orderCount) await buyNext(nextIndex++)
  }
  await Promise.all(Array.from({ length: 8 }, buyInTurn))
  purchases.sort((a, b) => a.number - b.number)

  await waitFor('emails in flight', () => sentDuringKill.size >= 3)
  t.ok(countRecipients(/confirmed/) < orderCount / 2, 'most confirmations are still queued')
  await store.runOrThrow('kill', 'frontend-1')
  smtp.beforeAcknowledging = () => undefined

  await waitFor('every confirmation', () => countRecipients(/confirmed/) === orderCount)
  advanceDays(1)
})

t.test('two packers never get the same order', async t => {
  const numbers = (await Promise.all([pack('packer-1'), pack('packer-2')])).flat()
  t.equal(new Set(numbers).size, 2 * ordersPerPacker)
})

t.test('the seller corrects an address, exports the rest for labels, and imports the tracking numbers', async t => {
  const moved = getPurchase(1)
  seller = await openAdmin(store.adminToken, { width: 1440, height: 900 })
  await findOrder(moved)
  await seller.getByRole('button', { name: 'Edit customer details' }).click()
  await seller.getByRole('dialog').getByRole('textbox', { name: 'City' }).fill('Leipzig')
  await confirm('Save')

  await goTo(seller, 'ship/ready/export')
  const rows = await download('Download CSV')
  t.equal(rows.length, orderCount - 2 * ordersPerPacker)
  t.match(rows.at(-1), new RegExp(`^${moved.number},${moved.name},.*,Leipzig,`))

  const labels = rows.map(row => Number.parseInt(row, 10)).map(number => `${number},${getTrackingNumber(number)},DHL`)
  const buffer = Buffer.from(['Order ID,Tracking Number,Carrier', ...labels].join('\n'))
  await goTo(seller, 'ship/ready/import')
  await seller.getByLabel('File from your carrier').setInputFiles({ name: 'labels.csv', mimeType: 'text/csv', buffer })
  await confirm(`Mark ${rows.length} as shipped`)
  await waitFor(
    'every order to ship',
    async () => (await store.requestOrThrow('GET', '/orders?packed=false')).length === 0,
  )

  advanceDays(1)
  await waitFor('every shipping email', () => countRecipients(/has shipped/) === orderCount)
  t.match(smtp.listEmailsTo(moved.email).at(-1)?.text, 'Leipzig')
  advanceDays(6)
})

t.test('a withdrawal after shipping appears on Home until it is refunded', async t => {
  const { number, email, name } = getPurchase(2)
  t.equal((await store.requestAsBuyer('POST', '/withdrawals', { number, email })).status, 200)
  await waitFor("the seller's alert", () => listEmails(/Needs attention: .*Withdrawal/).length > 0)

  await goTo(seller, 'home')
  await seller.getByText(`Withdrawal by ${name}`).waitFor()
  await seller.getByRole('link', { name: `Withdrawal by ${name}` }).click()
  await confirm(/^Refund €/)

  await goTo(seller, 'home')
  await seller.getByText(`Withdrawal by ${name}`).waitFor({ state: 'detached' })
  await waitFor('the refund email', () => countRecipients(/refund is on its way/) === 1)
  advanceDays(7)
})

t.test('a refund that fails appears on Home, and is sent again', async t => {
  const damaged = getPurchase(3)
  await findOrder(damaged)
  await seller.getByRole('button', { name: 'Refund', exact: true }).click()
  await seller.getByLabel('Refund amount').fill('10')
  await confirm('Refund €10.00')
  await waitFor('the refund email', () => countRecipients(/refund is on its way/) === 2)

  stripe.failRefund(stripe.all('refund').find(({ amount }) => amount === 1000)?.id ?? '')
  advanceDays(1)
  await goTo(seller, 'home')
  await seller.getByText(`Refund to ${damaged.name} failed`).waitFor()
  await seller.getByRole('link', { name: 'View order' }).click()
  await seller.getByRole('button', { name: 'Refund again' }).click()
  await confirm('Refund €10.00')

  await store.waitForOrder(damaged.number, 'to be refunded', ({ refunded }) => refunded === 10)
  t.equal(getRefundedCents(stripe, damaged.page), 1000)
  await waitFor('the second refund email', () => listEmails(/refund is on its way/).length === 3)
  advanceDays(14)
})

t.test("the seller erases a buyer's data", async t => {
  const erased = getPurchase(4)
  await findOrder(erased)
  await seller.getByRole('button', { name: 'Erase personal data' }).click()
  await confirm('Erase data')

  t.strictSame(await store.requestOrThrow('GET', `/orders?search=${erased.email}`), [])
  await waitFor(
    'the data to leave every replica',
    () => findMatchingFiles(store.dataDirectory, erased.email).length === 0,
  )
})

t.test('every email arrived, and only those in flight at the kill arrived twice', async t => {
  const copiesById = Map.groupBy(smtp.emails, ({ messageId }) => messageId)
  const repeats = [...copiesById].filter(([id, copies]) => copies.length > (sentDuringKill.has(id) ? 2 : 1))
  t.strictSame(repeats, [])

  const emails = Array.from(copiesById.values(), ([first]) => first)
  const emailsByRecipient = Map.groupBy(emails, email => email?.to)
  const extraEmailCounts = new Map([
    [getPurchase(2), 2],
    [getPurchase(3), 2],
  ])
  const wrongCounts = purchases.filter(
    purchase => emailsByRecipient.get(purchase.email)?.length !== 2 + (extraEmailCounts.get(purchase) ?? 0),
  )
  t.strictSame(wrongCounts, [])
  t.ok(smtp.listEmailsTo('merch@example.org').length < 15, "the seller's emails are batched")
})

t.test('parcels, stock and money agree', async t => {
  const orders: OrderDetails[] = await store.requestOrThrow('GET', '/orders?limit=1000')
  const untracked = orders.filter(({ number, tracking }) => tracking?.number !== getTrackingNumber(number))
  t.strictSame([orders.length, untracked], [orderCount, []])

  const soldUnits = purchases.reduce((sum, { quantity }) => sum + quantity, 0)
  t.equal(await store.getStock('VINYL'), initialStock - soldUnits + getPurchase(2).quantity)

  const stripeCents = stripe.all('charge').reduce((sum, charge) => sum + charge.amount - charge.amount_refunded, 0)
  const { charged, refunded } = await store.getSales()
  t.equal(Math.round((charged - refunded) * 100), stripeCents)

  // This year's report ends today, and the admin doesn't notice that the shop's clock has jumped.
  await seller.reload()

  // The month may cross into a new year.
  const rows: string[] = []
  for (const year of new Set(orders.flatMap(order => [order.createdAt, order.updatedAt]).map(at => at?.slice(0, 4)))) {
    await goTo(seller, `sales/${year}`)
    await waitFor(
      `the report for ${year}`,
      async () => (await seller.getByRole('combobox', { name: 'Period' }).inputValue()) === year,
    )
    await seller.getByRole('heading', { name: 'Sales by month' }).waitFor()
    rows.push(...(await download(/^Export$/)))
  }

  const exportedCents = rows.reduce((sum, row) => sum + Math.round(Number(row.split(',')[5]) * 100), 0)
  t.equal(exportedCents, stripeCents)
  t.strictSame(await store.listAlertsExceptMissingBackup(), [])
  t.strictSame(browserErrors, [])
})
