/**
 * Runs random sequences of returns and refunds through the admin's rules, the settlement, and the order log. The test
 * keeps its own books, in cents. Set SEED to replay one sequence.
 */
import assert from 'node:assert/strict'
import { addRefundPurposes, getOrderETag, sumIssuedRefunds, sumRefundsByPurpose } from '@bazaar/contract'
import { exportPaymentsCsv } from '@bazaar/products'
import t from 'tap'
import { toOrderDetails } from '../../apps/frontend/src/orders/order-details.ts'
import { decide } from '../../apps/frontend/src/store/payments/settlement.ts'
import { OrderReader } from '../../apps/order/src/order-reader.ts'
import { createTestShop } from '../../apps/order/test/test-shop.ts'
import * as plan from '../../packages/web/src/admin/orders/refund-plan.ts'
import { Random } from '../simulation/random.ts'
import { isSoak } from '../support/soak.ts'

const toCents = (amount = 0) => Math.round(amount * 100)
const sum = amounts => amounts.reduce((total, amount) => total + amount, 0)
const dayMs = 24 * 60 * 60 * 1000

// Three items at 25.99, less 7.97, plus 7.00 of tax on them, and 9.50 for shipping.
const [itemsCents, taxCents, shippingCents, paidCents] = [7700, 700, 950, 8650]
const extras = Object.entries({ Post: 9.5, Discount: -7.97, Tax: 7 }).map(([title, price]) => ({ title, price }))

/** An order that was paid on January 25, with its payment as Stripe has it. */
async function createSale(maxFormat = 8, isShipped = true) {
  const shop = await createTestShop({ Tux: 3 }, maxFormat)
  shop.wallTime.start += 24 * dayMs
  const stripe = { session: { status: 'paid', total: paidCents }, refunds: [], disputes: [] }
  const read = () => shop.ledger.record(1)
  let keyCount = 0

  const run = async command => assert.ifError((await shop.execute({ key: `store ${keyCount++}`, ...command }))[0].error)
  const change = change => run({ type: 'change', number: 1, change })
  const update = update =>
    run({ type: 'payment', number: 1, ifIndex: read().index, update: JSON.parse(JSON.stringify(update)) })

  const settle = async (status = 'succeeded') => {
    const action = decide(read(), stripe, { now: 0, currency: 'EUR', canRefund: true, newAttemptId: `${keyCount}` })
    if (action.type === 'none') return

    if (action.type === 'update') await update(action.update)
    else stripe.refunds.push({ status, amount: action.attempt.amount, attemptId: action.attempt.id })
    await settle(status)
  }

  const payment = {
    sessionId: 'cs_1',
    status: 'paid',
    isTest: false,
    intentId: 'pi_1',
    amount: 86.5,
    tax: 7,
    lineTotals: [77],
  }
  await run({ type: 'order', lines: [{ name: 'Tux', quantity: 3 }], hold: 60, packed: false })
  await update({ payment, change: { state: 'placed', extras } })
  if (isShipped) await change({ packed: true })
  await settle()

  return { shop, stripe, read, change, update, settle }
}

