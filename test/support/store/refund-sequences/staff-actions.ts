/** Everything in Orders and the Register that moves a paid order's money, or changes what is due. */
import assert from 'node:assert/strict'
import { getAvailableActions } from '../../../../packages/web/src/admin/orders/model/available-actions.ts'
import { submitCancellation } from '../../../../packages/web/src/admin/orders/model/cancel-order.ts'
import { listProblems, type OrderProblem } from '../../../../packages/web/src/admin/orders/model/order-status.ts'
import {
  releaseRefund,
  resolveWithdrawal,
  shipOrder,
  updateOrderIfUnchanged,
  waiveRefund,
} from '../../../../packages/web/src/admin/orders/model/order-updates.ts'
import { recordFailedRefundAsPaid, submitRefund } from '../../../../packages/web/src/admin/orders/model/refund-form.ts'
import {
  createReturnChange,
  getDueAfterCancellation,
} from '../../../../packages/web/src/admin/orders/model/refund-plan.ts'
import { registerError, registerMessage } from '../../../../packages/web/src/admin/register/cart.ts'
import { currentToast } from '../../../../packages/web/src/admin/ui/toast-state.ts'
import { catchApiError } from '../../../../packages/web/src/shared/api.ts'
import { toCents } from './cents.ts'
import { pickUnits, refundInDialog, refundMethods } from './refund-dialog.ts'
import type { Action, Step } from './step.ts'

const offers = (name: keyof ReturnType<typeof getAvailableActions>) => (step: Step) =>
  getAvailableActions(step.order)[name]
const shows = (problem: OrderProblem) => (step: Step) => listProblems(step.order).includes(problem)
const canRefund = ({ books }: Step) => books.canRefund
const canRefundItems = ({ books }: Step) => books.canRefund && books.kept.size > 0

/** Sometimes clicks Undo in the toast. Returns whether it did. */
async function maybeUndo({ random, note }: Step, name: string): Promise<boolean> {
  if (!random.chance(0.3)) return false

  note(`Undo after ${name}`)
  await currentToast.value.onUndo()
  return true
}

