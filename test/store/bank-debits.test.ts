import t from 'tap'
import { Random } from '../simulation/random.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'
import { refusal } from '../support/mocks/stripe-api/errors.ts'
import { checkOut, getBuyerOrder, getRefundedCents } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const stripe = await startStripe(t)
const mailServer = await startMockSmtpServer()
t.teardown(() => mailServer.stop())

const store = new TestShop(t, storeOptions(stripe))
await store.up('--replicas', '1')
await openStore(store, {
  promotionCodes: true,
  stripeTax: 'exclusive',
  delivery: [{ title: 'Post', countries: ['DE'], price: 4.9 }],
  mail: mailServer.account,
})

const shipping = { title: 'Post', price: 4.9 }
const extras = [shipping, { title: 'Discount', price: -12 }, { title: 'Tax', price: 3.21 }]

/** Orders for 24.00 plus shipping, with a discount of 12.00 and a tax of 3.21. */
async function beginDebit(email: string) {
  const { page, number } = await checkOut(store, (await store.addProduct({ price: 24 })).cart)
  stripe.pay(page, { delayed: true, discount: 1200, tax: 321, email })
  await store.reconcile()
  return { page, number }
}

const waitForEmail = (address: string, words: string) =>
  waitFor(`an email that says "${words}"`, () =>
    mailServer.listEmailsTo(address).find(({ text }) => text.includes(words)),
  )

const withdraw = (body: object) =>
  waitFor('the rate limit to pass', async () => {
    const response = await store.requestAsBuyer('POST', '/withdrawals', body)
    return response.status !== 429 && response
  })

t.test("the customer sees a pending debit's discount and tax, which are booked only with the money", async t => {
  const { page, number } = await beginDebit('ana@example.org')
  const shown = { isSlow: true, total: 20.11, tax: 3.21, extras, isTotalEstimated: undefined }
  t.hasStrict(await getBuyerOrder(store, page), shown)

  const { text } = await waitForEmail('ana@example.org', 'still processing')
  t.match(text, /Discount: -€12\.00\s+Tax: €3\.21\s+Total: €20\.11/)
  t.notMatch(text, 'Plus the tax')

  const pending = await store.getOrder(number)
  t.strictSame([pending.extras, pending.payment?.amount, pending.payment?.tax], [[shipping], undefined, undefined])

  // A restart empties the shop's memory.
  await store.stop()
  stripe.rule = ({ path }) => (path.endsWith(page) ? refusal(403, 'Not allowed.') : undefined)
  await store.up('--replicas', '1')
  t.hasStrict(await getBuyerOrder(store, page), { total: 28.9, isTotalEstimated: true })
  t.equal((await store.request('GET', `/orders/${number}/emails/received`)).error.reason, 'PAYMENT_DOWN')
  stripe.rule = null
  t.hasStrict(await getBuyerOrder(store, page), shown)

  stripe.finishDebit(page, true)
  await store.reconcile()
  const paid = await store.getOrder(number)
  t.strictSame([paid.state, paid.extras, paid.total], ['placed', extras, 20.11])
})

t.test('a withdrawal during a debit is confirmed, and puts the order on hold once it is paid', async t => {
  const { page, number } = await beginDebit('ben@example.org')
  const { data: receipt } = await withdraw({ number, email: 'ben@example.org' })
  t.hasStrict(receipt, { number, isMailed: true })
  t.match((await waitForEmail('ben@example.org', 'You have withdrawn')).text, 'Total: €20.11')

  stripe.finishDebit(page, true)
  await store.reconcile()
  t.hasStrict(await store.getOrder(number), { state: 'placed', total: 20.11, payment: { withdrawnAt: receipt.at } })
  t.hasStrict(await store.listAlertsExceptMissingBackup(), [{ kind: 'withdrawal', order: number, amount: 20.11 }])
})

t.test('there is nothing to withdraw from once a debit has failed, or its order was canceled', async t => {
  const [failed, canceled] = [await beginDebit('cy@example.org'), await beginDebit('dee@example.org')]
  stripe.finishDebit(failed.page, false)
  await store.reconcile()
  await store.requestOrThrow('PATCH', `/orders/${canceled.number}`, { state: 'cancelled' })

  for (const { page } of [failed, canceled]) t.equal((await withdraw({ page })).error.reason, 'WRONG_STATE')
})

