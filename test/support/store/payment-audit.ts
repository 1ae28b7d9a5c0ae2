import type { StripeMock } from '../mocks/stripe-api/stripe-mock.ts'
import type { Session } from '../mocks/stripe-api/types.ts'
import type { TestShop } from '../test-shop.ts'

/** The data of a response to `POST /checkout`. */
export interface Checkout {
  page: string
  number: number
}

interface Order {
  number: number
  state: string
  total: number
}

export async function listOrders(server: TestShop, state: 'held' | 'placed'): Promise<Order[]> {
  const orders: Order[] = []

  for (let after: number | null = 0; after !== null;) {
    const page = await server.request('GET', `/orders?state=${state}&limit=1000&after=${after}`)
    orders.push(...page.data)
    after = page.next ?? null
  }

  return orders
}

/** Describes each payment without a paid order of the same amount, and each paid order without exactly one payment. */
export async function findPaymentMismatches(
  server: TestShop,
  stripe: StripeMock,
  checkouts: readonly Checkout[],
): Promise<string[]> {
  const orderNumbers = new Map(checkouts.map(({ page, number }) => [page, number]))
  const unmatchedOrders = new Map((await listOrders(server, 'placed')).map(order => [order.number, order]))

  const hasOrder = ({ id, amount_total }: Session): boolean => {
    const order = unmatchedOrders.get(orderNumbers.get(id) ?? 0)
    return order !== undefined && Math.round(order.total * 100) === amount_total && unmatchedOrders.delete(order.number)
  }
  const payments = stripe.all('checkout.session').filter(session => session.payment_status === 'paid')
  const unmatchedPayments = payments.filter(session => !hasOrder(session))

  return [
    ...unmatchedPayments.map(({ id }) => `order ${orderNumbers.get(id)} doesn't show the payment of ${id}`),
    ...Array.from(unmatchedOrders.keys(), number => `order ${number} has no payment`),
  ]
}
