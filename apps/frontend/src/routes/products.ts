import {
  type Accepted,
  BazaarError,
  type Command,
  keyInList,
  Name,
  NamedProductRequest,
  Product,
  ProductRequest,
  productName,
  quantityMax,
  StockRequest,
} from '@bazaar/contract'
import { checkOf, type Service } from '@bazaar/service'
import type { FastifyReply } from 'fastify'
import Type from 'typebox'
import type { AppParts } from '../app-parts.ts'
import { clientAt } from '../guard/rate-limit.ts'
import type { Cache } from '../lookups/cache.ts'
import { ListsUnderWay } from '../lookups/lists.ts'
import { dataOf, ErrorAnswer } from '../openapi/answers.ts'
import { about } from './about.ts'

/** The content type for responses that are serialized already, which Fastify would otherwise send as text/plain. */
const jsonType = 'application/json; charset=utf-8'
const productsPerPage = 100

/** The most products in one paginated response. These responses are not cached, so they must be short. */
const productsPerPageMax = 1000
const cacheStatus = 'cache-status'
const hit = 'bazaar; hit'
const miss = 'bazaar; fwd=miss'

const Params = Type.Object({ name: Name })
const checkName = checkOf(Name, 'name')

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
export function productRoutes(app: Service, parts: AppParts): void {
  const lists = new ListsUnderWay()
  productRoutesAt(app, parts, lists, 'products', 'Product')
  productRoutesAt(app, parts, lists, 'stocks', 'Stock')
}

function productRoutesAt(
  app: Service,
  { cache, commands, access, underKey, priceDecimals }: AppParts,
  lists: ListsUnderWay,
  tag: 'products' | 'stocks',
  noun: 'Product' | 'Stock',
): void {
  const path = `/${tag}`
  const answer = dataOf(Product)
  const changed = { needs: 'stock', answer } as const

  app.get(
    path,
    about({
      schema: { querystring: PageQuery },
      needs: 'nothing',
      id: `list${noun}s`,
      summary: 'List products',
      description:
        'With a token, each product also has `onShelf`: all units on the shelf: the free ones, the held ones, and those that are paid but not packed yet. `?offSale` needs a token.',
      answer: ProductPage,
      errors: ['UNAUTHORIZED', 'FORBIDDEN'],
    }),
    async (request, reply) => {
      const { after, limit, name, offSale } = request.query
      const isOffSale = offSale !== undefined
      if (isOffSale) access.need('read', request, reply)
      const inside = access.may('read', request)
      const isPage = after !== undefined || limit !== undefined || isOffSale
      if (name !== undefined) {
        if (isPage) throw new BazaarError('INVALID', 'name must come without after, limit and offSale')
        const found = await Promise.all([name].flat().map(each => (inside ? cache.inside(each) : cache.product(each))))
        return { data: found.filter(product => product !== null) }
      }
      if (isPage) return cache.page(after, limit ?? productsPerPage, inside, isOffSale)

      if (!inside) lists.begin(clientAt(request.ip), reply.raw)
      const json = await lists.sent(await cache.list(inside), reply.raw)
      reply.header('content-type', jsonType).header(cacheStatus, miss)
      return json
    },
  )

  // This handler sends a product from the cache without `await`, because Fastify answers fastest that way.
  app.get<{ Params: { name: string } }>(
    `${path}/:name`,
    about({
      needs: 'nothing',
      id: `get${noun}`,
      summary: 'Get a product with its price and stock',
      answer,
      errors: ['PRODUCT_NOT_FOUND'],
    }),
    (request, reply) => {
      const { name } = request.params
      if (request.headers.authorization !== undefined && access.may('read', request)) return insider(cache, name, reply)
      const json = cache.get(name)
      if (json === undefined) return fetched(cache, name, reply)

      return reply.header('content-type', jsonType).header(cacheStatus, hit).send(json)
    },
  )

  app.put(
    `${path}/:name`,
    about({
      schema: { params: Params, body: ProductRequest },
      ...changed,
      id: `put${noun}`,
      summary: 'Create or change a product, or start selling it again',
      description: '`quantity` is the first stock of a new product. It does not change the stock of an existing one.',
      bodies: {
        'a price': { price: 9.5 },
        'at most two for each customer': { perCustomer: 2 },
        'a new product': { price: 19.9, title: 'T-shirt red, size L', quantity: 40 },
      },
    }),
    async (request, reply) => {
      const wanted = { name: request.params.name, ...request.body }
      return shown(await underKey(request, reply, key => commands.submit(putCommand(wanted, key, priceDecimals))))
    },
  )

  app.delete(
    `${path}/:name`,
    about({
      schema: { params: Params },
      ...changed,
      id: `withdraw${noun}`,
      summary: 'Stop selling a product',
      errors: ['PRODUCT_NOT_FOUND'],
    }),
    async (request, reply) => {
      const name = storedName(request.params.name)
      return shown(await underKey(request, reply, key => commands.submit({ type: 'withdraw', key, name })))
    },
  )

  app.post(
    `${path}/:name/stock`,
    about({
      schema: { params: Params, body: StockRequest },
      ...changed,
      id: `change${noun}Quantity`,
      summary: 'Change the stock of a product, or correct it after counting',
      description:
        'To correct the stock, read `onShelf` before you count. Then send it as `seen`, together with the number that you `counted`. The stock changes by the difference of the two. The shop can go on selling, but take nothing off the shelf until you have counted.',
      bodies: {
        delivered: { quantity: 50 },
        damaged: { quantity: -3, reason: 'damaged' },
        counted: { counted: 46, seen: 47 },
      },
      errors: ['PRODUCT_NOT_FOUND', 'OUT_OF_STOCK'],
    }),
    async (request, reply) => {
      const name = storedName(request.params.name)
      const change = stockChange(request.body)
      return shown(await underKey(request, reply, key => commands.submit({ type: 'stock', key, name, ...change })))
    },
  )
}

