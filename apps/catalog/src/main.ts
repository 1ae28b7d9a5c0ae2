import { OrderClient } from '@bazaar/client'
import { systemClock } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { runMain, startService } from '@bazaar/service'
import { buildCatalogService } from './catalog-service.ts'
import { readCatalogConfig } from './config.ts'
import { readProductList } from './seed.ts'

await runMain(async () => {
  const config = readCatalogConfig()
  const { BAZAAR_NAME: name, BAZAAR_DATA: dataDirectory } = config

  const replicas = new Map<string, OrderClient>()
  for (let id = 1; id <= config.BAZAAR_REPLICAS; id++) {
    const replicaName = `order-${id}`
    replicas.set(replicaName, new OrderClient(socketPath(dataDirectory, replicaName)))
  }

  const catalog = await buildCatalogService({
    name,
    dataDirectory,
    replicas,
    clock: systemClock,
    products: await readProductList(config.BAZAAR_PRODUCTS),
    hasCustomProducts: config.BAZAAR_PRODUCTS !== undefined,
    defaultStock: config.BAZAAR_STOCK,
    restockIntervalMs: config.BAZAAR_RESTOCK_MS,
  })

  await startService({
    listeners: [{ app: catalog.app, listen: { socket: socketPath(dataDirectory, name) } }],
    isSupervised: config.BAZAAR_SUPERVISED === 1,
    onStop: () => catalog.stop(),
  })
  await catalog.run()
})
