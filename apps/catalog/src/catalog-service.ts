import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { OrderClient } from '@bazaar/client'
import type { Clock, ListedProduct } from '@bazaar/contract'
import { buildApp } from './app.ts'
import { Catalog } from './catalog.ts'
import { listPurpose, seedPurpose } from './catalog-product.ts'
import { ChangeFeed } from './change-feed.ts'
import { Commands } from './commands.ts'
import { LogFollower } from './log-follower.ts'
import { Products } from './products.ts'
import { defaultIntervalMs, restockAll, restockDefault, restockRegularly } from './restock.ts'
import { OwnerList, Seed } from './seed.ts'
import { SnapshotFile } from './snapshot-file.ts'

export interface CatalogServiceParts {
  name: string
  data: string
  replicas: ReadonlyMap<string, OrderClient>
  clock: Clock
  products: readonly ListedProduct[]
  /** True if `products` comes from the owner's own list, false if it has the sample products. */
  isOwners: boolean
  /** The initial stock of each product that has no quantity in the product list. */
  stock: number
  /** How often all sold-out products are restocked. If undefined, only the sample products are restocked, every 10 s. */
  restockMs: number | undefined
}

export async function buildCatalogService(parts: CatalogServiceParts) {
  const { name, data, replicas, clock, isOwners, stock, restockMs } = parts
  const initial = parts.products.map(each => ({ quantity: stock, ...each }))
  const catalog = new Catalog(new Products(), new ChangeFeed(clock), clock)
  const warn = (message: string) => app.log.warn(message)
  const follower = new LogFollower(replicas, catalog, clock, warn)
  const commands = new Commands(replicas, clock)
  const purpose = isOwners ? listPurpose(null) : seedPurpose
  const listParts = { catalog, commands, clock, products: initial, purpose }
  const list = isOwners ? new OwnerList(listParts) : null
  const app = buildApp({ name, catalog, follower, list })

  const folder = join(data, name)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const snapshotFile = await SnapshotFile.open({ folder, products: catalog.products, clock, warn })

  const seed = new Seed(listParts)
  const intervalMs = restockMs ?? defaultIntervalMs
  const levelOf = restockMs === undefined ? restockDefault(stock) : restockAll(initial, stock)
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
      if (intervalMs > 0) stopRestocking = restockRegularly({ catalog, commands, clock, intervalMs, levelOf })
      return follower.run()
    },
    async stop() {
      stopRestocking()
      for (const part of [follower, seed, list, snapshotFile]) part?.stop()
      await snapshotFile.save()
    },
  }
}
