import { isDeepStrictEqual } from 'node:util'
import {
  BazaarError,
  type Extra,
  type LineRequest,
  type LoggedOrder,
  maxLines,
  type OrderChange,
  type OrderLine,
  type OrderState,
} from '@bazaar/contract'
import { validateOrderTotal } from './carts.ts'
import { assertExpectedPrices } from './expected-prices.ts'
import { mergeOrderData } from './order-data.ts'
import { type ChangeContext, moveToState, type OrderTransition, requireNextState } from './order-states.ts'
import { mergeOrderLines } from './requests.ts'

/** A request for new quantities, adjustments (`extras`), or custom fields (`data`). */
export interface OrderEdit extends Pick<OrderChange, 'extras' | 'data'> {
  readonly lines: readonly LineRequest[]
}

interface EditResult {
  readonly isChanged: boolean
  /** All of the order's lines. A removed line has a quantity of 0. */
  readonly lines: readonly OrderLine[]
  /** The other fields that the edit sets. */
  readonly fields: Pick<OrderTransition, 'extras' | 'data'>
}

type EditAction = 'edit' | 'editAndPay'

/** Edits an order, which keeps its state. */
export function editOrder(order: LoggedOrder, edit: OrderEdit, context: ChangeContext): OrderTransition | null {
  const edited = applyEdit(order, edit, 'edit', context)
  return edited.isChanged ? toEditTransition(order, edited, order.state) : null
}

/** Validates an edit, and returns what the order contains after it. */
export function applyEdit(order: LoggedOrder, edit: OrderEdit, action: EditAction, context: ChangeContext): EditResult {
  const { extras } = edit
  const requestedLines = mergeOrderLines(edit.lines, input => context.resolveNameInOrder(order, input))
  const data = mergeOrderData(order, edit.data ?? {})
  const editedLines = editCart(order, { lines: requestedLines, extras }, action, context)
  const isChanged = editedLines !== null || !isDeepStrictEqual(data, { ...order.data })

  const lines = editedLines ?? order.lines
  const expectedPrices = lines.map(line => requestedLines.find(({ name }) => name === line.name)?.price)
  assertExpectedPrices(lines, expectedPrices, order.number)

  return { isChanged, lines, fields: { ...(extras && { extras }), ...(edit.data && { data }) } }
}

/** The transition that gives the order its edited contents, and leaves it in `state`. */
export function toEditTransition(order: LoggedOrder, edited: EditResult, state: OrderState): OrderTransition {
  const until = state === 'placed' ? 0 : order.until
  const { held, lines } = moveToState(order, state, until, edited.lines)

  // The fields are logged in this order.
  return { state, until, expired: 0, returned: 0, held, lines, ...edited.fields }
}

/**
 * Validates new quantities and adjustments (`extras`). Returns the order's new lines, or null if the cart is unchanged.
 */
function editCart(order: LoggedOrder, edit: OrderEdit, action: EditAction, context: ChangeContext): OrderLine[] | null {
  const { existingLines, newLines, isResized } = applyQuantities(order.lines, edit.lines)
  const previousAdjustments = order.extras ?? []
  const adjustments = edit.extras ?? previousAdjustments
  if (!isResized && isDeepStrictEqual(adjustments, previousAdjustments)) return null

  requireNextState(order, action, 'edited: only a held order can change its lines or extras')

  // Adjustments such as shipping or a discount were calculated for the old lines, so the client must restate them.
  if (isResized && edit.extras === undefined && previousAdjustments.length > 0) {
    throw new BazaarError(
      'INVALID',
      `extras must come with lines: order ${order.number} has extras for its previous lines`,
    )
  }

  const pricedLines = newLines.map(({ name, quantity }) => {
    const { price } = context.requireActiveProduct(name)
    return { name, quantity, price, returned: 0 }
  })
  const lines = [...existingLines, ...pricedLines]
  validateCart(order.number, lines, adjustments)
  return lines
}

/** Sets the requested quantities on an order's lines, and picks out the products that the order doesn't have yet. */
function applyQuantities(lines: readonly OrderLine[], requestedLines: readonly LineRequest[]) {
  const quantities = new Map(requestedLines.map(({ name, quantity }) => [name, quantity]))
  const existingLines = lines.map(line => ({ ...line, quantity: quantities.get(line.name) ?? line.quantity }))
  const newLines = requestedLines.filter(
    ({ name, quantity }) => quantity > 0 && !lines.some(line => line.name === name),
  )

  const hasNewQuantity = existingLines.some(({ quantity }, index) => quantity !== lines[index]?.quantity)
  return { existingLines, newLines, isResized: hasNewQuantity || newLines.length > 0 }
}

function validateCart(number: number, lines: readonly OrderLine[], adjustments: readonly Extra[]): void {
  const count = lines.filter(({ quantity }) => quantity > 0).length
  if (count === 0)
    throw new BazaarError('INVALID', `lines must leave at least one item in order ${number}; otherwise, cancel it`)
  if (count > maxLines) throw new BazaarError('INVALID', `lines must be at most ${maxLines} in total, got ${count}`)
  validateOrderTotal(lines, adjustments)
}