const seed = Number(process.env.SEED ?? 1)

function listSequences(steps: readonly string[]): string[][] {
  const longer = steps.flatMap(first =>
    listSequences(steps.filter(step => step !== first)).map(rest => [first, ...rest]),
  )
  return [[], ...longer]
}

t.test(`in any sequence of events, a debit's page, emails and report agree with Stripe (seed ${seed})`, async t => {
  const random = new Random(seed)
  const before = await store.getSales()
  const { cart } = await store.addProduct({ price: 24, quantity: 100 })

  // Each step is checked, so a sequence also covers the ones that it begins with.
  const sequences = ['pay', 'fail'].flatMap(end =>
    listSequences([end, 'cancel', 'withdraw']).filter(steps => steps.length === 3),
  )
  const debits = []
  for (const [index, steps] of sequences.entries()) {
    const { page, number } = await checkOut(store, cart)
    const [discount, tax, email] = [500 + random.nextInt(1500), 1 + random.nextInt(400), `debit-${index}@example.org`]
    stripe.pay(page, { delayed: true, discount, tax, email })
    debits.push({ page, number, email, steps, discount, tax, cents: stripe.get(page).amount_total })
  }
  await store.reconcile()
  for (const { email } of debits) await waitForEmail(email, 'still processing')

  for (const position of [0, 1, 2]) {
    for (const { page, number, email, steps } of debits) {
      const step = steps[position]
      if (step === 'pay' || step === 'fail') stripe.finishDebit(page, step === 'pay')
      if (step === 'cancel') await store.requestOrThrow('PATCH', `/orders/${number}`, { state: 'cancelled' })
      if (step === 'withdraw' && (await withdraw({ page })).data) await waitForEmail(email, 'You have withdrawn')
    }
    await store.reconcile()

    for (const { page, steps, cents, discount, tax } of debits) {
      const done = steps.slice(0, position + 1)
      const shown = await getBuyerOrder(store, page)
      t.strictSame(
        [shown.total, shown.extras.map(({ price }) => price), shown.isSlow, shown.hasDebitFailed ?? false],
        [
          cents / 100,
          [4.9, -discount / 100, tax / 100],
          !done.includes('pay') && !done.includes('fail'),
          done.includes('fail'),
        ],
        done.join(', '),
      )
    }
  }

  const moved = { charged: 0, refunded: 0, tax: 0 }
  for (const { page, number, email, steps, cents, tax } of debits) {
    const total = `€${(cents / 100).toFixed(2)}`
    const isPaid = steps.includes('pay')
    const isRefunded = isPaid && steps.indexOf('cancel') < steps.indexOf('pay')
    if (isRefunded) await waitForEmail(email, `We refunded ${total}`)
    if (!isPaid) await waitForEmail(email, 'couldn’t complete the payment')

    const totals = mailServer.listEmailsTo(email).flatMap(({ text }) => /Total: (\S+)/.exec(text)?.[1] ?? [])
    t.strictSame([...new Set(totals)], [total], `the emails after ${steps.join(', ')}`)
    if (!isPaid) continue

    t.hasStrict(await store.getOrder(number), { total: cents / 100, refunded: isRefunded ? cents / 100 : 0 })
    t.equal((await getBuyerOrder(store, page)).isPaidTooLate ?? false, isRefunded)
    moved.charged += cents
    moved.refunded += getRefundedCents(stripe, page)
    moved.tax += isRefunded ? 0 : tax
  }

  const after = await store.getSales()
  for (const [name, cents] of Object.entries(moved))
    t.equal(Math.round((after[name] - before[name]) * 100), cents, name)
})

t.test('the withdrawal from a refunded order is confirmed, without promising a refund', async t => {
  const { page, number } = await beginDebit('eve@example.org')
  stripe.finishDebit(page, true)
  await store.reconcile()
  await store.requestOrThrow('POST', `/orders/${number}/refund`, { total: 20.11 })

  t.hasStrict((await withdraw({ page })).data, { number, isMailed: true })
  t.notMatch((await waitForEmail('eve@example.org', 'You have withdrawn')).text, 'refund')
})
