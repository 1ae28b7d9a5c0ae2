import { BazaarError, Name, normalizeProductName, Product, ProductRequest, StockRequest } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyReply } from 'fastify'
import Type from 'typebox'
import { getClientKey } from '../../http/rate-limit.ts'
import { dataEnvelope } from '../../http/responses.ts'
import { routeOptions } from '../../http/route-options.ts'
import { submitStockChange } from '../../orders/older-leader.ts'
import type { ProductCache } from '../cache.ts'
import { ListDownloadTracker } from '../list-download-tracker.ts'
import {
  createPutCommand,
  getChangedProduct,
  parseStockChange,
  validateName,
  validateProductName,
} from '../product-commands.ts'
import type { ProductRouteDeps } from './deps.ts'

/** The content type for responses that are already serialized, which Fastify would otherwise send as text/plain. */
const jsonContentType = 'application/json; charset=utf-8'
const defaultPageSize = 100

/** The maximum page size. Paginated responses aren't cached, so they must be small. */
const maxPageSize = 1000

/** The header that tells clients whether a lookup was served from the cache (RFC 9211), and its values. */
const cacheStatusHeader = 'cache-status'
const cacheHit = 'bazaar; hit'
const cacheMiss = 'bazaar; fwd=miss'

const Params = Type.Object({ name: Name })

/** How many products one request can ask for by name. Each name costs a lookup. */
const maxNamesPerRequest = 100

const ListQuery = Type.Object({
  name: Type.Optional(
    Type.Union([Name, Type.Array(Name, { maxItems: maxNamesPerRequest })], {
      title: `Only products with these names, at most ${maxNamesPerRequest}: \`?name=A&name=B\`.`,
      expected: `a name, or up to ${maxNamesPerRequest}`,
    }),
  ),
  after: Type.Optional(Type.String({ title: 'The `next` value from the previous page.' })),
  limit: Type.Optional(
    Type.Integer({
      minimum: 1,
      maximum: maxPageSize,
      title: `Page size. Without it, you get all products at once, or ${defaultPageSize} if you use \`after\` or \`offSale\`.`,
    }),
  ),
  offSale: Type.Optional(Type.String({ title: 'Lists inactive products instead.' })),
})

const ProductPage = Type.Object({
  data: Type.Array(Product),
  next: Type.Optional(
    Type.Union([Type.String(), Type.Null()], {
      description: 'The `after` value for the next page, or null on the last page.',
    }),
  ),
})

/** One of the two paths that serve products. `noun` goes into the OpenAPI operation IDs. */
interface ProductResource {
  path: '/products' | '/stocks'
  noun: 'Product' | 'Stock'
}

const resources: readonly ProductResource[] = [
  { path: '/products', noun: 'Product' },
  { path: '/stocks', noun: 'Stock' },
]

/** Adds the product routes under `/products` and, for older clients, under `/stocks`. */
export function registerProductRoutes(app: Service, deps: ProductRouteDeps): void {
  const downloads = new ListDownloadTracker()
  for (const resource of resources) {
    registerReadRoutes(app, deps, resource, downloads)
    registerWriteRoutes(app, deps, resource)
  }
}

function registerReadRoutes(
  app: Service,
  { cache, access }: ProductRouteDeps,
  { path, noun }: ProductResource,
  downloads: ListDownloadTracker,
): void {
  app.get(
    path,
    routeOptions({
      schema: { querystring: ListQuery },
      requires: 'nothing',
      id: `list${noun}s`,
      summary: 'List products',
      description:
        'With a token, each product also has `onShelf`, the units on hand: available, reserved, and paid but not yet shipped. `?offSale` requires a token.',
      response: ProductPage,
      errors: ['UNAUTHORIZED', 'FORBIDDEN'],
    }),
    async (request, reply) => {
      const { after, limit, name, offSale } = request.query
      const wantsInactive = offSale !== undefined
      if (wantsInactive) access.requirePermission('read', request, reply)

      const isStaff = access.hasPermission('read', request)
      const isPaginated = after !== undefined || limit !== undefined || wantsInactive
      if (name !== undefined) {
        if (isPaginated) throw new BazaarError('INVALID', 'name must not be combined with after, limit, or offSale')
        return { data: await findProducts(cache, [name].flat(), isStaff) }
      }
      if (isPaginated) return cache.fetchPage(after, limit ?? defaultPageSize, isStaff, wantsInactive)

      if (!isStaff) downloads.startDownload(getClientKey(request.ip), reply.raw)
      const json = await downloads.scheduleSend(await cache.getListJson(isStaff), reply.raw)
      reply.header('content-type', jsonContentType).header(cacheStatusHeader, cacheMiss)
      return json
    },
  )

  // This handler isn't async, because Fastify sends a cached product fastest without a promise.
  app.get<{ Params: { name: string } }>(
    `${path}/:name`,
    routeOptions({
      requires: 'nothing',
      id: `get${noun}`,
      summary: 'Get a product with its price and stock',
      response: dataEnvelope(Product),
      errors: ['PRODUCT_NOT_FOUND'],
    }),
    (request, reply) => {
      const { name } = request.params
      const isStaff = request.headers.authorization !== undefined && access.hasPermission('read', request)
      if (isStaff) return fetchStaffProduct(cache, name, reply)

      const json = cache.get(name)
      if (json === undefined) return fetchUncachedProduct(cache, name, reply)

      return reply.header('content-type', jsonContentType).header(cacheStatusHeader, cacheHit).send(json)
    },
  )
}

