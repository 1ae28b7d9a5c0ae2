import type { frontendSettings, KeyPairFiles, SettingValues, SharedCall } from '@bazaar/contract'
import type { RequestDurations } from '@bazaar/service'
import type { Access } from './access.ts'
import type { ClusterOverview } from './cluster-overview.ts'
import type { Events } from './events.ts'
import type { HookSender } from './hooks/sender.ts'
import type { Cache } from './lookups/cache.ts'
import type { CommandSender } from './orders/command-sender.ts'
import type { UnderKey } from './orders/key.ts'
import type { OrderEvents } from './orders/order-events.ts'
import type { OrderQueries } from './orders/queries.ts'
import type { StoreServices } from './store/services.ts'

export interface FrontendSettings {
  name: string
  access: Access
  data: string
  priceDecimals: number
  /** The currency's code (ISO 4217), or '' if the shop has set none. */
  currency: string
  /** The socket of the supervisor, which can kill processes; null if the shop's page may not do this. */
  supervisorSocket: string | null
  /** Returns the address that the phones of a class open; null if the shop is not for a class. */
  phonesUrl: (() => string) | null
  /** Only in a shop on several machines: the number of this one. Its replica, catalog and front-end have this number. */
  machine?: number | undefined
  guard: Partial<GuardSettings>
}

/** The owner's settings for requests, such as the rate limit. A setting that is missing is off. */
interface GuardSettings extends SettingValues<typeof frontendSettings> {
  keyPair: KeyPairFiles | null
}

/** Everything that routes may need. */
export interface AppParts extends FrontendSettings {
  /** The store where customers order and pay; null in a class, and in tests that need no store. */
  services: StoreServices | null
  cache: Cache
  commands: CommandSender
  queries: OrderQueries
  cluster: ClusterOverview
  events: Events
  orderEvents: OrderEvents
  hooks: HookSender
  metrics: SharedCall<string>
  requests: RequestDurations
  underKey: UnderKey
}
