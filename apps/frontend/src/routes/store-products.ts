import { BazaarError, multilineText, strictObject } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { FastifyRequest } from 'fastify'
import type { AppDeps } from '../app-deps.ts'
import { routeOptions } from '../http/route-options.ts'
import type { ProductCache } from '../products/cache.ts'
import { maxImageBytes } from '../store/images.ts'
import type { StoreServices } from '../store/services.ts'
import { StorefrontList } from '../store/storefront-list.ts'

/** Every description is part of the storefront's product list, so they have to be short. */
const maxDescriptionLength = 2000

const publicRoute = routeOptions({ requires: 'nothing' })
const stockRoute = routeOptions({ requires: 'stock' })

type ProductRoute = { Params: { name: string } }

/** Adds the routes for the storefront's product list, and for the products' descriptions and images. */
export function registerStoreProductRoutes(app: Service, deps: AppDeps, services: StoreServices): void {
  registerListRoute(app, deps, services)
  registerDescriptionRoute(app, deps, services)
  registerImageReadRoutes(app, services)
  registerImageWriteRoutes(app, deps, services)
}

function registerListRoute(app: Service, { cache, shared }: AppDeps, services: StoreServices): void {
  const list = new StorefrontList(cache, shared.records, services)

  app.get('/store/products', publicRoute, async (request, reply) => {
    await services.store.waitUntilLoaded()
    const { json, gzipped } = await list.get()

    reply.headers({
      'cache-control': 'public, max-age=1',
      'content-type': 'application/json; charset=utf-8',
      vary: 'accept-encoding',
    })
    if (!/\bgzip\b/.test(String(request.headers['accept-encoding']))) return json

    reply.header('content-encoding', 'gzip')
    return gzipped
  })
}

function registerDescriptionRoute(app: Service, { cache, shared }: AppDeps, { descriptions }: StoreServices): void {
  app.put<ProductRoute & { Body: { text: string } }>(
    '/products/:name/text',
    routeOptions({ schema: { body: strictObject({ text: multilineText(maxDescriptionLength) }) }, requires: 'stock' }),
    async ({ params, body }) => {
      await shared.waitUntilLoaded()
      const name = await resolveProductName(cache, params.name)
      const text = body.text.trim()

      await descriptions.set(name, text)
      return { data: { name, text } }
    },
  )
}

function registerImageReadRoutes(app: Service, { store, images }: StoreServices): void {
  app.get<ProductRoute & { Querystring: { v?: string } }>(
    '/products/:name/picture',
    publicRoute,
    async ({ params: { name }, query, headers }, reply) => {
      await store.waitUntilLoaded()

      const version = images.getVersion(name)
      const etag = `"${version}"`
      const isUnchanged = version !== undefined && headers['if-none-match'] === etag
      const image = isUnchanged ? null : await images.read(name)
      if (image === null && !isUnchanged) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no image`)

      // A server that lags behind may not have the requested version yet, and then browsers must not keep its image.
      reply.headers({
        'cache-control': query.v === version ? 'public, max-age=31536000, immutable' : 'public, max-age=60',
        'content-security-policy': "default-src 'none'",
        'x-content-type-options': 'nosniff',
        etag,
      })

      return image === null ? reply.code(304).send() : reply.type(image.contentType).send(image.bytes)
    },
  )

  app.get('/store/picture', publicRoute, async (_request, reply) => {
    await store.waitUntilLoaded()
    const image = await images.readNewest()
    if (image === null) throw new BazaarError('PRODUCT_NOT_FOUND', 'no product has an image')

    return reply.header('cache-control', 'public, max-age=3600').type(image.contentType).send(image.bytes)
  })
}

function registerImageWriteRoutes(app: Service, { cache, shared }: AppDeps, { images }: StoreServices): void {
  app.delete<ProductRoute>('/products/:name/picture', stockRoute, async ({ params: { name } }) => {
    await shared.waitUntilLoaded()
    await images.remove(name)
    return { data: { name } }
  })

  // Images are uploaded as raw bytes, so their route needs a scope with its own body parser.
  void app.register(async scope => {
    scope.removeAllContentTypeParsers()
    scope.addContentTypeParser('*', { parseAs: 'buffer' }, (_request: FastifyRequest, bytes: Buffer, done) =>
      done(null, bytes),
    )

    scope.put<ProductRoute & { Body: Buffer | undefined }>(
      '/products/:name/picture',
      { bodyLimit: maxImageBytes, ...stockRoute },
      async ({ params, body = Buffer.alloc(0) }) => {
        await shared.waitUntilLoaded()
        const name = await resolveProductName(cache, params.name)

        await images.write(name, body)
        return { data: { name } }
      },
    )
  })
}

/** Returns the product's name as the catalog spells it. */
async function resolveProductName(cache: ProductCache, name: string): Promise<string> {
  const product = await cache.fetchForStaff(name)
  if (product === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no such product`)
  return product.name
}
