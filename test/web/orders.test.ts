import { readFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage } from '../support/browser.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import { buy, checkOut, getRefundedCents } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { useMiddayTimeZone } from '../support/time-zone.ts'
import { waitFor } from '../support/wait.ts'

// Tests what a seller does with online orders in the admin, and checks the result in the shop and at Stripe.

useMiddayTimeZone()
const stripe = await startStripe(t)
const smtp = await startMockSmtpServer()
t.teardown(() => smtp.stop())
smtp.rejectRecipient = address => (address.endsWith('.invalid') ? '550 5.1.1 No such user' : null)

const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')
await openStore(store, {
  mail: smtp.account,
  promotionCodes: true,
  stripeTax: 'exclusive',
  delivery: [{ title: 'Post', countries: ['DE'], price: 5, extraItemPrice: 1.5 }],
})
await store.requestOrThrow('PUT', '/products/LP', {
  title: 'Night Trains LP',
  price: 24,
  quantity: 100,
  perCustomer: 5,
})

function buyProduct(name: string, quantity = 1, options: object = {}) {
  const email = `${name.split(' ').at(-1)?.toLowerCase()}@example.org`
  return buy(store, stripe, { lines: [{ name: 'LP', quantity }] }, { name, email, ...options })
}

const discounted = await buyProduct('Jörg Weiss', 3, { discount: 1200, tax: 333 })
const shipped = await buyProduct('=1+1 <b>Roux</b>', 1, { email: 'roux@example.org' })
const withdrawn = await buyProduct('Lena Hoffmann')
const bounced = await buyProduct('Ines Duarte', 1, { email: 'ines@example.invalid' })
const failed = await buyProduct('Elin Berg')
const disputed = await buyProduct('Ravi Menon')
const cart = await checkOut(store, { lines: [{ name: 'LP', quantity: 1 }] })

await store.requestAsBuyer('POST', '/withdrawals', { page: withdrawn.page })
await store.refund(failed.number, { total: 10 })
stripe.failRefund(stripe.all('refund')[0]?.id ?? '')
const dispute = stripe.openDispute(disputed.page)
await store.reconcile()
await waitFor('the bounce', async () =>
  (await store.listAlertsExceptMissingBackup()).some(({ kind }) => kind === 'email-failed'),
)

const browser = await launchBrowser()
const signInUrl = `${store.url}/shop#token=${store.adminToken}`
const page = await openPage(t, browser, signInUrl, { viewport: { width: 1440, height: 900 } })
const panel = page.getByRole('complementary')
const dialog = page.getByRole('dialog')
const rows = page.locator('.orders > a')

async function openOrder({ number }: { number: number }, action = ''): Promise<void> {
  await page.evaluate(`location.hash = 'orders/${number}/${action}'`)
  await panel.getByRole('heading', { name: `#${number}`, exact: true }).waitFor()
}

async function confirm(label: string): Promise<void> {
  await dialog.getByRole('button', { name: label, exact: true }).click()
  await dialog.waitFor({ state: 'detached' })
}

async function assertAccessible(t: Test, screen: string): Promise<void> {
  t.strictSame(await findAccessibilityViolations(page), [], screen)
}

t.test('the list names buyers and problems, hides carts, and searches all orders', async t => {
  await page.evaluate("location.hash = 'orders'")
  await rows.filter({ hasText: 'Email failed' }).waitFor()
  await page.getByText('1 abandoned cart is hidden.').waitFor()
  const statuses = ['Disputed', 'Refund failed', 'Email failed', 'Withdrawn', 'To ship', 'To ship']
  t.strictSame(await rows.locator('.status').allTextContents(), statuses)
  await assertAccessible(t, 'list')

  await page.getByRole('link', { name: 'Needs attention 4' }).click()
  await rows.filter({ hasText: 'Weiss' }).waitFor({ state: 'detached' })
  await page.getByRole('searchbox').fill('jorg')
  await rows.filter({ hasText: 'Jörg Weiss' }).waitFor()
  t.equal(await rows.count(), 1)

  await page.getByRole('link', { name: 'All', exact: true }).click()
  await page.getByRole('button', { name: 'Show', exact: true }).click()
  await rows.filter({ hasText: `#${cart.number}` }).click()
  await panel.getByText('Checkout started').waitFor()
  t.notMatch(await panel.textContent(), /hours|store|cs_live/, 'no internal state shows')
  await page.getByRole('button', { name: 'Hide' }).click()
})

