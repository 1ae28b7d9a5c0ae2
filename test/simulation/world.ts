import type {
  CatalogChange,
  Command,
  CommandResult,
  OrderQuery,
  OrderQueryResult,
  Product,
  ProductChange,
  ProductPageOptions,
  ReadResult,
  RecordWrite,
  ReplicaStatus,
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

/** The API that an order replica offers to other processes. */
interface OrderService {
  execute(commands: readonly Command[], term?: number): Promise<CommandResult[]>
  query<Query extends OrderQuery>(query: Query): Promise<OrderQueryResult<Query>>
  status(confirm?: boolean): Promise<ReplicaStatus>
  log(after: number, sink: Sink, whileLeader?: boolean): void
}

/** The API for an order replica's records. Responses are JSON, so bodies travel as text or in hexadecimal. */
interface RecordService {
  write(key: string, writes: readonly RecordWrite[]): Promise<number>
  readBody(path: string): Promise<{ version: number; text: string } | null>
  putBody(id: string, hex: string): Promise<void>
  getBody(id: string): Promise<string | null>
}

export type ProductPage = ReadResult<Product[]> & { next: string | null }

/** The API of a catalog. */
interface CatalogService {
  product(name: string, index: number, forStaff: boolean): Promise<ReadResult<Product | null>>
  list(index: number): Promise<ReadResult<string>>
  page(page: ProductPageOptions): Promise<ProductPage>
  changedSince(index: number): ReadResult<CatalogChange[]>
  changes(sink: Sink): void
}

/** The response to a command: the log index, and the order if the command concerns one. */
type CommandResponse = Extract<ShopOutcome, { order: unknown } | { done: true }>

/** The response to an order query: one order, or a page of orders. */
type QueryResponse = Extract<ShopOutcome, { order: unknown } | { orders: unknown }>

/** The API that a frontend offers to customers. */
interface FrontendService {
  submit(command: Command): Promise<CommandResponse>
  query(query: OrderQuery): Promise<QueryResponse>
  product(name: string, forStaff: boolean): Promise<Product | null>
  products(): Promise<Product[]>
  page(after: string | undefined, limit: number): Promise<{ data: Product[]; next: string | null }>
}

/** Lets faults and checks inspect a running replica. Other processes must not use it. */
export interface ReplicaProbe {
  leadership(): Leadership
  isVoting(): boolean
  /** The index up to which the log is on disk. */
  durableIndex(): number
  lastIndex(): number
  appliedIndex(): number
  /** The log length that `state.json` records as synced. */
  recordedSyncedBytes(): number
  /** The active products in the ledger, with their stock. */
  products(): Product[]
  reservedUnits(): number
  /** The sales report for all dates. */
  sales(): readonly SalesReportPage[]
  /** A product's stock changes, newest first. */
  getStockHistory(name: string): readonly ProductChange[]
}

/** The environment in which the processes run. It outlives all of them. */
export interface World {
  readonly scheduler: Scheduler
  readonly random: Random
  readonly network: SimulatedNetwork
  readonly files: SimulatedFileSystem
  /** The probes of the running replicas, by name. */
  readonly probes: Map<string, ReplicaProbe>
  readonly peers: Map<number, PeerTransport>
  readonly orderRpc: SimulatedRpc<OrderService>
  readonly recordRpc: SimulatedRpc<RecordService>
  readonly logStreams: SimulatedStreams<OrderService>
  readonly catalogRpc: SimulatedRpc<CatalogService>
  readonly changeStreams: SimulatedStreams<CatalogService>
  readonly frontendRpc: SimulatedRpc<FrontendService>
  readonly safetyMonitor: SafetyMonitor
  readonly wallClocks: WallClocks
  readonly trace: Trace
  /** The names of the order replicas. */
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
  /** The initial contents of the disks. */
  readonly files?: SimulatedFileSystem
}

export function createWorld(options: WorldOptions): World {
  const { scheduler, random, quality, trace, replicas, catalogs, files = new SimulatedFileSystem() } = options
  const network = new SimulatedNetwork(quality, random.fork('network'), scheduler)
  const now = (): number => scheduler.now
  const createNames = (kind: string, count: number): string[] =>
    Array.from({ length: count }, (_, index) => `${kind}-${index + 1}`)

  return {
    scheduler,
    random,
    network,
    files,
    probes: new Map(),
    peers: new Map(),
    orderRpc: new SimulatedRpc(network),
    recordRpc: new SimulatedRpc(network),
    logStreams: new SimulatedStreams(network),
    catalogRpc: new SimulatedRpc(network),
    changeStreams: new SimulatedStreams(network),
    frontendRpc: new SimulatedRpc(network),
    safetyMonitor: new SafetyMonitor(),
    wallClocks: new WallClocks(now),
    trace,
    replicas: createNames('order', replicas),
    catalogNames: createNames('catalog', catalogs),
  }
}
