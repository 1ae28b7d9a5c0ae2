import type { OrderChange } from '@bazaar/contract'
import type { Dice } from './dice.ts'
import { createOrder, createOrderChange, createProductChange, type Operation } from './operations.ts'
import { cancel, recordRefund, recordReturn, ship, waive } from './rules/after-sale.ts'
import type { ChangeRule } from './rules/order-changes.ts'
import { edit, pay, renew, setData } from './rules/reservations.ts'
import { getRefundDue, getReturnedValue, getTotal, isToShip, type Model, type Order } from './rules/state.ts'
import { correctStock, deactivate, putProduct } from './rules/stock.ts'
import { fromCents } from './values.ts'

// There are few of each, so that requests often meet on the same product, title, or customer.
export const skus = ['MUG', 'CAP', 'TS/L', 'PIN', 'BAG', 'LP', 'Käse 1', 'ZINE']
export const titles = ['Teapot', 'Poster', 'Sticker']
export const prices = [0, 0.1, 0.35, 4.99, 12, 19.9, 25.99]
export const customers = ['anna', 'boris', 'chen', 'dora', 'emil']
export const references = ['WEB-1', 'WEB-12', 'POS-1']
export const states = ['held', 'placed', 'expired', 'cancelled'] as const

/** Most of these are also members of an order or a log entry, which a custom field must not be mistaken for. */
const dataKeys = ['gift', 'number', 'state', 'type', 'created', 'at', 'until', 'name']

const daySeconds = 86_400
const unknownOrderNumber = 999_999
const maxRecentOrders = 12

/** How often each kind of operation is drawn. */
const weights = {
  putProduct: 7,
  deactivate: 1,
  adjustStock: 6,
  countStock: 3,
  reportMissing: 2,
  buyOne: 7,
  sellBack: 2,
  orderCart: 16,
  pay: 8,
  edit: 7,
  renew: 3,
  cancel: 5,
  recordReturn: 8,
  recordRefund: 8,
  waive: 4,
  ship: 6,
  setData: 2,
}

/** Most operations fit the model's state. The others are wrong on purpose, in the ways that a real caller's are. */
export function drawOperation(dice: Dice, model: Model): Operation {
  return new RandomOperations(dice, model)[dice.pickWeighted(weights)]()
}

export function listRecentOrders({ orders }: Model, wantedStates: Order['state'][]): Order[] {
  return orders.filter(order => wantedStates.includes(order.state)).slice(-maxRecentOrders)
}

class RandomOperations {
  readonly #dice: Dice
  readonly #model: Model

  constructor(dice: Dice, model: Model) {
    this.#dice = dice
    this.#model = model
  }

