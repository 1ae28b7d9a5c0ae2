import { CoalescedCall, maxOrdersPerPage, type OrderPage } from '@bazaar/contract'
import type { PublicApp } from '../../http/public-app.ts'
import { internalRoute } from '../../http/route-options.ts'
import type { OrderRouteDeps } from './deps.ts'

/** The route from which the admin learns whether a product without available units is sold out or only reserved. */
export function registerReservedSkusRoute(app: PublicApp, { queries }: OrderRouteDeps): void {
  // In a flash sale, every tab asks, and there are many reservations to read.
  const reading = new CoalescedCall(() => readReservedSkus(queries))

  app.get('/page/reserved-skus', internalRoute('orders'), async () => ({ data: await reading.run() }))
}

async function readReservedSkus(queries: OrderRouteDeps['queries']): Promise<string[]> {
  const skus = new Set<string>()

  for (let after: number | null = 0; after !== null;) {
    const page: OrderPage = await queries.execute({ state: 'held', after, limit: maxOrdersPerPage })
    for (const { name, quantity } of page.orders.flatMap(({ lines }) => lines)) {
      if (quantity > 0) skus.add(name)
    }
    after = page.next
  }

  return [...skus]
}
