import {
  BazaarError,
  type Command,
  type CommandSuccess,
  deriveBatchItemKey,
  Name,
  NamedProductRequest,
  normalizeProductName,
  Product,
  ProductRequest,
  quantityMax,
  StockRequest,
} from '@bazaar/contract'
import { createValidator, type Service } from '@bazaar/service'
import type { FastifyReply } from 'fastify'
import Type from 'typebox'
import type { AppDeps } from '../app-deps.ts'
import { getClientKey } from '../http/rate-limit.ts'
import { routeOptions } from '../http/route-options.ts'
import { dataEnvelope, ErrorResponseSchema } from '../openapi/responses.ts'
import type { ProductCache } from '../products/cache.ts'
import { ListDownloadTracker } from '../products/list-download-tracker.ts'

/** The content type for responses that are serialized already, which Fastify would otherwise send as text/plain. */
const jsonType = 'application/json; charset=utf-8'
const productsPerPage = 100

/** The most products in one paginated response. These responses are not cached, so they must be short. */
const productsPerPageMax = 1000
const cacheStatus = 'cache-status'
const hit = 'bazaar; hit'
const miss = 'bazaar; fwd=miss'

const Params = Type.Object({ name: Name })
const checkName = createValidator(Name, 'name')

/** The most products that one request may ask for by name, because each name costs a look-up. */
const namesMax = 100

const PageQuery = Type.Object({
  name: Type.Optional(
    Type.Union([Name, Type.Array(Name, { maxItems: namesMax })], {
      title: `Only products with these names, at most ${namesMax}: \`?name=A&name=B\`.`,
      description: `a name, or up to ${namesMax}`,
    }),
  ),
  after: Type.Optional(Type.String({ title: 'The `next` of the previous page.' })),
  limit: Type.Optional(
    Type.Integer({
      minimum: 1,
      maximum: productsPerPageMax,
      title: `Page size. Without it, you get all products at once, or ${productsPerPage} if you use \`after\` or \`offSale\`.`,
    }),
  ),
  offSale: Type.Optional(Type.String({ title: 'Lists the products that the shop has stopped selling.' })),
})

const ProductPage = Type.Object({
  data: Type.Array(Product),
  next: Type.Optional(
    Type.Union([Type.String(), Type.Null()], { description: '`after` of the next page; null on the last page.' }),
  ),
})

/** Adds the product routes, under `/products` and, for older clients, under `/stocks`. */
export function registerProductRoutes(app: Service, parts: AppDeps): void {
  const lists = new ListDownloadTracker()
  productRoutesAt(app, parts, lists, 'products', 'Product')
  productRoutesAt(app, parts, lists, 'stocks', 'Stock')
}

