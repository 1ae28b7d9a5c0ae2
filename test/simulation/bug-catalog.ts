import type { Command, LogEntry, LoggedOrder } from '@bazaar/contract'
import type { Message } from '@bazaar/raft'
import { type PendingFetch, ProductCache } from '../../apps/frontend/src/products/cache.ts'
import {
  Batch,
  type Decision,
  type LogFormatPolicy,
  noUpgradePolicy,
} from '../../apps/order/src/domain/commands/batch.ts'
import { CommandProcessor, type InternalCommand } from '../../apps/order/src/domain/commands/command-processor.ts'
import { changeOrder, type OrderRules, orderRules } from '../../apps/order/src/domain/commands/order-rules.ts'
import { expireOrder } from '../../apps/order/src/domain/commands/reservations.ts'
import { StockHistoryReader } from '../../apps/order/src/domain/queries/stock-history-reader.ts'
import type { Ledger } from '../../apps/order/src/domain/state/ledger.ts'
import type { StoredProduct } from '../../apps/order/src/domain/state/stock-table.ts'
import type { Disk, DiskFile } from '../../apps/order/src/log/disk.ts'
import type { ReplicatedLog } from '../../apps/order/src/log/replicated-log.ts'
import type { Transport } from '../../apps/order/src/raft-log/transport.ts'
import type { InjectedBug } from './injected-bug.ts'

/**
 * The bugs that the simulator must find. None is in the product: each one wraps or replaces a component. If a code
 * change stops a seed from finding its bug, the test prints a seed that does.
 */
