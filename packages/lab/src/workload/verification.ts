import { formatErrorForTerminal, isInterrupted, pluralize, progress } from '@bazaar/cli/terminal'
import type { Order, Product } from '@bazaar/contract'
import { nullOnReason, type Shopper } from './checkout-client.ts'

/** An order to verify. For a basket order, only the order number is compared, because its items may change until payment. */
type ReadOrder = Pick<Order, 'number'> & Partial<Order>

const examplesMax = 5

/** The verification gives up after this many failed reads. */
const unansweredMax = 20

/** Reads each confirmed order back from the shop and compares it with the confirmation. The `shoppers` read in parallel. */
export async function verifyOrders(shoppers: readonly Shopper[], acknowledged: readonly ReadOrder[]) {
  progress.startStage('reading every order back', acknowledged.length)
  const doubles = acknowledged.length - new Set(acknowledged.map(order => order.number)).size
  const examples = doubles === 0 ? [] : [`${pluralize(doubles, 'order')} had the number of another`]

  /** `mismatches`: how many orders are missing, differ from their confirmation, or have the number of another order. */
  const counts = { orders: 0, mismatches: doubles, unread: 0 }

  const complain = (kind: keyof typeof counts, { number }: ReadOrder, text: string): void => {
    counts[kind] += 1
    if (examples.length < examplesMax) examples.push(`order ${number}: ${text}`)
  }

  const waiting = acknowledged.values()

  const readBack = async (shopper: Shopper): Promise<void> => {
    for (const order of waiting) {
      if (counts.unread >= unansweredMax || isInterrupted()) return

      try {
        const found = describe(await shopper.findOrder(order.number).catch(nullOnReason('ORDER_NOT_FOUND')))
        counts.orders += 1
        if (found !== describe(order)) complain('mismatches', order, `acknowledged ${describe(order)}, read ${found}`)
      } catch (error) {
        complain('unread', order, formatErrorForTerminal(error))
      }

      progress.increment()
    }
  }

  await Promise.all(shoppers.map(readBack))
  return { ...counts, unread: acknowledged.length - counts.orders, examples }
}

const describe = (order: ReadOrder | null): string =>
  order === null ? 'nothing' : JSON.stringify(order, ['number', 'name', 'type', 'quantity', 'price'])

/** The expected stock of each product after these orders, if nobody else ordered or restocked. */
export function computeExpectedStock(before: readonly Product[], orders: readonly Order[]): Map<string, number> {
  const left = new Map(before.map(({ name, quantity }) => [name, quantity]))
  for (const { name, type, quantity } of orders) {
    left.set(name, (left.get(name) ?? 0) + (type === 'buy' ? -quantity : quantity))
  }

  return left
}

/** Compares actual with expected stock. Returns the total units of both, and in `wrong` how many products differ. */
export function compareStock(expected: ReadonlyMap<string, number>, products: readonly Product[]) {
  const actual = computeExpectedStock(products, [])
  const unitsOf = (stock: ReadonlyMap<string, number>) => [...stock.values()].reduce((sum, units) => sum + units, 0)
  const names = [...new Set([...expected.keys(), ...actual.keys()])]
  const wrong = names.filter(name => expected.get(name) !== actual.get(name)).length

  return { expected: unitsOf(expected), actual: unitsOf(actual), wrong }
}
