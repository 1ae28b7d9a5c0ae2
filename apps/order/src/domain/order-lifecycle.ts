import { isDeepStrictEqual } from 'node:util'
import {
  BazaarError,
  calculateOrderTotal,
  dataBytesMax,
  dataTextsMax,
  type Extra,
  type LineRequest,
  type LoggedOrder,
  linesMax,
  normalizeProductName,
  type OrderChange,
  type OrderData,
  type OrderLine,
  type OrderLogEvent,
  type OrderState,
  wasPaid,
} from '@bazaar/contract'
import { priceChangedError } from './errors.ts'
import { mergeOrderLines } from './requests.ts'

/** The result of a change to an order: its new fields, and the effect on reserved, expired and returned units. */
export type OrderTransition = Pick<
  OrderLogEvent,
  'state' | 'until' | 'held' | 'expired' | 'returned' | 'lines' | 'data' | 'extras' | 'refunded' | 'packed'
>

/** Looks up the name and the current price of a product that a client adds to an existing order. */
export interface ProductResolver {
  readonly resolveName: (typed: string) => string
  requireActiveProduct(name: string): { readonly price: number }
}

/**
 * Computes the result of a client's change to an order; null if it changes nothing. The caller must check the stock. Throws
 * BazaarError WRONG_STATE if the order's state forbids the change, and INVALID for, say, an unknown line.
 */
export function changeOrder(
  order: LoggedOrder,
  change: OrderChange,
  now: number,
  shelf: ProductResolver,
): OrderTransition | null {
  const { ifState, ...asked } = change
  const step = stepOf(order, asked, now, shelf)
  if (step === null || ifState === undefined || ifState === order.state) return step
  throw wrongState(order, `changed as one that is ${ifState}`)
}

function stepOf(order: LoggedOrder, change: OrderChange, now: number, shelf: ProductResolver): OrderTransition | null {
  const { restock = true, lines = [] } = change
  if (change.state === 'cancelled') return cancel(order, restock)
  if (change.hold !== undefined) return hold(order, now + change.hold * 1000)
  if (change.refunded !== undefined) return refund(order, change.refunded)
  if (change.packed !== undefined) return pack(order, change.packed)

  const quantities = lines.flatMap(({ quantity, ...line }) => (quantity === undefined ? [] : { ...line, quantity }))
  const returns = lines.flatMap(({ name, returned }) => (returned === undefined ? [] : { name, returned }))
  if (quantities.length + returns.length !== lines.length || (quantities.length > 0 && returns.length > 0)) {
    throw new BazaarError('INVALID', 'lines must all have quantity, or all have returned')
  }

  return returns.length > 0 ? takeBack(order, returns, restock) : editOrder(order, change, quantities, shelf)
}

export function expireOrder(order: LoggedOrder, now: number): OrderTransition | null {
  if (order.state !== 'held' || order.until > now) return null
  return { ...turned(order, 'expired', order.until), expired: unitsOf(order) }
}

function hold(order: LoggedOrder, until: number): OrderTransition {
  if (order.state !== 'held' && order.state !== 'expired') throw wrongState(order, 'held')
  return turned(order, 'held', until)
}

function cancel(order: LoggedOrder, restock: boolean): OrderTransition | null {
  if (order.state === 'cancelled') return null
  if (order.plain === 'sell') throw wrongState(order, 'cancelled')
  const cancelled = turned(order, 'cancelled')
  return restock ? cancelled : { ...cancelled, lines: noopTransition(order).lines }
}

/** Moves the order into another state, and computes how many units that takes from the stock or puts back. */
function turned(order: LoggedOrder, state: OrderState, until = 0): OrderTransition {
  const held = Number(state === 'held') - Number(order.state === 'held')
  const back = Number(hasUnits(order.state)) - Number(hasUnits(state))
  const lines = order.lines.map(line => ({ ...line, stock: back * (line.quantity - line.returned) }))
  return { ...noopTransition(order), state, until, held: held * unitsOf(order), lines }
}

