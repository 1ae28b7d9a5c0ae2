import { isDeepStrictEqual } from 'node:util'
import {
  BazaarError,
  type Command,
  getMinFormatVersion,
  getReservedDelta,
  isAwaitingShipment,
  type LoggedOrder,
  maxLogLineBytes,
  type OrderChange,
  type OrderLogEvent,
  type SimpleOrder,
} from '@bazaar/contract'
import { Batch, type Decision, type LogFormatPolicy, noUpgradePolicy } from './batch.ts'
import { processClockCommand } from './clock-commands.ts'
import { customerRequiredError, keyReusedError, outOfStockError, priceChangedError } from './errors.ts'
import { satisfiesIfMatch } from './if-match.ts'
import type { Ledger } from './ledger.ts'
import {
  changeOrder,
  expireOrder,
  noopTransition,
  type OrderTransition,
  validateOrderData,
  validateOrderTotal,
} from './order-lifecycle.ts'
import { processProductCommand } from './product-commands.ts'
import { isRetryOfEntry, mergeOrderLines, normalizeRequest, omitPrecondition } from './requests.ts'
import { type InventoryItem, toPublicProduct } from './stock-table.ts'

/** The leader's internal commands: expire a reservation, upgrade the log format, and lock older releases out of the log. */
export type InternalCommand =
  | { type: 'expire'; number: number }
  | { type: 'format'; version: number }
  | { type: 'fence' }

/** The size limit for an order's log entry. Half the maximum line length, as later entries repeat the order and add to it. */
const orderLengthMax = maxLogLineBytes / 2

/**
 * Accepts or refuses the commands of one batch in sequence: checks idempotency keys and stock, and assigns prices and order
 * numbers. All earlier batches must have been applied.
 */
export class CommandProcessor {
  readonly #batch: Batch
  /** The commands that this batch has accepted, by idempotency key. */
  readonly #accepted = new Map<string, Command>()

  constructor(ledger: Ledger, now: number, formats: LogFormatPolicy = noUpgradePolicy) {
    this.#batch = new Batch(ledger, now, formats)
  }

  process(command: Command | InternalCommand): Decision {
    try {
      if ('key' in command) return this.#judgeKeyed(command)
      if (command.type === 'fence') return this.#batch.fence()
      return command.type === 'format' ? this.#batch.upgradeFormat(command.version) : this.#expire(command.number)
    } catch (error) {
      if (error instanceof BazaarError) return { type: 'refuse', error: error }
      throw error
    }
  }

  /** Decides on a command with an idempotency key. A retry writes nothing, and returns the order or product as it is now. */
  #judgeKeyed(command: Command): Decision {
    const { key } = command
    const batch = this.#batch
    const earlier = this.#accepted.get(key)
    if (earlier !== undefined) {
      if (
        isDeepStrictEqual(
          normalizeRequest(command, batch.resolveNameOrTitle),
          normalizeRequest(earlier, batch.resolveNameOrTitle),
        )
      ) {
        return { type: 'join' }
      }
      throw keyReusedError(key)
    }

    const entry = batch.ledger.findEntryByKey(key)
    if (entry !== null) {
      if (!isRetryOfEntry(entry, command, batch)) throw keyReusedError(key)
      if ('number' in entry) return batch.confirmOrder(entry.number)
      return 'name' in entry ? batch.confirmProduct(entry.name) : batch.confirm()
    }

