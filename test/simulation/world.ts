import type {
  CatalogChange,
  Command,
  CommandResult,
  OrderQuery,
  OrderQueryResult,
  OrderStatus,
  Product,
  ProductChange,
  ReadResult,
  SalesReportPage,
} from '@bazaar/contract'
import type { ShopOutcome } from '@bazaar/lab'
import type { Leadership } from '../../apps/order/src/log/replicated-log.ts'
import { SimulatedFileSystem } from './file-system.ts'
import { type NetworkQuality, SimulatedNetwork } from './network.ts'
import type { PeerTransport } from './peer-transport.ts'
import type { Random } from './random.ts'
import { SimulatedRpc } from './rpc.ts'
import { SafetyMonitor } from './safety-monitor.ts'
import type { Scheduler } from './scheduler.ts'
import { SimulatedStreams, type Sink } from './streams.ts'
import type { Trace } from './trace.ts'
import { WallClocks } from './wall-clocks.ts'

/** What an order replica answers to other processes. */
interface OrderService {
  execute(commands: readonly Command[]): Promise<CommandResult[]>
  ask<Question extends OrderQuery>(question: Question): Promise<OrderQueryResult<Question>>
  status(): OrderStatus
  log(after: number, sink: Sink): void
}

/** Some products, behind the one that is named. */
export interface ProductPageQuery {
  readonly index: number
  readonly after?: string | undefined
  readonly limit: number
}

export type ProductPage = ReadResult<Product[]> & { next: string | null }

/** What a catalog answers. */
interface CatalogService {
  product(name: string, index: number): Promise<ReadResult<Product | null>>
  list(index: number): Promise<ReadResult<string>>
  page(page: ProductPageQuery): Promise<ProductPage>
  changedSince(index: number): ReadResult<CatalogChange[]>
  changes(sink: Sink): void
}

/** An answer to a command: the log index, and the order if it is about one. */
type Accepted = Extract<ShopOutcome, { order: unknown } | { done: true }>

/** An answer to a question about orders: one, or a page of the list. */
type Answered = Extract<ShopOutcome, { order: unknown } | { orders: unknown }>

/** What a front-end answers to the shop's customers. */
interface FrontendService {
  submit(command: Command): Promise<Accepted>
  ask(question: OrderQuery): Promise<Answered>
  product(name: string): Promise<Product | null>
  products(): Promise<Product[]>
  page(after: string | undefined, limit: number): Promise<{ data: Product[]; next: string | null }>
}

/** A look into a running replica, for faults and checks; not for other processes. */
interface ReplicaProbe {
  leadership(): Leadership
  isVoting(): boolean
  /** Index up to which its log is on disk. */
  durableIndex(): number
  lastIndex(): number
  appliedIndex(): number
  /** Length of the log that its `state.json` notes as synced. */
  recordedSyncedBytes(): number
  /** The stock that its ledger knows. */
  products(): Product[]
  /** The units that it knows to be held. */
  reservedUnits(): number
  /** What it tells of the money of all days. */
  sales(): readonly SalesReportPage[]
  /** How a product's stock came about, the newest change first. */
  getStockHistory(name: string): readonly ProductChange[]
}

/** Everything around the processes. It outlives each of them. */
export interface World {
  readonly scheduler: Scheduler
  readonly random: Random
  readonly network: SimulatedNetwork
  readonly files: SimulatedFileSystem
  /** Of the replicas that run. */
  readonly probes: Map<string, ReplicaProbe>
  readonly peers: Map<number, PeerTransport>
  readonly orderRpc: SimulatedRpc<OrderService>
  readonly logStreams: SimulatedStreams<OrderService>
  readonly catalogRpc: SimulatedRpc<CatalogService>
  readonly changeStreams: SimulatedStreams<CatalogService>
  readonly frontendRpc: SimulatedRpc<FrontendService>
  readonly safetyMonitor: SafetyMonitor
  readonly wallClocks: WallClocks
  readonly trace: Trace
  /** Names of the order replicas and the catalogs. */
  readonly replicas: readonly string[]
  readonly catalogNames: readonly string[]
}

export interface WorldOptions {
  readonly scheduler: Scheduler
  readonly random: Random
  readonly quality: NetworkQuality
  readonly trace: Trace
  readonly replicas: number
  readonly catalogs: number
  /** What stands on the disks at the beginning. */
  readonly files?: SimulatedFileSystem
}

export function createWorld(options: WorldOptions): World {
  const { scheduler, random, quality, trace, replicas, catalogs, files = new SimulatedFileSystem() } = options
  const network = new SimulatedNetwork(quality, random.fork('network'))
  const now = (): number => scheduler.now
  const named = (kind: string, count: number): string[] => Array.from({ length: count }, (_, at) => `${kind}-${at + 1}`)

  return {
    scheduler,
    random,
    network,
    files,
    probes: new Map(),
    peers: new Map(),
    orderRpc: new SimulatedRpc(network),
    logStreams: new SimulatedStreams(network, now),
    catalogRpc: new SimulatedRpc(network),
    changeStreams: new SimulatedStreams(network, now),
    frontendRpc: new SimulatedRpc(network),
    safetyMonitor: new SafetyMonitor(),
    wallClocks: new WallClocks(now),
    trace,
    replicas: named('order', replicas),
    catalogNames: named('catalog', catalogs),
  }
}
