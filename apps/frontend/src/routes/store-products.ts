import { BazaarError, multilineText, strictObject } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import type { AppDeps } from '../app-deps.ts'
import { routeOptions } from '../http/route-options.ts'
import type { ProductCache } from '../products/cache.ts'
import type { StoreServices } from '../store/services.ts'
import { StorefrontList } from '../store/storefront-list.ts'

/** Every description is part of the storefront's product list, so they have to be short. */
const maxDescriptionLength = 2000

const publicRoute = routeOptions({ requires: 'nothing' })

type ProductRoute = { Params: { name: string } }

/** Adds the routes for the storefront's product list, and for the products' descriptions. */
export function registerStoreProductRoutes(app: Service, deps: AppDeps, services: StoreServices): void {
  registerListRoute(app, deps, services)
  registerDescriptionRoute(app, deps, services)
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

/** Returns the product's name as the catalog spells it. */
async function resolveProductName(cache: ProductCache, name: string): Promise<string> {
  const product = await cache.fetchForStaff(name)
  if (product === null) throw new BazaarError('PRODUCT_NOT_FOUND', `${name}: no such product`)
  return product.name
}
