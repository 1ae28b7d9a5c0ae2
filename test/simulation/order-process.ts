import { dirname, join } from 'node:path'
import { LineCursor, type OrderAnswer, type OrderQuestion, type SalesPart } from '@bazaar/contract'
import { DurableJSONFile } from '@bazaar/service'
import type { LogFeed } from '../../apps/order/src/log/log-feed.ts'
import type { LogFile } from '../../apps/order/src/log/log-file.ts'
import type { OpenLog } from '../../apps/order/src/log/replicated-log.ts'
import { OrderReader } from '../../apps/order/src/order-reader.ts'
import { RaftLog } from '../../apps/order/src/raft-log/raft-log.ts'
import { recover, type StateFile, type StoredState } from '../../apps/order/src/raft-log/recovery.ts'
import { buildReplica } from '../../apps/order/src/replica.ts'
import { HistoryReader } from '../../apps/order/src/shop/history-reader.ts'
import type { Ledger } from '../../apps/order/src/shop/ledger.ts'
import { readSales } from '../../apps/order/src/shop/sales-reader.ts'
import { type DiskHealth, SimulatedDisk } from './disk.ts'
import type { Life } from './life.ts'
import { PeerTransport } from './peer-transport.ts'
import type { PlantedBug } from './planted-bug.ts'
import type { World } from './world.ts'

export interface OrderProcessOptions {
  readonly world: World
  readonly life: Life
  readonly health: DiskHealth
  readonly bug: PlantedBug
  /** The process cannot go on. */
  readonly fatal: (error: Error) => void
}

export const dataFolder = '/data'

/** Files of an order replica. */
export const logPathOf = (name: string): string => join(dataFolder, name, 'log.jsonl')
export const ringPathOf = (name: string): string => join(dataFolder, name, 'log.ring')

/** Three or four orders: so few that the simulated logs go round it many times. */
const ringBytes = 512

/** A few lines each: so few that much is read from the file, and that memory is soon used for something else. */
const recentSizes = { linesMin: 4, roomBytes: 256 }

/** More keys than any run has. With the usual limits, each start of a replica would fill 2 MB with zeros. */
const keyLimits = { entriesMin: 4096, entriesMax: 1_000_000 }
export const statePathOf = (name: string): string => join(dataFolder, name, 'state.json')

/** Puts an order replica together as its `main` does, but over simulated ports, and starts it. */
export async function startOrderProcess(options: OrderProcessOptions): Promise<void> {
  const { world, life, health, bug, fatal } = options
  const { files, random, scheduler, witness, trace } = world
  const { name } = life
  const id = numberOf(name)
  const source = random.fork(`${name} at ${scheduler.now}`)
  const disk = new SimulatedDisk({ files, life, health, random: source.fork('disk') })
  const opened: Partial<Opened> = {}
  const leads = (): boolean => opened.log?.leadership.leading === true
  let folded = 0

  const openLog: OpenLog = async fold => {
    const { logFile, stateFile } = await recover({
      disk: bug.disk?.(disk.forLog, leads) ?? disk.forLog,
      logPath: logPathOf(name),
      ringPath: ringPathOf(name),
      ringBytes,
      recentSizes,
      stateAdapter: new DurableJSONFile<StoredState | null>(statePathOf(name), disk.forSmallFiles),
      replicas: world.replicas.length,
      fold: {
        apply: line => {
          witness.committed(name, ++folded, line.text)
          fold.apply(line)
        },
        reset: () => {
          folded = 0
          fold.reset()
        },
      },
      timestamp: () => String(scheduler.now),
      warn: message => trace.note(`${name}: ${message}`),
    })

    await bug.recovered?.({ logFile, stateFile })
    const transport = new PeerTransport({
      id,
      members: world.replicas.map(numberOf),
      nameOf: member => `order-${member}`,
      life,
      network: world.network,
      peers: world.peers,
      now: () => scheduler.now,
      trace: text => trace.message(text),
    })

    const log = new RaftLog({
      id,
      members: world.replicas.map(numberOf),
      nameOf: member => `order-${member}`,
      logFile,
      stateFile,
      transport: bug.transport?.(transport, id, world.replicas.length) ?? transport,
      clock: life.clock,
      random: source.fork('raft').next,
      fatal,
    })

    Object.assign(opened, { log, logFile, stateFile })
    return bug.log?.(log) ?? log
  }

  const seed = source.below(2 ** 32)
  const replica = await buildReplica({
    name,
    openLog,
    clock: life.clock,
    wallClock: () => world.wallClocks.now(name),
    mayRaiseFormat: () => true,
    zone: 'Europe/Berlin',
    seed,
    keyLimits,
    rssMiB: () => 0,
    Judges: bug.Judges,
  })

  const { ledger, sequencer, feed, status } = replica
  Object.assign(ledger, bug.ledger)
  bug.replica?.(replica)
  const { log, logFile, stateFile } = opened as Opened
  observe(log, name, world)

  const reader = bug.readLog === undefined ? replica.reader : new OrderReader(bug.readLog(log), ledger)
  const history = new (bug.HistoryReader ?? HistoryReader)(log, ledger)
  const service = {
    execute: sequencer.execute.bind(sequencer),
    ask: <Question extends OrderQuestion>(question: Question) =>
      reader.read(question) as Promise<OrderAnswer<Question>>,
    status,
    log: (after: number, sink: object) => feed.add(sink as Parameters<LogFeed['add']>[0], after),
  }

  world.orders.serve(life, service)
  world.logs.serve(life, service)
  world.probes.set(name, {
    leadership: () => log.leadership,
    voting: () => stateFile.state.voting,
    durable: () => {
      const { lastIndex, syncedBytes } = logFile
      return syncedBytes === logFile.offsetOf(lastIndex + 1) ? lastIndex : stateFile.state.commitIndex
    },
    lastIndex: () => logFile.lastIndex,
    appliedIndex: () => log.appliedIndex,
    syncedBytesNoted: () => (stateFile.saved ? stateFile.state.syncedBytes : 0),
    products: () => ledger.products(),
    held: () => ledger.units.held,
    sales: () => salesOf(log, ledger),
    historyOf: product => history.read(product, Number.POSITIVE_INFINITY)?.changes ?? [],
  })

  life.onEnd(() => world.probes.delete(name))
  await log.start()
  trace.note(`${name} runs with ${logFile.lastIndex} entries${stateFile.state.voting ? '' : ', without a vote'}`)
}

/** All that the log tells of money, part by part. */
function salesOf(log: RaftLog, ledger: Ledger): SalesPart[] {
  const parts: SalesPart[] = []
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
function observe(log: RaftLog, name: string, { witness, trace }: World): void {
  const { onCommitted, onLeadership } = log
  log.onCommitted = lines => {
    const heard = new LineCursor(lines.bytes)
    const texts: string[] = []
    while (heard.next()) texts.push(heard.text)
    const before = log.appliedIndex - texts.length
    for (const [place, text] of texts.entries()) witness.committed(name, before + place + 1, text)
    onCommitted(lines)
  }

  log.onLeadership = leadership => {
    const { leading, leader, term } = leadership
    if (leading) witness.leads(name, term)
    if (leading) trace.note(`${name} leads in term ${term}`)
    else trace.message(`${name} follows ${leader} in term ${term}`)

    onLeadership(leadership)
  }
}

export function numberOf(name: string): number {
  return Number(name.split('-')[1])
}

export function folderOf(name: string): string {
  return dirname(logPathOf(name))
}
