import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { OrderClient } from '@bazaar/client'
import {
  type Clock,
  type catalogSettings,
  hasRemoteLeader,
  type SeedProduct,
  type SettingValues,
  seedKeyPrefix,
} from '@bazaar/contract'
import { buildCatalogApp } from './app.ts'
import { openAppliedList } from './applied-list.ts'
import { Catalog } from './catalog.ts'
import { priceImportKeyPrefix } from './catalog-product.ts'
import { ChangeFeed } from './change-feed.ts'
import { CatalogCommandSender } from './command-sender.ts'
import { LogFollower } from './log-follower.ts'
import { ProductStore } from './product-store.ts'
import { defaultRestockIntervalMs, restockAllPolicy, restockSamplesPolicy, startRestocking } from './restock.ts'
import { ProductListSync, ProductSeeder } from './seed.ts'
import { SnapshotFile } from './snapshot-file.ts'

export interface CatalogServiceOptions extends SettingValues<typeof catalogSettings> {
  name: string
  dataDirectory: string
  replicas: ReadonlyMap<string, OrderClient>
  clock: Clock
  products: readonly SeedProduct[]
  /** True if `products` comes from the owner's own list, false if it has the sample products. */
  hasCustomProducts: boolean
  isMultiNode: boolean
}

export async function buildCatalogService(options: CatalogServiceOptions) {
  const { name, dataDirectory, replicas, clock, products, hasCustomProducts, stock: defaultStock } = options
  const initialProducts = products.map(product => ({ quantity: defaultStock, ...product }))
  const directory = join(dataDirectory, name)

  const catalog = new Catalog(new ProductStore(), new ChangeFeed(clock), clock)
  // The app is built last, because it needs the other components. None of them warns before then.
  const warn = (message: string) => app.log.warn(message)
  const follower = new LogFollower(replicas, catalog, clock, warn)
  const commands = new CatalogCommandSender(replicas, clock)

  // A server that gets the leader must first see what the previous leader's server has imported.
  const leader = { isRemote: false, hasBeenRemote: false, term: 0, commitIndex: 0 }
  const isPaused = () => leader.isRemote || catalog.products.appliedIndex < leader.commitIndex

  // Once the catalog has caught up with the log, it creates the initial products and applies the owner's product file.
  const keyPrefix = hasCustomProducts ? priceImportKeyPrefix(null) : seedKeyPrefix
  const importDeps = { catalog, commands, clock, products: initialProducts, keyPrefix, isPaused }
  const seeder = new ProductSeeder(importDeps)
  const appliedList = hasCustomProducts && options.isMultiNode ? await openAppliedList(directory, warn) : null
  const listSync = hasCustomProducts ? new ProductListSync({ ...importDeps, appliedList }) : null

  const importProducts = (): void => {
    if (!catalog.isReady || leader.isRemote) return
    void seeder.run()
    void listSync?.run()
  }

  catalog.onReady = () => {
    app.log.info('caught up with the order log')
    importProducts()
  }
  follower.onLeaderFound = status => {
    leader.isRemote = hasRemoteLeader(status)
    leader.hasBeenRemote ||= leader.isRemote
    leader.commitIndex = status.commitIndex

    // With a shared database, another server may have led in between, even if this catalog never saw it.
    if (status.confirmed && status.term !== leader.term) importProducts()
    leader.term = status.term
  }

  const app = buildCatalogApp({ name, catalog, follower, listSync, waitsForImport: () => !leader.hasBeenRemote })

  await mkdir(directory, { recursive: true, mode: 0o700 })
  const snapshotFile = await SnapshotFile.open({ directory, products: catalog.products, clock, warn })

  const restockSchedule = getRestockSchedule(options, initialProducts)
  let stopRestocking = () => {}

  return {
    app,
    /** Follows the log until `stop` is called. Throws only if there is a bug. */
    run() {
      app.log.info(`waiting for the order replicas (${[...replicas.keys()].join(', ')}) in ${dataDirectory}`)
      snapshotFile.start()
      if (restockSchedule !== null) stopRestocking = startRestocking({ catalog, commands, clock, ...restockSchedule })
      return follower.run()
    },
    async stop() {
      stopRestocking()
      follower.stop()
      seeder.stop()
      listSync?.stop()
      snapshotFile.stop()
      await snapshotFile.save()
    },
  }
}

/** Which sold-out products to restock, and how often. Null if restocking is turned off by an interval of 0. */
function getRestockSchedule(
  { restock: restockIntervalMs, stock: defaultStock }: CatalogServiceOptions,
  initialProducts: readonly (SeedProduct & { quantity: number })[],
) {
  if (restockIntervalMs === null) {
    return { intervalMs: defaultRestockIntervalMs, policy: restockSamplesPolicy(defaultStock) }
  }
  if (restockIntervalMs <= 0) return null
  return { intervalMs: restockIntervalMs, policy: restockAllPolicy(initialProducts, defaultStock) }
}
