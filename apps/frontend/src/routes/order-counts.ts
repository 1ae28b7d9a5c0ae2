import type { Service } from '@bazaar/service'
import type { AppDeps } from '../app-deps.ts'
import { routeOptions } from '../http/route-options.ts'

/** Adds the route from which the admin gets the counts for its tabs and navigation. */
export function registerOrderCountsRoute(app: Service, { queries }: Pick<AppDeps, 'queries'>): void {
  app.get('/page/order-counts', routeOptions({ requires: 'orders' }), async () => ({
    data: await queries.execute({ orderCounts: true }),
  }))
}
