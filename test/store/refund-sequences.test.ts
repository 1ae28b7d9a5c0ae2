/**
 * Runs random sequences of returns and refunds through the admin's rules, the settlement, and the order log. The test
 * keeps its own books, in cents. Set SEED to replay one sequence.
 */
import assert from 'node:assert/strict'
import { addRefundPurposes, sumIssuedRefunds, sumRefundsByPurpose } from '@bazaar/contract'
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

/** An order that was paid and shipped on January 25, with its payment as Stripe has it. */
async function createSale() {
  const shop = await createTestShop({ Tux: 3 }, 7)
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
  await change({ packed: true })
  await settle()

  return { shop, stripe, read, change, update, settle }
}

async function runSequence(seed: number) {
  const random = new Random(seed)
  const { shop, stripe, read, change, update, settle } = await createSale()
  const details = () => toOrderDetails(read(), true, 'EUR')
  const sumStripe = status =>
    sum([...stripe.refunds, ...stripe.disputes].map(item => (item.status === status ? item.amount : 0)))
  const books = { cash: 0, shipping: 0, goodwill: 0, waived: 0, returned: 0 }
  const getLeft = () => paidCents - books.cash - sum(['succeeded', 'pending', 'lost'].map(sumStripe))
  const pickAmount = () => Math.min(getLeft(), 1 + random.nextInt(1500))

  const refundThroughStripe = async (total, parts) => {
    const refundPurposes = addRefundPurposes(read(), total, parts)
    await update({ payment: { ...read().payment, refundRequest: { total } }, refundPurposes })
    await settle(random.pick(['succeeded', 'succeeded', 'pending']))
  }

  /** Refunds what the dialog suggests, plus `extraCents`. Each request is sent twice. */
  const refund = async (includesShipping, extraCents) => {
    const selection = { quantities: new Map(), includesShipping }
    const cents = Math.min(getLeft(), toCents(plan.suggestRefundAmount(details(), selection)) + extraCents)
    const parts = plan.splitRefund(details(), selection, cents / 100)
    const total = (toCents(sumIssuedRefunds(details())) + cents) / 100
    const left = getLeft() - cents
    if (left > 0) books[includesShipping ? 'shipping' : 'goodwill'] += cents - toCents(plan.getOwedAmount(details()))

    const isCash = sumStripe('pending') === 0 && random.chance(0.4)
    if (isCash) books.cash += cents
    for (const _ of [1, 2]) await (isCash ? change({ refunded: total, ...parts }) : refundThroughStripe(total, parts))
    assert.equal(getLeft(), left, 'the buyer gets the amount that the dialog showed')
  }

  // Until the shop has sent a refund on top of a recorded one, it takes that one for a copy of Stripe's.
  const isCashKnown = () => books.cash === toCents(read().payment.refundedOutside)

  const actions = {
    takeBack: () => books.returned < 3 && change({ lines: [{ name: 'Tux', returned: ++books.returned }] }),
    refundDue: () => refund(false, 0),
    refundShipping: () => refund(true, 0),
    refundGoodwill: () => refund(false, pickAmount()),
    settleOrUndo() {
      books.waived = random.chance(0.3) ? 0 : books.waived + toCents(plan.getOutstandingRefund(details()))
      return change({ waived: books.waived / 100 })
    },
    async refundInDashboard() {
      if (!isCashKnown()) return
      stripe.refunds.push({ status: 'succeeded', amount: pickAmount(), attemptId: null })
      if (random.chance(0.5)) await change({ refunded: (books.cash + sumStripe('succeeded')) / 100 })
    },
    completePending() {
      for (const item of stripe.refunds) if (item.status === 'pending') item.status = 'succeeded'
    },
    async failAndRetry() {
      const last = stripe.refunds.findLast(({ status }) => status !== 'failed')
      if (!last?.amount || !isCashKnown()) return

      last.status = 'failed'
      await settle()
      assert.ok(toCents(plan.getFailedRefundAmount(details())) <= last.amount, 'the failed amount')
      shop.wallTime.start += dayMs
      await refundThroughStripe((toCents(sumIssuedRefunds(read())) + last.amount) / 100, {})
    },
    loseDispute: () => random.chance(0.3) && stripe.disputes.push({ status: 'lost', amount: pickAmount() }),
  }

  for (let step = 0; step < 14; step++) {
    shop.wallTime.start += dayMs
    await random.pick(Object.values(actions))()
    await settle()

    const deserved = Math.min(
      paidCents,
      Math.round((itemsCents * books.returned) / 3) + books.shipping + books.goodwill,
    )
    assert.ok(getLeft() >= 0, 'the buyer gets back at most what they paid')
    assert.equal(toCents(read().refunded), books.cash + sumStripe('succeeded'), 'refunded')
    assert.equal(
      toCents(plan.getOutstandingRefund(details())),
      Math.max(0, deserved - (paidCents - getLeft()) - books.waived),
      'due',
    )
  }

  if (random.chance(0.3)) await refundThroughStripe(paidCents / 100, {})
  actions.completePending()
  await settle()
  assert.ok(getLeft() >= 0, 'a full refund pays only what is left')
  assert.equal(toCents(sumRefundsByPurpose(read(), read().refunded ?? 0).shipping), books.shipping, 'shipping')
  await checkReports(shop, read(), { kept: getLeft(), shipping: books.shipping })
}

async function checkReports({ log, ledger }, order, { kept, shipping }) {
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
  const sumColumn = name => sum(rows.map(row => toCents(row[header.indexOf(name)])))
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
    const seeds = process.env.SEED ? [Number(process.env.SEED)] : Array(isSoak ? 2000 : 80).keys()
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
