import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import {
  frontendSettings,
  getDefaultValues,
  type SeedProduct,
  type SettingValues,
  shopSettings,
  toEnvVars,
} from '@bazaar/contract'
import { controlSocketName, seedProductsPath } from './data-directory.ts'

/** The settings of a shop: the options of `bazaar up`, and some settings that have no option. */
export interface ClusterSettings extends Omit<SettingValues<typeof shopSettings>, 'products'> {
  /** The products that the owner has listed in a file, or null for the twelve example products. */
  products: readonly SeedProduct[] | null
  /** Whether the shop's web page lets the owner kill, pause and start processes. */
  isDemo: boolean
  /** True for a classroom demo, in which pupils may kill replicas from their phones. */
  isClassroom: boolean
  /** The token that the owner has chosen. If it is empty, the shop uses the token in the data folder. */
  adminToken: string
}

export const defaultSettings: ClusterSettings = {
  ...getDefaultValues(shopSettings),
  products: null,
  isDemo: false,
  isClassroom: false,
  adminToken: '',
}

/** How to start one process of the shop. Its working directory is the data folder. */
export interface ProcessSpec {
  /** A name such as `order-1`. The socket, the log file and the folder of the process have the same name. */
  name: string
  entry: string
  env: Record<string, string>
  /** The descriptors of open sockets that the process inherits. In the new process, their numbers are 3, 4 and so on. */
  descriptors?: readonly number[]
}

/**
 * V8's heap limits in MiB. Low limits make V8 collect garbage earlier, which saves up to 80 MB per process. 192 MiB is enough for
 * any number of orders, because orders are stored outside the heap.
 */
const nodeOptions = (service: ServiceName): string =>
  `--max-semi-space-size=${service === 'frontend' ? 16 : 2} --max-old-space-size=192`

export type ServiceName = 'order' | 'catalog' | 'frontend'

/** The processes to start: replicas first, the front-end last. With `machine`, only the processes of that machine. */
export function buildTopology(settings: ClusterSettings, data: string, machine?: number): ProcessSpec[] {
  const spec = (name: string): ProcessSpec => {
    const service = getServiceName(name)
    const common = {
      BAZAAR_NAME: name,
      BAZAAR_DATA: data,
      BAZAAR_REPLICAS: String(settings.replicas),
      NODE_OPTIONS: nodeOptions(service),
      // Makes all threads share one pool of memory. With a pool for each thread, a replica would take 10 MB more.
      MALLOC_ARENA_MAX: '1',
      ...(machine !== undefined && { BAZAAR_ON_MACHINES: '1' }),
    }

    const entry = fileURLToPath(new URL(`../../../apps/${service}/dist/bundle.js`, import.meta.url))
    return { name, entry, env: { ...common, ...envOf[service] } }
  }

  const catalogEnv: Record<string, string> = { BAZAAR_STOCK: String(settings.stock) }
  if (settings.restock !== null) catalogEnv.BAZAAR_RESTOCK_MS = String(settings.restock)
  if (settings.products !== null) catalogEnv.BAZAAR_PRODUCTS = seedProductsPath(data)
  const frontendEnv: Record<string, string> = {
    ...toEnvVars(frontendSettings, settings),
    BAZAAR_OWN_PRODUCTS: existsSync(seedProductsPath(data)) ? '1' : '0',
    BAZAAR_CLASS: settings.isClassroom ? '1' : '0',
    ADMIN_TOKEN: settings.adminToken,
  }

  if (settings.isDemo || settings.isClassroom) frontendEnv.BAZAAR_SUPERVISOR = controlSocketName
  const envOf = {
    order: { BAZAAR_DATABASE: settings.database, BAZAAR_TIME_ZONE: settings.timeZone },
    catalog: catalogEnv,
    frontend: frontendEnv,
  }
  if (machine !== undefined) return getNodeProcessNames(machine).map(spec)

  return [
    ...getProcessNames('order', settings.replicas),
    ...getProcessNames('catalog', settings.catalogs),
    'frontend-1',
  ].map(spec)
}

export function getServiceName(name: string): ServiceName {
  const service = /^(order|catalog|frontend)-\d+$/.exec(name)?.[1]
  if (service === undefined) throw new Error(`not the name of a process: ${JSON.stringify(name)}`)
  return service as ServiceName
}

export function getProcessNames(service: ServiceName, count: number): string[] {
  return Array.from({ length: count }, (_, at) => `${service}-${at + 1}`)
}

export function getNodeProcessNames(machine: number): string[] {
  return ['order', 'catalog', 'frontend'].map(service => `${service}-${machine}`)
}
