import type { CatalogClient, OrderClient } from '@bazaar/client'
import type { Clock, frontendSettings, SettingValues, SignInDigest } from '@bazaar/contract'
import type { KeyPairFiles } from '@bazaar/data-directory'
import type { AccessPolicy } from '../auth/access-control.ts'
import type { OrderLimits } from '../orders/command-sender.ts'
import type { CacheLimits } from '../products/cache.ts'
import type { CatalogLimits } from '../products/catalog-pool.ts'

/** What `main.ts` gives the core. */
export interface CoreSettings {
  name: string
  /** The clients for the order replicas and the catalogs, by process name. Neither map is empty. */
  replicas: ReadonlyMap<string, OrderClient>
  catalogs: ReadonlyMap<string, CatalogClient>
  /** The owner's token until `watchCredentials` has loaded the credentials. */
  ownerToken?: string
  accessPolicy?: AccessPolicy
  clock: Clock
  generateIdempotencyKey: () => string
  dataDirectory: string
  /** The `--currency` option, or '' if it wasn't given. */
  currency: string
  /** The supervisor's socket, which lets the admin kill processes. Null if that isn't allowed. */
  supervisorSocket: string | null
  /** This node's number in a multi-node cluster. Node 2 runs `order-2`, `catalog-2`, and so on. */
  nodeNumber?: number | undefined
  /** The one-time link that a deployment has given to the owner, if any. */
  signInDigest?: SignInDigest | null
  /** The owner's HTTP settings, such as the rate limit. A missing setting turns the feature off. */
  http: Partial<SettingValues<typeof frontendSettings> & { keyPair: KeyPairFiles | null }>
  cacheLimits?: Partial<CacheLimits>
  catalogLimits?: Partial<CatalogLimits>
  orderLimits?: Partial<OrderLimits>
}