export const injectedBugs: Readonly<Record<string, InjectedBug>> = {
  'no fsync': { seed: 52, disk: disk => withFileOverrides(disk, file => ({ sync: async () => void file.size })) },
  'acknowledge before a majority': { seed: 2, transport: acknowledgeOnSend },
  'leader is simply the highest id, without a vote': { seed: 310, transport: grantAllVotes },
  'no key memory': {
    seed: 1,
    ledger: { findEntryByKey: () => null },
  },
  'a deposed leader still answers': { seed: 146, log: trustOwnLeadership, readLog: trustOwnLeadership },
  'a cache fill without lease': {
    seed: 174,
    cache: class extends ProductCache {
      /** Ignores the changes that arrived while the product was being fetched. */
      protected override canCache(name: string, fetch: PendingFetch, index: number): boolean {
        fetch.minCacheableIndex = fetch.minIndex
        return super.canCache(name, fetch, index)
      }
    },
  },
  'a miss answered without ReadIndex': {
    seed: 136,
    readLog: log => withOverrides(log, { readBarrier: async () => {} }),
  },
  'a follower acknowledges before its fsync': { seed: 57, disk: skipFollowerSyncWait },
  'truncation of a committed entry': { seed: 22, disk: truncateOnOpen },
  'a start does not look into the ring': {
    seed: 40,
    disk: disk => withFileOverrides(disk, (_, path) => (path.endsWith('.ring') ? { read: () => Buffer.alloc(0) } : {})),
  },
  'a request for a pre-vote counts as word of the leader': { seed: 8, transport: replayHeartbeatOnPreVote },
  'a wiped replica votes': {
    seed: 22,
    afterRecovery: async ({ logFile, stateFile }) => {
      if (logFile.lastIndex === 0) await stateFile.save({ voting: true })
    },
  },
  'the end of a hold overtakes its payment': {
    seed: 26,
    CommandProcessor: withRules({
      /** Expires an order that has been paid since its expiry was requested. */
      expireOrder: (order, now) => expireOrder(order.state === 'placed' ? { ...order, state: 'held' } : order, now),
    }),
  },
  'a late payment takes the stock twice': {
    seed: 3,
    CommandProcessor: withRules({
      changeOrder(order, change, context) {
        const transition = changeOrder(order, change, context)
        if (order.state !== 'expired' || transition === null) return transition
        return { ...transition, lines: transition.lines.map(line => ({ ...line, stock: 2 * line.stock })) }
      },
    }),
  },
  'half a basket': {
    seed: 2,
    CommandProcessor: class extends CommandProcessor {
      /** Drops the lines that are out of stock. */
      override process(command: Command | InternalCommand) {
        const decision = super.process(command)
        if (command.type !== 'order' || decision.type !== 'refuse') return decision
        const missing = decision.error.details.short?.map(({ name }) => name) ?? []
        const lines = command.lines.filter(({ name }) => !missing.includes(name))

        return missing.length === 0 || lines.length === 0 ? decision : super.process({ ...command, lines })
      }
    },
  },
  'a return is counted twice': {
    seed: 21,
    CommandProcessor: withRules({
      /** Mistakes the total number of returned units for the number returned now. */
      changeOrder(order, change, context) {
        if (change.lines?.[0]?.returned === undefined) return changeOrder(order, change, context)

        const alreadyReturned = new Map(order.lines.map(({ name, returned }) => [name, returned]))
        const lines = change.lines.map(({ name, returned = 0 }) => ({
          name,
          returned: returned + (alreadyReturned.get(name) ?? 0),
        }))

        return changeOrder(order, { ...change, lines }, context)
      },
    }),
  },
  'a conditional change is judged on old state': {
    seed: 49,
    CommandProcessor: class extends CommandProcessor {
      readonly #ledger: Ledger

      constructor(ledger: Ledger, now: number, formats?: LogFormatPolicy) {
        super(ledger, now, formats)
        this.#ledger = ledger
      }

      /** Checks the condition against the order as it was before this batch. */
      protected override readonly rules: OrderRules = {
        ...orderRules,
        changeOrder: (order, change, context) => {
          const { ifState, ...unconditional } = change
          const isMet = ifState !== undefined && this.#ledger.readOrder(order.number)?.state === ifState
          return changeOrder(order, isMet ? unconditional : change, context)
        },
      }
    },
  },
  'a third ticket through two tabs': {
    seed: 35,
    /** Uses the customer's count from the previous check. */
    replica({ ledger: { purchaseLimits } }) {
      const seen = new Map<string, number>()
      const getCustomerUnits = purchaseLimits.getCustomerUnits.bind(purchaseLimits)
      purchaseLimits.getCustomerUnits = (name, customer) => {
        const before = seen.get(`${name} ${customer}`) ?? 0
        seen.set(`${name} ${customer}`, getCustomerUnits(name, customer))
        return before
      }
    },
  },
  'a basket loses units while it changes': {
    seed: 72,
    CommandProcessor: withRules({
      /** Forgets the lines that are removed from the cart entirely. */
      changeOrder(order, change, context) {
        const transition = changeOrder(order, change, context)
        return transition === null
          ? null
          : { ...transition, lines: transition.lines.filter(({ quantity }) => quantity > 0) }
      },
    }),
  },
  'a history that misses an expiry': {
    seed: 1,
    HistoryReader: class extends StockHistoryReader {
      protected override toStockChange(entry: LogEntry, product: StoredProduct) {
        const change = super.toStockChange(entry, product)
        return change?.what === 'expired' ? null : change
      }
    },
  },
  'an answer shows what others did after it': {
    seed: 168,
    CommandProcessor: class extends CommandProcessor {
      readonly #ledger: Ledger

      constructor(ledger: Ledger, now: number, formats?: LogFormatPolicy) {
        super(ledger, now, formats)
        this.#ledger = ledger
      }

      /** Reads an unchanged order only after the whole batch has been applied. */
      override process(command: Command | InternalCommand): Decision {
        const decision = super.process(command)
        if (decision.type !== 'confirm' || command.type !== 'change') return decision

        const read = () => ({
          index: this.#ledger.appliedIndex,
          record: this.#ledger.readOrder(command.number) as LoggedOrder,
        })

        return Object.defineProperty({ ...decision }, 'result', { get: read })
      }
    },
  },
  'a request that changes nothing is forgotten': {
    seed: 2,
    CommandProcessor: class extends CommandProcessor {
      readonly #ledger: Ledger

      constructor(ledger: Ledger, now: number, formats?: LogFormatPolicy) {
        super(ledger, now, formats)
        this.#ledger = ledger
      }

      override process(command: Command | InternalCommand): Decision {
        const record = command.type === 'change' ? this.#ledger.readOrder(command.number) : null
        const isNew = 'key' in command && this.#ledger.findEntryByKey(command.key) === null
        if (command.type !== 'change' || record === null || !isNew) return super.process(command)

        const context = new Batch(this.#ledger, 0, noUpgradePolicy)
        if (changeOrder(record, command.change, context) !== null) return super.process(command)

        return { type: 'confirm', result: { index: this.#ledger.appliedIndex, record } }
      }
    },
  },
  'a repeated message with other data is a second sale': {
    seed: 258,
    CommandProcessor: class extends CommandProcessor {
      /** Doesn't record that the order was already paid. */
      override process(command: Command | InternalCommand): Decision {
        const decision = super.process(command)
        const isPayment = command.type === 'change' && command.change.state === 'placed'
        if (decision.type !== 'accept' || !isPayment) return decision
        return { ...decision, payload: decision.payload.replace(/,"paid":\d+/, '') }
      }
    },
  },
  'a refund falls with an older message': {
    seed: 146,
    CommandProcessor: withRules({
      changeOrder(order, change, context) {
        if (change.refunded === undefined) return changeOrder(order, change, context)
        const { refunded: _, ...withoutRefund } = order
        return changeOrder(withoutRefund, change, context)
      },
    }),
  },
  'a packed order stays on the shelf': {
    seed: 49,
    CommandProcessor: class extends CommandProcessor {
      override process(command: Command | InternalCommand): Decision {
        const decision = super.process(command)
        if (decision.type !== 'accept' || command.type !== 'change' || command.change.packed !== true) return decision
        return { ...decision, payload: decision.payload.replace(/,"toPack":\[[^\]]*\]/, '') }
      }
    },
  },
  'the discount of other lines stays': {
    seed: 322,
    CommandProcessor: withRules({
      changeOrder(order, change, context) {
        const transition = changeOrder(order, change, context)
        if (transition === null || change.lines === undefined || order.extras === undefined) return transition
        return { ...transition, extras: order.extras }
      },
    }),
  },
  'half a payment': {
    seed: 3,
    CommandProcessor: withRules({
      /** Drops the changes that were sent along with the payment. */
      changeOrder(order, change, context) {
        if (change.state !== 'placed') return changeOrder(order, change, context)
        const { lines: _, extras: __, ...rest } = change
        return changeOrder(order, rest, context)
      },
    }),
  },
  'a new leader forgets the holds': {
    seed: 10,
    replica({ log, ledger }) {
      const { onLeadershipChange } = log
      log.onLeadershipChange = leadership => {
        if (leadership.isLeader) ledger.reservations.takeDue(Number.MAX_VALUE, Number.POSITIVE_INFINITY)
        onLeadershipChange(leadership)
      }
    },
  },
  'a slow call is dropped after 250 ms': {
    seed: 2,
    slow: true,
    replicaClient: client => ({
      ...client,
      execute: (commands, options) => client.execute(commands, { ...options, timeoutMs: 250 }),
      query: query => client.query(query, { timeoutMs: 250 }),
    }),
  },
  'a record is proposed before its body is on a majority': {
    seed: 5,
    records: {
      peer: peer => ({ ...peer, putBody: async (id, bytes) => void peer.putBody(id, bytes).catch(() => {}) }),
    },
  },
  'a body is erased before its entry arrives': {
    seed: 2,
    records: {
      table(table) {
        // Takes every body that has arrived for dead if no record refers to it yet.
        const arrivedIds = new Set<string>()
        table.isDeadBody = id => {
          const hasArrived = arrivedIds.has(id)
          arrivedIds.add(id)
          return hasArrived && !table.liveBodies.has(id)
        }
      },
    },
  },
}

/** Returns a command processor with some of its order rules replaced. */
function withRules(overrides: Partial<OrderRules>): typeof CommandProcessor {
  return class extends CommandProcessor {
    protected override readonly rules: OrderRules = { ...orderRules, ...overrides }
  }
}

/** Returns a proxy of the object with some of its methods or callbacks replaced. */
function withOverrides<T extends object>(original: T, overrides: Partial<T>): T {
  return new Proxy(original, {
    get(target, name) {
      const override = Reflect.get(overrides, name)
      if (override !== undefined) return override
      const value = Reflect.get(target, name, target)
      return typeof value === 'function' ? value.bind(target) : value
    },
    set: (target, name, value) => Reflect.set(name in overrides ? overrides : target, name, value),
  })
}

function withFileOverrides(disk: Disk, change: (file: DiskFile, path: string) => Partial<DiskFile>): Disk {
  return withOverrides(disk, {
    open: async path => {
      const file = await disk.open(path)
      return withOverrides(file, change(file, path))
    },
  })
}

/** Treats entries as stored on a follower as soon as they are sent. */
function acknowledgeOnSend(transport: Transport): Transport {
  return withOverrides(transport, {
    send: (message, lines) => {
      transport.send(message, lines)
      if (message.type !== 'appendRequest' || message.count === 0) return
      const { from: to, to: from, term, prevIndex, count, round } = message
      const acceptance = { accepted: true, matchIndex: prevIndex + count, conflictIndex: 0, conflictTerm: 0, round }
      queueMicrotask(() => transport.onMessage({ type: 'appendResponse', from, to, term, ...acceptance }))
    },
  })
}

/** Confirms its leadership only once per term, and assumes from then on that it's still the leader. */
function trustOwnLeadership(log: ReplicatedLog): ReplicatedLog {
  let confirmedTerm = 0
  return withOverrides(log, {
    readBarrier: async () => {
      const { isLeader, term } = log.leadership
      if (isLeader && term === confirmedTerm) return
      await log.readBarrier()
      confirmedTerm = term
    },
  })
}

/** Grants every vote that the member with the highest ID requests. */
function grantAllVotes(transport: Transport, id: number, memberCount: number): Transport {
  if (id !== memberCount) return transport
  return withOverrides(transport, {
    send: (message, lines) => {
      transport.send(message, lines)
      if (message.type !== 'preVoteRequest' && message.type !== 'voteRequest') return
      const { term, to: from, lastIndex } = message
      const type = message.type === 'voteRequest' ? ('voteResponse' as const) : ('preVoteResponse' as const)
      queueMicrotask(() => transport.onMessage({ type, from, to: id, term, granted: true, lastIndex }))
    },
  })
}

/** Replays the leader's last heartbeat whenever a pre-vote request arrives. */
function replayHeartbeatOnPreVote(transport: Transport): Transport {
  let lastHeartbeat: Message | null = null
  return withOverrides(transport, {
    set onMessage(listener: Transport['onMessage']) {
      transport.onMessage = message => {
        if (message.type === 'appendRequest') lastHeartbeat = { ...message, count: 0, entries: [] }
        if (message.type === 'preVoteRequest' && lastHeartbeat !== null) listener(lastHeartbeat)
        listener(message)
      }
    },
  })
}

function skipFollowerSyncWait(disk: Disk, isLeader: () => boolean): Disk {
  return withFileOverrides(disk, file => ({
    sync: () => {
      const done = file.sync()
      if (isLeader()) return done
      done?.catch(() => {})
      return Promise.resolve()
    },
  }))
}

/** Makes recovery treat the last line of every log as torn. */
function truncateOnOpen(disk: Disk): Disk {
  return withFileOverrides(disk, file => {
    const bytes = file.read(0, file.size)
    file.truncate(bytes.lastIndexOf('\n', bytes.length - 2) + 1)
    return {}
  })
}
