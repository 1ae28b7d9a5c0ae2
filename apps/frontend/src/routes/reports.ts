import {
  type AdjustmentTotals,
  BazaarError,
  isDateOrTimestamp,
  maxChangesPerPage,
  Name,
  Payment,
  ProductChange,
  ProductSales,
  type Sale,
  salesTotalsProperties,
  sumAdjustments,
  sumAmounts,
  sumLineItems,
} from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import { routeOptions } from '../http/route-options.ts'

const usualPage = 50

/** The most payments in one response: about one day of a large shop. */
const paymentsMax = 200_000

/** How many kinds of extra charges, such as shipping, the sales report lists by title. The rest are summed up. */
const titlesShown = 50

/** The most distinct titles of extra charges, such as "Shipping", that the sales report keeps in memory while it adds them up. */
const titlesMax = 10_000

const HistoryQuery = Type.Object({
  limit: Type.Optional(
    Type.Integer({ minimum: 1, maximum: maxChangesPerPage, title: `Page size (default ${usualPage}).` }),
  ),
  before: Type.Optional(
    Type.String({
      pattern: '^[1-9][0-9]{0,15}-[0-9]{1,15}$',
      title: 'The `next` of the previous page.',
      description: 'the next of the previous page',
    }),
  ),
})

const SalesQuery = Type.Object({
  from: Type.String({ title: 'The first day, such as 2026-12-20, or a time such as 2026-12-20T18:00+01:00.' }),
  to: Type.Optional(
    Type.String({
      title: 'The last day, or a time. Without it, you get the day `from`, or everything since the time `from`.',
    }),
  ),
  payments: Type.Optional(Type.String({ title: 'Also lists each payment and each refund.' })),
})

export function registerReportRoutes(app: Service, { queries, access, currency }: AppDeps): void {
  app.get(
    '/products/:name/history',
    routeOptions({
      schema: { params: Type.Object({ name: Name }), querystring: HistoryQuery },
      requires: 'read',
      id: 'getProductHistory',
      summary: 'List the changes of the stock and the price of a product: when, why and by whom',
      description:
        'The newest change comes first. `quantity` is the stock after the change. A held unit leaves the stock when the hold begins, not when the customer pays.',
      response: Type.Object({ data: Type.Array(ProductChange), next: Type.Union([Type.String(), Type.Null()]) }),
      errors: ['PRODUCT_NOT_FOUND'],
    }),
    async ({ params, query }) => {
      const { limit = usualPage } = query
      const data: ProductChange[] = []

      // Each query reads only a part of the log, so that the leader can take orders in between.
      for (let { before } = query; ; ) {
        const answer = await queries.execute({ changesOf: params.name, count: limit - data.length, before })
        if (answer === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${params.name}: no such product`)
        data.push(...answer.changes)
        if (answer.next === null || data.length === limit) return { data, next: answer.next }
        before = answer.next
      }
    },
  )

  app.get(
    '/sales',
    routeOptions({
      schema: { querystring: SalesQuery },
      requires: 'read',
      id: 'listSales',
      summary: 'List the sales and returns of some days, by product',
      description:
        'An order counts on the day of its payment, and a return on the day of the return. So the figures of a past day never change. Days are in the time zone of the shop.',
      response: Type.Object({
        data: Type.Array(ProductSales),
        total: Type.Number({ minimum: 0 }),
        refund: Type.Number({ minimum: 0 }),
        ...salesTotalsProperties,
        payments: Type.Optional(Type.Array(Payment)),
        currency: Type.Union([Type.String(), Type.Null()]),
        from: Type.String(),
        to: Type.String(),
      }),
    }),
    async request => {
      const { query } = request
      const { from = '', to: last } = parseDateRangeQuery(query)

      // `to` defaults to now if `from` is a time, and to the same day if `from` is a date.
      const to = last ?? (from.includes('T') ? new Date(Date.now() + 1).toISOString() : from)
      const hasPayments = query.payments !== undefined
      const sales: Sale[] = []
      const refunds: number[] = []
      const payments: Payment[] = []
      const days = { soldFrom: from, soldTo: to, payments: hasPayments || undefined }
      let money: AdjustmentTotals = { extras: [], otherExtras: 0 }

      for (let after: string | null | undefined; after !== null; ) {
        const answer = await queries.execute({ ...days, after })
        sales.push(...answer.sales)

        // The defaults are for leaders of older releases, which do not send these fields.
        const { extras = [], otherExtras = 0, refunded = 0 } = answer
        refunds.push(refunded)
        payments.push(...(answer.payments ?? []))
        if (payments.length > paymentsMax) {
          throw new BazaarError(
            'INVALID',
            `payments must be requested for a shorter time: there are over ${paymentsMax}`,
          )
        }

        money = sumAdjustments([...money.extras, ...extras], titlesMax, sumAmounts([money.otherExtras, otherExtras]))
        after = answer.next
      }

      const total = sumLineItems(sales, sold)
      const shown = access.hasPermission('orders', request)
        ? payments
        : payments.map(({ data: _, ...payment }) => payment)
      return {
        data: byProduct(sales),
        total,
        refund: sumLineItems(sales, returned),
        charged: sumAmounts([total, money.otherExtras, ...money.extras.map(extra => extra.total)]),
        refunded: sumAmounts(refunds),
        ...sumAdjustments(money.extras, titlesShown, money.otherExtras),
        payments: hasPayments ? shown : undefined,
        currency: currency || null,
        from,
        to,
      }
    },
  )
}

/** Validates `from` and `to` as dates or times. Repairs `18:00 01:00` to `18:00+01:00`, since `+` in a URL becomes a space. */
export function parseDateRangeQuery({ from, to }: { from?: string; to?: string }): { from?: string; to?: string } {
  const span: Record<string, string> = {}
  for (const [name, given] of Object.entries({ from, to })) {
    if (given === undefined) continue

    const text = given.replace(/ (?=\d\d:?\d\d$)/, '+')
    const rule = 'a day such as 2026-12-20, or a time with its offset such as 2026-12-20T18:00+01:00'
    if (!isDateOrTimestamp(text)) {
      throw new BazaarError('INVALID', `${name} must be ${rule}, got ${JSON.stringify(given.slice(0, 80))}`)
    }

    span[name] = text
  }

  return span
}

function byProduct(sales: readonly Sale[]): ProductSales[] {
  const products = Map.groupBy(sales, ({ name }) => name)
  return Array.from(products, ([name, all]) => {
    const { title } = all[0] as Sale
    return {
      name,
      title,
      sold: all.reduce((sum, sale) => sum + sale.sold, 0),
      returned: all.reduce((sum, sale) => sum + sale.returned, 0),
      total: sumLineItems(all, sold),
      refund: sumLineItems(all, returned),
    }
  })
}

const sold = (sale: Sale): number => sale.sold
const returned = (sale: Sale): number => sale.returned
