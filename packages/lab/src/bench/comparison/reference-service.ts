import { randomUUID } from 'node:crypto'
import { BazaarError, OrderRequest } from '@bazaar/contract'
import fastify, { type FastifyReply } from 'fastify'
import pg from 'pg'
import { createBaselineOrder, sendAddressToParent } from '../baseline/helpers.ts'

/**
 * A conventional order service on Fastify and PostgreSQL, the baseline for `bazaar bench --against postgres`. It
 * accepts the same lookups and orders as Bazaar and runs one prepared SQL statement for each. It has no cache.
 *
 * Usage: reference-service.js DATABASE CONNECTIONS
 */
const [connectionString, poolSize] = process.argv.slice(2)

// Idle connections stay open, so that the service doesn't have to reconnect after the other workloads' time slices.
const pool = new pg.Pool({ connectionString, max: Number(poolSize), idleTimeoutMillis: 0 })

const uniqueViolation = '23505'

// `pg` returns numeric and bigint columns as strings, so these queries cast them to float8 and int.
const listProductsQuery = { name: 'products', text: 'SELECT name, price::float8, stock::int AS quantity FROM products' }
const findProductQuery = { name: 'product', text: `${listProductsQuery.text} WHERE name = $1` }
const findOrderQuery = {
  name: 'find-order',
  text: "SELECT number::int, name, 'buy' AS type, quantity, price::float8 FROM orders WHERE number = $1",
}

/** Reduces the stock and inserts the order, unless its idempotency key exists. Returns no row if stock is too low. */
const placeOrderQuery = {
  name: 'order',
  text: `WITH known AS (SELECT number FROM orders WHERE key = $1),
    taken AS (
      UPDATE products SET stock = stock - $3
      WHERE name = $2 AND stock >= $3 AND NOT EXISTS (TABLE known) RETURNING price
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

const sendError = (reply: FastifyReply, error: BazaarError): FastifyReply => reply.code(error.code).send(error.toBody())

const app = fastify({ ajv: { customOptions: { coerceTypes: false, removeAdditional: false, strictSchema: false } } })

app.get<{ Params: { name: string } }>('/products/:name', async ({ params }, reply) => {
  const { rows } = await pool.query({ ...findProductQuery, values: [params.name] })
  return rows.length === 0
    ? sendError(reply, new BazaarError('PRODUCT_NOT_FOUND', 'no such product'))
    : { data: rows[0] }
})

app.post<{ Body: OrderRequest }>('/orders', { schema: { body: OrderRequest } }, async ({ body, headers }, reply) => {
  const key = headers['idempotency-key']
  const orderNumber = await placeOrder(body, typeof key === 'string' ? key : randomUUID())
  return orderNumber === null
    ? sendError(reply, new BazaarError('OUT_OF_STOCK', 'not enough stock'))
    : { data: createBaselineOrder(body, orderNumber) }
})

// The benchmark uses these two routes only to verify the stock and the orders.
app.get('/products', async () => ({ data: (await pool.query(listProductsQuery)).rows }))

app.get<{ Params: { number: string } }>('/orders/:number', async ({ params }, reply) => {
  const { rows } = await pool.query({ ...findOrderQuery, values: [params.number] })
  return rows.length === 0 ? sendError(reply, new BazaarError('ORDER_NOT_FOUND', 'no such order')) : { data: rows[0] }
})

sendAddressToParent(await app.listen({ host: '127.0.0.1', port: 0 }))
