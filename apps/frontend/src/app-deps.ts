import type { CoalescedCall, frontendSettings, SettingValues, SignInDigest } from '@bazaar/contract'
import type { KeyPairFiles } from '@bazaar/data-directory'
import type { RequestDurationMetrics } from '@bazaar/service'
import type { AlertCenter } from './alerts/alert-center.ts'
import type { ProxyWatch } from './alerts/proxy-watch.ts'
import type { ShopWatch } from './alerts/shop-watch.ts'
import type { AccessControl } from './auth/access-control.ts'
import type { BackupSystem } from './backups/backup-system.ts'
import type { BuyerDirectory } from './buyers/buyer-directory.ts'
import type { OrderSearch } from './buyers/order-search.ts'
import type { ClusterMonitor } from './cluster/monitor.ts'
import type { EventBroadcaster } from './events/broadcaster.ts'
import type { OrderEventReader } from './events/order-event-reader.ts'
import type { IdempotencyKeyWrapper } from './http/idempotency-key.ts'
import type { PublicUrl } from './http/public-url.ts'
import type { CommandSender } from './orders/command-sender.ts'
import type { OrderQueries } from './orders/queries.ts'
import type { ProductCache } from './products/cache.ts'
import type { SharedState } from './records/shared-state.ts'
import type { StoreServices } from './store/services.ts'
import type { WebhookDispatcher } from './webhooks/dispatcher.ts'

export interface FrontendSettings {
  name: string
  access: AccessControl
  dataDirectory: string
  /** The supervisor's socket, which lets the admin kill processes. Null if that isn't allowed. */
  supervisorSocket: string | null
  /** Returns the URL that students open on their phones in a classroom demo; null in other shops. */
  getClassroomUrl: (() => string) | null
  /** This node's number in a multi-node cluster. Node 2 runs `order-2`, `catalog-2`, and so on. */
  nodeNumber?: number | undefined
  /** The one-time link that a deployment has given to the owner, if any. */
  signInDigest?: SignInDigest | null
  http: Partial<HttpSettings>
}

/** The owner's HTTP settings, such as the rate limit. A missing setting turns the feature off. */
interface HttpSettings extends SettingValues<typeof frontendSettings> {
  keyPair: KeyPairFiles | null
}

export interface AppDeps extends FrontendSettings {
  /** The online store, where customers order and pay. Null in a classroom demo and in some tests. */
  onlineStore: StoreServices | null
  shared: SharedState
  alerts: AlertCenter
  shopWatch: ShopWatch
  backups: BackupSystem
  proxyWatch: ProxyWatch
  publicUrl: PublicUrl
  /** The ISO 4217 currency code, or '' if the shop hasn't set one. Opening the online store can set it at any time. */
  getCurrency: () => string
  getPriceDecimals: () => number
  cache: ProductCache
  commands: CommandSender
  queries: OrderQueries
  buyers: BuyerDirectory
  orderSearch: OrderSearch
  cluster: ClusterMonitor
  events: EventBroadcaster
  orderEvents: OrderEventReader
  webhooks: WebhookDispatcher
  metrics: CoalescedCall<string>
  requestDurations: RequestDurationMetrics
  withIdempotencyKey: IdempotencyKeyWrapper
}
