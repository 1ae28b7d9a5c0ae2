import { BazaarError, maxImageBytes } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import { publicRoute, routeOptions } from '../../http/route-options.ts'
import { type BrandImageKind, brandImageKinds } from '../images/brand-images.ts'
import type { StoreServices } from './deps.ts'
import { registerRawBodyRoutes } from './raw-body.ts'

const ownerRoute = routeOptions({ requires: 'owner' })

/** Adds the routes for the store's own images, such as `/store/logo`. */
export function registerBrandImageRoutes(app: Service, services: StoreServices): void {
  for (const kind of brandImageKinds) {
    registerReadRoute(app, services, kind)
    registerWriteRoutes(app, services, kind)
  }
}

function registerReadRoute(app: Service, { brandImages }: StoreServices, kind: BrandImageKind): void {
  app.get<{ Querystring: { v?: string } }>(`/store/${kind}`, publicRoute, async ({ query, headers }, reply) => {
    const version = brandImages.getVersion(kind)
    const image = await brandImages.read(kind)
    if (image === null) throw new BazaarError('ROUTE_NOT_FOUND', `this store has no ${kind}`)

    // A server that lags behind may not have the requested version yet, and then browsers must not keep its image.
    const etag = `"${version}"`
    reply.headers({
      'cache-control': query.v === version ? 'public, max-age=31536000, immutable' : 'no-cache',
      'content-security-policy': "default-src 'none'",
      'x-content-type-options': 'nosniff',
      etag,
    })

    return headers['if-none-match'] === etag ? reply.code(304).send() : reply.type(image.contentType).send(image.bytes)
  })
}

function registerWriteRoutes(app: Service, { brandImages }: StoreServices, kind: BrandImageKind): void {
  app.delete(`/store/${kind}`, ownerRoute, async () => {
    await brandImages.remove(kind)
    return { data: { [kind]: null } }
  })

  registerRawBodyRoutes(app, scope => {
    scope.put<{ Body: Buffer | undefined }>(
      `/store/${kind}`,
      { bodyLimit: maxImageBytes, ...ownerRoute },
      async ({ body = Buffer.alloc(0) }) => {
        await brandImages.write(kind, body)
        return { data: { [kind]: kind === 'logo' ? brandImages.getUrl(kind) : brandImages.describe(kind) } }
      },
    )
  })
}
