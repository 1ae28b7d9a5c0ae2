import { BazaarError, maxChangesPerPage, Name, ProductChange } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import { routeOptions } from '../../http/route-options.ts'
import type { ProductRouteDeps } from './deps.ts'

const defaultPageSize = 50

const HistoryQuery = Type.Object({
  limit: Type.Optional(
    Type.Integer({ minimum: 1, maximum: maxChangesPerPage, title: `Page size (default ${defaultPageSize}).` }),
  ),
  before: Type.Optional(
    Type.String({
      pattern: '^[1-9][0-9]{0,15}-[0-9]{1,15}$',
      title: 'The `next` value from the previous page.',
      expected: 'the next value from the previous page',
    }),
  ),
})

export function registerProductHistoryRoute(app: Service, { queries }: ProductRouteDeps): void {
  app.get(
    '/products/:name/history',
    routeOptions({
      schema: { params: Type.Object({ name: Name }), querystring: HistoryQuery },
      requires: 'read',
      id: 'getProductHistory',
      summary: "List a product's stock and price changes: when, why, and by whom",
      description:
        'The newest change comes first. `quantity` is the stock after the change. A reserved unit leaves the stock when the reservation begins, not when the customer pays.',
      response: Type.Object({
        data: Type.Array(ProductChange),
        next: Type.Union([Type.String(), Type.Null()]),
        corrections: Type.Optional(
          Type.Integer({ title: 'How many counts and adjustments the product has had in all.' }),
        ),
      }),
      errors: ['PRODUCT_NOT_FOUND'],
    }),
    async ({ params: { name }, query }) => {
      const { limit = defaultPageSize } = query
      const changes: ProductChange[] = []
      let cursor = query.before
      let corrections: number | undefined

      // Each query reads only part of the order log, so the leader can take orders in between.
      while (true) {
        const page = await queries.execute({ changesOf: name, count: limit - changes.length, before: cursor })
        if (page === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no such product`)

        // A later page may include a correction that is newer than the changes listed here.
        if (cursor === query.before) corrections = page.corrections
        changes.push(...page.changes)
        if (page.next === null || changes.length === limit) return { data: changes, next: page.next, corrections }
        cursor = page.next
      }
    },
  )
}
