import { isDeepStrictEqual } from 'node:util'
import {
  type Command,
  encodeFact,
  LineCursor,
  type LogEntry,
  type LoggedOrder,
  type OrderDetails,
  type OrderQuestion,
  seal,
  totalOf,
} from '@bazaar/contract'
import { Judge, type OwnCommand } from '@bazaar/order/shop/judge'
import { Ledger } from '@bazaar/order/shop/ledger'
import { listOrders } from '@bazaar/order/shop/order-list'
import type { ShopCall, ShopOutcome } from './shop-call.ts'

/** Replays a log with the shop's own rules, to predict what a correct leader would write and respond next. */
export class ReplayedShop {
  readonly #lines: Buffer[] = []
  readonly #ledger = new Ledger(index => this.#lines[index - 1] as Buffer, 0)

  get index(): number {
    return this.#ledger.appliedIndex
  }

  get format(): number {
    return this.#ledger.format
  }

  apply(entry: LogEntry): void {
    const line = new LineCursor(Buffer.from(seal(entry.index, entry.term, textOf(entry))))
    line.next()
    this.#lines.push(line.bytes)
    this.#ledger.apply(line)
  }

  /** Checks that `command` would produce this log entry. Returns null if so, or else the expected result as text. */
  objection(entry: LogEntry, command: Command | OwnCommand): string | null {
    const now = 'at' in entry ? (entry.at ?? 0) : 0
    const zone = ('zone' in entry && entry.zone) || 'UTC'
    const ruling = new Judge(this.#ledger, now, { mayBegin: () => true, zone }).judge(command)
    if (ruling.type === 'refuse') return `${ruling.refusal.reason}, ${ruling.refusal.message}`
    if (ruling.type !== 'accept') return 'no entry'

    return isDeepStrictEqual(factOf(ruling.fact), factOf(textOf(entry))) ? null : ruling.fact
  }

  /** Whether the shop in its present state would give the answer that the client of this call got. */
  explains({ asked, outcome }: ShopCall): boolean {
    if (outcome === null) return false
    if (!('type' in asked)) return this.#isAnswer(asked, outcome)

    const ruling = new Judge(this.#ledger, 0).judge(asked)
    if (ruling.type === 'refuse') {
      const { reason, details } = ruling.refusal
      return isDeepStrictEqual(outcome, { refused: reason, ...details })
    }
    if (ruling.type !== 'confirm' || 'refused' in outcome || 'orders' in outcome) return false
    if (outcome.index !== undefined && outcome.index < this.index) return false

    const { order, record = order } = ruling.result
    return 'done' in outcome ? record === undefined : this.#shows(outcome.order, record?.number)
  }

  #isAnswer(asked: OrderQuestion, outcome: ShopOutcome): boolean {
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

    return 'key' in asked && this.#shows(outcome.order, this.#ledger.orderOfKey(asked.key)?.number)
  }

  /** Whether the `details` that a client received match the order with this number. Null matches only a missing order. */
  #shows(details: OrderDetails | null, number = 0): boolean {
    const order = this.#ledger.record(number)
    return details === null ? order === null : order !== null && isShown(details, order)
  }
}

function textOf(entry: LogEntry & { readonly crc?: string }): string {
  const { index: _, term: __, crc: ___, ...fact } = entry
  return encodeFact(fact)
}

const factOf = (text: string): unknown => JSON.parse(`{${text}}`)

/** Whether the details that a client received match the logged order. Compares the idempotency key only if `details` has one. */
function isShown(details: OrderDetails, order: LoggedOrder | undefined): boolean {
  if (order === undefined) return false

  const { number, state, created, until, key, lines, plain, extras, packed, refunded = 0 } = order
  const { name, quantity, price } = plain === undefined ? {} : (lines[0] as (typeof lines)[number])
  const times = { createdAt: dateOf(created), expiresAt: dateOf(until) }
  const money = { price, extras, total: totalOf(order), refunded }
  const due = { number, state, name, type: plain, quantity, lines, packed, key: details.key && key, ...times, ...money }

  // The comparison ignores product titles, because a response shows the current title, which may have changed since the order.
  const got = { ...details, lines: details.lines.map(({ title: _, ...line }) => line) }
  return Object.entries(due).every(([name, value]) => isDeepStrictEqual(got[name as keyof OrderDetails], value))
}

function dateOf(ms: number): string | null {
  return ms === 0 ? null : new Date(ms).toISOString()
}
