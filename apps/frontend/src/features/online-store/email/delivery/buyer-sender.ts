import { backoffDelayMs, type Clock } from '@bazaar/contract'
import type { BuyerDirectory } from '../../../../orders/buyers/buyer-directory.ts'
import type { Settler } from '../../payments/settler.ts'
import type { StoreOrders } from '../../payments/store-orders.ts'
import { isNeedlessCancellation, isWaitingForRefund } from '../outbox/cancellation-email.ts'
import { announcesEmptyParcel, isOutdated, isWaitingForUndo, type NeedsShipping } from '../outbox/email-rules.ts'
import { findEmailedBuyer, findEmailedOrder } from '../outbox/emailed-order.ts'
import { type EmailFailure, isQueuedForBuyer, type Outbox, type OutboxEmail } from '../outbox/outbox.ts'
import type { EmailComposer } from '../templates/composer.ts'
import { getMessageText } from '../templates/message-text.ts'
import { type Mailer, retryBackoff } from './mailer.ts'
import { maxSmtpConnections } from './smtp.ts'
import { describeFailure, isPermanentFailure } from './smtp-errors.ts'

/** An email that is still queued after this long fails, so that the seller decides whether it's still worth sending. */
const maxQueuedMs = 7 * 24 * 60 * 60_000

/** The pauses while an order's buyer isn't saved yet. That usually takes less than a second. */
const buyerBackoff = { initialMs: 200, maxMs: 60_000 }

export interface BuyerSenderDeps {
  readonly outbox: Outbox
  readonly mailer: Mailer
  readonly composer: EmailComposer
  readonly buyers: Pick<BuyerDirectory, 'get'>
  readonly orders: Pick<StoreOrders, 'findWithPayment' | 'findInAnyChannel'>
  readonly settler: Pick<Settler, 'update'>
  readonly needsShipping: NeedsShipping
  readonly isJobRunner: () => boolean
  /** Called when an email is done, and another can start. */
  readonly onIdle: () => void
  readonly clock: Clock
  /** In ms since 1970. */
  readonly wallClock: () => number
  readonly isClockTrusted: () => boolean
  readonly warn: (message: string) => void
}

type Outcome =
  | { readonly type: 'sent' | 'dropped' }
  | { readonly type: 'failed'; readonly failure: EmailFailure }
  | { readonly type: 'postponed'; readonly backoff: typeof retryBackoff }

interface QueuedEmail {
  readonly number: number
  readonly email: OutboxEmail
}

interface DueEmails {
  readonly fresh: QueuedEmail[]
  readonly retries: QueuedEmail[]
}

/**
 * Sends the outbox's emails to buyers: several orders side by side, and each order's emails in sequence.
 *
 * A permanent rejection of the recipient or the message fails an email at once. After a temporary one, or an unknown
 * policy rejection (5.7.x), only that email is retried later. After a failed login, a rejected sender, a sending limit,
 * or no connection, the whole queue waits.
 */
export class BuyerSender {
  readonly #deps: BuyerSenderDeps
  /** By order number. */
  readonly #inFlight = new Map<number, Promise<void>>()
  /** By `getRetryKey`. */
  readonly #retries = new Map<string, { count: number; dueAt: number }>()
  /** Emails that went out while the outbox couldn't be written. Their next attempt only records that. */
  readonly #unrecorded = new Set<string>()
  /** If the mail server defers slowly, some urgent retry is always due, so those take turns with new bulk emails. */
  #isBulkTurn = false

  constructor(deps: BuyerSenderDeps) {
    this.#deps = deps
  }