async function fetched(cache: Cache, name: string, reply: FastifyReply): Promise<string> {
  const usual = productName(checkName(name))
  const known = usual === name ? undefined : cache.get(usual)
  reply.header(cacheStatus, known === undefined ? miss : hit)
  const json = known ?? (await cache.fetch(name))
  if (json === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no such product`)

  reply.header('content-type', jsonType)
  return json
}

function shown({ product, gone }: Accepted) {
  return { data: product ?? gone }
}

/** Looks up a product with the stock details that need a token. Bypasses the cache and always queries a catalog. */
async function insider(cache: Cache, name: string, reply: FastifyReply): Promise<{ data: Product }> {
  reply.header(cacheStatus, miss)
  const data = await cache.inside(checkName(name))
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

const checkProduct = checkOf(NamedProductRequest, 'the product')

/** `PUT /products`: makes or changes several products. Each of them succeeds or fails separately. */
export function productListRoutes(app: Service, { commands, underKey, priceDecimals }: AppParts): void {
  app.put<{ Body: unknown[] }>(
    '/products',
    {
      bodyLimit: listBytesMax,
      ...about({
        schema: { body: Type.Array(Type.Unknown(), { minItems: 1, maxItems: productsTogetherMax }) },
        needs: 'stock',
        id: 'putProducts',
        summary: `Create or change up to ${productsTogetherMax} products`,
        description:
          'Works like `PUT /products/{name}` for each product. The answer has one entry for each product, in the same order: the product, or the error if it was refused.',
        body: Type.Array(NamedProductRequest, { minItems: 1, maxItems: productsTogetherMax }),
        bodies: {
          'two products': [
            { name: 'TS-RED/L', price: 19.9, quantity: 40 },
            { name: 'Tux', price: 9.5 },
          ],
        },
        answer: Type.Object({
          data: Type.Array(
            Type.Union([Product, Type.Object({ name: Type.Optional(Type.String()), ...ErrorAnswer.properties })]),
          ),
        }),
      }),
    },
    async (request, reply) => {
      const data = await underKey(request, reply, key =>
        Promise.all(
          request.body.map(async (product, place) => {
            try {
              return shown(
                await commands.submit(putCommand(checkProduct(product), keyInList(key, place), priceDecimals)),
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
  if (price !== undefined) checkPrice(price, decimals)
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

export function checkPrice(price: number, decimals: number, name = 'price'): void {
  if (Number(price.toFixed(decimals)) === price) return
  throw new BazaarError('INVALID', `${name} must have at most ${decimals} decimals, got ${price}`)
}

function visible(field: string, text: string): string {
  const usual = productName(text)
  if (usual !== '') return checkName(usual)
  throw new BazaarError('INVALID', `${field} must be more than spaces, got ${JSON.stringify(text)}`)
}

/** Checks the name of a product. `.` and `..` are refused, because in a URL they mean this folder and the folder above. */
function storedName(name: string): string {
  const usual = productName(name)
  if (usual !== '') checkName(usual)
  if (usual !== '' && usual !== '.' && usual !== '..') return name
  throw new BazaarError('INVALID', `name must be more than spaces and dots, got ${JSON.stringify(name)}`)
}