async function runSequence(seed: number) {
  const random = new Random(seed)
  const { shop, stripe, read, change, update, settle } = await createSale(8, random.chance(0.7))
  const details = () => toOrderDetails(read(), true, 'EUR')
  const sumStripe = status =>
    sum([...stripe.refunds, ...stripe.disputes].map(item => (item.status === status ? item.amount : 0)))
  const books = { shipping: 0, goodwill: 0, waived: 0, returned: 0, mostIssued: 0 }
  const paidByStaff = { cash: 0, card: 0, other: 0 }
  const getRefunded = () => sum(Object.values(paidByStaff)) + sumStripe('succeeded')
  const getIssued = () => getRefunded() + sumStripe('pending')
  const getLeft = () => paidCents - getIssued() - sumStripe('lost')
  const pickAmount = () => Math.min(getLeft(), 1 + random.nextInt(1500))
  const pickMethod = () => random.pick(Object.keys(paidByStaff))

  // What a failed refund was for counts again only once it has been paid after all.
  const isFailureMadeUp = () => getIssued() >= books.mostIssued

  // A chargeback or a smaller Stripe refund ends the notice. The seller then judges what's owed, but money must add up.
  let isFailureDismissed = false

  const refundThroughStripe = async (total, parts) => {
    const refundPurposes = addRefundPurposes(read(), total, parts)
    await update({ payment: { ...read().payment, refundRequest: { total }, failedRefund: undefined }, refundPurposes })
    await settle(random.pick(['succeeded', 'succeeded', 'pending']))
  }

  /** Sends each request twice. Without a method, the money goes through Stripe. */
  const payBack = async (cents, method, parts = {}) => {
    if (cents === 0) return

    const left = getLeft() - cents
    const total = (toCents(sumIssuedRefunds(details())) + cents) / 100
    const recorded = { ...plan.createRefundChange(details(), cents / 100, method), ...parts }

    if (method) paidByStaff[method] += cents
    for (const _ of [1, 2]) await (method ? change(recorded) : refundThroughStripe(total, parts))
    assert.equal(getLeft(), left, 'the buyer gets the amount that the dialog showed')
  }

  /** Refunds what the dialog suggests, plus `extraCents`. */
  const refund = (includesShipping, extraCents) => {
    const selection = { quantities: new Map(), includesShipping }
    const cents = Math.min(getLeft(), toCents(plan.suggestRefundAmount(details(), selection)) + extraCents)
    const beyondOwed = cents - toCents(plan.getOwedAmount(details()))
    if (cents < getLeft()) books[includesShipping ? 'shipping' : 'goodwill'] += beyondOwed

    const parts = plan.splitRefund(details(), selection, cents / 100)
    return payBack(cents, random.chance(0.4) ? pickMethod() : undefined, parts)
  }

  const isCanceled = () => read().state === 'cancelled'
  const actions = {
    takeBack: () =>
      books.returned < 3 && !isCanceled() && change({ lines: [{ name: 'Tux', returned: ++books.returned }] }),
    cancel: () => random.chance(0.2) && change({ state: 'cancelled' }),
    refundDue: () => refund(false, 0),
    refundShipping: () => refund(true, 0),
    refundGoodwill: () => refund(false, pickAmount()),
    refundPart() {
      const cents = Math.floor(toCents(plan.getOwedAmount(details())) / 2)
      const method = random.chance(0.5) ? pickMethod() : undefined
      if (cents === 0) return

      if (method === undefined && !isFailureMadeUp()) isFailureDismissed = true
      return payBack(cents, method)
    },
    settleOrUndo() {
      books.waived = random.chance(0.3) ? 0 : books.waived + toCents(plan.getOutstandingRefund(details()))
      return change({ waived: books.waived / 100 })
    },
    async refundInDashboard() {
      stripe.refunds.push({ status: 'succeeded', amount: pickAmount(), attemptId: null })
      if (random.chance(0.5)) return change({ refunded: getRefunded() / 100 })

      // Staff may pay some more before the shop has heard of it.
      if (random.chance(0.5)) await payBack(pickAmount(), pickMethod())
    },
    completePending() {
      for (const item of stripe.refunds) if (item.status === 'pending') item.status = 'succeeded'
    },
    failRefund() {
      const candidates = stripe.refunds.filter(({ status, amount }) => status !== 'failed' && amount > 0)
      if (candidates.length > 0) random.pick(candidates).status = 'failed'
    },
    makeUpFailure: () =>
      payBack(toCents(plan.getFailedRefundAmount(details())), random.chance(0.5) ? pickMethod() : undefined),
    loseDispute: () => random.chance(0.3) && stripe.disputes.push({ status: 'lost', amount: pickAmount() }),
  }

  for (let step = 0; step < 18; step++) {
    shop.wallTime.start += dayMs
    await random.pick(Object.values(actions))()
    await settle()
    books.mostIssued = Math.max(books.mostIssued, getIssued())

    assert.ok(getLeft() >= 0, 'the buyer gets back at most what they paid')
    assert.equal(toCents(read().refunded), getRefunded(), 'refunded')
    assert.equal(toCents(plan.getRefundableAmount(details())), getLeft(), 'refundable')
    if (!isFailureMadeUp() && getIssued() + sumStripe('lost') >= books.mostIssued) isFailureDismissed = true
    if (isFailureDismissed) continue

    const failed = Math.min(getLeft(), books.mostIssued - getIssued())
    assert.equal(toCents(plan.getFailedRefundAmount(details())), failed, 'the failed amount')
    if (!isFailureMadeUp()) continue

    const returnedValue = isCanceled() ? paidCents : Math.round((itemsCents * books.returned) / 3)
    const deserved = Math.min(paidCents, returnedValue + books.shipping + books.goodwill)
    assert.equal(
      toCents(plan.getOutstandingRefund(details())),
      Math.max(0, deserved - (paidCents - getLeft()) - books.waived),
      'due',
    )
  }

  await actions.makeUpFailure()
  if (random.chance(0.3)) await refundThroughStripe(paidCents / 100, {})
  actions.completePending()
  await settle()
  assert.ok(getLeft() >= 0, 'a full refund pays only what is left')

  const shipping = toCents(sumRefundsByPurpose(read(), read().refunded ?? 0).shipping)
  if (isFailureMadeUp() && !isFailureDismissed) assert.equal(shipping, books.shipping, 'shipping')

  const { cash, card, other } = paidByStaff
  const byMethod = {
    pi_1: paidCents - sumStripe('succeeded') - sumStripe('lost'),
    cash: 0 - cash,
    card: 0 - card,
    other: 0 - other,
  }
  await checkReports(shop, read(), { kept: getLeft(), shipping, byMethod })
}