/** Whether an order in this state keeps its units out of the stock. */
const hasUnits = (state: OrderState): boolean => state === 'held' || state === 'placed'

function editOrder(
  order: LoggedOrder,
  change: OrderChange,
  quantities: readonly LineRequest[],
  shelf: ProductResolver,
): OrderTransition | null {
  const { number, extras: extrasBefore = [] } = order
  const { state = order.state, extras = extrasBefore } = change
  if (order.state === 'cancelled' && change.state !== undefined) throw wrongState(order, 'placed')

  const wanted = new Map(mergeOrderLines(quantities, shelf.resolveName).map(line => [line.name, line]))
  const kept = order.lines.map(line => ({ ...line, quantity: wanted.get(line.name)?.quantity ?? line.quantity }))
  const added = [...wanted.values()].filter(line => {
    return line.quantity > 0 && !order.lines.some(({ name }) => name === line.name)
  })
  const isResized = added.length > 0 || kept.some(({ quantity }, at) => quantity !== order.lines[at]?.quantity)
  const isOther = isResized || !isDeepStrictEqual(extras, extrasBefore)
  const data = noted(order, change.data ?? {})
  if (!isOther && state === order.state && isDeepStrictEqual(data, { ...order.data })) return null
  if (isOther && order.state !== 'held' && (order.state !== 'expired' || state !== 'placed')) {
    throw wrongState(order, 'given other units or extras: only a held order can')
  }
  if (isResized && change.extras === undefined && extras.length > 0) {
    throw new BazaarError('INVALID', `extras must come with lines: order ${number} has some for the lines before`)
  }

  const lines = [
    ...kept,
    ...added.map(({ name, quantity }) => ({
      name,
      quantity,
      price: shelf.requireActiveProduct(name).price,
      returned: 0,
    })),
  ]
  if (isOther) checkBasket(number, lines, extras)
  const changed = lines.filter(({ name, price }) => (wanted.get(name)?.price ?? price) !== price)
  if (changed.length > 0) throw priceChangedError(changed)

  return {
    state,
    until: state === 'placed' ? 0 : order.until,
    expired: 0,
    returned: 0,
    held: unitsHeld({ state, lines }) - unitsHeld(order),
    lines: lines.map((line, at) => ({
      ...line,
      stock: unitsOut(order.state, order.lines[at]) - unitsOut(state, line),
    })),
    ...(change.extras !== undefined && { extras }),
    ...(change.data !== undefined && { data }),
  }
}

const unitsHeld = (order: Pick<LoggedOrder, 'state' | 'lines'>) => (order.state === 'held' ? unitsOf(order) : 0)

/** How many units of an order line are out of the stock while the order is in this state. */
function unitsOut(state: OrderState, line: OrderLine | undefined): number {
  return line !== undefined && hasUnits(state) ? line.quantity - line.returned : 0
}

function checkBasket(number: number, lines: readonly OrderLine[], extras: readonly Extra[]): void {
  const count = lines.filter(({ quantity }) => quantity > 0).length
  if (count === 0) throw new BazaarError('INVALID', `lines must leave something in order ${number}, or cancel it`)
  if (count > linesMax) throw new BazaarError('INVALID', `lines must be at most ${linesMax} in all, got ${count}`)
  validateOrderTotal(lines, extras)
}

export function validateOrderTotal(lines: readonly OrderLine[], extras: readonly Extra[]): void {
  const total = calculateOrderTotal({ lines, extras })
  if (total < 0) throw new BazaarError('INVALID', `extras must not bring the total below 0, got ${total}`)
}

/** Records the total refunded so far. Refund notices may arrive out of order, so a lower total is ignored. */
function refund(order: LoggedOrder, refunded: number): OrderTransition | null {
  const { refunded: before = 0 } = order
  if (refunded <= before) return null
  if (order.plain === 'sell' || !wasPaid(order)) throw wrongState(order, 'refunded: it was not paid')

  const total = calculateOrderTotal(order)
  if (refunded > total) {
    throw new BazaarError('INVALID', `refunded must be at most ${total}, the total, got ${refunded}`)
  }

  return { ...noopTransition(order), refunded }
}

