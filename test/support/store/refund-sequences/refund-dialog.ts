/** Fills in the refund dialog and submits it. */
import assert from 'node:assert/strict'
import type { RefundMethod } from '@bazaar/contract'
import {
  describeRefundEffects,
  parseRefundAmount,
  submitRefund,
} from '../../../../packages/web/src/admin/orders/model/refund-form.ts'
import * as plan from '../../../../packages/web/src/admin/orders/model/refund-plan.ts'
import type { Books, Units } from './books.ts'
import { toCents } from './cents.ts'
import type { Step } from './step.ts'

export const refundMethods = ['cash', 'card', 'other'] as const

/** Whatever is omitted stays as the dialog has it. */
interface DialogInput {
  readonly units?: Units
  readonly togglesShipping?: boolean
  /** Gets the suggested amount, and returns the one to type. */
  readonly type?: (cents: number) => number
  readonly method?: RefundMethod
  /** The returned product that staff have in mind. Only the books learn of it. */
  readonly product?: string
}

/** Some of the units that the customer still has, and at least one. */
export function pickUnits({ books, random }: Step): Units {
  if (random.chance(0.15)) return books.kept

  const [surely] = random.pick([...books.kept])
  const names = [...books.kept].filter(([name]) => name === surely || random.chance(0.3))
  return new Map(names.map(([name, kept]) => [name, 1 + random.nextInt(kept)]))
}

export async function refundInDialog(step: Step, input: DialogInput = {}): Promise<void> {
  const { order, books, random, note } = step
  let draft: plan.RefundDraft = plan.getDefaultSelection(order)
  assert.deepEqual(draft, getPreselection(books), 'the preselection')
  if (input.units) draft = plan.chooseItems(order, draft, input.units)
  if (input.togglesShipping) draft = plan.toggleShipping(draft)

  let amount = plan.suggestRefundAmount(order, draft)
  const selected = books.valueItems(draft.quantities) + valueSelectedShipping(books, draft)
  assert.equal(toCents(amount), Math.min(books.left, books.owed + selected), 'the suggested amount')

  if (input.type) {
    const cents = Math.max(1, Math.min(books.left, input.type(toCents(amount))))
    draft = plan.typeAmount(draft, (cents / 100).toFixed(2))
    amount = parseRefundAmount(draft.typedAmount, order) as number
    assert.equal(toCents(amount), cents, 'the typed amount')
    assert.deepEqual(draft.quantities, input.units ?? new Map(), 'typing keeps only the items that staff chose')
  }
  if (amount === 0) return

  const method = input.method ?? (random.chance(0.3) ? random.pick(refundMethods) : plan.getDefaultRefundMethod(order))
  note(`refund ${books.isStripe ? 'of a Stripe payment' : 'of another payment'} by ${method ?? 'the same method'}`)
  if (books.isWithdrawalOpen) note(`refund after a ${books.withdrawal.isPartial ? 'partial' : 'full'} withdrawal`)
  if (toCents(amount) < books.valueItems(draft.quantities)) note("refund of less than the items' value")
  if (draft.quantities.size > 0 && books.advance > 0) note('refund of items that were partly paid in advance')
  if (draft.quantities.size > 1) note('refund of several products')

  const [, stillOwed = 0] =
    /still owe \D*([\d.]+) /.exec(describeRefundEffects(order, draft.quantities, amount, method)) ?? []
  assert.equal(toCents(Number(stillOwed)), Math.max(0, books.dueWith(draft.quantities) - toCents(amount)), 'still owed')

  enterRefund(step, draft, toCents(amount), { ...input, method })
  await submitRefund(order, { ...draft, amount, method, restock: random.chance(0.7), reason: '' })
}

/** Everything is selected only if nothing is owed yet, and the whole order is evidently meant. */
function getPreselection(books: Books): plan.RefundSelection {
  const { isWithdrawalOpen, kept } = books
  const isOneUnshippedProduct = books.isShipped === false && kept.size < 2
  const isWhole = books.isCanceled || (isWithdrawalOpen ? !books.withdrawal.isPartial : isOneUnshippedProduct)
  if (isWhole && books.owed === 0) return { quantities: kept, includesShipping: true }
  return { quantities: new Map(), includesShipping: isWithdrawalOpen && kept.size === 0 }
}

const valueSelectedShipping = (books: Books, { quantities, includesShipping }: plan.RefundSelection): number =>
  includesShipping ? books.valueShipping(quantities) : 0

/** The money pays what is owed, then the selected items, then shipping. After a withdrawal, none of it is goodwill. */
function enterRefund(
  { books, note }: Step,
  selection: plan.RefundSelection,
  cents: number,
  { method, product }: DialogInput,
): void {
  const isEverything = cents === books.left
  const rest = isEverything ? 0 : Math.max(0, cents - books.owed - books.valueItems(selection.quantities))
  const shipping = Math.min(rest, valueSelectedShipping(books, selection))
  const goodwill = books.isWithdrawalOpen ? 0 : rest - shipping
  if (shipping > 0) note('refund of shipping')
  if (goodwill > 0) note('refund as goodwill')

  const isCancelable = books.isStripe ? !books.isShipped : books.isShipped === false
  if (isEverything && isCancelable && !books.isCanceled) {
    note('refund that cancels the order')
    books.isCanceled = true
  } else {
    books.takeBack(selection.quantities)
  }
  books.refund(cents, method, { shipping, goodwill, product })
}
