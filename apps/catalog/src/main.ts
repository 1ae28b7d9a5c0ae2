import { OrderClient } from '@bazaar/client'
import { getProcessNames, systemClock } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { logStart, runMain, startService } from '@bazaar/service'
import { buildCatalogService } from './catalog-service.ts'
import { readCatalogConfig } from './config.ts'
import { readProductList } from './seed.ts'

await runMain(async () => {
  const config = readCatalogConfig()
  logStart(config.name)

  const { name, dataDirectory } = config

  const replicas = new Map<string, OrderClient>()
  for (const replicaName of getProcessNames('order', config.replicaCount)) {
    replicas.set(replicaName, new OrderClient(socketPath(dataDirectory, replicaName)))
  }

  const products = await readProductList(config.productsFile)
  const updates = config.productUpdatesFile === undefined ? [] : await readProductList(config.productUpdatesFile)

  const catalog = await buildCatalogService({
    ...config,
    replicas,
    clock: systemClock,
    products: [...products, ...updates],
    hasCustomProducts: config.productsFile !== undefined,
  })

  await startService({
    listeners: [{ app: catalog.app, listen: { socket: socketPath(dataDirectory, name) } }],
    isSupervised: config.supervised,
    onStop: () => catalog.stop(),
  })
  await catalog.run()
})
