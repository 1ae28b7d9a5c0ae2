import { randomUUID } from 'node:crypto'
import { OrderRequest } from '@bazaar/contract'
import fastify from 'fastify'
import pg from 'pg'
import { createBaselineOrder, sendAddressToParent } from '../baseline/helpers.ts'

/**
 * A conventional order service on Fastify and PostgreSQL, the baseline for `bazaar bench --against postgres`. It
 * accepts the same order requests as Bazaar and runs one SQL statement for each.
 *
 * Usage: reference-service.js DATABASE CONNECTIONS
 */
const [connectionString, poolSize] = process.argv.slice(2)

const pool = new pg.Pool({ connectionString, max: Number(poolSize) })

const uniqueViolation = '23505'

/** Reduces the stock and inserts the order, unless its idempotency key exists. Returns no row if stock is too low. */
const placeOrderQuery = {
  name: 'order',
  text: `WITH known AS (SELECT number FROM orders WHERE key = $1),
    taken AS (
      UPDATE products SET stock = stock - $3 WHERE name = $2 AND stock >= $3 AND NOT EXISTS (TABLE known) RETURNING price
    ),
    placed AS (
      INSERT INTO orders (key, name, quantity, price) SELECT $1, $2, $3, price FROM taken RETURNING number
    )
    TABLE known UNION ALL TABLE placed`,
}

async function placeOrder({ name, quantity }: OrderRequest, key: string): Promise<number | null> {
  try {
    const { rows } = await pool.query({ ...placeOrderQuery, values: [key, name, quantity] })
    return rows.length === 0 ? null : Number(rows[0].number)
  } catch (error) {
    // A concurrent request with the same idempotency key won the race. The retry returns its order.
    if ((error as { code?: string }).code === uniqueViolation) return placeOrder({ name, quantity }, key)
    throw error
  }
}

const app = fastify({ ajv: { customOptions: { coerceTypes: false, removeAdditional: false } } })

app.post<{ Body: OrderRequest }>('/orders', { schema: { body: OrderRequest } }, async ({ body, headers }, reply) => {
  const key = headers['idempotency-key']
  const orderNumber = await placeOrder(body, typeof key === 'string' ? key : randomUUID())
  return orderNumber === null
    ? reply.code(409).send({ error: { reason: 'OUT_OF_STOCK' } })
    : { data: createBaselineOrder(body, orderNumber) }
})

sendAddressToParent(await app.listen({ host: '127.0.0.1', port: 0 }))