function productRoutesAt(
  app: Service,
  { cache, commands, access, withIdempotencyKey, priceDecimals }: AppDeps,
  lists: ListDownloadTracker,
  tag: 'products' | 'stocks',
  noun: 'Product' | 'Stock',
): void {
  const path = `/${tag}`
  const answer = dataEnvelope(Product)
  const changed = { requires: 'stock', response: answer } as const

  app.get(
    path,
    routeOptions({
      schema: { querystring: PageQuery },
      requires: 'nothing',
      id: `list${noun}s`,
      summary: 'List products',
      description:
        'With a token, each product also has `onShelf`: all units on the shelf: the free ones, the held ones, and those that are paid but not packed yet. `?offSale` needs a token.',
      response: ProductPage,
      errors: ['UNAUTHORIZED', 'FORBIDDEN'],
    }),
    async (request, reply) => {
      const { after, limit, name, offSale } = request.query
      const isOffSale = offSale !== undefined
      if (isOffSale) access.requirePermission('read', request, reply)
      const inside = access.hasPermission('read', request)
      const isPage = after !== undefined || limit !== undefined || isOffSale
      if (name !== undefined) {
        if (isPage) throw new BazaarError('INVALID', 'name must come without after, limit and offSale')
        const found = await Promise.all(
          [name].flat().map(each => (inside ? cache.fetchForStaff(each) : cache.getProduct(each))),
        )
        return { data: found.filter(product => product !== null) }
      }
      if (isPage) return cache.fetchPage(after, limit ?? productsPerPage, inside, isOffSale)

      if (!inside) lists.startDownload(getClientKey(request.ip), reply.raw)
      const json = await lists.scheduleSend(await cache.getListJson(inside), reply.raw)
      reply.header('content-type', jsonType).header(cacheStatus, miss)
      return json
    },
  )

  // This handler sends a product from the cache without `await`, because Fastify answers fastest that way.
  app.get<{ Params: { name: string } }>(
    `${path}/:name`,
    routeOptions({
      requires: 'nothing',
      id: `get${noun}`,
      summary: 'Get a product with its price and stock',
      response: answer,
      errors: ['PRODUCT_NOT_FOUND'],
    }),
    (request, reply) => {
      const { name } = request.params
      if (request.headers.authorization !== undefined && access.hasPermission('read', request))
        return insider(cache, name, reply)
      const json = cache.get(name)
      if (json === undefined) return fetched(cache, name, reply)

      return reply.header('content-type', jsonType).header(cacheStatus, hit).send(json)
    },
  )

  app.put(
    `${path}/:name`,
    routeOptions({
      schema: { params: Params, body: ProductRequest },
      ...changed,
      id: `put${noun}`,
      summary: 'Create or change a product, or start selling it again',
      description: '`quantity` is the first stock of a new product. It does not change the stock of an existing one.',
      requestExamples: {
        'a price': { price: 9.5 },
        'at most two for each customer': { perCustomer: 2 },
        'a new product': { price: 19.9, title: 'T-shirt red, size L', quantity: 40 },
      },
    }),
    async (request, reply) => {
      const wanted = { name: request.params.name, ...request.body }
      return shown(
        await withIdempotencyKey(request, reply, key => commands.submit(putCommand(wanted, key, priceDecimals))),
      )
    },
  )

  app.delete(
    `${path}/:name`,
    routeOptions({
      schema: { params: Params },
      ...changed,
      id: `withdraw${noun}`,
      summary: 'Stop selling a product',
      errors: ['PRODUCT_NOT_FOUND'],
    }),
    async (request, reply) => {
      const name = storedName(request.params.name)
      return shown(await withIdempotencyKey(request, reply, key => commands.submit({ type: 'withdraw', key, name })))
    },
  )

  app.post(
    `${path}/:name/stock`,
    routeOptions({
      schema: { params: Params, body: StockRequest },
      ...changed,
      id: `change${noun}Quantity`,
      summary: 'Change the stock of a product, or correct it after counting',
      description:
        'To correct the stock, read `onShelf` before you count. Then send it as `seen`, together with the number that you `counted`. The stock changes by the difference of the two. The shop can go on selling, but take nothing off the shelf until you have counted.',
      requestExamples: {
        delivered: { quantity: 50 },
        damaged: { quantity: -3, reason: 'damaged' },
        counted: { counted: 46, seen: 47 },
      },
      errors: ['PRODUCT_NOT_FOUND', 'OUT_OF_STOCK'],
    }),
    async (request, reply) => {
      const name = storedName(request.params.name)
      const change = stockChange(request.body)
      return shown(
        await withIdempotencyKey(request, reply, key => commands.submit({ type: 'stock', key, name, ...change })),
      )
    },
  )
}

async function fetched(cache: ProductCache, name: string, reply: FastifyReply): Promise<string> {
  const usual = normalizeProductName(checkName(name))
  const known = usual === name ? undefined : cache.get(usual)
  reply.header(cacheStatus, known === undefined ? miss : hit)
  const json = known ?? (await cache.fetch(name))
  if (json === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no such product`)

  reply.header('content-type', jsonType)
  return json
}

function shown({ product, gone }: CommandSuccess) {
  return { data: product ?? gone }
}

/** Looks up a product with the stock details that need a token. Bypasses the cache and always queries a catalog. */
async function insider(cache: ProductCache, name: string, reply: FastifyReply): Promise<{ data: Product }> {
  reply.header(cacheStatus, miss)
  const data = await cache.fetchForStaff(checkName(name))
  if (data === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no such product`)
  return { data }
}

/**
 * Turns a request into a stock change. In a stocktake, `counted` is the number of units on the shelf, and `seen` is the number
 * that the shop showed when counting began. Only the difference is applied, so that sales during the count are not undone.
 */
