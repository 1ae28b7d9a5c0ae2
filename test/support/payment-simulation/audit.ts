import { type Alert, isRefundDue, recordPaths, wasPaid } from '@bazaar/contract'
import type { Session } from '../mocks/stripe-api/types.ts'
import { calculateKept } from '../store/refund-sequences/reversals.ts'
import { dayMs, hourMs } from './durations.ts'
import { productNames } from './shop-state.ts'
import { startTime, type World } from './world.ts'

/** In cents. */
export type GrossAmounts = Record<'charged' | 'refunded' | 'chargedBack', number>

export interface ReadUsage {
  readonly reads: number
  readonly allowance: number
}

export function toCents(amount = 0): number {
  return Math.round(amount * 100)
}

/** `tax` is what remains after refunds. */
export async function readShopAmounts({ shop }: World): Promise<GrossAmounts & { tax: number }> {
  const amounts = { charged: 0, refunded: 0, chargedBack: 0, tax: 0 }

  let after: string | undefined
  do {
    const page = await shop.query({ soldFrom: '2026-11-01', soldTo: '2028-12-31', after })
    amounts.charged += sum(page.sales, ({ sold, price }) => sold * toCents(price))
    amounts.charged += sum(page.extras ?? [], ({ total }) => toCents(total))
    for (const account of ['refunded', 'chargedBack', 'tax'] as const) amounts[account] += toCents(page[account])
    after = page.next ?? undefined
  } while (after !== undefined)

  return amounts
}

export function readStripeAmounts(world: World): GrossAmounts {
  const { stripe } = world
  const sessions = listPaidSessions(world)
  const getRefunded = (session: Session) => stripe.sumRefunds(session.payment_intent, 'succeeded')

  return {
    charged: sum(sessions, session => session.amount_total),
    refunded: sum(sessions, getRefunded),
    chargedBack: sum(stripe.mock.all('dispute'), ({ status, amount }) => (status === 'lost' ? amount : 0)),
  }
}

/** Stripe doesn't know what a partial refund was for, so it only limits the tax that remains of such a payment. */
export function checkRemainingTax(world: World, reportedTax: number): void {
  const { stripe } = world
  const ranges = listPaidSessions(world).map(session => {
    const lines = stripe.mock.listItems(session.id).map(item => ({
      name: item.metadata.name ?? '',
      quantity: item.quantity,
      total: item.amount_total,
      tax: item.amount_tax,
    }))
    const sale = { lines, paid: session.amount_total, tax: session.total_details.amount_tax }
    const refunded = stripe.sumRefunds(session.payment_intent, 'succeeded')
    return sale.tax === 0 ? [0, 0] : calculateKept(sale, { isClear: false, paid: [] }, 'tax', refunded)
  })

  const [min, max] = [sum(ranges, range => range[0]), sum(ranges, range => range[1])]
  if (!(reportedTax >= min && reportedTax <= max)) world.report(`${reportedTax} of tax, instead of ${min} to ${max}`)
}

/** Every delivered unit is either in stock or in exactly one order. */
export function checkStock(world: World): void {
  const { shop } = world
  const orders = shop.listOrders('all').filter(({ state }) => state === 'placed' || state === 'held')
  const lines = orders.flatMap(order => order.lines)

  for (const name of productNames) {
    const sold = sum(lines, line => (line.name === name ? line.quantity - line.returned : 0))
    const delivered = shop.deliveredUnits.get(name) ?? 0
    const stock = shop.getStock(name)
    if (stock < 0 || sold + stock !== delivered) world.report(`${name}: ${sold} sold, ${stock} left of ${delivered}`)
  }
}

/** Call this once the shop has caught up. */
export function checkPaymentsHaveOrders(world: World): void {
  const reportedIds = listReportedSessionIds(world)
  for (const { id, metadata } of listPaidSessions(world)) {
    const isKnown = world.shop.ledger.findOrderByStripeId(id) !== null || reportedIds.includes(id)
    const isRefunded = world.lostShops.some(({ ledger }) => ledger.findOrderByStripeId(id)?.state === 'cancelled')
    if (!isKnown && !isRefunded)
      world.report(`the payment for order ${metadata.order} has neither an order nor an alert`)
  }
}

/** The payments that have an alert instead of an order. */
function listReportedSessionIds({ shop }: World): string[] {
  const lostPayments: { sessionId: string }[] = JSON.parse(shop.records.get(recordPaths.lostPayments)?.value ?? '[]')
  return lostPayments.map(({ sessionId }) => sessionId)
}

/**
 * Online buyers never hold more units than the seller has had, whatever the shop has forgotten. The Register can sell
 * one of theirs before the shop has caught up, but then the seller is told.
 */
export function checkUnits(world: World): void {
  const shops = [...world.lostShops, world.shop]
  const reportedIds = listReportedSessionIds(world)
  const kept = new Map<string, number>()
  const unreported = new Map(world.registerUnits)

  for (const { id } of listPaidSessions(world)) {
    const orders = shops.flatMap(({ ledger }) => ledger.findOrderByStripeId(id) ?? [])
    const paidOrders = orders.filter(wasPaid)

    // A payment that came too late is refunded, and a canceled order's items are back on the shelf.
    if (paidOrders.some(({ state }) => state === 'cancelled')) continue
    if (paidOrders.length === 0 && world.shop.ledger.findOrderByStripeId(id) !== null) continue

    for (const [index, { name, quantity }] of (orders[0]?.lines ?? []).entries()) {
      const returned = Math.max(...orders.map(({ lines }) => lines[index]?.returned ?? 0))

      // Staff put a released order's items back on sale, even if the shop has since lost that step.
      if (!world.releasedSessionIds.has(id)) kept.set(name, (kept.get(name) ?? 0) + quantity - returned)
      if (!reportedIds.includes(id)) unreported.set(name, (unreported.get(name) ?? 0) + quantity - returned)
    }
  }

  for (const [name, units] of kept) {
    const produced = world.producedUnits.get(name) ?? 0
    if (units > produced) world.report(`${name}: ${units} units were paid for, but there were only ${produced}`)

    const isSoldTwice = (unreported.get(name) ?? 0) > produced
    if (isSoldTwice && world.isCaughtUp) world.report(`${name}: a unit was paid for twice without an alert`)
  }
}