function pack(order: LoggedOrder, packed: boolean): OrderTransition | null {
  if (order.state !== 'placed' || order.plain === 'sell') throw wrongState(order, packed ? 'packed' : 'put on the list')
  return packed === order.packed ? null : { ...noopTransition(order), packed }
}

/** Merges a change into the order's `data`. A value of null removes the field. */
function noted(order: LoggedOrder, change: NonNullable<OrderChange['data']>): OrderData {
  const data = { ...order.data }
  for (const [name, text] of Object.entries(change)) {
    if (text === null) delete data[name]
    else data[name] = text
  }

  if (!isDeepStrictEqual(data, { ...order.data })) validateOrderData(data)
  return data
}

export function validateOrderData(data: OrderData): void {
  const count = Object.keys(data).length
  if (count > dataTextsMax) {
    throw new BazaarError('INVALID', `data must have at most ${dataTextsMax} texts, got ${count}`)
  }

  const bytes = Buffer.byteLength(JSON.stringify(data))
  if (bytes > dataBytesMax) {
    throw new BazaarError('INVALID', `data must have at most ${dataBytesMax} bytes, got ${bytes}`)
  }
}

/** Records a customer's return. `asked` has, for each product, the total units returned so far, including earlier returns. */
function takeBack(
  order: LoggedOrder,
  asked: readonly Pick<OrderLine, 'name' | 'returned'>[],
  restock: boolean,
): OrderTransition | null {
  const returnedOf = new Map<OrderLine, number>()
  for (const { name, returned } of asked) {
    const line = lineOf(order, name)
    if (returned > line.quantity) {
      throw new BazaarError('INVALID', `lines.returned must be 0..${line.quantity} for ${line.name}, got ${returned}`)
    }
    if (returnedOf.has(line)) throw new BazaarError('INVALID', `lines must name ${line.name} once`)

    returnedOf.set(line, returned)
  }

  const backOf = (line: OrderLine): number => (returnedOf.get(line) ?? line.returned) - line.returned
  const returned = order.lines.reduce((sum, line) => sum + backOf(line), 0)
  if (order.lines.every(line => backOf(line) === 0)) return null
  if (order.state !== 'placed' || order.plain === 'sell') throw wrongState(order, 'returned')

  const fallen = order.lines.find(line => backOf(line) < 0)
  if (fallen !== undefined) {
    const { name, returned } = fallen
    throw new BazaarError(
      'WRONG_STATE',
      `order ${order.number}: ${returned} ${name} came back already, and never fewer`,
      undefined,
      { state: order.state },
    )
  }

  const lines = order.lines.map(line => {
    const back = backOf(line)
    return { ...line, returned: line.returned + back, stock: restock ? back : 0 }
  })

  return { ...noopTransition(order), returned, lines }
}

function lineOf({ number, lines }: LoggedOrder, typed: string): OrderLine {
  const usual = normalizeProductName(typed)
  const line =
    lines.find(({ name }) => name === typed) ?? lines.find(({ name }) => normalizeProductName(name) === usual)
  if (line === undefined) throw new BazaarError('INVALID', `order ${number} has no line for ${JSON.stringify(typed)}`)
  return line
}

export function noopTransition({ state, until, lines }: LoggedOrder): OrderTransition {
  return { state, until, held: 0, expired: 0, returned: 0, lines: lines.map(line => ({ ...line, stock: 0 })) }
}

function unitsOf({ lines }: Pick<LoggedOrder, 'lines'>): number {
  return lines.reduce((sum, { quantity }) => sum + quantity, 0)
}

function wrongState({ number, state, plain }: LoggedOrder, wanted: string): BazaarError {
  const is = plain === 'sell' ? 'bought goods back' : `is ${state}`
  return new BazaarError('WRONG_STATE', `order ${number} ${is}, and cannot be ${wanted}`, undefined, { state })
}