function registerWriteRoutes(app: Service, deps: ProductRouteDeps, { path, noun }: ProductResource): void {
  const { commands, withIdempotencyKey, getPriceDecimals } = deps
  const writeOptions = { requires: 'stock', response: dataEnvelope(Product) } as const

  app.put(
    `${path}/:name`,
    routeOptions({
      schema: { params: Params, body: ProductRequest },
      ...writeOptions,
      id: `put${noun}`,
      summary: 'Create, update, or reactivate a product',
      description: "`quantity` is a new product's initial stock. It doesn't change the stock of an existing product.",
      requestExamples: {
        'a price': { price: 9.5 },
        'at most two per customer': { perCustomer: 2 },
        'a new product': { price: 19.9, title: 'T-shirt red, size L', quantity: 40 },
      },
    }),
    async (request, reply) => {
      const product = { name: request.params.name, ...request.body }
      const result = await withIdempotencyKey(request, reply, key =>
        commands.submit(createPutCommand(product, key, getPriceDecimals())),
      )
      return { data: getChangedProduct(result) }
    },
  )

  app.delete(
    `${path}/:name`,
    routeOptions({
      schema: { params: Params },
      ...writeOptions,
      id: `withdraw${noun}`,
      summary: 'Deactivate a product',
      errors: ['PRODUCT_NOT_FOUND'],
    }),
    async (request, reply) => {
      const name = validateProductName(request.params.name)
      const result = await withIdempotencyKey(request, reply, key => commands.submit({ type: 'withdraw', key, name }))
      return { data: getChangedProduct(result) }
    },
  )

  app.post(
    `${path}/:name/stock`,
    routeOptions({
      schema: { params: Params, body: StockRequest },
      ...writeOptions,
      id: `change${noun}Quantity`,
      summary: "Adjust a product's stock, or correct it after an inventory count",
      description:
        "To correct the stock, read `onShelf` before you count. Then send it as `seen`, along with the number you `counted`. The stock changes by the difference. The shop can keep selling, but don't take anything off the shelf until you've finished counting.",
      requestExamples: {
        delivered: { quantity: 50 },
        damaged: { quantity: -3, reason: 'damaged' },
        counted: { counted: 46, seen: 47 },
      },
      errors: ['PRODUCT_NOT_FOUND', 'OUT_OF_STOCK', 'CHANGED'],
    }),
    async (request, reply) => {
      const name = validateProductName(request.params.name)
      const change = { ...parseStockChange(request.body), ifCorrections: request.body.ifCorrections }
      const result = await withIdempotencyKey(request, reply, key =>
        submitStockChange({ type: 'stock', key, name, ...change }, command => commands.submit(command)),
      )
      return { data: getChangedProduct(result) }
    },
  )
}

/** Looks up several products by name, leaving out those that don't exist. */
async function findProducts(cache: ProductCache, names: readonly string[], forStaff: boolean): Promise<Product[]> {
  const lookups = names.map(name => (forStaff ? cache.fetchForStaff(name) : cache.getProduct(name)))
  const products = await Promise.all(lookups)
  return products.filter(product => product !== null)
}

/** Handles a cache miss. The product may still be cached under its normalized name. */
async function fetchUncachedProduct(cache: ProductCache, name: string, reply: FastifyReply): Promise<string> {
  const normalizedName = normalizeProductName(validateName(name))
  const cachedJson = normalizedName === name ? undefined : cache.get(normalizedName)
  reply.header(cacheStatusHeader, cachedJson === undefined ? cacheMiss : cacheHit)

  const json = cachedJson ?? (await cache.fetch(name))
  if (json === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no such product`)

  reply.header('content-type', jsonContentType)
  return json
}

/** Looks up a product with its staff-only fields. Bypasses the cache and always queries a catalog. */
async function fetchStaffProduct(cache: ProductCache, name: string, reply: FastifyReply): Promise<{ data: Product }> {
  reply.header(cacheStatusHeader, cacheMiss)
  const data = await cache.fetchForStaff(validateName(name))
  if (data === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no such product`)
  return { data }
}