async function checkReports({ log, ledger }, order, { kept, shipping, byMethod }) {
  const readMonth = (month, days) =>
    new OrderReader(log, ledger).read({ soldFrom: `2026-${month}-01`, soldTo: `2026-${month}-${days}`, payments: true })
  const months = [await readMonth('01', 31), await readMonth('02', 28)]
  const sumMonths = name => sum(months.map(month => toCents(month[name])))
  assert.equal(sumMonths('refunded'), toCents(order.refunded), "the reports' refunds")
  assert.equal(sumMonths('chargedBack'), toCents(order.payment.chargedBack), "the reports' chargebacks")
  assert.equal(
    sumMonths('tax'),
    taxCents - Math.round((taxCents * toCents(order.refunded)) / paidCents),
    "the reports' tax",
  )

  const csv = exportPaymentsCsv(
    months.flatMap(month => month.payments),
    'Europe/Berlin',
  )
  const [header, ...rows] = csv
    .trim()
    .split(/\r?\n/)
    .map(row => row.replaceAll(/"[^"]*"/g, '').split(','))
  const sumColumn = (name, some = rows) => sum(some.map(row => toCents(row[header.indexOf(name)])))
  for (const [method, cents] of Object.entries(byMethod)) {
    const paidThisWay = rows.filter(row => row[header.indexOf('payment')] === method)
    assert.equal(sumColumn('amount', paidThisWay), cents, `the file's total for ${method}`)
  }
  assert.equal(sumColumn('amount'), kept, "the file's amounts")
  assert.equal(sumColumn('Tax'), sumMonths('tax'), "the file's tax")
  assert.ok(
    sumColumn('Post') >= 0 && sumColumn('Post') <= Math.min(kept, shippingCents - shipping),
    "the file's shipping",
  )
}

t.test(
  'the buyer never gets more than they paid, and the order, the reports and the CSV agree to the cent',
  async t => {
    const seeds = process.env.SEED ? [Number(process.env.SEED)] : Array(isSoak ? 2000 : 60).keys()
    const failures: string[] = []
    for (const seed of seeds) await runSequence(seed).catch(error => failures.push(`seed ${seed}: ${error.message}`))
    t.strictSame(failures, [])
  },
)

t.test('a refund names at most its own amount, and only what is due can be settled', async t => {
  const { shop, change } = await createSale()
  await t.rejects(change({ refunded: 5, shipping: 3, goodwill: 2.01 }), /at most this refund of 5/)
  await change({ lines: [{ name: 'Tux', returned: 1 }] })
  await t.rejects(change({ waived: 25.68 }), /at most the 25.67 that is due/)

  await change({ refunded: 20 })
  t.equal(shop.ledger.format, 6, 'a refund without a purpose needs no new log format')
  await change({ waived: 5.67 })
  t.equal(shop.ledger.format, 7)
  t.strictSame((await new OrderReader(shop.log, shop.ledger).read({ owed: true, limit: 1 })).orders, [])
})

const inCash = refunded => ({ refunded, refundMethod: 'cash' })

t.test("a refund's method waits for its log format, and is never dropped", async t => {
  const older = await createSale(7)
  await t.rejects(older.change(inCash(5)), /upgrad|older/i)
  t.equal(older.read().refunded, undefined)

  const { shop, change } = await createSale()
  await change(inCash(5))
  t.equal(shop.ledger.format, 8)
})

t.test("staff can't pay back what Stripe may have sent, is sending, or has lost", async t => {
  const { stripe, read, change, update, settle } = await createSale()
  for (const underway of [{ refundRequest: { total: 10 } }, { refundAttempt: { id: 'a', amount: 10, since: 0 } }]) {
    await update({ payment: { ...read().payment, refundRequest: undefined, ...underway } })
    await t.rejects(change(inCash(5)), /until Stripe has confirmed/)
  }

  stripe.disputes.push({ status: 'lost', amount: 650 })
  await settle('pending')
  await t.rejects(change(inCash(70.01)), /at most 70,/)
  await change(inCash(70))
  t.match(read(), { refunded: 70, refundsByMethod: { cash: 70 }, payment: { pendingRefunds: 10 } })
})

t.test("cash isn't mistaken for a refund that Stripe reported after staff had read the order", async t => {
  for (const status of ['succeeded', 'pending']) {
    const { shop, stripe, read, settle } = await createSale()
    const ifMatch = getOrderETag(read())
    stripe.refunds.push({ status, amount: 1000, attemptId: null })
    await settle()

    const [{ error }] = await shop.execute({ type: 'change', key: 'cash', number: 1, ifMatch, change: inCash(5) })
    t.match(error, { reason: 'CHANGED' }, status)
  }
})

t.test("a pending refund doesn't fail the If-Match of other changes", async t => {
  const { shop, stripe, read, settle } = await createSale()
  const ifMatch = getOrderETag(read())
  stripe.refunds.push({ status: 'pending', amount: 1000, attemptId: null })
  await settle()

  const change = { lines: [{ name: 'Tux', returned: 1 }] }
  const [{ error }] = await shop.execute({ type: 'change', key: 'return', number: 1, ifMatch, change })
  t.equal(error, undefined)
})

t.test('after a refund in cash, a total without a method may still be a copy, and a lower one is ignored', async t => {
  const { stripe, read, change, settle } = await createSale()
  await change(inCash(10))
  await change({ refunded: 15 })
  await change(inCash(12))
  stripe.refunds.push({ status: 'succeeded', amount: 500, attemptId: null })
  await settle()
  t.match(read(), { refunded: 15, refundsByMethod: { cash: 10 }, payment: { refunded: 5, refundedOutside: 10 } })
})

t.test("a full refund in Stripe's Dashboard after one in cash is booked in full", async t => {
  const { stripe, read, change, settle } = await createSale()
  await change(inCash(10))
  stripe.refunds.push({ status: 'succeeded', amount: paidCents, attemptId: null })
  await settle()
  t.equal(read().refunded, 96.5)
})