t.test("the export has every order, and a buyer's text can't become a formula", async t => {
  const download = page.waitForEvent('download')
  await page.getByRole('button', { name: 'Export' }).click()
  const lines = readFileSync(await (await download).path(), 'utf8')
    .trim()
    .split('\r\n')

  t.equal(lines.length, 7)
  t.match(lines.at(-2), /'=1\+1 <b>Roux<\/b>/)
})

t.test('a partial refund agrees with the discount and tax, and asks again if the order has changed', async t => {
  await openOrder(discounted, 'refund')
  await dialog.getByRole('button', { name: 'Refund €71.33' }).waitFor()
  await assertAccessible(t, 'refund')

  await store.requestOrThrow('PATCH', `/orders/${discounted.number}`, { packed: true })
  await dialog.getByRole('button', { name: 'Refund €71.33' }).click()
  await dialog.getByText('This order changed from “To ship” to “Shipped”').waitFor()
  t.equal(getRefundedCents(stripe, discounted.page), 0)

  const stock = await store.getStock('LP')
  await dialog.getByRole('button', { name: /^Increase/ }).click()
  t.notOk(await dialog.getByLabel('Refund shipping (€8.39)').isChecked())
  await confirm('Refund €20.98')
  await panel.getByText('1 × Night Trains LP returned and restocked').waitFor()
  t.equal(getRefundedCents(stripe, discounted.page), 2098)
  t.equal(await store.getStock('LP'), stock + 1)
})

t.test('a withdrawal shows its deadline, and refunding it cancels the order', async t => {
  await openOrder(withdrawn)
  await panel.getByText(/^Refund by .* \(1[345] days left\)$/).waitFor()
  await panel.getByRole('button', { name: 'Order confirmation' }).waitFor()
  await assertAccessible(t, 'withdrawal')

  await panel.getByRole('button', { name: 'Refund €29.00' }).click()
  await confirm('Refund €29.00')
  t.hasStrict(await store.getOrder(withdrawn.number), { state: 'cancelled', refunded: 29 })
})

t.test("a failed refund that was paid another way isn't paid again by the next refund", async t => {
  await openOrder(failed)
  await panel.getByText('The card has expired or was canceled.').waitFor()
  await panel.getByRole('button', { name: 'Record as paid another way' }).click()
  await confirm('Record €10.00 refund')

  await panel.getByRole('button', { name: 'Refund', exact: true }).click()
  await dialog.getByLabel('Refund amount').fill('20')
  await dialog.getByText('You can refund up to €19.00.').waitFor()
  await dialog.getByLabel('Refund amount').fill('4')
  await confirm('Refund €4.00')
  t.equal(getRefundedCents(stripe, failed.page), 400)
  t.hasStrict(await store.getOrder(failed.number), { refunded: 14, lines: [{ returned: 0 }] }, 'no return is recorded')

  await panel.getByRole('button', { name: 'Refund', exact: true }).click()
  await dialog.getByLabel('Refund amount').fill('3')
  await dialog.getByLabel('Pay back with').selectOption('Cash')
  await page.setViewportSize({ width: 375, height: 500 })
  const button = await dialog.getByRole('button', { name: 'Record €3.00 refund' }).boundingBox()
  t.ok(button && button.y + button.height < 500, 'the button stays in view on a small screen')
  await page.setViewportSize({ width: 1440, height: 900 })
  await confirm('Record €3.00 refund')
  await panel.getByText('€3.00 refunded in cash').waitFor()
})

t.test('a dispute blocks refunds, and so does losing it', async t => {
  await openOrder(disputed)
  await panel.getByText('they didn’t authorize this payment').waitFor()
  t.equal(await panel.getByRole('button', { name: /shipped/ }).count(), 0)

  const rejection = { status: 400, json: { error: { reason: 'INVALID', message: 'try again' } } }
  await page.route('**/dispute', route => route.fulfill(rejection), { times: 1 })
  await panel.getByRole('button', { name: 'Refund' }).click()
  await dialog.getByRole('alert').waitFor()
  await dialog.getByText('Checking Stripe').waitFor({ state: 'detached' })
  t.notMatch(await dialog.innerText(), 'until the dispute is closed', 'a failed read is no answer')
  await confirm('Close')

  await panel.getByRole('button', { name: 'Refund' }).click()
  await dialog.getByText('You can’t refund this order until the dispute is closed.').waitFor()
  await confirm('Close')

  stripe.closeDispute(dispute.id, 'lost')
  await store.reconcile()
  await panel.getByText('You lost the dispute').waitFor()
  await panel.getByText('Lost dispute: the bank returned €29.00').waitFor()
  await openOrder(disputed, 'refund')
  await dialog.getByText('there is nothing to refund').waitFor()
  await confirm('Close')
})

t.test('a bounced email is sent again to the corrected address', async t => {
  await openOrder(bounced)
  await panel.getByRole('button', { name: 'Fix and resend' }).click()
  await dialog.getByLabel('Email').fill('ines@example.org')
  await confirm('Save and resend')
  await waitFor('the email', () => smtp.listEmailsTo('ines@example.org').length === 1)

  await panel.getByRole('button', { name: 'Order confirmation' }).click()
  t.match(await dialog.locator('p').textContent(), 'Night Trains LP')
  t.notMatch(await dialog.locator('p').textContent(), 'http', 'links are shortened')

  await confirm('Send again')
  await waitFor('the repeat', () => smtp.listEmailsTo('ines@example.org').length === 2)
})

t.test('an order is corrected, shipped and erased, and its note survives order events', async t => {
  await openOrder(shipped, 'erase')
  await dialog.getByText('Finish this order first').waitFor()
  await confirm('Close')

  await panel.getByLabel('Staff note').fill('Add a sticker')
  await panel.getByRole('button', { name: 'Edit customer details' }).click()
  await dialog.getByRole('textbox', { name: 'City' }).fill('Leipzig')
  await assertAccessible(t, 'address')
  await confirm('Save')
  await panel.getByText('Customer details edited').waitFor()
  await panel.getByText('Saved', { exact: true }).waitFor()

  await panel.getByRole('button', { name: 'Mark as shipped' }).click()
  await confirm('Ship without tracking')
  await page.getByRole('button', { name: 'Undo' }).click()
  await panel.getByRole('button', { name: 'Mark as shipped' }).click()
  await dialog.getByLabel('Tracking number').fill('0034 0434 1610 9402 2115')
  await confirm('Mark as shipped')
  t.match(await panel.getByRole('link', { name: '00340434161094022115' }).getAttribute('href'), 'dhl.de')
  t.match(await panel.locator('address').textContent(), /=1\+1 <b>Roux<\/b>.*Leipzig/s)
  t.hasStrict(await store.getOrder(shipped.number), { packed: true, note: 'Add a sticker' })
  await assertAccessible(t, 'shipped')

  await panel.getByRole('button', { name: 'Copy links' }).click()
  await dialog.getByText(`${store.url}/?paid=${shipped.page}`).waitFor()
  await dialog.getByText(/dhl\.de/).waitFor()
  await confirm('Close')

  await panel.getByRole('button', { name: 'Erase personal data' }).click()
  await confirm('Erase data')
  await rows.filter({ hasText: 'Personal data erased' }).waitFor()
  await waitFor(
    'the data to leave the page',
    async () => !/Roux|sticker|Leipzig/i.test(await page.locator('main').innerHTML()),
  )
})

t.test('each tab lists the orders that the server finds for it', async t => {
  const expected = {
    unfulfilled: [failed, bounced],
    fulfilled: [shipped, discounted],
    refunded: [failed, withdrawn, discounted],
    canceled: [disputed, withdrawn],
    all: [disputed, failed, bounced, withdrawn, shipped, discounted],
  }

  for (const [tab, orders] of Object.entries(expected)) {
    await page.locator(`.tabs [href="#orders/${tab}"]`).click()
    await page.locator(`.tabs [href="#orders/${tab}"][aria-current]`).waitFor()
    await page.locator('.orders[aria-busy="false"]').waitFor()
    const numbers = orders.map(({ number }) => `#${number}`)
    t.strictSame(await rows.locator('.number').allTextContents(), numbers, tab)
  }
})

t.test('canceling can pay the rest back without Stripe', async t => {
  await openOrder(failed, 'cancel')
  await dialog.getByLabel('Pay back with').selectOption('Card terminal')
  await confirm('Cancel and refund €12.00')
  t.hasStrict(await store.getOrder(failed.number), { refunded: 29, refundsByMethod: { other: 10, cash: 3, card: 12 } })
  t.equal(getRefundedCents(stripe, failed.page), 400, 'Stripe sends nothing that staff pay')
})

t.test('a message is previewed, sent once, and shown in the timeline', async t => {
  const text = 'The <b>record</b> is a week late.'
  await openOrder(await buyProduct('Sam Sample'))
  await page.getByRole('button', { name: 'Show 1 new order' }).click()
  await panel.getByRole('button', { name: 'Email customer' }).click()
  await dialog.getByRole('textbox').fill(text)
  await dialog.locator('.email-preview').getByText(text).waitFor()
  await assertAccessible(t, 'message dialog')
  await confirm('Send 1 email')

  await panel.getByRole('listitem').filter({ hasText: 'Emailed Message' }).getByText(text).waitFor()
  t.equal(smtp.listEmailsTo('sample@example.org').filter(email => email.text.includes(text)).length, 1)

  await panel.getByRole('button', { name: 'Email customer' }).click()
  await dialog.getByRole('textbox').fill(text)
  await dialog.getByText('Already has this message').waitFor()
  await confirm('Close')
})

t.test('a new order waits for a click, and has its buyer', async t => {
  const count = await rows.count()
  await buyProduct('Noor Haddad')
  await page.getByRole('button', { name: 'Show 1 new order' }).waitFor()
  t.equal(await rows.count(), count)

  await page.getByRole('button', { name: 'Show 1 new order' }).click()
  await rows.filter({ hasText: 'Noor Haddad' }).waitFor()
})

t.test("erasing points to the customer's other orders", async () => {
  const second = await buyConfirmed('Jörg Weiss')
  await openOrder(discounted, 'erase')
  await dialog.getByRole('link', { name: `#${second.number}` }).click()
  await panel.getByRole('button', { name: 'Remove items' }).click()
  await dialog.getByRole('button', { name: /^Increase/ }).click()
  await confirm('Remove from order')
  await panel.getByText('1 × Night Trains LP removed and restocked').waitFor()
})

t.test("erasing says so if the customer's other orders can't be loaded", async () => {
  const isSearch = (url: URL) => url.searchParams.has('search')
  await page.route(isSearch, route => route.fulfill({ status: 400, json: { error: { reason: 'INVALID' } } }))
  await openOrder(discounted, 'erase')
  await dialog.getByText('Couldn’t check whether this customer has other orders').waitFor()
  await page.unroute(isSearch)
})

/** Recording the confirmation changes the order, and a dialog that was opened before would ask again. */
async function buyConfirmed(name = 'Noor Haddad') {
  const order = await buyProduct(name)
  await store.waitForOrder(order.number, 'to be confirmed', ({ payment }) => payment?.emailStatus !== undefined)
  return order
}

t.test("a refund sends what its button says after refunds in Stripe's Dashboard", async t => {
  const order = await buyConfirmed()
  stripe.refund(order.page, { amount: 500 })
  await openOrder(order, 'refund')
  await dialog.getByText('Already refunded: €5.00').waitFor()

  await dialog.getByLabel('Refund amount').fill('10')
  stripe.refund(order.page, { amount: 200 })
  await dialog.getByRole('button', { name: 'Refund €10.00' }).click()
  await dialog.getByText('Already refunded: €7.00').waitFor()
  t.equal(getRefundedCents(stripe, order.page), 700)

  await dialog.getByLabel('Refund amount').fill('10')
  await confirm('Refund €10.00')
  t.equal(getRefundedCents(stripe, order.page), 1700)
  await page.getByRole('button', { name: /^Show \d+ new order/ }).click()
  const badge = rows.filter({ hasText: `#${order.number}` }).getByText('Partly refunded')
  await badge.waitFor()

  stripe.refund(order.page, { amount: 100 })
  await openOrder(order, 'cancel')
  await dialog.getByText('Already refunded: €18.00').waitFor()
  stripe.refund(order.page, { amount: 300 })
  await dialog.getByRole('button', { name: 'Cancel and refund €11.00' }).click()
  await confirm('Cancel and refund €8.00')
  t.equal(getRefundedCents(stripe, order.page), 2900)
  await badge.waitFor({ state: 'detached' })
})

t.test('a dialog says so if a colleague ships the order while Stripe is being read', async t => {
  for (const name of ['cancel', 'refund']) {
    const order = await buyConfirmed()
    await page.route(
      '**/settle',
      async route => {
        await store.requestOrThrow('PATCH', `/orders/${order.number}`, { packed: true })
        await route.continue()
      },
      { times: 1 },
    )

    await openOrder(order, name)
    await dialog.locator('[type=submit]').waitFor()
    t.match(await dialog.textContent(), 'This order changed from “To ship” to “Shipped” in the meantime.', name)
    await confirm(name === 'cancel' ? 'Keep order' : 'Cancel')
  }
})

t.test('while Stripe is down, only a refund by another method is recorded', async t => {
  const order = await buyConfirmed()
  stripe.rule = () => refusal(500, 'Something went wrong.')
  t.teardown(() => {
    stripe.rule = null
  })

  await openOrder(order, 'refund')
  await dialog.getByText('Couldn’t check Stripe').waitFor()
  await dialog.getByRole('button', { name: 'Refund €29.00' }).click()
  await dialog.getByText('Couldn’t check Stripe').waitFor()

  await dialog.getByLabel('Refund amount').fill('3')
  await dialog.getByLabel('Pay back with').selectOption('Cash')
  await confirm('Record €3.00 refund')
  t.hasStrict(await store.getOrder(order.number), { state: 'placed', refunded: 3 })
  t.equal(getRefundedCents(stripe, order.page), 0)
})

t.test('while Stripe is silent, cash can be recorded, and no amount is offered for a Stripe refund', async t => {
  const [refunded, canceled] = [await buyConfirmed(), await buyConfirmed()]
  const { promise: silence, resolve: respond } = Promise.withResolvers<undefined>()
  stripe.rule = () => silence
  t.teardown(() => {
    stripe.rule = null
    respond(undefined)
  })

  for (const [order, name, button] of [
    [refunded, 'refund', 'Record €29.00 refund'],
    [canceled, 'cancel', 'Cancel and refund €29.00'],
  ]) {
    await openOrder(order, name)
    await dialog.getByText('This is taking a while.').waitFor()
    t.notMatch(await dialog.textContent(), '€', name)

    await dialog.getByLabel('Pay back with').selectOption('Cash')
    await confirm(button)
    t.hasStrict(await store.getOrder(order.number), { state: 'cancelled', refunded: 29 })
    t.equal(getRefundedCents(stripe, order.page), 0)
  }
})

t.test('a slow response from Stripe changes the amount of a cash refund only with a warning', async t => {
  const order = await buyConfirmed()
  const { promise: silence, resolve: respond } = Promise.withResolvers<undefined>()
  stripe.rule = () => silence
  t.teardown(() => (stripe.rule = null))
  stripe.refund(order.page, { amount: 500 })

  await openOrder(order, 'refund')
  await dialog.getByLabel('Pay back with').selectOption('Cash')
  await dialog.getByRole('button', { name: 'Record €29.00 refund' }).waitFor()

  respond(undefined)
  await dialog.getByText('This order changed in the meantime.').waitFor()
  await confirm('Record €24.00 refund')
})

t.test('an order and its shipping dialog warn of a missing product', async t => {
  const waiting = await buyConfirmed()
  await store.countStock('LP', 0)
  t.teardown(() => store.countStock('LP', 100))

  await openOrder(waiting)
  await panel.getByText('Missing: Night Trains LP').waitFor()
  await panel.getByRole('button', { name: 'Mark as shipped' }).click()
  await dialog.getByText('Missing: Night Trains LP').waitFor()
  await confirm('Cancel')
})

t.test('an inquiry can be refunded', async t => {
  const order = await buyProduct('Kira Lund')
  stripe.openDispute(order.page, { status: 'warning_needs_response' })
  await store.reconcile()

  await openOrder(order)
  await panel.getByText(/only if this is an inquiry.*whole disputed amount/).waitFor()
  await panel.getByRole('button', { name: 'Refund' }).click()
  await confirm('Refund €29.00')
  t.equal(getRefundedCents(stripe, order.page), 2900)
})

t.test('a customer withdraws during a bank debit, and the seller sees that but can’t refund yet', async t => {
  const order = await checkOut(store, { lines: [{ name: 'LP', quantity: 1 }] })
  stripe.pay(order.page, { delayed: true, discount: 1200 })
  const customer = await openPage(t, browser, `${store.url}/order?paid=${order.page}`)
  t.equal(await customer.locator('.total').textContent(), 'Total€17.00')

  await customer.getByRole('main').getByRole('link', { name: 'Withdraw from contract' }).click()
  await customer.getByLabel('Name').fill('Kim')
  await customer.getByLabel('The whole order').check()
  await customer.getByRole('button', { name: 'Confirm withdrawal' }).click()
  await customer.getByRole('heading', { name: 'We received your withdrawal' }).waitFor()

  await openOrder(order)
  await panel.getByText('You can refund the order once it’s paid.').waitFor()
  t.equal(await panel.getByRole('button', { name: /Refund|shipped/ }).count(), 0)
})

t.test("trouble with the seller's mail account isn't blamed on an address", async t => {
  t.teardown(() => {
    smtp.refusals = {}
  })

  smtp.refusals = { message: '554 5.7.1 Rejected as spam' }
  await openOrder(await buyProduct('Noor Haddad'))
  t.notMatch(await panel.getByText('Your email provider didn’t send it').textContent(), 'address')

  smtp.refusals = { message: '554 Message rejected: Sending paused for this account.' }
  await buyProduct('Tomas Novak')
  await page.evaluate("location.hash = 'home'")
  t.match(await page.getByText('They’ll be sent once that’s fixed').textContent(), 'blocked your account')
})

t.test('the browser logged no errors', async t => {
  t.strictSame(browserErrors, [])
})