  putProduct(): Operation {
    const dice = this.#dice
    // The customers own more and more, so a limit that didn't grow would soon reject every order.
    const limit = dice.integer(2, 8 + Math.floor(this.#model.orders.length / 15))
    const members = [
      { price: dice.pick(prices) },
      { title: dice.pick([null, ...titles]) },
      { perCustomer: dice.maybe(0.3, limit) ?? null },
      { quantity: dice.integer(0, 20) },
    ]
    return createProductChange(putProduct, 'PUT', dice.pick(skus), Object.assign({}, ...dice.several(members, 1, 3)))
  }

  deactivate(): Operation {
    return createProductChange(deactivate, 'DELETE', this.#dice.pick(skus))
  }

  adjustStock(): Operation {
    const dice = this.#dice
    return createProductChange(correctStock, 'POST', dice.pick(skus), {
      quantity: dice.pick([-9, -2, 3, 8, 12, 15]),
      reason: dice.maybe(0.3, 'delivery'),
    })
  }

  countStock(): Operation {
    const dice = this.#dice
    const product = this.#model.products.get(dice.pick(skus))
    const soldMeanwhile = dice.pick([0, 0, 2])
    const seen = Math.max(0, this.#model.countOnHand(product) + soldMeanwhile)
    // No lookup has returned a made-up `seen`. Without a guard, the shop would take it for one from before a count.
    const guard = soldMeanwhile > 0 ? product.counts : undefined
    return createProductChange(correctStock, 'POST', product.name, {
      seen,
      counted: Math.max(0, seen + dice.integer(-4, 3) - dice.pick([0, product.quantity])),
      allowShortage: dice.maybe(0.7, true),
      ifCounts: dice.maybe(0.3, Math.max(0, product.counts - dice.integer(0, 1))) ?? guard,
      ifCorrections: dice.maybe(0.3, Math.max(0, product.corrections - dice.integer(0, 1))),
    })
  }

  /** Counts too few of a product in a recent open order. Other counts seldom leave a shortage. */
  reportMissing(): Operation {
    const order = this.#model.orders.findLast(order => order.state === 'held' || isToShip(order))
    const product = this.#model.products.get(this.#dice.pick(order?.lines.map(({ name }) => name) ?? skus))
    const seen = Math.max(0, this.#model.countOnHand(product))
    const counted = this.#dice.integer(0, 1)
    return createProductChange(correctStock, 'POST', product.name, { seen, counted, allowShortage: true })
  }

  buyOne(): Operation {
    const dice = this.#dice
    return createOrder('buyOne', { ...this.#drawLine(dice.pick(skus)), ...dice.maybe(0.7, this.#drawTerms()) })
  }

  sellBack(): Operation {
    const dice = this.#dice
    const line = this.#drawLine(dice.pick(skus))
    return createOrder('sellBack', { type: 'sell', ...line, ...dice.maybe(0.3, this.#drawTerms()) })
  }

  orderCart(): Operation {
    const dice = this.#dice
    const keepPrices = dice.maybe(0.15, true)
    const lines = dice.several(skus, 1, 3).map(sku => this.#drawLine(sku))
    return createOrder('orderCart', {
      lines: keepPrices ? lines.map(line => ({ ...line, price: dice.pick(prices) })) : lines,
      keepPrices,
      extras: dice.maybe(0.6, this.#drawAdjustments()),
      ...this.#drawTerms(),
    })
  }

  pay(): Operation {
    const dice = this.#dice
    const order = this.#pickOrder('held', 'expired')
    return this.#change(pay, order, {
      state: 'placed',
      lines: dice.maybe(0.25, this.#drawEdits(order)),
      extras: dice.maybe(0.2, this.#drawAdjustments()),
      data: dice.maybe(0.3, this.#drawDataChange()),
    })
  }

  edit(): Operation {
    const dice = this.#dice
    const order = this.#pickOrder('held')
    const extras = this.#drawAdjustments()
    const body = dice.chance(0.2) ? { extras } : { lines: this.#drawEdits(order), extras: dice.maybe(0.5, extras) }
    return this.#change(edit, order, body)
  }

  renew(): Operation {
    return this.#change(renew, this.#pickOrder('held', 'expired'), { hold: this.#drawHoldSeconds() })
  }

  cancel(): Operation {
    const order = this.#pickOrder('held', 'placed', 'expired')
    return this.#change(cancel, order, { state: 'cancelled', restock: this.#dice.pick([undefined, true, false]) })
  }

  recordReturn(): Operation {
    const dice = this.#dice
    const order = this.#pickOrder('placed')
    const lines = dice.several(order.lines, 1, 2).map(({ name, quantity }) => ({
      name,
      returned: dice.maybe(0.05, quantity + 1) ?? dice.integer(0, quantity),
      price: this.#drawExpectedPrice(name),
    }))
    return this.#change(recordReturn, order, { lines, restock: dice.pick([undefined, true, false]) })
  }

  recordRefund(): Operation {
    const dice = this.#dice
    const order = this.#pickOrder('placed', 'cancelled')
    const totals = [
      getTotal(order),
      getReturnedValue(order),
      order.refunded + getRefundDue(order),
      order.refunded + 200,
      dice.integer(0, getTotal(order) + 50),
    ]
    return this.#change(recordRefund, order, {
      refunded: fromCents(dice.pick(totals)),
      refundMethod: dice.maybe(0.4, dice.pick(['cash', 'card', 'other'] as const)),
      shipping: dice.maybe(0.2, dice.pick([0.2, 2, 4.9])),
      goodwill: dice.maybe(0.2, dice.pick([0.5, 2])),
    })
  }

  waive(): Operation {
    const dice = this.#dice
    const order = this.#pickOrder('placed', 'cancelled')
    const due = getRefundDue(order)
    return this.#change(waive, order, { waived: fromCents(dice.pick([0, due, due, due + 1, dice.integer(0, due)])) })
  }

  ship(): Operation {
    const tracking = { carrier: 'DHL', number: `TRACK${this.#dice.integer(1000, 1003)}` }
    const bodies = [{ packed: true }, { packed: true, tracking }, { packed: false }, { tracking }, { tracking: null }]
    return this.#change(ship, this.#pickOrder('placed'), this.#dice.pick(bodies))
  }

  setData(): Operation {
    return this.#change(setData, this.#pickOrder('held', 'placed'), { data: this.#drawDataChange() })
  }

  #pickOrder(...usualStates: Order['state'][]): Order {
    const dice = this.#dice
    return dice.maybe(0.8, dice.pick(listRecentOrders(this.#model, usualStates))) ?? dice.pick(this.#model.orders)
  }

  /** Sometimes adds preconditions, which may be stale. */
  #change(rule: ChangeRule, order: Order, body: OrderChange): Operation {
    const dice = this.#dice
    const number = dice.maybe(0.025, unknownOrderNumber) ?? order.number
    const ifState = dice.maybe(0.1, dice.pick([order.state, ...states]))
    const { version } = dice.pick(this.#model.listVersions(order.number).slice(-2))
    return createOrderChange(rule, number, { ...body, ifState }, dice.maybe(0.1, version))
  }

  #drawLine(sku: string) {
    const dice = this.#dice
    const name = dice.maybe(0.05, dice.pick(titles)) ?? sku
    return { name, quantity: dice.integer(1, 4), price: this.#drawExpectedPrice(name) }
  }

  #drawEdits(order: Order) {
    const dice = this.#dice
    const candidates = new Set([...order.lines.map(line => line.name), dice.pick(skus)])
    const names = dice.several([...candidates], 1, 2)
    return names.map(name => ({ name, quantity: dice.integer(0, 4), price: this.#drawExpectedPrice(name) }))
  }

  #drawExpectedPrice(name: string): number | undefined {
    const dice = this.#dice
    const product = this.#model.findProduct(name)
    return dice.maybe(0.2, product && dice.chance(0.85) ? fromCents(product.price) : dice.pick(prices))
  }

  #drawAdjustments() {
    const discount = { title: 'Discount', price: this.#dice.pick([-1, -7.77]) }
    return this.#dice.several([{ title: 'Shipping', price: 4.9 }, { title: 'Wrapping', price: 0.2 }, discount], 0, 2)
  }

  #drawTerms() {
    const dice = this.#dice
    return {
      hold: dice.maybe(0.5, this.#drawHoldSeconds()),
      packed: dice.pick([undefined, false, false, true]),
      customer: dice.maybe(0.9, dice.pick(customers)),
      reference: dice.maybe(0.4, dice.pick(references)),
      data: dice.maybe(0.2, { [dice.pick(dataKeys)]: 'yes' }),
    }
  }

  #drawDataChange() {
    return { [this.#dice.pick(dataKeys)]: this.#dice.pick(['yes', 'no', null]) }
  }

  /** Outlasts the run, so that no reservation expires by surprise. */
  #drawHoldSeconds(): number {
    return this.#dice.integer(daySeconds, 2 * daySeconds)
  }
}
