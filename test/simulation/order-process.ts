import { dirname, join } from 'node:path'
import { LineCursor, type OrderQuery, type OrderQueryResult, type SalesReportPage } from '@bazaar/contract'
import { DurableJSONFile } from '@bazaar/service'
import type { Ledger } from '../../apps/order/src/domain/ledger.ts'
import { readSales } from '../../apps/order/src/domain/sales-reader.ts'
import { StockHistoryReader } from '../../apps/order/src/domain/stock-history-reader.ts'
import type { LogFeed } from '../../apps/order/src/log/log-feed.ts'
import type { LogFile } from '../../apps/order/src/log/log-file.ts'
import type { LogOpener } from '../../apps/order/src/log/replicated-log.ts'
import { OrderReader } from '../../apps/order/src/order-reader.ts'
import { RaftLog } from '../../apps/order/src/raft-log/raft-log.ts'
import { recoverReplica, type StateFile, type StoredReplicaState } from '../../apps/order/src/raft-log/recovery.ts'
import { buildReplica } from '../../apps/order/src/replica.ts'
import { type DiskHealth, SimulatedDisk } from './disk.ts'
import type { InjectedBug } from './injected-bug.ts'
import { PeerTransport } from './peer-transport.ts'
import type { ProcessInstance } from './process-instance.ts'
import type { World } from './world.ts'

export interface OrderProcessOptions {
  readonly world: World
  readonly instance: ProcessInstance
  readonly diskHealth: DiskHealth
  readonly bug: InjectedBug
  /** The process cannot go on. */
  readonly onFatalError: (error: Error) => void
}

export const dataDirectory = '/data'

/** Files of an order replica. */
export const getLogPath = (name: string): string => join(dataDirectory, name, 'log.jsonl')
export const getRingBufferPath = (name: string): string => join(dataDirectory, name, 'log.ring')

/** Three or four orders: so few that the simulated logs go round it many times. */
const ringBytes = 512

/** A few lines each: so few that much is read from the file, and that memory is soon used for something else. */
const recentSizes = { minLines: 4, initialBytes: 256 }

/** More keys than any run has. With the usual limits, each start of a replica would fill 2 MB with zeros. */
const keyLimits = { minEntries: 4096, maxEntries: 1_000_000 }
export const getStatePath = (name: string): string => join(dataDirectory, name, 'state.json')

/** Puts an order replica together as its `main` does, but over simulated ports, and starts it. */
export async function startOrderProcess(options: OrderProcessOptions): Promise<void> {
  const { world, instance, diskHealth, bug, onFatalError } = options
  const { files, random, scheduler, safetyMonitor, trace } = world
  const { name } = instance
  const id = parseReplicaId(name)
  const source = random.fork(`${name} at ${scheduler.now}`)
  const disk = new SimulatedDisk({ files, instance, health: diskHealth, random: source.fork('disk') })
  const opened: Partial<Opened> = {}
  const leads = (): boolean => opened.log?.leadership.isLeader === true
  let folded = 0

  const openLog: LogOpener = async fold => {
    const { logFile, stateFile } = await recoverReplica({
      disk: bug.disk?.(disk.logDisk, leads) ?? disk.logDisk,
      logPath: getLogPath(name),
      ringPath: getRingBufferPath(name),
      ringSizeBytes: ringBytes,
      tailCache: recentSizes,
      stateAdapter: new DurableJSONFile<StoredReplicaState | null>(getStatePath(name), disk.documentDisk),
      replicaCount: world.replicas.length,
      stateMachine: {
        apply: line => {
          safetyMonitor.recordCommit(name, ++folded, line.text)
          fold.apply(line)
        },
        reset: () => {
          folded = 0
          fold.reset()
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
      random: source.fork('raft').next,
      onFatalError,
    })

    Object.assign(opened, { log, logFile, stateFile })
    return bug.log?.(log) ?? log
  }

  const seed = source.nextInt(2 ** 32)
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
    processorClass: bug.CommandProcessor,
  })

  const { ledger, sequencer, feed, getStatus: status } = replica
  Object.assign(ledger, bug.ledger)
  bug.replica?.(replica)
  const { log, logFile, stateFile } = opened as Opened
  observe(log, name, world)

  const reader = bug.readLog === undefined ? replica.reader : new OrderReader(bug.readLog(log), ledger)
  const history = new (bug.HistoryReader ?? StockHistoryReader)(log, ledger)
  const service = {
    execute: sequencer.execute.bind(sequencer),
    ask: <Question extends OrderQuery>(question: Question) =>
      reader.read(question) as Promise<OrderQueryResult<Question>>,
    status,
    log: (after: number, sink: object) => feed.subscribe(sink as Parameters<LogFeed['subscribe']>[0], after),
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
    sales: () => salesOf(log, ledger),
    getStockHistory: product => history.read(product, Number.POSITIVE_INFINITY)?.changes ?? [],
  })

  instance.onExit(() => world.probes.delete(name))
  await log.start()
  trace.log(`${name} runs with ${logFile.lastIndex} entries${stateFile.state.voting ? '' : ', without a vote'}`)
}

/** All that the log tells of money, part by part. */
function salesOf(log: RaftLog, ledger: Ledger): SalesReportPage[] {
  const parts: SalesReportPage[] = []
  for (let after: string | null | undefined; after !== null; after = parts.at(-1)?.next) {
    const question = { soldFrom: '1970-01-01', soldTo: '2100-01-01', ...(after !== undefined && { after }) }
    parts.push(readSales(log, ledger, 'UTC', question))
  }

  return parts
}

/** What the run looks at and the replica itself need not know. */
interface Opened {
  readonly log: RaftLog
  readonly logFile: LogFile
  readonly stateFile: StateFile
}

/** Listens between the log and whoever hears of it. */
function observe(log: RaftLog, name: string, { safetyMonitor, trace }: World): void {
  const { onCommitted, onLeadershipChange } = log
  log.onCommitted = lines => {
    const heard = new LineCursor(lines.bytes)
    const texts: string[] = []
    while (heard.next()) texts.push(heard.text)
    const before = log.appliedIndex - texts.length
    for (const [place, text] of texts.entries()) safetyMonitor.recordCommit(name, before + place + 1, text)
    onCommitted(lines)
  }

  log.onLeadershipChange = leadership => {
    const { isLeader, leader, term } = leadership
    if (isLeader) safetyMonitor.recordLeader(name, term)
    if (isLeader) trace.log(`${name} leads in term ${term}`)
    else trace.logMessage(`${name} follows ${leader} in term ${term}`)

    onLeadershipChange(leadership)
  }
}

export function parseReplicaId(name: string): number {
  return Number(name.split('-')[1])
}

export function getProcessDirectory(name: string): string {
  return dirname(getLogPath(name))
}
