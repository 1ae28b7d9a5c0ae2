/**
 * Runs random sequences of returns and refunds through the admin's rules, the settlement, and the order log. The test
 * keeps its own books, in cents. Set SEED to replay one sequence.
 */
import assert from 'node:assert/strict'
import {
  addRefundPurposes,
  getOrderETag,
  refundRetryWindowMs,
  sumIssuedRefunds,
  sumRefundsByPurpose,
} from '@bazaar/contract'
import { exportPaymentsCsv } from '@bazaar/products'
import t from 'tap'
import { toOrderDetails } from '../../apps/frontend/src/orders/order-details.ts'
import { createRefundRejectedUpdate } from '../../apps/frontend/src/store/payments/refund-settlement.ts'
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
const getItemsCents = units => Math.round((itemsCents * units) / 3)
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

  /** Stripe gives a new refund this status. It may also reject the request, or leave it unconfirmed. */
  const settle = async (answer = 'succeeded', now = 0) => {
    const context = { now, currency: 'EUR', canRefund: true, newAttemptId: `${keyCount}` }
    const action = decide(read(), stripe, context)
    if (action.type === 'none') return

    if (action.type === 'update') await update(action.update)
    else if (answer === 'unconfirmed') return
    else if (answer === 'rejected') await update(createRefundRejectedUpdate(read(), 'declined', context))
    else stripe.refunds.push({ status: answer, amount: action.attempt.amount, attemptId: action.attempt.id })
    await settle(answer, now)
  }

  /** Logs a request for Stripe to bring the refunds up to `total`. */
  const requestRefund = (total, { cancel = false, release = false, ...parts } = {}) => {
    const { payment, state, packed } = read()
    const refundAttempt = release ? undefined : payment.refundAttempt
    return update({
      payment: { ...payment, refundRequest: { total }, refundAttempt, failedRefund: undefined },
      change: cancel && state !== 'cancelled' ? { state: 'cancelled', restock: packed !== true } : undefined,
      refundPurposes: addRefundPurposes(read(), total, parts),
    })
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

  return { shop, stripe, read, change, update, settle, requestRefund }
}

