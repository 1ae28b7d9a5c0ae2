import type { Order, Product } from '@bazaar/contract'
import { formatErrorForTerminal, isInterrupted, pluralize, progress } from '@bazaar/terminal'
import { nullOnReason, type Shopper } from './checkout-client.ts'
import { StallDetector } from './stall-detector.ts'

/** An order to verify. For a cart, only the order number is compared, because its items can change until payment. */
type VerifiableOrder = Pick<Order, 'number'> & Partial<Order>

const maxExamples = 5

/** The verification gives up after this many failed reads, or at one that follows this long without a success. */
const maxFailedReads = 20
const stallTimeoutMs = 10_000

/** Reads each acknowledged order back from the shop and compares the two. The `shoppers` read in parallel. */
export async function verifyOrders(shoppers: readonly Shopper[], acknowledged: readonly VerifiableOrder[]) {
  progress.startStage('reading every order back', acknowledged.length)
  const duplicateCount = acknowledged.length - new Set(acknowledged.map(order => order.number)).size
  const examples = duplicateCount === 0 ? [] : [`${pluralize(duplicateCount, 'order')} had a duplicate number`]

  // `mismatches` counts the orders that are missing, differ from their acknowledgment, or have a duplicate number.
  const counts = { orders: 0, mismatches: duplicateCount, unread: 0 }

  const reportProblem = (kind: keyof typeof counts, { number }: VerifiableOrder, text: string): void => {
    counts[kind] += 1
    if (examples.length < maxExamples) examples.push(`order ${number}: ${text}`)
  }

  // All readers share this iterator, so each order is read only once.
  const pendingOrders = acknowledged.values()
  const stallDetector = new StallDetector(stallTimeoutMs)
  stallDetector.resume()

  const readBack = async (shopper: Shopper): Promise<void> => {
    for (const order of pendingOrders) {
      if (counts.unread >= maxFailedReads || stallDetector.hasStalled || isInterrupted()) return

      try {
        const actual = formatOrder(await shopper.findOrder(order.number).catch(nullOnReason('ORDER_NOT_FOUND')))
        counts.orders += 1
        stallDetector.recordSuccess()
        if (actual !== formatOrder(order))
          reportProblem('mismatches', order, `acknowledged ${formatOrder(order)}, read ${actual}`)
      } catch (error) {
        stallDetector.recordFailure()
        reportProblem('unread', order, formatErrorForTerminal(error))
      }

      progress.increment()
    }
  }

  await Promise.all(shoppers.map(readBack))
  return { ...counts, unread: acknowledged.length - counts.orders, examples }
}

const formatOrder = (order: VerifiableOrder | null): string =>
  order === null ? 'nothing' : JSON.stringify(order, ['number', 'name', 'type', 'quantity', 'price'])

/** Computes each product's stock after these orders, assuming that nobody else ordered or restocked. */
export function computeExpectedStock(
  initialProducts: readonly Product[],
  orders: readonly Order[],
): Map<string, number> {
  const stock = new Map(initialProducts.map(({ name, quantity }) => [name, quantity]))
  for (const { name, type, quantity } of orders) {
    stock.set(name, (stock.get(name) ?? 0) + (type === 'buy' ? -quantity : quantity))
  }

  return stock
}

/** Compares the actual stock with the expected. Returns both totals, and in `wrong`, how many products differ. */
export function compareStock(expected: ReadonlyMap<string, number>, products: readonly Product[]) {
  const actual = computeExpectedStock(products, [])
  const sumUnits = (stock: ReadonlyMap<string, number>) => [...stock.values()].reduce((sum, units) => sum + units, 0)
  const names = [...new Set([...expected.keys(), ...actual.keys()])]
  const wrong = names.filter(name => expected.get(name) !== actual.get(name)).length

  return { expected: sumUnits(expected), actual: sumUnits(actual), wrong }
}
