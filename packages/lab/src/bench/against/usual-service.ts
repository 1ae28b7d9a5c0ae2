import { randomUUID } from 'node:crypto'
import { OrderRequest } from '@bazaar/contract'
import fastify from 'fastify'
import pg from 'pg'
import { announce, bareOrder } from '../baseline/bare-parts.ts'

/**
 * An order service as many shops have it, with Fastify and PostgreSQL. `bazaar bench --against postgres` compares the shop with
 * this service. Each order takes one SQL statement. The service takes the same requests as the shop's front-end, checks them with
 * the same schema, and sends the same answers.
 *
 * Usage: usual-service.js DATABASE CONNECTIONS
 */
const [connectionString, max] = process.argv.slice(2)

const pool = new pg.Pool({ connectionString, max: Number(max) })
/** Takes the units and stores the order, unless the key has an order already. Returns no row if there is too little stock. */
const order = {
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

async function place({ name, quantity }: OrderRequest, key: string): Promise<number | null> {
  try {
    const { rows } = await pool.query({ ...order, values: [key, name, quantity] })
    return rows.length === 0 ? null : Number(rows[0].number)
  } catch (error) {
    // Another request with the same key has just stored its order. So the statement finds this order when it runs again.
    if ((error as { code?: string }).code === '23505') return place({ name, quantity }, key)
    throw error
  }
}

const app = fastify({ ajv: { customOptions: { coerceTypes: false, removeAdditional: false } } })
app.post<{ Body: OrderRequest }>('/orders', { schema: { body: OrderRequest } }, async ({ body, headers }, reply) => {
  const key = headers['idempotency-key']
  const number = await place(body, typeof key === 'string' ? key : randomUUID())
  return number === null ? reply.code(409).send({ error: { reason: 'OUT_OF_STOCK' } }) : { data: bareOrder(body, number) }
})

announce(await app.listen({ host: '127.0.0.1', port: 0 }))