    const ruling = this.#judgeNew(command)
    if (ruling.type === 'accept') this.#accepted.set(key, command)
    return ruling
  }

  #judgeNew(command: Command): Decision {
    switch (command.type) {
      case 'buy':
      case 'sell':
        return this.#plain(command)
      case 'order':
        return this.#basket(command)
      case 'change':
        return this.#change(command)
      case 'clock':
        return processClockCommand(this.#batch, command)
      case 'seeded':
        if (this.#batch.ledger.isSeeded) return this.#batch.confirm()
        return this.#batch.accept({ type: 'seeded', key: command.key }, {})
      default:
        return processProductCommand(this.#batch, command)
    }
  }

  /** Accepts or refuses a trade in one product. The types are from the customer's side: `buy` from the shop, `sell` to it. */
  #plain({ type, key, name: typed, quantity, price: seen }: Command & { type: 'buy' | 'sell' }): Decision {
    const batch = this.#batch
    const name = batch.resolveNameOrTitle(typed)
    const product = batch.requireActiveProduct(name)
    const { price } = product
    if (seen !== undefined && seen !== price) throw priceChangedError([{ name, price }])
    if (type === 'buy' && product.quantity < quantity)
      throw outOfStockError([{ name, quantity, stock: product.quantity }])

    const limit = type === 'buy' ? batch.purchaseLimits.getLimit(name) : null
    if (limit !== null) throw customerRequiredError(name, limit)

    const stock = product.quantity + (type === 'buy' ? -quantity : quantity)
    const order: SimpleOrder = { number: batch.nextOrderNumber, name, type, quantity, price }
    if (batch.format >= 2) order.at = batch.now
    const after = { ...product, quantity: stock }
    const isBare = product.title === null && product.perCustomer === null
    const answer = isBare ? { order, stock } : { order, stock, products: [toPublicProduct(name, after)] }
    const ruling = batch.accept({ ...order, key }, answer)
    batch.setProduct(name, after)

    return ruling
  }

  /** Decides on a new order with several products, which is either reserved for a while or placed at once. */
  #basket(command: Command & { type: 'order' }): Decision {
    const { key, hold = 0, extras = [], packed, reference, customer, data } = command
    const { now, nextOrderNumber: number, resolveNameOrTitle } = this.#batch
    if (data !== undefined) validateOrderData(data)
    const wanted = mergeOrderLines(command.lines, resolveNameOrTitle)
    const lines = wanted.map(({ name, quantity }) => {
      return { name, quantity, price: this.#batch.requireActiveProduct(name).price, returned: 0, stock: -quantity }
    })
    const changed = lines.filter(({ price }, at) => price !== (wanted[at]?.price ?? price))
    if (changed.length > 0) throw priceChangedError(changed)

    validateOrderTotal(lines, extras)
    const isHeld = hold > 0
    const quantities = lines.map(({ quantity }) => quantity)
    return this.#accept({
      type: 'order',
      number,
      state: isHeld ? 'held' : 'placed',
      until: isHeld ? now + hold * 1000 : 0,
      at: now,
      held: isHeld ? quantities.reduce((sum, quantity) => sum + quantity, 0) : 0,
      expired: 0,
      returned: 0,
      key,
      lines,
      created: now,
      hold: isHeld ? hold : undefined,
      reference,
      customer,
      data,
      extras: extras.length > 0 ? extras : undefined,
      packed,
      toPack: packed === false && !isHeld ? quantities : undefined,
    })
  }

  #change({ number, change, key, ifMatch }: Command & { type: 'change' }): Decision {
    const order = this.#batch.order(number)
    if (order === null) throw new BazaarError('ORDER_NOT_FOUND', `${number}: no such order`)
    if (
      ifMatch !== undefined &&
      !satisfiesIfMatch(ifMatch, order, this.#batch.ledger) &&
      !this.#isSoAlready(order, change)
    ) {
      throw new BazaarError('CHANGED', `order ${number} has changed since: read it again`)
    }

    const step = this.computeTransition(order, change) ?? (mayBeUndone(order, change) ? noopTransition(order) : null)
    if (step === null) return this.#batch.confirmOrder(number)
    return this.#step(order, step, { key, change: omitPrecondition(change) })
  }

  #isSoAlready(order: LoggedOrder, change: OrderChange): boolean {
    try {
      return this.computeTransition(order, change) === null
    } catch (error) {
      if (error instanceof BazaarError) return false
      throw error
    }
  }

  /** Expires the order's reservation, unless the customer has paid or the reservation was extended. */
  #expire(number: number): Decision {
    const order = this.#batch.order(number)
    const step = order === null ? null : this.computeTransition(order, null)
    return order === null || step === null ? this.#batch.confirm() : this.#step(order, step, { key: '' })
  }

  /** Writes the log entry for a change to an order: its new state, and the client's `change` request, if any. */
  #step(order: LoggedOrder, step: OrderTransition, { key, change }: { key: string; change?: OrderChange }): Decision {
    const { number, created, plain, reference, customer, paid = 0 } = order
    // A log entry is a full snapshot of the order, so fields that this change does not set are copied from the old order.
    const { data, extras = [], refunded, packed } = { ...order, ...step }
    const toPack = changeInUnitsToPack(order, { ...step, packed })
    const fact: OrderLogEvent = {
      type: 'order',
      number,
      at: this.#batch.now,
      ...step,
      key,
      created,
      orderKey: order.key,
      before: order.index,
      change,
      plain,
      reference,
      customer,
      data,
      refunded,
      packed,
      toPack: toPack.some(units => units !== 0) ? toPack : undefined,
      extras: extras.length > 0 ? extras : undefined,
    }

    // The fields `paid` and `broken` were added in version 3 of the log format, so they are left out of older logs.
    if (Math.max(this.#batch.format, getMinFormatVersion(fact)) >= 3) {
      if (paid !== 0 || order.state === 'placed' || step.state === 'cancelled') fact.paid = paid
      if (change?.restock === false) fact.broken = brokenUnits(order, step)
    }

    return this.#accept(fact, order)
  }

  /** Accepts a new or changed order and updates the stock. Throws if the stock is too low. `old` is null for a new order. */
  #accept(fact: OrderLogEvent, old: LoggedOrder | null = null): Decision {
    const batch = this.#batch
    const moved = fact.lines.filter(line => line.stock !== 0 || fact.held !== 0)
    const products = moved.map(line => {
      const { name, stock: added } = line
      const product = batch.product(name) as InventoryItem
      const held = product.held + getReservedDelta(fact, line)
      return { ...product, name, quantity: product.quantity + added, held, added }
    })

    const short = products.flatMap(({ name, quantity, isInactive, added }) =>
      added < 0 && (quantity < 0 || isInactive)
        ? { name, quantity: -added, stock: isInactive ? 0 : quantity - added }
        : [],
    )
    if (short.length > 0) throw outOfStockError(short)

    batch.purchaseLimits.assertWithinLimits(fact)
    const shown = products.filter(({ isInactive, added }) => !isInactive && added !== 0)
    const answer = { products: shown.map(product => toPublicProduct(product.name, product)) }
    const { lines, extras } = fact.change ?? {}
    const isGrowing = old === null || extras !== undefined || lines?.[0]?.quantity !== undefined
    const ruling = batch.accept(fact, answer, isGrowing ? orderLengthMax : undefined)
    for (const product of products) batch.setProduct(product.name, product)
    batch.purchaseLimits.recordOrder(fact)
    ruling.result.record = batch.setOrder(fact, old)

    return ruling
  }

  protected computeTransition(order: LoggedOrder, change: OrderChange | null): OrderTransition | null {
    const batch = this.#batch
    if (change === null) return expireOrder(order, batch.now)
    return changeOrder(order, change, batch.now, {
      resolveName: batch.resolveNameOrTitle,
      requireActiveProduct: name => batch.requireActiveProduct(name),
    })
  }
}

