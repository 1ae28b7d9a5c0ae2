import { randomUUID } from 'node:crypto'
import { CatalogClient, getNetworkUrls, OrderClient } from '@bazaar/client'
import { getCurrencyDecimals, systemClock } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { runMain, startService } from '@bazaar/service'
import { AccessControl } from './auth/access-control.ts'
import { SessionStore } from './auth/session-store.ts'
import { readFrontendConfig } from './config.ts'
import { buildFrontend } from './frontend.ts'
import { openStore } from './store/services.ts'

await runMain(async () => {
  const config = readFrontendConfig()
  const { host, port, keyPair, BAZAAR_INHERITED_SOCKETS: inherited } = config
  const socket = (name: string) => socketPath(config.BAZAAR_DATA, name)
  const access = new AccessControl(undefined, {
    ordersRequireToken: config.orders === 'token',
    hasOwnProducts: config.BAZAAR_OWN_PRODUCTS === 1,
    isClassroom: config.BAZAAR_CLASS === 1,
  })

  // A classroom demo has no online store, because nobody pays there.
  const store =
    config.BAZAAR_CLASS === 1
      ? null
      : await openStore(config.BAZAAR_DATA, { currency: config.currency, stripeUrl: config.BAZAAR_STRIPE_URL })
  const currency = store?.store.currency ?? config.currency
  access.hasOnlineStore = () => store?.store.exists === true

  const machine = config.BAZAAR_ON_MACHINES === 1 ? Number(config.BAZAAR_NAME.split('-')[1]) : undefined
  const frontend = buildFrontend({
    name: config.BAZAAR_NAME,
    nodeNumber: machine,
    replicas: named('order', 1, config.BAZAAR_REPLICAS, name => new OrderClient(socket(name), machine !== undefined)),
    catalogs: named('catalog', machine ?? 1, config.catalogs, name => new CatalogClient(socket(name))),
    clock: systemClock,
    generateIdempotencyKey: randomUUID,
    access,
    dataDirectory: config.BAZAAR_DATA,
    priceDecimals: getCurrencyDecimals(currency) ?? 2,
    currency,
    store,
    supervisorSocket: config.BAZAAR_SUPERVISOR === '' ? null : socket(config.BAZAAR_SUPERVISOR),
    getClassroomUrl: config.BAZAAR_CLASS === 1 ? () => getNetworkUrls(host, port, keyPair !== null)[0] ?? '' : null,
    http: config,
    cacheLimits: { maxEntries: config.cache },
  })

  const warn = (message: string) => frontend.publicApp.log.warn(message)
  await new SessionStore(config.BAZAAR_DATA).watch(access, config.ADMIN_TOKEN, warn)
  await startService({
    listeners: [
      { app: frontend.publicApp, listen: inherited > 0 ? { inherited } : { host, port } },
      { app: frontend.internalApp, listen: { socket: socket(config.BAZAAR_NAME) } },
    ],
    isSupervised: config.BAZAAR_SUPERVISED === 1,
    onStop: () => frontend.stop(),
  })

  await frontend.run()
})

function named<T>(kind: string, first: number, count: number, connect: (name: string) => T): Map<string, T> {
  const names = Array.from({ length: count }, (_, at) => `${kind}-${first + at}`)
  return new Map(names.map(name => [name, connect(name)]))
}
