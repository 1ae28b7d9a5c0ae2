import { backoffDelayMs, type Clock, type MailAccount, recordPaths } from '@bazaar/contract'
import type { Transporter } from 'nodemailer'
import { BackgroundTask } from '../../../../tasks/background-task.ts'
import { SharedValue, type ValueRecords } from '../../storage/shared-value.ts'
import type { EmailFailure } from '../outbox/outbox.ts'
import type { Envelope, EnvelopeAccount } from './envelope.ts'
import { toMailOptions } from './envelope.ts'
import { createSmtpTransport, maxSmtpConnections } from './smtp.ts'
import { classifySmtpError, isAccountFailure } from './smtp-errors.ts'

/** The pauses after failures. The longest is how late email resumes once a mail server is back. */
export const retryBackoff = { initialMs: 1000, maxMs: 5 * 60_000 }

/** A connection that drops this often in a row is a problem. Servers also close idle ones, which isn't. */
const maxUnreportedFailures = 2

/** Greylisting defers an email once or twice. More deferrals than this in a row are a problem. */
const maxUnreportedDeferrals = 6

/** A problem that hasn't come up for this long is over, because a waiting email would have run into it again. */
const problemLifetimeMs = 3 * retryBackoff.maxMs

type EmailProblem = EmailFailure & { readonly since: number }

export interface EmailProblems {
  /** Keeps all emails from going out. */
  readonly account?: EmailProblem | undefined
  /** Keeps the seller's notifications from reaching the contact address. */
  readonly contact?: EmailProblem | undefined
  /** When the owner last asked to try again. */
  readonly retriedAt?: number
}

export interface MailerDeps {
  readonly account: EnvelopeAccount
  readonly records: ValueRecords
  readonly clock: Clock
  /** In ms since 1970. */
  readonly wallClock: () => number
  readonly warn: (message: string) => void
}

/** The job runner's connection to the mail server. It backs off while the server or the account fails. */
export class Mailer {
  readonly problems: SharedValue<EmailProblems>
  readonly #deps: MailerDeps
  #connection: { account: MailAccount; transporter: Transporter } | null = null
  #failureCount = 0
  #deferralCount = 0
  #blockedUntil = Number.NEGATIVE_INFINITY
  #lastFailureAt: number
  #retryCause: string | null = null

  constructor(deps: MailerDeps) {
    this.#deps = deps
    this.#lastFailureAt = deps.clock.now()
    this.problems = new SharedValue<EmailProblems>(deps.records, recordPaths.emailProblems, {})
  }

  /** How many emails may be started now. While the server fails, one at a time finds out whether it's back. */
  get capacity(): number {
    if (this.#deps.clock.now() < this.#blockedUntil) return 0
    return this.#failureCount > 0 ? 1 : maxSmtpConnections
  }

  /** Ends the backoff and returns true if the settings have changed, or the owner has asked to try again. */
  async resumeIfFixed(): Promise<boolean> {
    const { records, clock } = this.#deps
    const versions = [recordPaths.storeSecrets, recordPaths.storeSettings].map(path => records.get(path)?.version)
    const cause = [...versions, this.problems.get().retriedAt].join()
    const isFixed = this.#retryCause !== null && cause !== this.#retryCause
    this.#retryCause = cause

    if (isFixed) {
      this.#endBackoff()
      await this.setProblem('contact', null)
    }
    if (isFixed || clock.now() - this.#lastFailureAt > problemLifetimeMs) await this.setProblem('account', null)
    return isFixed
  }

  /** Returns null once the mail server has accepted the email. */
  async send(envelope: Envelope): Promise<EmailFailure | null> {
    const { account, clock } = this.#deps
    const { mailAccount } = account
    if (mailAccount === null) return { reason: 'deferred' }

    const failureCount = this.#failureCount
    if (failureCount > 0) this.#blockedUntil = clock.now() + backoffDelayMs(failureCount, retryBackoff)

    const failure = await this.#connect(mailAccount)
      .sendMail(toMailOptions(envelope, mailAccount, account.settings))
      .then(() => null, classifySmtpError)

    // A late failure of the previous account says nothing about the new one.
    if (mailAccount !== account.mailAccount) return failure && { reason: 'deferred' }

    this.#deferralCount = failure?.reason === 'deferred' ? this.#deferralCount + 1 : 0

    if (failure !== null && isAccountFailure(failure)) this.#backOff(failure, failureCount + 1)
    else if (failure !== null && this.#deferralCount > maxUnreportedDeferrals) this.#reportDeferrals(failure)
    else this.#recover()
    return failure
  }

  /** Tells all servers about a problem, or that it's over. */
  async setProblem(scope: 'account' | 'contact', failure: EmailFailure | null): Promise<void> {
    const since = this.#deps.wallClock()

    await new BackgroundTask("save the email account's state", this.#deps).attempt(() =>
      this.problems.update(problems => ({
        ...problems,
        [scope]: failure ? { since, ...problems[scope], ...failure } : undefined,
      })),
    )
  }

  close(): void {
    this.#connection?.transporter.close()
    this.#connection = null
  }

  /** Emails that were sent side by side and fail together count as one failure. */
  #backOff(failure: EmailFailure, failureCount: number): void {
    const { clock, warn } = this.#deps
    this.#failureCount = failureCount
    this.#lastFailureAt = clock.now()
    this.#blockedUntil = clock.now() + backoffDelayMs(failureCount, retryBackoff)

    if (failure.reason === 'unreachable' && failureCount < maxUnreportedFailures) return
    if (this.problems.get().account === undefined) warn(`emails can't be sent, and stay queued: ${failure.reason}`)
    void this.setProblem('account', failure)
  }

  /** Each deferred email has its own backoff, so the others can still be tried. */
  #reportDeferrals(failure: EmailFailure): void {
    this.#endBackoff()
    this.#lastFailureAt = this.#deps.clock.now()
    void this.setProblem('account', failure)
  }

  #recover(): void {
    this.#endBackoff()
    void this.setProblem('account', null)
  }

  #endBackoff(): void {
    this.#failureCount = 0
    this.#blockedUntil = Number.NEGATIVE_INFINITY
  }

  #connect(account: MailAccount): Transporter {
    if (this.#connection?.account !== account) {
      this.close()
      this.#connection = { account, transporter: createSmtpTransport(account) }
    }

    return this.#connection.transporter
  }
}
