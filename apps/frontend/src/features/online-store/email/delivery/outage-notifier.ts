import { type Alert, backoffDelayMs } from '@bazaar/contract'
import { type BackgroundDeps, BackgroundTask } from '../../../../tasks/background-task.ts'
import {
  type AlertNotices,
  findDueAlerts,
  isDigestDue,
  isOutageAlert,
  markAlertsSent,
  observeAlerts,
} from '../outbox/alert-notices.ts'
import { retryBackoff } from './mailer.ts'

/** How often each server looks for an outage among its alerts. */
const checkIntervalMs = 1000

/** The most emails per digest interval, so that a flapping server can't use up the email account's daily limit. */
export const maxOutageEmails = 4

export interface OutageNotifierDeps extends BackgroundDeps {
  readonly getLatestAlerts: () => Alert[]
  readonly canSend: () => boolean
  /** Rejects unless the mail server has accepted the email. */
  readonly send: (alerts: readonly Alert[]) => Promise<unknown>
}

/**
 * Emails the seller while the shop can't take orders. There may be no job runner then, and no way to read or write
 * records, so every server does this from memory. A duplicate is better than silence.
 */
export class OutageNotifier {
  readonly #deps: OutageNotifierDeps
  #notices: AlertNotices = { known: {}, sentAt: {} }
  #recentEmailTimes: number[] = []
  #failureCount = 0
  #pausedUntil = Number.NEGATIVE_INFINITY

  constructor(deps: OutageNotifierDeps) {
    this.#deps = deps
  }

  run(signal: AbortSignal): Promise<void> {
    const task = new BackgroundTask('email the seller about an outage', this.#deps)
    return task.repeat({ intervalMs: checkIntervalMs, signal }, () => this.sendDueEmail())
  }

  async sendDueEmail(): Promise<void> {
    const { getLatestAlerts, canSend, send, clock } = this.#deps
    const alerts = getLatestAlerts().filter(isOutageAlert)

    // An outage that has ended is forgotten at once, so that the next one is reported too.
    const { known, sentAt } = observeAlerts(this.#notices, alerts, clock.now(), 0)
    const lasting = Object.entries(sentAt).filter(([kind]) => alerts.some(alert => alert.kind === kind))
    this.#notices = { known, sentAt: Object.fromEntries(lasting) }

    this.#recentEmailTimes = this.#recentEmailTimes.filter(time => !isDigestDue(time, clock.now()))
    if (this.#recentEmailTimes.length >= maxOutageEmails) return

    const dueAlerts = findDueAlerts(this.#notices, alerts, clock.now())
    if (dueAlerts.length === 0 || !canSend() || clock.now() < this.#pausedUntil) return

    try {
      await send(dueAlerts)
    } catch (error) {
      this.#pausedUntil = clock.now() + backoffDelayMs(++this.#failureCount, retryBackoff)
      throw error
    }

    this.#failureCount = 0
    this.#recentEmailTimes.push(clock.now())
    this.#notices = markAlertsSent(this.#notices, dueAlerts, clock.now())
  }
}