  /** Starts as many due emails as there is room for, without waiting for them. */
  async startDueEmails(): Promise<void> {
    const { mailer, onIdle } = this.#deps
    const count = Math.min(mailer.capacity, maxSmtpConnections - this.#inFlight.size)
    if (count <= 0) return

    for (const queued of await this.#findDueEmails(count)) {
      const sending = this.#process(queued).finally(() => {
        this.#inFlight.delete(queued.number)
        onIdle()
      })
      this.#inFlight.set(queued.number, sending)
    }
  }

  endBackoff(): void {
    this.#retries.clear()
  }

  async waitUntilIdle(): Promise<void> {
    await Promise.all(this.#inFlight.values())
  }

  /**
   * Bulk emails go last. Within each group, emails that haven't failed yet go first, so that a bad one can't hold up
   * the others. While the mail server fails, that rule comes before the groups, since a bad email may be the cause.
   */
  async #findDueEmails(count: number): Promise<QueuedEmail[]> {
    const { outbox, mailer, clock, wallClock } = this.#deps
    const urgent: DueEmails = { fresh: [], retries: [] }
    const bulk: DueEmails = { fresh: [], retries: [] }

    for await (const { number, emails } of outbox.scan(({ hasBuyerEmails }) => hasBuyerEmails)) {
      const due = emails.filter(email => isDue(email, wallClock()))
      // A spam filter may defer a message for days, so the other emails of its order go first.
      const email = due.find(({ kind }) => kind !== 'message') ?? due[0]
      if (email === undefined || this.#inFlight.has(number)) continue

      const { fresh, retries } = due.every(isBulkEmail) ? bulk : urgent
      const retry = this.#retries.get(getRetryKey({ number, email }))
      if (retry === undefined) fresh.push({ number, email })
      else if (retry.dueAt <= clock.now()) retries.push({ number, email })
      if (urgent.fresh.length === count) break
    }

    const getDueAt = (queued: QueuedEmail) => this.#retries.get(getRetryKey(queued))?.dueAt ?? 0
    const sortByDueTime = (retries: QueuedEmail[]) => retries.sort((a, b) => getDueAt(a) - getDueAt(b))
    const isServerFailing = mailer.capacity < maxSmtpConnections
    const queues =
      isServerFailing || this.#isBulkTurn
        ? [urgent.fresh, bulk.fresh, sortByDueTime([...urgent.retries, ...bulk.retries])]
        : [urgent.fresh, sortByDueTime(urgent.retries), bulk.fresh, sortByDueTime(bulk.retries)]

    const next = queues.flat().slice(0, count)
    this.#isBulkTurn = bulk.fresh.length > 0 && next.some(queued => urgent.retries.includes(queued))
    return next
  }

  async #process(queued: QueuedEmail): Promise<void> {
    const { outbox, warn } = this.#deps
    const { number, email } = queued
    const key = `${number} ${email.id}`

    try {
      // The scan may have begun before this email's last attempt ended.
      const emails = await outbox.list(number)
      if (!emails.some(other => isSameQueuedEmail(other, email))) return

      const outcome: Outcome = this.#unrecorded.has(key) ? { type: 'sent' } : await this.#send(queued, emails)
      if (outcome.type === 'postponed') return this.#postpone(queued, outcome.backoff)

      if (outcome.type === 'sent') this.#unrecorded.add(key)
      await this.#record(queued, outcome)
      this.#unrecorded.delete(key)
      this.#retries.delete(getRetryKey(queued))
    } catch (error) {
      warn(`couldn't handle an email for order ${number}: ${(error as Error).message}`)
      this.#postpone(queued, retryBackoff)
    }
  }

  /** Reads the buyer only now, so an email goes to a corrected address, and none goes to an erased buyer. */
  async #send({ number, email }: QueuedEmail, emails: readonly OutboxEmail[]): Promise<Outcome> {
    const { orders, buyers, composer, mailer, needsShipping, isJobRunner, wallClock, isClockTrusted } = this.#deps
    const order = await findEmailedOrder(number, orders)
    const record = await findEmailedBuyer({ ...order, number }, buyers)
    if (isFirstConfirmation(email) && order?.payment.emailStatus === 'sent') return { type: 'sent' }
    if (order === null || isOutdated(email, order) || record?.isErased) return { type: 'dropped' }
    if (isNeedlessCancellation(email, emails, order)) return { type: 'dropped' }
    if (announcesEmptyParcel(email, order, needsShipping)) return { type: 'dropped' }

    // Stripe knows no buyer for an order that staff marked as paid.
    const address = record?.buyer?.email
    if (!address && order.payment.status === 'paidOutside') return { type: 'dropped' }

    const hasExpired = wallClock() - email.at > maxQueuedMs && isClockTrusted()
    if (hasExpired) return { type: 'failed', failure: { reason: address ? 'expired' : 'no-address' } }
    if (record === null || (!address && !record.isComplete)) return { type: 'postponed', backoff: buyerBackoff }
    if (!address) return { type: 'failed', failure: { reason: 'no-address' } }

    // If a page of buyers is lost, Stripe brings back the address, but not the text of a message.
    if (email.kind === 'message' && getMessageText(record, email.messageAt) === undefined) return { type: 'dropped' }

    const content = await composer.composeForBuyer(email, order, record)
    if (!isJobRunner()) return { type: 'postponed', backoff: retryBackoff }

    // A replacement shares the original's session, and mail programs hide a second email with the same Message-ID.
    const id = order.replacedNumber === undefined ? email.id : `${email.id} ${number}`
    const to = { name: record.payerName ?? record.buyer?.name ?? '', address }
    const failure = await mailer.send({ id: `${id} ${order.payment.sessionId} ${address}`, to, content })
    if (failure === null) return { type: 'sent' }
    return isPermanentFailure(failure) ? { type: 'failed', failure } : { type: 'postponed', backoff: retryBackoff }
  }

  async #record({ number, email }: QueuedEmail, outcome: Outcome): Promise<void> {
    const { outbox, wallClock } = this.#deps
    const failure = outcome.type === 'failed' ? outcome.failure : undefined
    const { awaitsRefund: _, ...released } = email
    const finished: OutboxEmail = { ...released, status: failure ? 'failed' : 'sent', at: wallClock(), failure }

    const edit = (emails: readonly OutboxEmail[]) => {
      if (outcome.type === 'dropped') return emails.filter(other => !isSameQueuedEmail(other, email))

      // Undo may have removed the email while it was on its way.
      const index = emails.findIndex(({ id }) => id === email.id)
      if (index === -1) return failure ? emails : [...emails, finished]
      return emails[index]?.status === 'sent' ? emails : emails.with(index, finished)
    }

    // The outbox is written last, so that after a crash in between, the next attempt finishes the job.
    if (isFirstConfirmation(email)) await this.#recordInOrder(number, outcome)
    await outbox.update([{ number, edit }])
  }

  /** Users' integrations may read a confirmation's outcome from the order, so it's recorded there too. */
  async #recordInOrder(number: number, outcome: Outcome): Promise<void> {
    const reason = outcome.type === 'failed' ? describeFailure(outcome.failure) : 'It was no longer needed.'
    const emailStatus = outcome.type === 'sent' ? 'sent' : `not sent: ${reason}`

    await this.#deps.settler.update(number, ({ payment }) => {
      const isNews =
        outcome.type === 'dropped' ? payment.emailStatus === 'pending' : payment.emailStatus !== emailStatus
      return isNews ? { payment: { ...payment, emailStatus } } : null
    })
  }

  #postpone(queued: QueuedEmail, backoff: typeof retryBackoff): void {
    const key = getRetryKey(queued)
    const count = (this.#retries.get(key)?.count ?? 0) + 1
    this.#retries.set(key, { count, dueAt: this.#deps.clock.now() + backoffDelayMs(count, backoff) })
  }
}

/** An order's messages pause separately, so that a deferred one doesn't delay the order's other emails. */
function getRetryKey({ number, email }: QueuedEmail): string {
  return email.kind === 'message' ? `${number} message` : String(number)
}

function isDue(email: OutboxEmail, now: number): boolean {
  return isQueuedForBuyer(email) && !isWaitingForUndo(email, now) && !isWaitingForRefund(email, now)
}

/** Canceling a concert queues these by the hundred, and a new order's confirmation mustn't wait behind them. */
function isBulkEmail({ kind }: OutboxEmail): boolean {
  return kind === 'message' || kind === 'refunded' || kind === 'canceled'
}

function isFirstConfirmation({ kind, isRepeat }: OutboxEmail): boolean {
  return kind === 'confirmation' && !isRepeat
}

function isSameQueuedEmail(candidate: OutboxEmail, { id, at }: OutboxEmail): boolean {
  return candidate.id === id && candidate.at === at && candidate.status === 'queued'
}
