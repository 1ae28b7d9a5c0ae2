/** What buyers, banks, Stripe's Dashboard and integrations do to an order that was paid through Stripe. */
import { addWithdrawal } from '../../../../apps/frontend/src/features/online-store/checkout/withdrawals.ts'
import { refundInDialog, refundMethods } from './refund-dialog.ts'
import type { Action, Step } from './step.ts'

/** What nobody has paid back or is about to. */
const getUnclaimed = ({ books }: Step) => (books.isStripe ? books.left - (books.unconfirmed?.cents ?? 0) : 0)
const hasUnclaimed = (step: Step) => getUnclaimed(step) > 0
const pickAmount = (step: Step) =>
  Math.min(getUnclaimed(step), step.random.chance(0.1) ? Infinity : 1 + step.random.nextInt(1500))
const listAccepted = ({ shop }: Step) => shop.stripe.refunds.filter(({ status }) => status !== 'failed')

function refundInDashboard(step: Step): void {
  const amount = pickAmount(step)
  if (amount === 0) return

  step.shop.stripe.refunds.push({ status: 'succeeded', amount, attemptId: null })
  step.books.stripe.succeeded += amount
  step.books.journal.refund(amount)
}

export const outsideEvents: Record<string, Action> = {
  'the buyer withdraws': {
    isPossible: ({ books, order }) =>
      books.sale.isOnline === true && Boolean(order.paidAt) && books.withdrawal?.isPartial !== false,
    weight: 0.6,
    run({ shop, books, random }) {
      const withdrawal = { at: new Date(shop.now()).toISOString(), isPartial: random.chance(0.5) }
      books.withdrawal = { isPartial: withdrawal.isPartial, isResolved: false, paidBackBefore: books.paidBack }
      return shop.settler.update(1, order => ({ payment: addWithdrawal(order, withdrawal) }))
    },
  },
  "a refund in Stripe's Dashboard": { isPossible: hasUnclaimed, weight: 0.4, run: refundInDashboard },
  "a refund in Stripe's Dashboard, which an integration also records": {
    isPossible: step => hasUnclaimed(step) && Boolean(step.order.paidAt),
    weight: 0.3,
    run(step) {
      refundInDashboard(step)
      return step.shop.run({ type: 'change', number: 1, change: { refunded: step.books.refunded / 100 } })
    },
  },
  "a refund by hand and one in Stripe's Dashboard, before the shop next reads the payment": {
    isPossible: step => hasUnclaimed(step) && step.books.canRefund,
    weight: 0.3,
    async run(step) {
      await refundInDialog(step, { type: () => pickAmount(step), method: step.random.pick(refundMethods) })
      refundInDashboard(step)
    },
  },
  'a pending refund succeeds': {
    isPossible: ({ books }) => books.stripe.pending > 0,
    run({ shop, books, random }) {
      const refund = random.pick(shop.stripe.refunds.filter(({ status }) => status === 'pending'))
      refund.status = 'succeeded'
      books.stripe.pending -= refund.amount
      books.stripe.succeeded += refund.amount
    },
  },
  'a refund fails later': {
    isPossible: step => listAccepted(step).length > 0,
    run(step) {
      const refund = step.random.pick(listAccepted(step))
      if (step.books.unconfirmed) step.note('a refund fails while another is unconfirmed')
      step.books.fail(refund.status as never, refund.amount)
      refund.status = 'failed'
    },
  },
  'a dispute opens': {
    isPossible: step => hasUnclaimed(step) && !step.books.isDisputed,
    weight: 0.4,
    run(step) {
      step.shop.stripe.disputes.push({ status: 'open', amount: pickAmount(step), reason: 'general', createdAt: 0 })
      step.books.isDisputed = true
    },
  },
  'a dispute closes': {
    isPossible: ({ books }) => books.isDisputed,
    weight: 3,
    run(step) {
      const { shop, books, random, note } = step
      const dispute = shop.stripe.disputes.at(-1)
      dispute.status = dispute.amount <= getUnclaimed(step) && random.chance(0.5) ? 'lost' : 'won'
      note(`a dispute is ${dispute.status}`)
      if (dispute.status === 'lost') books.stripe.lost += dispute.amount
      books.isDisputed = false
    },
  },
}