/**
 * Whether a request that changes nothing must still be logged, to record its idempotency key. Example: client A sets a quantity
 * to 2, which it already is, and then client B sets it to 3. Without the key, a late retry by A would undo B's change.
 * A repeated change of state ("pay" twice) is not logged, because older releases would count a second sale.
 */
function mayBeUndone({ state }: LoggedOrder, { lines, extras, packed, data }: OrderChange): boolean {
  return data !== undefined || ((lines ?? extras ?? packed) !== undefined && state !== 'cancelled')
}

/** For each order line, how many units the customer returns broken. These units are not restocked. */
function brokenUnits({ state, lines }: LoggedOrder, step: OrderTransition): number[] {
  if (state === 'expired') return lines.map(() => 0)
  return lines.map(({ quantity, returned }, at) => {
    return (step.state === 'cancelled' ? quantity : (step.lines[at]?.returned ?? 0)) - returned
  })
}

type Packing = Pick<OrderTransition, 'state' | 'lines' | 'packed'>

function changeInUnitsToPack(order: LoggedOrder, step: Packing): number[] {
  const [before, now] = [Number(isAwaitingShipment(order)), Number(isAwaitingShipment(step))]
  return step.lines.map(({ quantity, returned }, at) => {
    const line = order.lines[at]
    return now * (quantity - returned) - (line === undefined ? 0 : before * (line.quantity - line.returned))
  })
}
