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
  /** The socket of the supervisor, through which the web UI kills processes; null if the web UI may not kill any. */
  supervisorSocket: string | null
  /** Returns the URL that students open on their phones in a classroom demo; null in other shops. */
  phonesUrl: (() => string) | null
  /** The number of this machine, if the shop runs on several. Machine 2 runs `order-2`, `catalog-2` and so on. */
  machine?: number | undefined
  guard: Partial<GuardSettings>
}

/** The owner's settings for requests, such as the rate limit. A setting that is missing is off. */
interface GuardSettings extends SettingValues<typeof frontendSettings> {
  keyPair: KeyPairFiles | null
}

export interface AppParts extends FrontendSettings {
  /** The online store where customers order and pay; null in a classroom demo and in some tests. */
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
