import { type LogEntry, type OrderLogEvent, type PositionMap, toLoggedOrder } from '@bazaar/contract'
import type { OrderEventReader } from '../../events/order-event-reader.ts'
import { type StoreOrders, withPayment } from '../store-orders.ts'
import { addEmails, cancelShippingEmail, createQueuedEmail, findNewEmails, needsPreviousEntry } from './email-rules.ts'
import type { Outbox, OutboxEdit } from './outbox.ts'

/** The position is also saved after this many log entries without an email, which bounds the replay after a restart. */
const maxUnsavedEntries = 10_000

export interface EventFollowerDeps {
  readonly outbox: Outbox
  readonly orderEvents: Pick<OrderEventReader, 'readAfter'>
  readonly positions: PositionMap
  readonly orders: Pick<StoreOrders, 'listActive'>
  /** In ms since 1970. */
  readonly now: () => number
}

/** Turns order events into queued emails. The emails and the position are saved together, so each is queued once. */
export class EventFollower {
  readonly #deps: EventFollowerDeps

  constructor(deps: EventFollowerDeps) {
    this.#deps = deps
  }

  /** Runs until `signal` aborts. If no position is saved yet, it begins after the log index `firstIndex`. */
  async run(firstIndex: number, signal: AbortSignal): Promise<void> {
    const { outbox, orderEvents, positions } = this.#deps
    const { position } = outbox
    let savedIndex = position === null ? firstIndex : positions.toIndex(position)

    const pendingConfirmations = await this.#findPendingConfirmations()
    await outbox.update(pendingConfirmations, position === null ? positions.toPosition(savedIndex) : undefined)

    for await (const { changes, lastIndex } of orderEvents.readAfter(savedIndex, signal)) {
      const edits: OutboxEdit[] = []
      for (const { entry } of changes) edits.push(...(await this.#toEdits(entry, signal)))

      // An aborted read of a previous entry may have hidden an email.
      if (signal.aborted) return
      if (edits.length === 0 && lastIndex - savedIndex < maxUnsavedEntries) continue

      await outbox.update(edits, positions.toPosition(lastIndex))
      savedIndex = lastIndex
    }
  }

  /** Older releases kept unsent confirmations in the orders. */
  async #findPendingConfirmations(): Promise<OutboxEdit[]> {
    const { orders, now } = this.#deps
    const confirmation = createQueuedEmail('confirmation', now())
    const edits: OutboxEdit[] = []

    for await (const order of orders.listActive()) {
      if (withPayment(order)?.payment.emailStatus !== 'pending') continue
      edits.push({ number: order.number, edit: emails => addEmails(emails, [confirmation]) })
    }

    return edits
  }

  async #toEdits(entry: LogEntry, signal: AbortSignal): Promise<OutboxEdit[]> {
    const order = withPayment(toLoggedOrder(entry))
    if (entry.type !== 'order' || order === null) return []

    const { number } = order
    if (entry.change?.packed === false) return [{ number, edit: cancelShippingEmail }]

    const previous = needsPreviousEntry(order.payment) ? await this.#readPreviousEntry(entry, signal) : null
    const added = findNewEmails({ entry, order, previous })
    return added.length === 0 ? [] : [{ number, edit: emails => addEmails(emails, added) }]
  }

  async #readPreviousEntry({ number, before }: OrderLogEvent, signal: AbortSignal): Promise<OrderLogEvent | null> {
    if (before === undefined) return null

    for await (const { changes, lastIndex } of this.#deps.orderEvents.readAfter(before - 1, signal)) {
      if (lastIndex < before) continue

      const entry = changes[0]?.entry
      return entry?.index === before && entry.type === 'order' && entry.number === number ? entry : null
    }

    return null
  }
}
