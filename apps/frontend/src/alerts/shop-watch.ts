import { existsSync } from 'node:fs'
import { type AddressInfo, BlockList, isIP } from 'node:net'
import type { ClusterStatus, ReplicaClients } from '@bazaar/client'
import { type Alert, type Clock, type Product, rethrowUnexpected, sampleProducts, sleep } from '@bazaar/contract'
import { localFilePath, readLocalWebhooks } from '@bazaar/data-directory'
import type { AccessControl } from '../auth/access-control.ts'
import { type ClusterMonitor, clusterStatusTimeoutMs } from '../cluster/monitor.ts'
import type { ProductCache } from '../products/cache.ts'
import type { SharedState } from '../records/shared-state.ts'
import type { StoreServices } from '../store/services.ts'
import type { AlertCenter } from './alert-center.ts'
import { BackupTracker, getBackupAlerts } from './backup-tracker.ts'
import { DiskAlerts, type ObservedDisk } from './disk-alerts.ts'
import { Onsets } from './onsets.ts'
import { ReplicaAlerts } from './replica-alerts.ts'
import { StripeCheckSchedule } from './stripe-check.ts'
import { getWebhookAlerts } from './webhook-alerts.ts'

/** How often the alerts are updated while nobody asks for them. The metric is at most this old. */
const watchIntervalMs = 5000

/** How long a visitor's list waits for the records after a start, or for a test of the Stripe API key. */
const preparationTimeoutMs = 700

const pausedMessage =
  'This shop was restored or copied, so checkout, refunds, email, webhooks and backups are paused. If it is the real one, confirm it in the admin, or send PUT /store {"oldIsGone":true}.'

const lockedMessage =
  "The store is closed, because its Stripe API key was saved with a different owner's token. Enter the key again in Settings."

const openOrderingMessage =
  'Anyone on the network can order your products without paying. Restart the shop with --orders token, or open an online store.'

const sampleNames = new Set(sampleProducts.map(({ name }) => name))

const loopbackAddresses = new BlockList()
loopbackAddresses.addSubnet('127.0.0.0', 8)
loopbackAddresses.addAddress('::1', 'ipv6')

export interface ShopWatchDeps {
  readonly alerts: AlertCenter
  readonly access: Pick<AccessControl, 'ordersRequireToken'>
  readonly shared: SharedState
  readonly cluster: ClusterMonitor
  readonly cache: Pick<ProductCache, 'isOpen' | 'getListJson'>
  readonly onlineStore: StoreServices | null
  readonly dataDirectory: string
  readonly nodeNumber?: number | undefined
  readonly http: { readonly host?: string; readonly trustProxy?: readonly string[]; readonly publicUrl?: string }
  readonly getClassroomUrl: (() => string) | null
  readonly replicas: ReplicaClients<'disk'>
  readonly clock: Clock
  /** What the public server listens on. Null until it does. */
  readonly getListenAddress: () => AddressInfo | string | null
}

/** Feeds the alert list with the state of the shop and its servers. */
export class ShopWatch {
  readonly backups: BackupTracker
  readonly #deps: ShopWatchDeps
  readonly #replicaAlerts = new ReplicaAlerts()
  readonly #diskAlerts = new DiskAlerts()
  readonly #stripeChecks = new StripeCheckSchedule()
  readonly #onsets = { paused: new Onsets(), locked: new Onsets(), open: new Onsets(), worthKeeping: new Onsets() }
  /** A replica that doesn't respond keeps its last measurement. */
  readonly #disks = new Map<string | undefined, ObservedDisk>()
  #hasOrders = false
  #hasOwnProducts = false

