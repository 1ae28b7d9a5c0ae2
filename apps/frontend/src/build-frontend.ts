import { setMaxListeners } from 'node:events'
import type { Service } from '@bazaar/service'
import { createAlertsFeature } from './features/alerts/index.ts'
import { createBackupsFeature } from './features/backups/index.ts'
import { createClassroomFeature } from './features/classroom/index.ts'
import { createStoreFeature, type StoreOptions } from './features/online-store/index.ts'
import { createWebhooksFeature } from './features/webhooks/index.ts'
import { noStore } from './store/hooks.ts'
import { type Components, createComponents } from './wiring/create-components.ts'
import type { Feature } from './wiring/feature.ts'
import { buildHttpServers } from './wiring/http-servers.ts'
import { runFrontend } from './wiring/lifecycle.ts'
import type { CoreSettings } from './wiring/settings.ts'

export interface FrontendDeps extends CoreSettings {
  /** Null for a shop that can't have an online store. */
  store?: StoreOptions | null
  /** Returns the URL that students open on their phones in a classroom demo; null in other shops. */
  getClassroomUrl: (() => string) | null
}

export interface Frontend {
  publicApp: Service
  internalApp: Service
  access: Components['access']
  /** Starts serving and keeps the product cache current until `stop` is called. Throws if the process must restart. */
  run(): Promise<void>
  stop(): Promise<void>
}

/** Builds the core, which looks up products and places orders, and adds the features to it. */
export function buildFrontend(deps: FrontendDeps): Frontend {
  const components: Components = createComponents(deps, {
    getStore: () => store?.hooks ?? noStore,
    hasIntegrations: async () => (await Promise.all(features.map(feature => feature.isInUse?.()))).includes(true),
    getListenAddress: () => publicApp.server.address(),
    warn: message => publicApp.log.warn(message),
  })

  const store = deps.store ? createStoreFeature(components, deps.store) : null
  const classroom = deps.getClassroomUrl && createClassroomFeature(components, deps.getClassroomUrl)
  const features: Feature[] = [
    createWebhooksFeature(components),
    createAlertsFeature(components),
    createBackupsFeature(components),
    store,
    classroom,
  ].filter(feature => feature !== null)

  for (const source of features.flatMap(feature => feature.alertSources ?? [])) components.alerts.addSource(source)
  const { publicApp, internalApp } = buildHttpServers(components, features)

  // Every background loop listens for the shutdown, and Node.js 20 would warn of a leak at more than ten.
  const shutdown = new AbortController()
  setMaxListeners(0, shutdown.signal)

  return {
    publicApp,
    internalApp,
    access: components.access,
    run: () => runFrontend(components, features, shutdown.signal),
    async stop() {
      shutdown.abort()
      await Promise.all(features.map(feature => feature.stop?.()))
      await Promise.all([...deps.replicas.values(), ...deps.catalogs.values()].map(client => client.close()))
    },
  }
}
