import type { Command, LogEntry, LoggedOrder, OrderChange } from '@bazaar/contract'
import type { Message } from '@bazaar/raft'
import { type PendingFetch, ProductCache } from '../../apps/frontend/src/products/cache.ts'
import type { Decision, LogFormatPolicy } from '../../apps/order/src/domain/batch.ts'
import { CommandProcessor, type InternalCommand } from '../../apps/order/src/domain/command-processor.ts'
import type { Ledger } from '../../apps/order/src/domain/ledger.ts'
import { StockHistoryReader } from '../../apps/order/src/domain/stock-history-reader.ts'
import type { StoredProduct } from '../../apps/order/src/domain/stock-table.ts'
import type { Disk, DiskFile } from '../../apps/order/src/log/disk.ts'
import type { ReplicatedLog } from '../../apps/order/src/log/replicated-log.ts'
import type { Transport } from '../../apps/order/src/raft-log/transport.ts'
import type { InjectedBug } from './injected-bug.ts'

/**
 * The mistakes that the simulator must find. None of them is in the product: each is put around or in place of a part.
 * Where a change makes a seed find its bug no more, the test says which seed does.
 */
export const injectedBugs: Readonly<Record<string, InjectedBug>> = {
  'no fsync': { seed: 52, disk: disk => withFiles(disk, file => ({ sync: async () => void file.size })) },
  'acknowledge before a majority': { seed: 6, transport: sentIsStored },
  'leader is simply the highest id, without a vote': { seed: 136, transport: selfElecting },
  'no key memory': {
    seed: 1,
    ledger: { findEntryByKey: () => null },
  },
  'a deposed leader still answers': { seed: 58, log: selfAssured, readLog: selfAssured },
  'a cache fill without lease': {
    seed: 75,
    cache: class extends ProductCache {
      /** Forgets the changes that were heard of while the product was on its way. */
      protected override canCache(name: string, fetch: PendingFetch, index: number): boolean {
        fetch.minCacheableIndex = fetch.minIndex
        return super.canCache(name, fetch, index)
      }
    },
  },
  'a miss answered without ReadIndex': { seed: 141, readLog: log => overriding(log, { readBarrier: async () => {} }) },
  'a follower acknowledges before its fsync': { seed: 6, disk: eagerFollowerSync },
  'truncation of a committed entry': { seed: 15, disk: cutOnOpen },
  'a start does not look into the ring': {
    seed: 23,
    disk: disk => withFiles(disk, (_, path) => (path.endsWith('.ring') ? { read: () => Buffer.alloc(0) } : {})),
  },
  'a request for a pre-vote counts as word of the leader': { seed: 8, transport: leaderEcho },
  'a wiped replica votes': {
    seed: 22,
    afterRecovery: async ({ logFile, stateFile }) => {
      if (logFile.lastIndex === 0) await stateFile.save({ voting: true })
    },
  },
  'the end of a hold overtakes its payment': {
    seed: 41,
    CommandProcessor: class extends CommandProcessor {
      /** Takes a paid order for what it was when its end was asked for. */
      protected override computeTransition(order: LoggedOrder, change: OrderChange | null) {
        const isOvertaken = change === null && order.state === 'placed'
        return super.computeTransition(isOvertaken ? { ...order, state: 'held' } : order, change)
      }
    },
  },
  'a late payment takes the stock twice': {
    seed: 3,
    CommandProcessor: class extends CommandProcessor {
      protected override computeTransition(order: LoggedOrder, change: OrderChange | null) {
        const step = super.computeTransition(order, change)
        if (order.state !== 'expired' || step === null) return step
        return { ...step, lines: step.lines.map(line => ({ ...line, stock: 2 * line.stock })) }
      }
    },
  },
  'half a basket': {
    seed: 2,
    CommandProcessor: class extends CommandProcessor {
      /** Leaves out what there is too little of. */
      override process(command: Command | InternalCommand) {
        const ruling = super.process(command)
        if (command.type !== 'order' || ruling.type !== 'refuse') return ruling
        const missing = ruling.error.details.short?.map(({ name }) => name) ?? []
        const lines = command.lines.filter(({ name }) => !missing.includes(name))

        return missing.length === 0 || lines.length === 0 ? ruling : super.process({ ...command, lines })
      }
    },
  },
  'a return is counted twice': {
    seed: 21,
    CommandProcessor: class extends CommandProcessor {
      /** Takes what has come back in all for what comes back now. */
      protected override computeTransition(order: LoggedOrder, change: OrderChange | null) {
        if (change?.lines?.[0]?.returned === undefined) return super.computeTransition(order, change)

        const back = new Map(order.lines.map(({ name, returned }) => [name, returned]))
        const lines = change.lines.map(({ name, returned = 0 }) => ({
          name,
          returned: returned + (back.get(name) ?? 0),
        }))

        return super.computeTransition(order, { ...change, lines })
      }
    },
  },
  'a conditional change is judged on old state': {
    seed: 72,
    CommandProcessor: class extends CommandProcessor {
      readonly #applied: Ledger

      constructor(ledger: Ledger, now: number, formats?: LogFormatPolicy) {
        super(ledger, now, formats)
        this.#applied = ledger
      }

      /** Looks at the order as it was before this batch. */
      protected override computeTransition(order: LoggedOrder, change: OrderChange | null) {
        const { ifState, ...asked } = change ?? {}
        const isMet = ifState !== undefined && this.#applied.record(order.number)?.state === ifState
        return super.computeTransition(order, isMet ? asked : change)
      }
    },
  },
  'a third ticket through two tabs': {
    seed: 35,
    /** Goes by what the customer had when somebody last looked. */
    replica({ ledger: { purchaseLimits } }) {
      const seen = new Map<string, number>()
      const unitsOf = purchaseLimits.getCustomerUnits.bind(purchaseLimits)
      purchaseLimits.getCustomerUnits = (name, customer) => {
        const before = seen.get(`${name} ${customer}`) ?? 0
        seen.set(`${name} ${customer}`, unitsOf(name, customer))
        return before
      }
    },
  },
  'a basket loses units while it changes': {
    seed: 21,
    CommandProcessor: class extends CommandProcessor {
      /** Forgets what is taken out of the basket whole. */
      protected override computeTransition(order: LoggedOrder, change: OrderChange | null) {
        const step = super.computeTransition(order, change)
        return step === null ? null : { ...step, lines: step.lines.filter(({ quantity }) => quantity > 0) }
      }
    },
  },
  'a history that misses an expiry': {
    seed: 1,
    HistoryReader: class extends StockHistoryReader {
      protected override toStockChange(entry: LogEntry, product: StoredProduct) {
        const told = super.toStockChange(entry, product)
        return told?.what === 'expired' ? null : told
      }
    },
  },
  'an answer shows what others did after it': {
    seed: 152,
    CommandProcessor: class extends CommandProcessor {
      readonly #applied: Ledger

      constructor(ledger: Ledger, now: number, formats?: LogFormatPolicy) {
        super(ledger, now, formats)
        this.#applied = ledger
      }

      /** Reads an order that is as asked for already once the whole batch is applied. */
      override process(command: Command | InternalCommand): Decision {
        const ruling = super.process(command)
        if (ruling.type !== 'confirm' || command.type !== 'change') return ruling

        const read = () => ({
          index: this.#applied.appliedIndex,
          record: this.#applied.record(command.number) as LoggedOrder,
        })

        return Object.defineProperty({ ...ruling }, 'result', { get: read })
      }
    },
  },
  'a request that changes nothing is forgotten': {
    seed: 2,
    CommandProcessor: class extends CommandProcessor {
      readonly #applied: Ledger

      constructor(ledger: Ledger, now: number, formats?: LogFormatPolicy) {
        super(ledger, now, formats)
        this.#applied = ledger
      }

      override process(command: Command | InternalCommand): Decision {
        const record = command.type === 'change' ? this.#applied.record(command.number) : null
        const isNew = 'key' in command && this.#applied.findEntryByKey(command.key) === null
        if (
          command.type !== 'change' ||
          record === null ||
          !isNew ||
          this.computeTransition(record, command.change) !== null
        ) {
          return super.process(command)
        }

        return { type: 'confirm', result: { index: this.#applied.appliedIndex, record } }
      }
    },
  },
  'a repeated message with other data is a second sale': {
    seed: 174,
    CommandProcessor: class extends CommandProcessor {
      /** Does not note that the order was paid before. */
      override process(command: Command | InternalCommand): Decision {
        const ruling = super.process(command)
        const isPayment = command.type === 'change' && command.change.state === 'placed'
        if (ruling.type !== 'accept' || !isPayment) return ruling
        return { ...ruling, payload: ruling.payload.replace(/,"paid":\d+/, '') }
      }
    },
  },
  'a refund falls with an older message': {
    seed: 67,
    CommandProcessor: class extends CommandProcessor {
      protected override computeTransition(order: LoggedOrder, change: OrderChange | null) {
        if (change?.refunded === undefined) return super.computeTransition(order, change)
        const { refunded: _, ...unsaid } = order
        return super.computeTransition(unsaid, change)
      }
    },
  },
  'a packed order stays on the shelf': {
    seed: 5,
    CommandProcessor: class extends CommandProcessor {
      override process(command: Command | InternalCommand): Decision {
        const ruling = super.process(command)
        if (ruling.type !== 'accept' || command.type !== 'change' || command.change.packed !== true) return ruling
        return { ...ruling, payload: ruling.payload.replace(/,"toPack":\[[^\]]*\]/, '') }
      }
    },
  },
  'the discount of other lines stays': {
    seed: 322,
    CommandProcessor: class extends CommandProcessor {
      protected override computeTransition(order: LoggedOrder, change: OrderChange | null) {
        const step = super.computeTransition(order, change)
        if (step === null || change?.lines === undefined || order.extras === undefined) return step
        return { ...step, extras: order.extras }
      }
    },
  },
  'half a payment': {
    seed: 3,
    CommandProcessor: class extends CommandProcessor {
      /** Forgets what was to change together with the payment. */
      protected override computeTransition(order: LoggedOrder, change: OrderChange | null) {
        if (change?.state !== 'placed') return super.computeTransition(order, change)
        const { lines: _, extras: __, ...rest } = change
        return super.computeTransition(order, rest)
      }
    },
  },
  'a new leader forgets the holds': {
    seed: 7,
    replica({ log, ledger }) {
      const { onLeadershipChange } = log
      log.onLeadershipChange = leadership => {
        if (leadership.isLeader) ledger.reservations.clear()
        onLeadershipChange(leadership)
      }
    },
  },
}

/** The object with some of its methods, or what it hears by them, replaced. */
function overriding<T extends object>(original: T, replaced: Partial<T>): T {
  return new Proxy(original, {
    get(target, name) {
      const own = Reflect.get(replaced, name)
      if (own !== undefined) return own
      const value = Reflect.get(target, name, target)
      return typeof value === 'function' ? value.bind(target) : value
    },
    set: (target, name, value) => Reflect.set(name in replaced ? replaced : target, name, value),
  })
}

function withFiles(disk: Disk, change: (file: DiskFile, path: string) => Partial<DiskFile>): Disk {
  return overriding(disk, {
    open: async path => {
      const file = await disk.open(path)
      return overriding(file, change(file, path))
    },
  })
}

/** Takes what was sent to a follower for stored there. */
function sentIsStored(transport: Transport): Transport {
  return overriding(transport, {
    send: (message, lines) => {
      transport.send(message, lines)
      if (message.type !== 'appendRequest' || message.count === 0) return
      const { from: to, to: from, term, prevIndex, count, round } = message
      const acceptance = { accepted: true, matchIndex: prevIndex + count, conflictIndex: 0, conflictTerm: 0, round }
      queueMicrotask(() => transport.onMessage({ type: 'appendResponse', from, to, term, ...acceptance }))
    },
  })
}

/** Once it has begun to lead, takes its word for it that it still does. */
function selfAssured(log: ReplicatedLog): ReplicatedLog {
  let confirmedTerm = 0
  return overriding(log, {
    readBarrier: async () => {
      const { isLeader, term } = log.leadership
      if (isLeader && term === confirmedTerm) return
      await log.readBarrier()
      confirmedTerm = term
    },
  })
}

/** Counts everybody's vote as given when the highest member asks for it. */
function selfElecting(transport: Transport, id: number, members: number): Transport {
  if (id !== members) return transport
  return overriding(transport, {
    send: (message, lines) => {
      transport.send(message, lines)
      if (message.type !== 'preVoteRequest' && message.type !== 'voteRequest') return
      const { term, to: from, lastIndex } = message
      const type = message.type === 'voteRequest' ? ('voteResponse' as const) : ('preVoteResponse' as const)
      queueMicrotask(() => transport.onMessage({ type, from, to: id, term, granted: true, lastIndex }))
    },
  })
}

/** Whoever is asked for a pre-vote has just heard its leader once more. */
function leaderEcho(transport: Transport): Transport {
  let heard: Message | null = null
  return overriding(transport, {
    set onMessage(hear: Transport['onMessage']) {
      transport.onMessage = message => {
        if (message.type === 'appendRequest') heard = { ...message, count: 0, entries: [] }
        if (message.type === 'preVoteRequest' && heard !== null) hear(heard)
        hear(message)
      }
    },
  })
}

function eagerFollowerSync(disk: Disk, leads: () => boolean): Disk {
  return withFiles(disk, file => ({
    sync: () => {
      const done = file.sync()
      if (leads()) return done
      done?.catch(() => {})
      return Promise.resolve()
    },
  }))
}

/** Recovery that takes the last line of any log for torn. */
function cutOnOpen(disk: Disk): Disk {
  return withFiles(disk, file => {
    const bytes = file.read(0, file.size)
    file.truncate(bytes.lastIndexOf('\n', bytes.length - 2) + 1)
    return {}
  })
}