function stockChange({ quantity, counted, seen, reason }: StockRequest) {
  if (quantity !== undefined && counted === undefined && seen === undefined) return { quantity, reason }
  if (quantity !== undefined || counted === undefined || seen === undefined) {
    throw new BazaarError('INVALID', 'body must have quantity, or counted and seen together')
  }

  const difference = counted - seen
  if (Math.abs(difference) <= quantityMax) return { quantity: difference, counted, reason }
  throw new BazaarError('INVALID', `counted must be within ${quantityMax} of seen, got ${counted} and ${seen}`)
}

/** The most products that one request may change. A longer list would make orders wait. */
const productsTogetherMax = 1000
const listBytesMax = 1024 * 1024

const checkProduct = createValidator(NamedProductRequest, 'the product')

/** `PUT /products`: makes or changes several products. Each of them succeeds or fails separately. */
export function registerBulkProductRoutes(
  app: Service,
  { commands, withIdempotencyKey, priceDecimals }: AppDeps,
): void {
  app.put<{ Body: unknown[] }>(
    '/products',
    {
      bodyLimit: listBytesMax,
      ...routeOptions({
        schema: { body: Type.Array(Type.Unknown(), { minItems: 1, maxItems: productsTogetherMax }) },
        requires: 'stock',
        id: 'putProducts',
        summary: `Create or change up to ${productsTogetherMax} products`,
        description:
          'Works like `PUT /products/{name}` for each product. The answer has one entry for each product, in the same order: the product, or the error if it was refused.',
        body: Type.Array(NamedProductRequest, { minItems: 1, maxItems: productsTogetherMax }),
        requestExamples: {
          'two products': [
            { name: 'TS-RED/L', price: 19.9, quantity: 40 },
            { name: 'Tux', price: 9.5 },
          ],
        },
        response: Type.Object({
          data: Type.Array(
            Type.Union([
              Product,
              Type.Object({ name: Type.Optional(Type.String()), ...ErrorResponseSchema.properties }),
            ]),
          ),
        }),
      }),
    },
    async (request, reply) => {
      const data = await withIdempotencyKey(request, reply, key =>
        Promise.all(
          request.body.map(async (product, place) => {
            try {
              return shown(
                await commands.submit(putCommand(checkProduct(product), deriveBatchItemKey(key, place), priceDecimals)),
              ).data
            } catch (error) {
              if (!(error instanceof BazaarError)) throw error
              const { name } = Object(product) as { name?: unknown }
              // Echo the name only if it is a string. Other values may be nested too deeply to serialize.
              return { name: typeof name === 'string' ? name : undefined, ...error.toBody() }
            }
          }),
        ),
      )

      return { data }
    },
  )
}

/** Builds the command that creates or changes a product. A mere price change uses a command type that old releases know. */
function putCommand({ name: typed, ...wanted }: NamedProductRequest, key: string, decimals: number): Command {
  const name = storedName(typed)
  const { price, title, sku, ...others } = wanted
  if (price !== undefined) validatePriceDecimals(price, decimals)
  if (price !== undefined && Object.keys(wanted).length === 1) return { type: 'product', key, name, price }

  return {
    type: 'put',
    key,
    name,
    price,
    title: title && (title === name ? null : visible('title', title)),
    sku: sku && visible('sku', sku),
    ...others,
  }
}

export function validatePriceDecimals(price: number, decimals: number, name = 'price'): void {
  if (Number(price.toFixed(decimals)) === price) return
  throw new BazaarError('INVALID', `${name} must have at most ${decimals} decimals, got ${price}`)
}

function visible(field: string, text: string): string {
  const usual = normalizeProductName(text)
  if (usual !== '') return checkName(usual)
  throw new BazaarError('INVALID', `${field} must be more than spaces, got ${JSON.stringify(text)}`)
}

/** Checks the name of a product. `.` and `..` are refused, because in a URL they mean this folder and the folder above. */
function storedName(name: string): string {
  const usual = normalizeProductName(name)
  if (usual !== '') checkName(usual)
  if (usual !== '' && usual !== '.' && usual !== '..') return name
  throw new BazaarError('INVALID', `name must be more than spaces and dots, got ${JSON.stringify(name)}`)
}
