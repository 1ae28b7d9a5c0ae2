import { OrderClient } from '@bazaar/client'
import { systemClock } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { runMain, startService } from '@bazaar/service'
import { buildCatalogService } from './catalog-service.ts'
import { readCatalogConfig } from './config.ts'
import { readProductList } from './seed.ts'

await runMain(async () => {
  const config = readCatalogConfig()
  const { BAZAAR_NAME: name, BAZAAR_DATA: data } = config
  const replicas = Array.from({ length: config.BAZAAR_REPLICAS }, (_, at) => `order-${at + 1}`)
  const catalog = await buildCatalogService({
    name,
    dataDirectory: data,
    replicas: new Map(
      replicas.map(each => [each, new OrderClient(socketPath(data, each), config.BAZAAR_ON_MACHINES === 1)]),
    ),
    clock: systemClock,
    products: await readProductList(config.BAZAAR_PRODUCTS),
    hasCustomProducts: config.BAZAAR_PRODUCTS !== undefined,
    defaultStock: config.BAZAAR_STOCK,
    restockIntervalMs: config.BAZAAR_RESTOCK_MS,
  })

  await startService({
    listeners: [{ app: catalog.app, listen: { socket: socketPath(data, name) } }],
    isSupervised: config.BAZAAR_SUPERVISED === 1,
    onStop: () => catalog.stop(),
  })
  await catalog.run()
})
