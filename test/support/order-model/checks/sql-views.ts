import { getRefundedFor, type Model, type Order } from '../rules/state.ts'
import { fromCents, omit } from '../values.ts'
import { assertSame } from './comparison.ts'
import { showHistory, showProduct } from './products.ts'

export interface Database {
  url: string
  sql(text: string): string
}

export function checkViews(database: Database, model: Model): void {
  const orders = model.orders.map(order => toOrderRow(model, order))
  assertSame('the view orders', select(database, '* FROM orders ORDER BY number'), orders)

  const lineRows = select(database, 'number, name, quantity, price, returned FROM order_lines ORDER BY number, line')
  const lines = model.orders.flatMap(({ number }) =>
    model.getLatestVersion(number).lines.map(line => ({ number, ...omit(line, 'title') })),
  )
  assertSame('the view order_lines', lineRows, lines)

  const stock = selectByProduct(database, '* FROM stock')
  assertSame('the number of products in the view stock', stock.size, model.products.size)

  // Unlike the API's history, the view also has a price in the rows of orders.
  const histories = selectByProduct(
    database,
    `name, what, change, quantity, CASE WHEN number IS NULL THEN price END AS price, number AS order, reason, by,
     nullif(shortage, 0) AS shortage, nullif(shortage_change, 0) AS "shortageChange"
     FROM stock_history ORDER BY index DESC`,
  )

  for (const [name, product] of model.products) {
    const { perCustomer, ...columns } = showProduct(product)
    const row = { ...columns, on_sale: product.isActive, per_customer: perCustomer, shortage: product.shortage }
    assertSame(`${name} in the view stock`, stock.get(name), [row])

    const history = showHistory(product).map(move => ({ name, ...move }))
    assertSame(`${name} in the view stock_history`, histories.get(name), history)
  }
}

function toOrderRow(model: Model, order: Order) {
  const shown = model.getLatestVersion(order.number)
  const { number, state, type, key, reference, customer, data, packed, extras, total, refunded, waived = 0 } = shown
  const { cash = 0, card = 0, other = 0 } = shown.refundsByMethod ?? {}

  return {
    number,
    state,
    type,
    key,
    reference,
    customer,
    data,
    packed,
    extras,
    total,
    refunded,
    waived,
    by: order.by === 'owner' ? undefined : order.by,
    created_at: shown.createdAt,
    updated_at: shown.updatedAt,
    expires_at: shown.expiresAt ?? undefined,
    refunded_shipping: fromCents(getRefundedFor(order, 'shipping')),
    refunded_goodwill: fromCents(getRefundedFor(order, 'goodwill')),
    refunded_cash: cash,
    refunded_card: card,
    refunded_other: other,
  }
}

function selectByProduct(database: Database, query: string) {
  return Map.groupBy(select(database, query), row => row.name)
}

/** Returns the rows without their null columns, and with times as the API writes them. */
function select(database: Database, query: string): Record<string, unknown>[] {
  const json = database.sql(`SELECT coalesce(json_agg(found), '[]') FROM (SELECT ${query}) found`)

  return JSON.parse(json, (column, value) => {
    if (value === null) return undefined
    return column.endsWith('_at') ? new Date(value).toISOString() : value
  })
}
