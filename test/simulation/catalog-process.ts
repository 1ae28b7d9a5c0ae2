import { join } from 'node:path'
import type { Product } from '@bazaar/contract'
import { Catalog } from '../../apps/catalog/src/catalog.ts'
import { ChangeFeed } from '../../apps/catalog/src/change-feed.ts'
import { Commands } from '../../apps/catalog/src/commands.ts'
import { LogFollower } from '../../apps/catalog/src/log-follower.ts'
import { Products } from '../../apps/catalog/src/products.ts'
import { restockAll, restockRegularly } from '../../apps/catalog/src/restock.ts'
import { Seed } from '../../apps/catalog/src/seed.ts'
import { SnapshotFile } from '../../apps/catalog/src/snapshot-file.ts'
import { type DiskHealth, SimulatedDisk } from './disk.ts'
import type { Life } from './life.ts'
import { dataFolder } from './order-process.ts'
import { replicaClient } from './replica-client.ts'
import type { PageQuestion, World } from './world.ts'

export interface CatalogProcessOptions {
  readonly world: World
  readonly life: Life
  readonly health: DiskHealth
  readonly products: readonly Product[]
  /** 0 is never. */
  readonly restockMs: number
  /** The process cannot go on. */
  readonly fatal: (error: Error) => void
}

/** Puts a catalog together as its `main` does, but over simulated ports, and starts it. */
export async function startCatalogProcess(options: CatalogProcessOptions): Promise<void> {
  const { world, life, health, products: initial, restockMs, fatal } = options
  const { clock, name } = life
  const random = world.random.fork(`${name} at ${world.scheduler.now}`)
  const disk = new SimulatedDisk({ files: world.files, life, health, random })
  const warn = (message: string): void => world.trace.note(`${name}: ${message}`)
  const replicas = new Map(world.replicas.map(replica => [replica, replicaClient(world, life, replica)]))
  const catalog = new Catalog(new Products(), new ChangeFeed(clock), clock)
  const follower = new LogFollower(replicas, catalog, clock, warn)
  const snapshotFile = await SnapshotFile.open({
    folder: join(dataFolder, name),
    products: catalog.products,
    clock,
    warn,
    disk: disk.forSmallFiles,
  })

  const commands = new Commands(replicas, clock)
  const seed = new Seed({ catalog, commands, clock, products: initial })
  catalog.onReady = () => void seed.run().catch(fatal)

  const service = {
    product: (product: string, index: number) => catalog.lookUp({ name: product, index }),
    list: (index: number) => catalog.list(index),
    page: ({ index, after, limit }: PageQuestion) => catalog.page(index, after, limit),
    changedSince: (index: number) => {
      return { index: catalog.products.appliedIndex, data: catalog.products.changedSince(index) }
    },
    changes(sink: Parameters<ChangeFeed['join']>[0] & { on(event: string, listener: () => void): void }) {
      sink.on('close', () => catalog.feed.leave(sink))
      catalog.feed.join(sink, catalog.products)
    },
  }

  world.catalogs.serve(life, service)
  world.changes.serve(life, service)
  void follower.run().catch(fatal)
  snapshotFile.start()

  const levelOf = restockAll(initial, 0)
  if (restockMs > 0) restockRegularly({ catalog, commands, clock, intervalMs: restockMs, levelOf })
  world.trace.note(`${name} runs from index ${catalog.products.appliedIndex}`)
}
