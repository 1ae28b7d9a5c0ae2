import type { Service } from '@bazaar/service'
import { noStore, type StoreHooks } from './store/hooks.ts'
import { type Components, createComponents } from './wiring/create-components.ts'
import type { FeatureFactory } from './wiring/feature.ts'
import { buildHttpServers } from './wiring/http-servers.ts'
import { runFrontend } from './wiring/lifecycle.ts'
import type { CoreSettings } from './wiring/settings.ts'

export interface FrontendDeps extends CoreSettings {
  /** What `setUpFeatures` returned. */
  features: readonly FeatureFactory[]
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
    getStore: () => storeHooks,
    hasIntegrations: async () => (await Promise.all(features.map(feature => feature.isInUse?.()))).includes(true),
    getListenAddress: () => publicApp.server.address(),
    warn: message => publicApp.log.warn(message),
  })

  const features = deps.features.map(createFeature => createFeature(components))
  const storeHooks: StoreHooks = features.find(feature => feature.storeHooks !== undefined)?.storeHooks ?? noStore

  for (const source of features.flatMap(feature => feature.alertSources ?? [])) components.alerts.addSource(source)
  const { publicApp, internalApp } = buildHttpServers(components, features)

  const shutdown = new AbortController()
  components.samples.shutdownSignal = shutdown.signal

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
