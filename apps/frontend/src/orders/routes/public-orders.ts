/** Which single-product orders a caller may place and read without the `orders` or `stock` permission. */
import {
  createUnknownProductError,
  getSamplePrice,
  looksLikeSample,
  normalizeProductName,
  type OrderRequest,
  toScopedKey,
} from '@bazaar/contract'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { parseIdempotencyKey } from '../../http/idempotency-key.ts'
import type { OrderRouteDeps } from './deps.ts'
import { findSku } from './find-sku.ts'

type Deps = Pick<OrderRouteDeps, 'access' | 'cache' | 'drafts' | 'queries' | 'samples'>
type PlainOrder = OrderRequest & { type: 'buy' | 'sell' }

const samplesOnlyHint = 'without a token, only sample products are for sale, unless the shop runs with --orders open'

/** Returns the order to submit. Throws UNAUTHORIZED or FORBIDDEN if the caller may not place it. */
export async function authorizeOrder(
  deps: Deps,
  order: PlainOrder,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<PlainOrder> {
  const { access } = deps
  const { orderAccess, isClassroom } = access
  const isReturn = order.type === 'sell'
  const permission = isReturn ? 'stock' : 'orders'
  if (access.hasPermission(permission, request)) return order

  const isClosed = orderAccess === 'token' || (isClassroom && (isReturn || order.quantity > 1))
  if (!isClosed && !isReturn && orderAccess === 'open') return order

  const name = isClosed ? null : await findSample(deps, order, request)
  if (name === null) {
    access.requirePermission(permission, request, reply, isClosed || isReturn ? undefined : samplesOnlyHint)
    return order
  }

  // If the owner changes the price while the order is on its way, the leader rejects the order.
  return { ...order, name, price: order.price ?? getSamplePrice(name) }
}

/** Throws UNAUTHORIZED or FORBIDDEN unless anyone may read a single-product order of this product. */
export async function authorizePublicRead(
  { access, samples }: Deps,
  name: string,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<void> {
  if (access.orderAccess === 'open' || (await samples.readConfirmed()).names.includes(name)) return
  access.requirePermission('orders', request, reply, samplesOnlyHint)
}

/** Returns the name of the sample that anyone may buy or return with this order, or null if there is none. */
async function findSample(deps: Deps, { type, name }: PlainOrder, request: FastifyRequest): Promise<string | null> {
  // Only the catalog knows which samples are left, so it's asked only about a sample's name.
  const isAllowed = async (sku: string) => {
    if (getSamplePrice(sku) === undefined) return false

    const { names, hasOwnProducts } = await deps.samples.readConfirmed()
    return names.includes(sku) && !(type === 'sell' && hasOwnProducts)
  }
  if ((await isAllowed(name)) || (await isRetryOfSampleOrder(deps, name, request))) return name

  // The name may be another spelling of a sample's.
  const sku = await findSku(deps, name)
  if (sku !== null && sku !== name && (await isAllowed(sku))) return sku

  // A 401 for a draft would reveal that it exists.
  const isUnknown = sku === null || deps.drafts.has(sku)
  if (isUnknown && type === 'buy') throw createUnknownProductError(normalizeProductName(name))
  return null
}

/**
 * Whether the request repeats an order that was placed while the product was still a sample. It's safe to let such a
 * retry through, because the leader returns the existing order.
 */
async function isRetryOfSampleOrder(
  { access, queries }: Deps,
  name: string,
  request: FastifyRequest,
): Promise<boolean> {
  const key = parseIdempotencyKey(request.headers['idempotency-key'])
  if (key === null || getSamplePrice(name) === undefined) return false

  const order = await queries.execute({ key: toScopedKey(access.getCaller(request).tokenName, key) })
  return order?.plain !== undefined && order.lines.every(looksLikeSample)
}