export async function checkAlerts(world: World): Promise<Alert[]> {
  const response = await world.request(async payments => [
    ...(await payments.listOrderAlerts()),
    ...payments.accountAlerts,
  ])
  const alerts = Array.isArray(response) ? response : []

  for (const alert of alerts) {
    if (!hasCause(world, alert)) world.report(`this alert has no cause: ${alert.message}`)
  }

  return alerts
}

/** The shop may not have heard yet that a cause has ended, so this accepts past causes. */
function hasCause(world: World, { kind, cause, detail, order: number }: Alert): boolean {
  const { stripe, shop } = world
  const order = number === undefined ? null : shop.ledger.readOrder(number)
  const intentId = order?.payment?.intentId ?? ''
  const wasDisputed = stripe.mock.all('dispute').some(({ payment_intent }) => payment_intent === intentId)

  switch (kind) {
    case 'withdrawal':
      return order?.payment?.withdrawnAt !== undefined
    case 'dispute':
      return wasDisputed
    case 'refund-failed':
      return wasDisputed || stripe.troubledIntentIds.has(intentId) || stripe.sumRefunds(intentId, 'failed') > 0
    case 'payment-mismatch':
      if (cause === 'late-payment') return world.releasedSessionIds.has(order?.payment?.sessionId ?? '')
      if (cause === 'reserved-too-long') return order !== null && order.until <= world.shopNow()
      if (cause === 'payment-missing') return stripe.otherMock.requests.length > 0
      return world.lostShops.length > 0 && (order === null || order.reference !== undefined)
    case 'balance-low':
      return (detail?.match(/\d+/g) ?? [0]).every(named => {
        const payment = shop.ledger.readOrder(Number(named))?.payment
        return stripe.mock.all('refund').some(({ payment_intent }) => payment_intent === payment?.intentId)
      })
    case 'checkout-rejected':
    case 'stripe-unreachable':
      return world.isPaused || world.now() - stripe.lastFailureAt < hourMs + world.tickIntervalsMs.idle
    default:
      return false
  }
}

/** Call this after some quiet days, when the shop must have caught up with every payment. */
export async function checkSettled(world: World): Promise<void> {
  const { stripe, shop } = world
  for (const server of world.servers) server.killAfter(Number.POSITIVE_INFINITY)

  const alerts = await checkAlerts(world)
  const disputes = stripe.mock.all('dispute')

  for (const { id, payment_intent: intentId, metadata } of listPaidSessions(world)) {
    const order = shop.ledger.findOrderByStripeId(id)
    if (order?.payment?.status !== 'paid') {
      world.report(`the payment for order ${metadata.order} isn't recorded`)
      continue
    }

    const { number, payment } = order
    const hasAlert = (kind: Alert['kind']) => alerts.some(alert => alert.kind === kind && alert.order === number)
    const isDisputed = disputes.some(item => item.payment_intent === intentId && item.status.endsWith('needs_response'))
    const hasUnsentRefund = (payment.refundRequest ?? payment.refundAttempt) !== undefined
    const owesLatePayment = !wasPaid(order) && isRefundDue(order)

    if (hasAlert('dispute') !== isDisputed) world.report(`order ${number} has the wrong dispute alert`)
    if ((hasUnsentRefund || owesLatePayment) && !hasAlert('refund-failed'))
      world.report(`order ${number} lost a refund`)
    if (toCents(payment.pendingRefunds) !== stripe.sumRefunds(intentId, 'pending')) {
      world.report(`order ${number} has the wrong pending refunds`)
    }
  }

  for (const { number, state, payment } of shop.listOrders('all')) {
    const isDebitPending = payment?.intentId === undefined && payment?.status === 'processing'
    if (state === 'held' && !isDebitPending) world.report(`order ${number} still reserves its items`)
  }
  if (stripe.mock.all('checkout.session').some(({ status }) => status === 'open'))
    world.report('a session is still open')
}

/** The 30 days that came closest to Stripe's allowance, checked in steps of six hours. */
export function findWorstReadUsage(world: World): ReadUsage {
  const charges = world.stripe.mock.all('charge').filter(({ paid }) => paid)
  const saleTimes = charges.map(({ created }) => created * 1000)
  let worst = { reads: 0, allowance: 1 }

  for (let start = startTime; start === startTime || start + 30 * dayMs <= world.now(); start += 6 * hourMs) {
    const count = (times: readonly number[]) => sum(times, time => Number(time >= start && time < start + 30 * dayMs))
    const usage = { reads: count(world.stripe.readTimes), allowance: Math.max(10_000, 500 * count(saleTimes)) }
    if (usage.reads / usage.allowance > worst.reads / worst.allowance) worst = usage
  }

  return worst
}

function listPaidSessions({ stripe }: World): Session[] {
  const sessions = stripe.mock.all('checkout.session')
  return sessions.filter(session => session.status === 'complete' && session.payment_status !== 'unpaid')
}

function sum<Item>(items: readonly Item[], getValue: (item: Item) => number): number {
  return items.reduce((total, item) => total + getValue(item), 0)
}
