import { isDeepStrictEqual } from 'node:util'
import { type Alert, backoffDelayMs, type Clock, recordPaths } from '@bazaar/contract'
import {
  type AlertNotices,
  findDueAlerts,
  getNoticeKey,
  isDigestDue,
  isOutageAlert,
  markAlertsSent,
  observeAlerts,
} from '../outbox/alert-notices.ts'
import { isQueuedForSeller, type Outbox, type OutboxEmail } from '../outbox/outbox.ts'
import type { OutboxRecords } from '../outbox/outbox-records.ts'
import type { EmailComposer } from '../templates/composer.ts'
import type { RenderedEmail } from '../templates/layout.ts'
import { type EnvelopeAccount, getContactAddress } from './envelope.ts'
import { type Mailer, retryBackoff } from './mailer.ts'
import { isPermanentFailure } from './smtp-errors.ts'

/** How often the job runner looks for new alerts. */
const alertIntervalMs = 5000

/** The pause after the contact address was rejected. A change of the settings ends it. */
const rejectedPauseMs = 6 * 60 * 60_000

export interface SellerNotifierDeps {
  readonly account: EnvelopeAccount & { readonly shopTag: string }
  readonly outbox: Outbox
  readonly outboxRecords: OutboxRecords
  readonly mailer: Mailer
  readonly composer: EmailComposer
  readonly listAlerts: () => Promise<Alert[]>
  readonly isJobRunner: () => boolean
  readonly clock: Clock
  /** In ms since 1970. */
  readonly wallClock: () => number
}

interface Notices extends AlertNotices {
  readonly ordersSentAt?: number
}

const noNotices: Notices = { known: {}, sentAt: {} }

/** Emails the seller about new orders and alerts: the first at once, and further ones as digests. */
export class SellerNotifier {
  readonly #deps: SellerNotifierDeps
  #failureCount = 0
  #pausedUntil = Number.NEGATIVE_INFINITY
  #alertsCheckedAt = Number.NEGATIVE_INFINITY
  /** Records the last email. It stays here until it has succeeded, so that a failed write doesn't repeat the email. */
  #recordSent: (() => Promise<void>) | null = null

  constructor(deps: SellerNotifierDeps) {
    this.#deps = deps
  }

  async sendDueEmails(): Promise<void> {
    const { clock } = this.#deps
    await this.#finishRecording()

    if (this.#canSend) await this.#notifyOfOrders()

    if (this.#canSend && clock.now() - this.#alertsCheckedAt >= alertIntervalMs) {
      this.#alertsCheckedAt = clock.now()
      await this.#notifyOfAlerts()
    }
  }

  endBackoff(): void {
    this.#failureCount = 0
    this.#pausedUntil = Number.NEGATIVE_INFINITY
  }

  get #canSend(): boolean {
    const { mailer, clock } = this.#deps
    return mailer.capacity > 0 && clock.now() >= this.#pausedUntil
  }

  async #notifyOfOrders(): Promise<void> {
    const { outbox, composer, wallClock } = this.#deps
    if (!isDigestDue((await this.#readNotices()).ordersSentAt, wallClock())) return

    const numbers: number[] = []
    for await (const { number, emails } of outbox.scan(({ hasNewOrders }) => hasNewOrders)) {
      if (emails.some(isQueuedForSeller)) numbers.push(number)
    }
    if (numbers.length === 0) return

    const edit = (emails: readonly OutboxEmail[]) =>
      emails.map(email => (isQueuedForSeller(email) ? { ...email, status: 'sent' as const } : email))
    const markSent = () => outbox.update(numbers.map(number => ({ number, edit })))

    const content = await composer.composeNewOrders(numbers)
    if (content === null) return markSent()

    await this.#send(`orders ${numbers.join()}`, content, async () => {
      await markSent()
      await this.#updateNotices(notices => ({ ...notices, ordersSentAt: wallClock() }))
    })
  }

  async #notifyOfAlerts(): Promise<void> {
    const { listAlerts, composer, wallClock } = this.#deps

    // An email about email being down could only arrive once that is no longer true.
    const alerts = (await listAlerts())
      .filter(({ kind, order }) => kind !== 'email-failed' || order !== undefined)
      .filter(alert => !isOutageAlert(alert))
    await this.#updateNotices(notices => observeAlerts(notices, alerts, wallClock()))

    const notices = await this.#readNotices()
    const dueAlerts = findDueAlerts(notices, alerts, wallClock())
    if (dueAlerts.length === 0) return

    const id = `alerts ${dueAlerts.map(alert => `${getNoticeKey(alert)} ${notices.sentAt[alert.kind]}`).join()}`
    await this.#send(id, await composer.composeAlerts(dueAlerts), () =>
      this.#updateNotices(current => markAlertsSent(current, dueAlerts, wallClock())),
    )
  }

  async #send(id: string, content: RenderedEmail, recordSent: () => Promise<void>): Promise<void> {
    const { account, mailer, isJobRunner, clock } = this.#deps
    const { mailAccount, settings, shopTag } = account
    if (mailAccount === null || !isJobRunner()) return

    const to = { name: settings.name, address: getContactAddress(mailAccount, settings) }
    const failure = await mailer.send({ id: `${shopTag} ${id}`, to, content })

    if (failure === null) {
      this.#failureCount = 0
      this.#recordSent = recordSent
      await this.#finishRecording()
      await mailer.setProblem('contact', null)
    } else if (isPermanentFailure(failure)) {
      this.#pausedUntil = clock.now() + rejectedPauseMs
      await mailer.setProblem('contact', failure)
    } else {
      this.#pausedUntil = clock.now() + backoffDelayMs(++this.#failureCount, retryBackoff)
    }
  }

  async #finishRecording(): Promise<void> {
    await this.#recordSent?.()
    this.#recordSent = null
  }

  async #readNotices(): Promise<Notices> {
    return (await this.#deps.outboxRecords.readBody<Notices>(recordPaths.emailNotices)) ?? noNotices
  }

  #updateNotices(edit: (notices: Notices) => AlertNotices): Promise<void> {
    return this.#deps.outboxRecords.transact(async transaction => {
      const notices = (await transaction.readBody<Notices>(recordPaths.emailNotices)) ?? noNotices
      const body = { ...notices, ...edit(notices) }
      if (!isDeepStrictEqual(body, notices)) transaction.write(recordPaths.emailNotices, { body })
    })
  }
}
