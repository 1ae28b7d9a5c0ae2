import { randomUUID } from 'node:crypto'
import { CatalogClient, networkUrls, OrderClient } from '@bazaar/client'
import { priceDecimals, socketPath, systemClock } from '@bazaar/contract'
import { runMain, startService } from '@bazaar/service'
import { Access } from './access.ts'
import { frontendConfig } from './config.ts'
import { buildFrontend } from './frontend.ts'
import { Sessions } from './sessions.ts'
import { openStore } from './store/services.ts'

await runMain(async () => {
  const config = frontendConfig()
  const { host, port, keyPair, BAZAAR_INHERITED_SOCKETS: inherited } = config
  const socket = (name: string) => socketPath(config.BAZAAR_DATA, name)
  const access = new Access(undefined, {
    ordersNeedToken: config.orders === 'token',
    hasOwnProducts: config.BAZAAR_OWN_PRODUCTS === 1,
    isOfClass: config.BAZAAR_CLASS === 1,
  })

  // A classroom demo has no online store, because nobody pays there.
  const store =
    config.BAZAAR_CLASS === 1
      ? null
      : await openStore(config.BAZAAR_DATA, { currency: config.currency, stripeUrl: config.BAZAAR_STRIPE_URL })
  const currency = store?.store.currency ?? config.currency
  access.sellsInStore = () => store?.store.exists === true

  const machine = config.BAZAAR_ON_MACHINES === 1 ? Number(config.BAZAAR_NAME.split('-')[1]) : undefined
  const frontend = buildFrontend({
    name: config.BAZAAR_NAME,
    machine,
    replicas: named('order', 1, config.BAZAAR_REPLICAS, name => new OrderClient(socket(name), machine !== undefined)),
    catalogs: named('catalog', machine ?? 1, config.catalogs, name => new CatalogClient(socket(name))),
    clock: systemClock,
    newKey: randomUUID,
    access,
    data: config.BAZAAR_DATA,
    priceDecimals: priceDecimals(currency) ?? 2,
    currency,
    store,
    supervisorSocket: config.BAZAAR_SUPERVISOR === '' ? null : socket(config.BAZAAR_SUPERVISOR),
    phonesUrl: config.BAZAAR_CLASS === 1 ? () => networkUrls(host, port, keyPair !== null)[0] ?? '' : null,
    guard: config,
    cacheLimits: { entriesMax: config.cache },
  })

  const warn = (message: string) => frontend.publicApp.log.warn(message)
  await new Sessions(config.BAZAAR_DATA).watch(access, config.ADMIN_TOKEN, warn)
  await startService({
    listeners: [
      { app: frontend.publicApp, listen: inherited > 0 ? { inherited } : { host, port } },
      { app: frontend.internalApp, listen: { socket: socket(config.BAZAAR_NAME) } },
    ],
    supervised: config.BAZAAR_SUPERVISED === 1,
    onStop: () => frontend.stop(),
  })

  await frontend.run()
})

function named<T>(kind: string, first: number, count: number, connect: (name: string) => T): Map<string, T> {
  const names = Array.from({ length: count }, (_, at) => `${kind}-${first + at}`)
  return new Map(names.map(name => [name, connect(name)]))
}
