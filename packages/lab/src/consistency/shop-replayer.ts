import { isDeepStrictEqual } from 'node:util'
import {
  type Command,
  calculateOrderTotal,
  encodeLogEvent,
  encodeLogLine,
  LineCursor,
  type LogEntry,
  type LoggedOrder,
  type OrderDetails,
  type OrderQuery,
} from '@bazaar/contract'
import { CommandProcessor, type InternalCommand } from '@bazaar/order/domain/command-processor'
import { Ledger } from '@bazaar/order/domain/ledger'
import { listOrders } from '@bazaar/order/domain/order-list'
import type { ShopCall, ShopOutcome } from './shop-call.ts'

/** Replays a log with the shop's own rules, to predict what a correct leader would write and respond next. */
export class ShopReplayer {
  readonly #lines: Buffer[] = []
  readonly #ledger = new Ledger(index => this.#lines[index - 1] as Buffer, 0)

  get index(): number {
    return this.#ledger.appliedIndex
  }

  get format(): number {
    return this.#ledger.format
  }

  apply(entry: LogEntry): void {
    const line = new LineCursor(Buffer.from(encodeLogLine(entry.index, entry.term, textOf(entry))))
    line.next()
    this.#lines.push(line.bytes)
    this.#ledger.apply(line)
  }

  /** Checks that `command` would produce this log entry. Returns null if so, or else the expected result as text. */
  findMismatch(entry: LogEntry, command: Command | InternalCommand): string | null {
    const now = 'at' in entry ? (entry.at ?? 0) : 0
    const zone = ('zone' in entry && entry.zone) || 'UTC'
    const ruling = new CommandProcessor(this.#ledger, now, { canUpgradeTo: () => true, zone }).process(command)
    if (ruling.type === 'refuse') return `${ruling.error.reason}, ${ruling.error.message}`
    if (ruling.type !== 'accept') return 'no entry'

    return isDeepStrictEqual(factOf(ruling.payload), factOf(textOf(entry))) ? null : ruling.payload
  }

  /** Whether the shop in its present state would give the answer that the client of this call got. */
  isConsistentWith({ request, outcome }: ShopCall): boolean {
    if (outcome === null) return false
    if (!('type' in request)) return this.#isAnswer(request, outcome)

    const ruling = new CommandProcessor(this.#ledger, 0).process(request)
    if (ruling.type === 'refuse') {
      const { reason, details } = ruling.error
      return isDeepStrictEqual(outcome, { refused: reason, ...details })
    }
    if (ruling.type !== 'confirm' || 'refused' in outcome || 'orders' in outcome) return false
    if (outcome.index !== undefined && outcome.index < this.index) return false

    const { order, record = order } = ruling.result
    return 'done' in outcome ? record === undefined : this.#shows(outcome.order, record?.number)
  }

  #isAnswer(asked: OrderQuery, outcome: ShopOutcome): boolean {
    if ('limit' in asked) {
      const { orders, next } = listOrders(this.#ledger, asked, 'UTC')
      return (
        'orders' in outcome &&
        outcome.next === next &&
        outcome.orders.length === orders.length &&
        outcome.orders.every((details, at) => isShown(details, orders[at]))
      )
    }
    if (!('order' in outcome)) return false
    if ('number' in asked) return this.#shows(outcome.order, asked.number)

    return 'key' in asked && this.#shows(outcome.order, this.#ledger.findOrderByKey(asked.key)?.number)
  }

  /** Whether the `details` that a client received match the order with this number. Null matches only a missing order. */
  #shows(details: OrderDetails | null, number = 0): boolean {
    const order = this.#ledger.record(number)
    return details === null ? order === null : order !== null && isShown(details, order)
  }
}

function textOf(entry: LogEntry & { readonly crc?: string }): string {
  const { index: _, term: __, crc: ___, ...fact } = entry
  return encodeLogEvent(fact)
}

const factOf = (text: string): unknown => JSON.parse(`{${text}}`)

/** Whether the details that a client received match the logged order. Compares the idempotency key only if `details` has one. */
function isShown(details: OrderDetails, order: LoggedOrder | undefined): boolean {
  if (order === undefined) return false

  const { number, state, created, until, key, lines, plain, extras, packed, refunded = 0 } = order
  const { name, quantity, price } = plain === undefined ? {} : (lines[0] as (typeof lines)[number])
  const times = { createdAt: dateOf(created), expiresAt: dateOf(until) }
  const money = { price, extras, total: calculateOrderTotal(order), refunded }
  const due = { number, state, name, type: plain, quantity, lines, packed, key: details.key && key, ...times, ...money }

  // The comparison ignores product titles, because a response shows the current title, which may have changed since the order.
  const got = { ...details, lines: details.lines.map(({ title: _, ...line }) => line) }
  return Object.entries(due).every(([name, value]) => isDeepStrictEqual(got[name as keyof OrderDetails], value))
}

function dateOf(ms: number): string | null {
  return ms === 0 ? null : new Date(ms).toISOString()
}