async function runSequence(seed: number) {
  const random = new Random(seed)
  const { shop, stripe, read, change, settle, requestRefund } = await createSale(8, random.chance(0.7))
  const details = () => toOrderDetails(read(), true, 'EUR')
  const sumStripe = status =>
    sum([...stripe.refunds, ...stripe.disputes].map(item => (item.status === status ? item.amount : 0)))
  const books = { shipping: 0, goodwill: 0, waived: 0, returned: 0, mostIssued: 0, unconfirmed: 0 }
  const paidByStaff = { cash: 0, card: 0, other: 0 }
  const getRefunded = () => sum(Object.values(paidByStaff)) + sumStripe('succeeded')
  const getIssued = () => getRefunded() + sumStripe('pending')
  const getLeft = () => paidCents - getIssued() - sumStripe('lost')
  const pickAmount = () => Math.min(getLeft() - books.unconfirmed, 1 + random.nextInt(1500))
  const pickMethod = () => random.pick(Object.keys(paidByStaff))
  const pickMethodOrStripe = () => (random.chance(0.4) ? pickMethod() : undefined)
  const pickAnswer = () =>
    random.pick(['succeeded', 'succeeded', 'succeeded', 'pending', 'pending', 'rejected', 'unconfirmed'])
  const isCanceled = () => read().state === 'cancelled'
  const findOpenDispute = () => stripe.disputes.find(({ status }) => status === 'open')

  // The admin offers no refund during a dispute, or while Stripe hasn't confirmed the last one.
  const canRefund = () => getLeft() > 0 && books.unconfirmed === 0 && findOpenDispute() === undefined

  // What a failed refund was for counts again only once it has been paid after all.
  const isFailureMadeUp = () => getIssued() >= books.mostIssued

  // A chargeback or a smaller Stripe refund ends the notice. The seller then judges what's owed, but money must add up.
  let isFailureDismissed = false

  /** Returns whether Stripe has accepted the refund. */
  const awaitStripe = async (cents, answer) => {
    if (getIssued() + cents < books.mostIssued) isFailureDismissed = true
    books.mostIssued = Math.max(books.mostIssued, getIssued() + cents)
    books.unconfirmed = answer === 'unconfirmed' ? cents : 0
    await settle(answer)
    return answer === 'succeeded' || answer === 'pending'
  }

  /** Without a method, the money goes through Stripe. A request that succeeds is sent again. */
  const payBack = async (cents, method, options = {}) => {
    if (cents === 0 || !canRefund()) return

    const left = getLeft() - cents
    if (method) {
      const recorded = { ...plan.createRefundChange(details(), cents / 100, method), ...options }
      paidByStaff[method] += cents
      for (const _ of [1, 2]) await change(recorded)
    } else {
      const total = (toCents(sumIssuedRefunds(details())) + cents) / 100
      await requestRefund(total, options)
      if (!(await awaitStripe(cents, pickAnswer()))) return

      await requestRefund(total, options)
      await settle()
    }
    assert.equal(getLeft(), left, 'the buyer gets the amount that the dialog showed')
  }

  /** Stripe's refund cancels the order in the same step, unless the seller changes whether it restocks. */
  const cancelAndRefund = async method => {
    const isOneStep = method === undefined && random.chance(0.7)
    if (!isOneStep) await change({ state: 'cancelled', restock: random.chance(0.5) })
    await payBack(getLeft(), method, isOneStep ? { cancel: true } : {})
    assert.ok(isCanceled(), 'the order is canceled, whatever Stripe answers')
  }

  /** Refunds what the dialog suggests, plus `extraCents`. Half the time, items are selected in it. */
  const refund = async (includesShipping, extraCents) => {
    if (!canRefund()) return

    const order = details()
    const units = isCanceled() || random.chance(0.5) ? 0 : random.nextInt(4 - books.returned)
    const selection = { quantities: new Map(units > 0 ? [['Tux', units]] : []), includesShipping }
    const cents = Math.min(getLeft(), toCents(plan.suggestRefundAmount(order, selection)) + extraCents)
    if (plan.isCanceledByRefund(order, cents / 100)) return cancelAndRefund(pickMethodOrStripe())

    const forItems = getItemsCents(books.returned + units) - getItemsCents(books.returned)
    const beyondOwed = cents - toCents(plan.getOwedAmount(order)) - forItems
    if (cents < getLeft()) books[includesShipping ? 'shipping' : 'goodwill'] += beyondOwed

    books.returned += units
    if (units > 0) await change(plan.createReturnChange(order, selection.quantities, true))
    await payBack(cents, pickMethodOrStripe(), plan.splitRefund(order, selection, cents / 100))
  }

  const actions = {
    takeBack: () =>
      books.returned < 3 && !isCanceled() && change({ lines: [{ name: 'Tux', returned: ++books.returned }] }),
    cancel: () => random.chance(0.2) && change({ state: 'cancelled' }),
    cancelAndRefund: () => random.chance(0.3) && canRefund() && !isCanceled() && cancelAndRefund(pickMethodOrStripe()),
    refundDue: () => refund(false, 0),
    refundShipping: () => refund(true, 0),
    refundGoodwill: () => refund(false, pickAmount()),
    refundPart: () => payBack(Math.floor(toCents(plan.getOwedAmount(details())) / 2), pickMethodOrStripe()),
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
    openDispute: () =>
      random.chance(0.5) &&
      !findOpenDispute() &&
      stripe.disputes.push({ status: 'open', amount: pickAmount(), reason: 'general', createdAt: 0 }),
  }

  const closeDispute = () => {
    const dispute = findOpenDispute()
    if (dispute) dispute.status = dispute.amount <= getLeft() - books.unconfirmed && random.chance(0.3) ? 'lost' : 'won'
  }

  /** The shop sends an unconfirmed refund again, or it gives up and the seller releases it. */
  const resendUnconfirmed = async answer => {
    if (books.unconfirmed === 0) return

    if (!findOpenDispute() && random.chance(0.5)) {
      await settle('succeeded', refundRetryWindowMs + 1)
      const { refunded = 0, refundedOutside = 0, pendingRefunds = 0, unconfirmedRefund } = details().payment
      const amounts = [refunded, refundedOutside, pendingRefunds, unconfirmedRefund.amount]
      await requestRefund(sum(amounts.map(amount => toCents(amount))) / 100, { release: true })
    }
    await awaitStripe(books.unconfirmed, answer)
  }

  for (let step = 0; step < 18; step++) {
    shop.wallTime.start += dayMs
    if (random.chance(0.4)) await resendUnconfirmed(pickAnswer())
    await random.pick(Object.values(actions))()
    if (random.chance(0.3)) closeDispute()
    await settle('unconfirmed')
    books.mostIssued = Math.max(books.mostIssued, getIssued())

    assert.ok(getLeft() >= 0, 'the buyer gets back at most what they paid')
    assert.equal(toCents(read().refunded), getRefunded(), 'refunded')
    assert.equal(toCents(plan.getRefundableAmount(details())), getLeft(), 'refundable')
    assert.equal(toCents(details().payment.unconfirmedRefund?.amount), books.unconfirmed, 'unconfirmed')
    assert.equal(details().payment.dispute !== undefined, findOpenDispute() !== undefined, 'disputed')
    assert.ok(
      toCents(sumRefundsByPurpose(read(), Infinity).shipping) <= shippingCents,
      'shipping is refunded only once',
    )
    if (!isFailureMadeUp() && getIssued() + sumStripe('lost') >= books.mostIssued) isFailureDismissed = true
    if (isFailureDismissed || books.unconfirmed > 0) continue

    const failed = Math.min(getLeft(), books.mostIssued - getIssued())
    assert.equal(toCents(plan.getFailedRefundAmount(details())), failed, 'the failed amount')
    if (!isFailureMadeUp()) continue

    const returnedValue = isCanceled() ? paidCents : getItemsCents(books.returned)
    const deserved = Math.min(paidCents, returnedValue + books.shipping + books.goodwill)
    assert.equal(
      toCents(plan.getOutstandingRefund(details())),
      Math.max(0, deserved - (paidCents - getLeft()) - books.waived),
      'due',
    )
  }

  closeDispute()
  await settle('unconfirmed')
  await actions.makeUpFailure()
  await resendUnconfirmed('succeeded')
  if (random.chance(0.3)) await requestRefund(paidCents / 100)
  await settle()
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

t.test('after a failed refund of shipping and a smaller one, shipping is refunded only once', async t => {
  // The items are selected along with the shipping, or returned after it.
  for (const [total, units] of [
    [9.5, 1],
    [29.5, 0],
  ]) {
    const { stripe, read, change, settle, requestRefund } = await createSale()
    await requestRefund(total, { shipping: 9.5 })
    await settle()
    stripe.refunds[0].status = 'failed'
    await settle()
    await requestRefund(2)
    await settle()

    const order = toOrderDetails(read(), true, 'EUR')
    const selection = { quantities: new Map([['Tux', units]]), includesShipping: true }
    const amount = plan.suggestRefundAmount(order, selection)
    await change({ lines: [{ name: 'Tux', returned: 1 }] })
    await change({ ...plan.createRefundChange(order, amount, 'cash'), ...plan.splitRefund(order, selection, amount) })
    for (const _ of [1, 2]) {
      const owing = toOrderDetails(read(), true, 'EUR')
      await change(plan.createRefundChange(owing, plan.getOwedAmount(owing), 'cash'))
    }
    const stillOffered = plan.getRefundableShipping(toOrderDetails(read(), true, 'EUR'))
    t.equal(toCents(read().refunded + stillOffered), getItemsCents(1) + shippingCents, 'one item and the shipping')
  }
})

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
