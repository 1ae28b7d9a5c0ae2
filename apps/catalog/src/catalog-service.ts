import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { OrderClient } from '@bazaar/client'
import type { Clock, SeedProduct } from '@bazaar/contract'
import { buildCatalogApp } from './app.ts'
import { Catalog } from './catalog.ts'
import { priceImportKeyPrefix, seedKeyPrefix } from './catalog-product.ts'
import { ChangeFeed } from './change-feed.ts'
import { CatalogCommandSender } from './command-sender.ts'
import { LogFollower } from './log-follower.ts'
import { ProductStore } from './product-store.ts'
import { defaultRestockIntervalMs, restockAllPolicy, restockSamplesPolicy, startRestocking } from './restock.ts'
import { ProductListSync, ProductSeeder } from './seed.ts'
import { SnapshotFile } from './snapshot-file.ts'

export interface CatalogServiceOptions {
  name: string
  dataDirectory: string
  replicas: ReadonlyMap<string, OrderClient>
  clock: Clock
  products: readonly SeedProduct[]
  /** True if `products` comes from the owner's own list, false if it has the sample products. */
  hasCustomProducts: boolean
  /** The initial stock of each product that has no quantity in the product list. */
  defaultStock: number
  /** How often all sold-out products are restocked. If undefined, only the sample products are restocked, every 10 s. */
  restockIntervalMs: number | undefined
}

export async function buildCatalogService(parts: CatalogServiceOptions) {
  const { name, dataDirectory, replicas, clock, hasCustomProducts, defaultStock, restockIntervalMs } = parts
  const initial = parts.products.map(each => ({ quantity: defaultStock, ...each }))
  const catalog = new Catalog(new ProductStore(), new ChangeFeed(clock), clock)
  const warn = (message: string) => app.log.warn(message)
  const follower = new LogFollower(replicas, catalog, clock, warn)
  const commands = new CatalogCommandSender(replicas, clock)
  const purpose = hasCustomProducts ? priceImportKeyPrefix(null) : seedKeyPrefix
  const listParts = { catalog, commands, clock, products: initial, keyPrefix: purpose }
  const list = hasCustomProducts ? new ProductListSync(listParts) : null
  const app = buildCatalogApp({ name, catalog, follower, list })

  const folder = join(dataDirectory, name)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const snapshotFile = await SnapshotFile.open({ directory: folder, products: catalog.products, clock, warn })

  const seed = new ProductSeeder(listParts)
  const intervalMs = restockIntervalMs ?? defaultRestockIntervalMs
  const levelOf =
    restockIntervalMs === undefined ? restockSamplesPolicy(defaultStock) : restockAllPolicy(initial, defaultStock)
  let stopRestocking = () => {}
  catalog.onReady = () => {
    void seed.run()
    void list?.run()
  }

  return {
    app,
    /** Reads the log until `stop`. Throws only if there is a bug. */
    run() {
      snapshotFile.start()
      if (intervalMs > 0) stopRestocking = startRestocking({ catalog, commands, clock, intervalMs, policy: levelOf })
      return follower.run()
    },
    async stop() {
      stopRestocking()
      for (const part of [follower, seed, list, snapshotFile]) part?.stop()
      await snapshotFile.save()
    },
  }
}
