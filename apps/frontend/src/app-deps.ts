import type { CoalescedCall, frontendSettings, SettingValues } from '@bazaar/contract'
import type { KeyPairFiles } from '@bazaar/data-directory'
import type { RequestDurationMetrics } from '@bazaar/service'
import type { AccessControl } from './auth/access-control.ts'
import type { ClusterMonitor } from './cluster/monitor.ts'
import type { EventBroadcaster } from './events/broadcaster.ts'
import type { OrderEventReader } from './events/order-event-reader.ts'
import type { IdempotencyKeyWrapper } from './http/idempotency-key.ts'
import type { CommandSender } from './orders/command-sender.ts'
import type { OrderQueries } from './orders/queries.ts'
import type { ProductCache } from './products/cache.ts'
import type { StoreServices } from './store/services.ts'
import type { WebhookDispatcher } from './webhooks/dispatcher.ts'

export interface FrontendSettings {
  name: string
  access: AccessControl
  dataDirectory: string
  priceDecimals: number
  /** The currency's code (ISO 4217), or '' if the shop has set none. */
  currency: string
  /** The socket of the supervisor, through which the web UI kills processes; null if the web UI may not kill any. */
  supervisorSocket: string | null
  /** Returns the URL that students open on their phones in a classroom demo; null in other shops. */
  getClassroomUrl: (() => string) | null
  /** The number of this machine, if the shop runs on several. Machine 2 runs `order-2`, `catalog-2` and so on. */
  nodeNumber?: number | undefined
  http: Partial<HttpSettings>
}

/** The owner's settings for requests, such as the rate limit. A setting that is missing is off. */
interface HttpSettings extends SettingValues<typeof frontendSettings> {
  keyPair: KeyPairFiles | null
}

export interface AppDeps extends FrontendSettings {
  /** The online store where customers order and pay; null in a classroom demo and in some tests. */
  services: StoreServices | null
  cache: ProductCache
  commands: CommandSender
  queries: OrderQueries
  cluster: ClusterMonitor
  events: EventBroadcaster
  orderEvents: OrderEventReader
  webhooks: WebhookDispatcher
  metrics: CoalescedCall<string>
  requestDurations: RequestDurationMetrics
  withIdempotencyKey: IdempotencyKeyWrapper
}
