import type { ProductRequest } from '@bazaar/contract'
import { sumBy, toCents } from '../values.ts'
import type { Plan } from './plan.ts'

interface StockChange {
  quantity?: number
  counted?: number
  seen?: number
  ifCorrections?: number
  ifCounts?: number
  allowShortage?: boolean
  reason?: string
}

export function putProduct(plan: Plan, name: string, body: ProductRequest): void {
  const { price, title, perCustomer, quantity = 0 } = body
  const old = plan.model.products.get(name)
  if (plan.rejectIf(!old && price === undefined, 'INVALID')) return

  const product = { name, quantity: 0, shortage: 0, corrections: 0, counts: 0, history: [], ...old, isActive: true }
  if (price !== undefined) product.price = toCents(price)
  if (title !== undefined) product.title = title ?? undefined
  if (perCustomer !== undefined) product.perCustomer = perCustomer ?? undefined
  if (perCustomer) product.hasHadLimit = true
  plan.product = product

  if (!old) plan.move(name, 'stocked', quantity, { price: product.price })
  else if (!old.isActive) plan.move(name, 'on sale', 0, { price: product.price })
  else if (old.price !== product.price) plan.move(name, 'price', 0, { price: product.price })
}

export function deactivate(plan: Plan, name: string): void {
  const product = plan.model.products.get(name)
  if (plan.rejectIf(!product?.isActive, 'PRODUCT_NOT_FOUND')) return

  plan.product = { ...product, isActive: false }
  plan.move(name, 'off sale', 0)
}

export function correctStock(plan: Plan, name: string, body: StockChange): void {
  const { quantity, counted, seen, ifCorrections, ifCounts, allowShortage, reason } = body
  const product = plan.model.products.get(name)
  if (plan.rejectIf(allowShortage ? !product : !product?.isActive, 'PRODUCT_NOT_FOUND')) return

  plan.rejectIf(ifCorrections !== undefined && ifCorrections !== product.corrections, 'CHANGED')
  plan.rejectIf(ifCounts !== undefined && ifCounts !== product.counts, 'CHANGED')
  plan.rejectIf(!allowShortage && product.quantity + (quantity ?? counted - seen) < 0, 'OUT_OF_STOCK')

  const onHand = plan.model.countOnHand(product)
  const change = quantity ?? Math.max(0, Math.max(0, onHand) + counted - seen) - onHand
  plan.product = { ...product, corrections: product.corrections + 1 }
  plan.move(name, quantity === undefined ? 'counted' : 'stocked', change, { reason })
}

/** Takes units from the stock for the plan's order. */
export function takeUnits(plan: Plan, name: string, what: 'held' | 'sold', units: number): void {
  const { customer, limitedUnits, state } = plan.order
  const { isActive, quantity, perCustomer, hasHadLimit } = plan.model.products.get(name)
  plan.rejectIf(!isActive || units > quantity, 'OUT_OF_STOCK')

  if (customer === undefined) {
    const isLatePayment = state === 'expired' && what === 'sold'
    plan.rejectIf(perCustomer !== undefined, isLatePayment ? 'CUSTOMER_LIMIT' : 'INVALID')
  } else if (perCustomer !== undefined) {
    const ownOrders = plan.model.orders.filter(order => order.customer === customer)
    const ownedUnits = sumBy(ownOrders, order => order.limitedUnits[name] ?? 0)
    plan.rejectIf(ownedUnits + units > perCustomer, 'CUSTOMER_LIMIT')
  }

  // The order may be older than the limit. What it takes from now on counts all the same.
  if (hasHadLimit) limitedUnits[name] = (limitedUnits[name] ?? 0) + units
  plan.move(name, what, -units)
}

/** Gives up units of the plan's order. */
export function releaseUnits(plan: Plan, name: string, what: string, units: number, restock = true): void {
  const { limitedUnits } = plan.order
  if (limitedUnits[name]) limitedUnits[name] = Math.max(0, limitedUnits[name] - units)

  // A count has already written off the units that open orders lack.
  const isOpen = plan.order.state === 'held' || plan.order.packed === false
  const added = restock ? units : Math.min(units, isOpen ? plan.model.products.get(name).shortage : 0)

  // If nothing is added, the history has a row for a cancellation, but none for a return.
  if (restock || added > 0 || what === 'cancelled') plan.move(name, what, added)
}
