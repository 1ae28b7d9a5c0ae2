import { type LogEntry, type OrderLogEvent, type PositionMap, toLoggedOrder } from '@bazaar/contract'
import type { OrderEventReader } from '../../../../events/order-event-reader.ts'
import { type StoreOrders, withPayment } from '../../payments/store-orders.ts'
import { isCanceledAfterCheckout, updateCancellationEmail } from './cancellation-email.ts'
import {
  addEmails,
  announcesEmptyParcel,
  cancelFailedRefundEmails,
  cancelShippingEmail,
  createQueuedEmail,
  findNewEmails,
  type NeedsShipping,
  needsPreviousEntry,
} from './email-rules.ts'
import { resolveReplacement } from './emailed-order.ts'
import type { Outbox, OutboxEdit } from './outbox.ts'

/** The position is also saved after this many log entries without an email, which bounds the replay after a restart. */
const maxUnsavedEntries = 10_000

/** Before a shop had an outbox, it retried a confirmation for this long, and only then noted it in the order. */
const unsentConfirmationWindowMs = 25 * 60 * 60_000

export interface EventFollowerDeps {
  readonly outbox: Outbox
  readonly orderEvents: Pick<OrderEventReader, 'readAfter'>
  readonly positions: PositionMap
  readonly orders: Pick<StoreOrders, 'listSince' | 'findWithPayment'>
  readonly needsShipping: NeedsShipping
  /** In ms since 1970. */
  readonly wallClock: () => number
}

/** Turns order events into queued emails. The emails and the position are saved together, so each is queued once. */
export class EventFollower {
  readonly #deps: EventFollowerDeps

  constructor(deps: EventFollowerDeps) {
    this.#deps = deps
  }

  /**
   * Runs until `signal` aborts. If no position is saved yet, it begins after the log index `firstIndex`. `wasEmailOn`
   * means that email was already on before then.
   */
  async run(firstIndex: number, signal: AbortSignal, { wasEmailOn = false } = {}): Promise<void> {
    const { outbox, orderEvents, positions } = this.#deps
    const { position, cancellationPosition } = outbox
    let savedIndex = position === null ? firstIndex : positions.toIndex(position)

    // In an old outbox, `cancellationPosition` may be missing or behind `position`. Cancellations are then mailed only
    // after `firstIndex`, so that customers get no email about an order that was canceled long ago.
    const isOwnPosition = position !== null && cancellationPosition !== null && cancellationPosition >= position
    const cancellationIndex = isOwnPosition ? positions.toIndex(cancellationPosition) : firstIndex
    const save = (edits: readonly OutboxEdit[], index: number) =>
      outbox.update(edits, positions.toPosition(index), positions.toPosition(Math.max(index, cancellationIndex)))

    const unsent = position === null && wasEmailOn ? await this.#findUnsentConfirmations() : []
    await (isOwnPosition ? outbox.update([]) : save(unsent, savedIndex))

    for await (const { changes, lastIndex } of orderEvents.readAfter(savedIndex, signal)) {
      const edits: OutboxEdit[] = []
      for (const { entry } of changes)
        edits.push(...(await this.#toEdits(entry, entry.index > cancellationIndex, signal)))

      // An aborted read of a previous entry may have hidden an email.
      if (signal.aborted) return
      if (edits.length === 0 && lastIndex - savedIndex < maxUnsavedEntries) continue

      await save(edits, lastIndex)
      savedIndex = lastIndex
    }
  }

  /** Finds the recent paid orders from before the outbox whose confirmation is still unsent. */
  async #findUnsentConfirmations(): Promise<OutboxEdit[]> {
    const { orders, wallClock } = this.#deps
    const confirmation = createQueuedEmail('confirmation', wallClock())
    const edits: OutboxEdit[] = []

    for await (const order of orders.listSince(wallClock() - unsentConfirmationWindowMs)) {
      const payment = withPayment(order)?.payment
      const isUnsent = order.state === 'placed' && payment?.status === 'paid' && payment.emailStatus === undefined
      if (isUnsent) edits.push({ number: order.number, edit: emails => addEmails(emails, [confirmation]) })
    }

    return edits
  }

  async #toEdits(entry: LogEntry, mailsCancellation: boolean, signal: AbortSignal): Promise<OutboxEdit[]> {
    if (entry.type !== 'order') return []

    const logged = toLoggedOrder(entry)
    const onlineOrder = withPayment(logged)
    const order = onlineOrder ?? (await resolveReplacement(logged, this.#deps.orders))
    if (order === null) return []

    const { number } = order
    if (entry.change?.packed === false) return [{ number, edit: cancelShippingEmail }]

    const previous = needsPreviousEntry(order.payment) ? await this.#readPreviousEntry(entry, signal) : null
    const candidates = findNewEmails({ entry, order, previous })
    const added = candidates.filter(email => !announcesEmptyParcel(email, order, this.#deps.needsShipping))
    const edits: OutboxEdit[] = []

    if (added.length > 0 || order.payment.failedRefundCount) {
      edits.push({ number, edit: emails => addEmails(cancelFailedRefundEmails(emails, order), added) })
    }
    if (mailsCancellation && onlineOrder !== null && isCanceledAfterCheckout(onlineOrder)) {
      edits.push({ number, edit: emails => updateCancellationEmail(emails, { entry, order }) })
    }

    return edits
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
