import { dirname, join } from 'node:path'
import {
  type Command,
  LineCursor,
  type OrderQuery,
  type OrderQueryResult,
  type SalesReportPage,
} from '@bazaar/contract'
import { DurableJSONFile } from '@bazaar/service'
import { readSales } from '../../apps/order/src/domain/queries/sales-reader.ts'
import { StockHistoryReader } from '../../apps/order/src/domain/queries/stock-history-reader.ts'
import type { Ledger } from '../../apps/order/src/domain/state/ledger.ts'
import type { LogFeed } from '../../apps/order/src/log/log-feed.ts'
import type { LogFile } from '../../apps/order/src/log/log-file.ts'
import type { LogOpener } from '../../apps/order/src/log/replicated-log.ts'
import { OrderReader } from '../../apps/order/src/order-reader.ts'
import { RaftLog } from '../../apps/order/src/raft-log/raft-log.ts'
import { recoverReplica, type StateFile, type StoredReplicaState } from '../../apps/order/src/raft-log/recovery.ts'
import { buildReplica } from '../../apps/order/src/replica.ts'
import { runToEnd } from '../../apps/order/test/fixtures/run-to-end.ts'
import { type DiskHealth, SimulatedDisk } from './disk.ts'
import type { InjectedBug } from './injected-bug.ts'
import { PeerTransport } from './peer-transport.ts'
import type { ProcessInstance } from './process-instance.ts'
import { startReplicaRecords } from './replica-records.ts'
import type { World } from './world.ts'

export interface OrderProcessOptions {
  readonly world: World
  readonly instance: ProcessInstance
  readonly diskHealth: DiskHealth
  readonly bug: InjectedBug
  readonly hasRecords?: boolean
  /** Called when the process can't continue. */
  readonly onFatalError: (error: Error) => void
}

export const dataDirectory = '/data'

export const getLogPath = (name: string): string => join(dataDirectory, name, 'log.jsonl')
export const getRingBufferPath = (name: string): string => join(dataDirectory, name, 'log.ring')
export const getStatePath = (name: string): string => join(dataDirectory, name, 'state.json')

/** The ring buffer holds only three or four orders, so that it wraps around many times. */
const ringBytes = 512

/** The cache holds only a few lines, so that many reads go to the file and its memory is soon reused. */
const tailCacheSizes = { minLines: 4, initialBytes: 256 }

/** No run has this many keys. With the default limits, every replica start would zero 2 MB of memory. */
const keyLimits = { minEntries: 4096, maxEntries: 1_000_000 }