export const staffActions: Record<string, Action> = {
  'Refund as the dialog opens': {
    isPossible: step =>
      canRefund(step) && (step.books.owed > 0 || step.books.isWithdrawalOpen || step.random.chance(0.2)),
    weight: 2,
    run: step => refundInDialog(step),
  },
  'Refund items': {
    isPossible: canRefundItems,
    run: step => refundInDialog(step, { units: pickUnits(step), togglesShipping: step.random.chance(0.3) }),
  },
  'Refund items for a typed amount': {
    isPossible: canRefundItems,
    run: step =>
      refundInDialog(step, {
        units: pickUnits(step),
        togglesShipping: step.random.chance(0.3),
        type: cents => Math.round(cents * step.random.between(0.2, 1.2)),
      }),
  },
  'Refund shipping': {
    isPossible: step => canRefund(step) && step.books.valueShipping(new Map()) > 0,
    run: step => refundInDialog(step, { units: new Map(), togglesShipping: true }),
  },
  'Refund a typed amount': {
    isPossible: canRefund,
    run: step => refundInDialog(step, { type: () => step.random.nextInt(step.books.owed + 800) }),
  },
  'Refund in a dialog that was open during another refund': {
    isPossible: ({ books, order, earlierOrder }) => books.canRefund && order.refunded > earlierOrder.refunded,
    async run({ earlierOrder, books, random }) {
      const selection = { quantities: new Map(), includesShipping: false, restock: true, reason: '' }
      const method = random.pick([undefined, ...refundMethods])
      const amount = (1 + random.nextInt(books.left)) / 100
      const error = await catchApiError(() => submitRefund(earlierOrder, { ...selection, amount, method }))
      assert.equal(error?.reason, 'CHANGED', "staff are told that their refund wasn't recorded")
    },
  },
  'Record as paid another way': {
    isPossible: shows('refundFailed'),
    weight: 2,
    run({ order, books, random }) {
      const method = random.pick(refundMethods)
      books.refund(books.failed, method)
      return recordFailedRefundAsPaid(order, method)
    },
  },
  'Release and refund again': {
    isPossible: shows('refundUnconfirmed'),
    weight: 3,
    async run({ order, books }) {
      const error = await catchApiError(() => releaseRefund(order))
      assert.equal(error !== null, books.isDisputed, `only a dispute stops it: ${error?.message}`)
      if (error === null) books.release()
    },
  },
  'Return items': {
    isPossible: offers('return'),
    run(step) {
      const units = pickUnits(step)
      step.books.takeBack(units)
      return updateOrderIfUnchanged(step.order, createReturnChange(step.order, units, step.random.chance(0.7)))
    },
  },
  'Cancel order': {
    isPossible: step => offers('cancel')(step) && step.random.chance(step.books.unconfirmed ? 1 : 0.4),
    async run({ shop, order, books, random, note }) {
      const method = books.isStripe && books.canRefund && random.chance(0.4) ? random.pick(refundMethods) : undefined
      const isRefused = books.isUnconfirmedStale
      if (books.unconfirmed) note('Cancel order while a refund is unconfirmed')
      if (method) note('Cancel order, and pay back by hand')

      if (books.isStripe && books.left > 0 && !isRefused) books.refund(books.left, method)
      const error = await catchApiError(() => submitCancellation(order, random.chance(0.5), method))
      assert.equal(error !== null, isRefused, `only a refund that Stripe never confirmed stops it: ${error?.message}`)
      books.isCanceled = !isRefused || (await shop.readOrder()).state === 'cancelled'
      if (!books.isStripe)
        assert.equal(toCents(getDueAfterCancellation(order)), books.due, 'what the dialog says is owed')
    },
  },
  'Mark as settled': {
    isPossible: shows('refundDue'),
    weight: 3,
    async run(step) {
      await waiveRefund(step.order)
      if (await maybeUndo(step, 'Mark as settled')) return

      step.books.journal.settle(step.books.due)
      step.books.waived += step.books.due
    },
  },
  'Mark as not settled': {
    isPossible: ({ order }) => order.waived !== undefined,
    weight: 2,
    run({ order, books }) {
      books.waived = 0
      books.journal.undoSettlements()
      return updateOrderIfUnchanged(order, { waived: 0 })
    },
  },
  'Mark as resolved': {
    isPossible: step => shows('withdrawn')(step) && !step.books.isDisputed,
    async run(step) {
      await resolveWithdrawal(step.order)
      step.books.withdrawal.isResolved = !(await maybeUndo(step, 'Mark as resolved'))
    },
  },
  'Mark as shipped': {
    isPossible: step => offers('ship')(step) || offers('shipAnyway')(step),
    weight: 4,
    run({ order, books }) {
      books.isShipped = true
      return shipOrder(order)
    },
  },
  'Mark as not shipped, or Add to orders to ship': {
    isPossible: step => offers('unship')(step) || offers('addToShip')(step),
    weight: 0.3,
    run({ order, books }) {
      books.isShipped = false
      return updateOrderIfUnchanged(order, { packed: false })
    },
  },
  'Undo at the Register': {
    isPossible: () => registerMessage.value?.onUndo !== undefined,
    async run({ books, note }) {
      const isUntouched =
        !books.isCanceled && books.paidBack === 0 && books.returned.size === 0 && books.isShipped === undefined
      await registerMessage.value.onUndo()
      if (registerError.value !== null) {
        note('Undo at the Register is refused')
        assert.ok(!isUntouched, 'Undo works on a sale that nobody has changed')
        return assert.equal(registerError.value.reason, 'CHANGED')
      }

      note('Undo at the Register succeeds')
      books.isCanceled = true
      const [handedBack] = /\d+\.\d\d/.exec(registerMessage.value.detail)
      assert.equal(toCents(Number(handedBack)), books.due, 'what the Register says to hand back')
      books.refund(books.due)
    },
  },
}