  constructor(deps: ShopWatchDeps) {
    const { alerts, shared, dataDirectory, onlineStore } = deps
    this.#deps = deps
    this.backups = new BackupTracker({ records: shared.records, dataDirectory })

    alerts.addSource(() => this.#listPauses())
    alerts.addSource(() => (onlineStore?.store.exists ? onlineStore.payments.accountAlerts : []))
    alerts.addSource(() => (onlineStore?.store.exists ? onlineStore.payments.listOrderAlerts() : []))
    alerts.addSource(async () => getWebhookAlerts((await readLocalWebhooks(dataDirectory)).webhooks, Date.now()))

    // In a classroom demo, students kill replicas on purpose, and nothing is real.
    if (deps.getClassroomUrl !== null) return
    alerts.addSource(() => this.#listServerProblems())
    alerts.addSource(() => this.#listOpenOrdering())
  }

  /** Keeps the alerts current until `signal` aborts, so that an outage is timed from its start. */
  async run(signal: AbortSignal): Promise<void> {
    const { alerts, clock } = this.#deps
    const repeat = async (task: () => Promise<unknown>) => {
      for (await sleep(clock, watchIntervalMs, signal); !signal.aborted; await sleep(clock, watchIntervalMs, signal)) {
        await task()
      }
    }

    await Promise.all([
      repeat(() => alerts.list()),
      repeat(() => this.backups.share(Date.now()).catch(rethrowUnexpected)),
    ])
  }

  /** Lists the alerts for someone who has come to look. That is the moment to notice a revoked Stripe API key. */
  async listForVisitor({ canSeeStripe }: { canSeeStripe: boolean }): Promise<Alert[]> {
    const { alerts, shared, onlineStore } = this.#deps

    if (!shared.isLoaded) {
      await shared.waitUntilLoaded(preparationTimeoutMs).catch(rethrowUnexpected)
    } else if (canSeeStripe && onlineStore?.store.exists && this.#stripeChecks.observeRequest(Date.now())) {
      await onlineStore.payments.checkConnection(preparationTimeoutMs)
    }

    return alerts.list()
  }

  #listPauses(): Alert[] {
    const { shared, onlineStore } = this.#deps
    const pausedSince = track(this.#onsets.paused, shared.pause.isPaused)
    const lockedSince = track(this.#onsets.locked, onlineStore?.store.snapshot.isLocked === true)
    const alerts: Alert[] = []

    if (pausedSince !== null) alerts.push({ kind: 'paused', since: pausedSince, message: pausedMessage })
    if (lockedSince !== null) {
      alerts.push({ kind: 'stripe-unreachable', since: lockedSince, cause: 'key-locked', message: lockedMessage })
    }

    return alerts
  }

  async #listServerProblems(): Promise<Alert[]> {
    const { cluster } = this.#deps
    const [status, readinessError] = await Promise.all([cluster.status(), cluster.getReadinessError()])
    await this.#measureDisks(status)

    const now = Date.now()
    return [
      ...this.#replicaAlerts.observe(status, readinessError, now),
      ...this.#diskAlerts.observe([...this.#disks.values()], now),
      ...(await this.#listMissingBackup(status, now)),
    ]
  }

  async #measureDisks({ replicas: statuses }: ClusterStatus): Promise<void> {
    const { replicas, nodeNumber } = this.#deps
    const running = statuses.filter(replica => replica.role !== 'down')

    // On one server, all replicas share a disk.
    const isShared = nodeNumber === undefined
    const measurements = (isShared ? running.slice(0, 1) : running).map(async ({ name, diskFull }) => {
      const disk = await replicas.get(name)?.disk({ timeoutMs: clusterStatusTimeoutMs }).catch(rethrowUnexpected)
      if (disk === undefined) return

      const replica = isShared ? undefined : name
      const isFull = isShared ? running.some(other => other.diskFull) : diskFull
      this.#disks.set(replica, { ...disk, replica, isFull })
      if (!isShared) this.backups.observeReplica(name, disk.lastBackupAt)
    })

    await Promise.all(measurements)
  }

  async #listMissingBackup({ replicas }: ClusterStatus, now: number): Promise<Alert[]> {
    const { shared, onlineStore } = this.#deps
    this.#hasOrders ||= replicas.some(replica => replica.role !== 'down' && replica.orders > 0)

    // Until the records are loaded, this server doesn't know of another's backup.
    const isRealShop = this.#hasOwnProducts || onlineStore?.store.exists === true
    const since = track(this.#onsets.worthKeeping, shared.isLoaded && isRealShop && this.#hasOrders)
    if (since === null) return []

    return getBackupAlerts(await this.backups.getLastBackupTime(now), Date.parse(since), now)
  }

  async #listOpenOrdering(): Promise<Alert[]> {
    this.#hasOwnProducts = (await this.#findOwnProducts()) ?? this.#hasOwnProducts

    const isOpen = this.#hasOwnProducts && !this.#deps.access.ordersRequireToken && this.#isOnNetwork()
    const since = track(this.#onsets.open, isOpen)
    return since === null ? [] : [{ kind: 'open-ordering', since, message: openOrderingMessage }]
  }

  /** Whether the shop sells anything but the samples. Undefined while no catalog can tell. */
  async #findOwnProducts(): Promise<boolean | undefined> {
    const { cluster, cache, dataDirectory } = this.#deps
    const { catalogs } = await cluster.status()
    const catalog = catalogs.filter(status => status.role === 'catalog').find(({ ready }) => ready)
    if (catalog === undefined) return undefined

    // The count spares a large shop from reading all of its products.
    if (catalog.products === 0) return false
    if (catalog.products > sampleNames.size || existsSync(localFilePath(dataDirectory, 'seedProducts'))) return true
    if (!cache.isOpen) return undefined

    const json = await cache.getListJson().catch(rethrowUnexpected)
    const products: Product[] | undefined = json && JSON.parse(json.toString()).data
    return products?.some(({ name }) => !sampleNames.has(name))
  }

  #isOnNetwork(): boolean {
    const { http, getListenAddress } = this.#deps
    if (http.trustProxy?.length) return true
    if (http.publicUrl && !isLoopbackHost(new URL(http.publicUrl).hostname.replace(/^\[|\]$/g, ''))) return true

    // Only a proxy would connect to a Unix socket.
    const listening = getListenAddress()
    if (typeof listening === 'string') return true

    return !isLoopbackHost(listening?.address ?? http.host ?? 'localhost')
  }
}

function isLoopbackHost(host: string): boolean {
  return host === 'localhost' || loopbackAddresses.check(host, isIP(host) === 6 ? 'ipv6' : 'ipv4')
}

/** Returns since when a condition has held, in ISO 8601, or null if it doesn't. */
function track(onsets: Onsets, isTrue: boolean): string | null {
  const [since] = onsets.observe(isTrue ? ['condition'] : [], Date.now()).values()
  return since === undefined ? null : new Date(since).toISOString()
}
