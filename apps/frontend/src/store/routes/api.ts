import type { Service } from '@bazaar/service'
import type { Core } from '../../core/core.ts'
import { registerBrandImageRoutes } from './brand-images.ts'
import { registerBuyerOrderRoutes, registerCheckoutRoutes } from './checkout.ts'
import type { StoreServices } from './deps.ts'
import { registerEmailRoutes } from './emails.ts'
import { registerImageRoutes } from './images.ts'
import { registerListingRoutes } from './listings.ts'
import { registerPaymentRoutes } from './payments.ts'
import { registerCoverRoute, registerPictureRoutes } from './pictures.ts'
import { registerStoreRoutes } from './store.ts'
import { registerStockRoute, registerStoreProductRoutes } from './store-products.ts'

/** Adds the store's API. This is the one place where its requests wait for a server that has just started. */
export function registerStoreApi(app: Service, core: Core, services: StoreServices): void {
  const { store, listings } = services

  // These catch up with the other servers anyway, so that staff see each other's changes.
  registerListingRoutes(app, listings, core.getPriceDecimals)

  registerAfter(app, [store], scope => {
    registerStoreRoutes(scope, core, services)
    registerBrandImageRoutes(scope, services)
    registerStoreProductRoutes(scope, core, services)
    registerImageRoutes(scope, services)
    registerPictureRoutes(scope, core, services)
    registerEmailRoutes(scope, core, services)
    registerBuyerOrderRoutes(scope, core, services)
    registerPaymentRoutes(scope, core, services)
  })

  // The listings need a catalog, which a standby server doesn't have.
  registerAfter(app, [store, listings], scope => {
    registerStockRoute(scope, services)
    registerCoverRoute(scope, services)
    registerCheckoutRoutes(scope, core, services)
  })
}

/** Adds routes whose handlers run only once these parts are loaded. A request gets a 503 if that takes too long. */
function registerAfter(
  app: Service,
  parts: readonly { waitUntilLoaded(): Promise<void> }[],
  register: (scope: Service) => void,
): void {
  void app.register(async scope => {
    scope.addHook('preHandler', async () => {
      for (const part of parts) await part.waitUntilLoaded()
    })

    register(scope as Service)
  })
}