/** Assembles and starts an order replica as its `main` does, but with a simulated disk, network, and clock. */
export async function startOrderProcess(options: OrderProcessOptions): Promise<void> {
  const { world, instance, diskHealth, bug, onFatalError } = options
  const { files, random, scheduler, safetyMonitor, trace } = world
  const { name } = instance
  const id = parseReplicaId(name)
  const processRandom = random.fork(`${name} at ${scheduler.now}`)
  const disk = new SimulatedDisk({ files, instance, health: diskHealth, random: processRandom.fork('disk') })
  const internals: Partial<LogInternals> = {}
  const isLeader = (): boolean => internals.log?.leadership.isLeader === true
  let replayedCount = 0

  const openLog: LogOpener = async stateMachine => {
    const { logFile, stateFile } = await recoverReplica({
      disk: bug.disk?.(disk.logDisk, isLeader) ?? disk.logDisk,
      logPath: getLogPath(name),
      ringPath: getRingBufferPath(name),
      ringSizeBytes: ringBytes,
      tailCache: tailCacheSizes,
      stateAdapter: new DurableJSONFile<StoredReplicaState | null>(getStatePath(name), disk.documentDisk),
      replicaCount: world.replicas.length,
      stateMachine: {
        apply: line => {
          safetyMonitor.recordCommit(name, ++replayedCount, line.text)
          stateMachine.apply(line)
        },
        reset: () => {
          replayedCount = 0
          stateMachine.reset()
        },
      },
      getTimestamp: () => String(scheduler.now),
      warn: message => trace.log(`${name}: ${message}`),
    })

    await bug.afterRecovery?.({ logFile, stateFile })
    const transport = new PeerTransport({
      id,
      members: world.replicas.map(parseReplicaId),
      getMemberName: member => `order-${member}`,
      instance,
      network: world.network,
      peers: world.peers,
      now: () => scheduler.now,
      trace: text => trace.logMessage(text),
    })

    const log = new RaftLog({
      id,
      members: world.replicas.map(parseReplicaId),
      getMemberName: member => `order-${member}`,
      logFile,
      stateFile,
      transport: bug.transport?.(transport, id, world.replicas.length) ?? transport,
      clock: instance.clock,
      random: processRandom.fork('raft').next,
      onFatalError,
    })

    Object.assign(internals, { log, logFile, stateFile })
    return bug.log?.(log) ?? log
  }

  const seed = processRandom.nextInt(2 ** 32)
  const replica = await buildReplica({
    name,
    openLog,
    clock: instance.clock,
    wallClock: () => world.wallClocks.now(name),
    canUpgradeFormat: () => true,
    defaultTimeZone: 'Europe/Berlin',
    seed,
    keyLimits,
    getRssMiB: () => 0,
    onFatalError,
    onError: message => safetyMonitor.reportViolation(`${name}: ${message}`),
    processorClass: bug.CommandProcessor,
  })

  const { ledger, sequencer, feed, getConfirmedStatus: status } = replica
  Object.assign(ledger, bug.ledger)
  bug.replica?.(replica)
  const { log, logFile, stateFile } = internals as LogInternals
  monitorLog(log, name, world)

  const reader = bug.readLog === undefined ? replica.reader : new OrderReader(bug.readLog(log), ledger)
  const HistoryReader = bug.HistoryReader ?? StockHistoryReader
  const history = new HistoryReader(log, ledger)
  const service = {
    execute: (commands: readonly Command[], term?: number) => sequencer.execute(commands, undefined, term),
    query: <Query extends OrderQuery>(query: Query) => reader.read(query) as Promise<OrderQueryResult<Query>>,
    status,
    log: (after: number, sink: object, whileLeader?: boolean) =>
      feed.subscribe(sink as Parameters<LogFeed['subscribe']>[0], after, whileLeader),
  }

  if (options.hasRecords) {
    const bodyDisk = { files, instance, health: diskHealth, random: processRandom.fork('bodies') }
    await startReplicaRecords({ world, replica, directory: getProcessDirectory(name), disk: bodyDisk, bug })
  }

  world.orderRpc.serve(instance, service)
  world.logStreams.serve(instance, service)
  world.probes.set(name, {
    leadership: () => log.leadership,
    isVoting: () => stateFile.state.voting,
    durableIndex: () => {
      const { lastIndex, syncedBytes } = logFile
      return syncedBytes === logFile.getOffset(lastIndex + 1) ? lastIndex : stateFile.state.commitIndex
    },
    lastIndex: () => logFile.lastIndex,
    appliedIndex: () => log.appliedIndex,
    recordedSyncedBytes: () => (stateFile.isSaved ? stateFile.state.syncedBytes : 0),
    products: () => ledger.listActiveProducts(),
    reservedUnits: () => ledger.units.held,
    sales: () => readAllSales(log, ledger),
    getStockHistory: product => history.read(product, Number.POSITIVE_INFINITY)?.changes ?? [],
  })

  instance.onExit(() => world.probes.delete(name))
  await log.start()
  trace.log(`${name} started with ${logFile.lastIndex} entries${stateFile.state.voting ? '' : ', non-voting'}`)
}

/** Reads every page of the sales report, for all dates. */
function readAllSales(log: RaftLog, ledger: Ledger): SalesReportPage[] {
  const pages: SalesReportPage[] = []
  let after: string | null | undefined
  while (after !== null) {
    const query = { soldFrom: '1970-01-01', soldTo: '2100-01-01', ...(after !== undefined && { after }) }
    const page = runToEnd(readSales(log, ledger, 'UTC', query))
    pages.push(page)
    after = page.next
  }

  return pages
}

/** The log's internals, which the simulator inspects but the replica doesn't expose. */
interface LogInternals {
  readonly log: RaftLog
  readonly logFile: LogFile
  readonly stateFile: StateFile
}

/** Intercepts the log's callbacks to report commits and elections to the safety monitor. */
function monitorLog(log: RaftLog, name: string, { safetyMonitor, trace }: World): void {
  const { onCommitted, onLeadershipChange } = log
  log.onCommitted = lines => {
    const cursor = new LineCursor(lines.bytes)
    const texts: string[] = []
    while (cursor.next()) texts.push(cursor.text)

    const previousIndex = log.appliedIndex - texts.length
    for (const [offset, text] of texts.entries()) safetyMonitor.recordCommit(name, previousIndex + offset + 1, text)
    onCommitted(lines)
  }

  log.onLeadershipChange = leadership => {
    const { isLeader, leader, term } = leadership
    if (isLeader) {
      safetyMonitor.recordLeader(name, term)
      trace.log(`${name} leads in term ${term}`)
    } else {
      trace.logMessage(`${name} follows ${leader} in term ${term}`)
    }

    onLeadershipChange(leadership)
  }
}

export function parseReplicaId(name: string): number {
  return Number(name.split('-')[1])
}

export function getProcessDirectory(name: string): string {
  return dirname(getLogPath(name))
}
