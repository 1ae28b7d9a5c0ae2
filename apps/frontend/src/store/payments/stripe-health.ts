import { type Alert, recordPaths } from '@bazaar/contract'
import { SharedValue, type ValueRecords } from '../shared-value.ts'
import type { StripePermission } from '../stripe/gateway.ts'
import type { StripeError } from '../stripe/types.ts'

/** After Stripe has failed, buyers are turned away for this long. The next checkout then tries it again. */
const downAfterFailureMs = 10_000

/** `connection` covers the network and the API key. A missing permission affects only its own kind of request. */
type ProblemName = 'connection' | 'checkout' | StripePermission

type Problems = Partial<Record<ProblemName, { readonly message: string; readonly since: number }>>

/** Tracks what is wrong with Stripe, for the seller's alerts. A problem ends when the same request works again. */
export class StripeHealth {
  readonly #now: () => number
  readonly #problems: SharedValue<Problems>
  /** What this server has seen since it last saved. Null marks a problem that has ended. */
  readonly #unsaved = new Map<ProblemName, string | null>()
  #failedAt = Number.NEGATIVE_INFINITY

  constructor(records: ValueRecords, now: () => number) {
    this.#now = now
    this.#problems = new SharedValue(records, recordPaths.stripeProblems, {})
  }

  /** Whether a checkout would most likely fail right now. */
  get isDown(): boolean {
    const sinceFailureMs = this.#now() - this.#failedAt
    return sinceFailureMs >= 0 && sinceFailureMs < downAfterFailureMs
  }

  get isUnreachable(): boolean {
    return this.#applyUnsaved(this.#problems.get()).connection !== undefined
  }

  get alerts(): Alert[] {
    return Object.entries(this.#applyUnsaved(this.#problems.get())).map(([name, { message, since }]) => ({
      kind: name === 'checkout' ? 'checkout-rejected' : 'stripe-unreachable',
      since: new Date(since).toISOString(),
      message,
    }))
  }

  observeResponse(permission: StripePermission, error: StripeError | null): void {
    if (error?.status === 403) {
      this.#unsaved.set(permission, `The Stripe API key needs the permission "${permission}". ${error.message}`)
    } else if (error === null || error.isRejection) {
      this.#unsaved.set('connection', null).set(permission, null)
      this.#failedAt = Number.NEGATIVE_INFINITY
    } else if (error.status === null || error.status === 401) {
      this.#unsaved.set('connection', error.message)
      this.#failedAt = this.#now()
    } else if (error.isOutcomeUnknown) {
      this.#unsaved.set('connection', error.message)
    }
  }

  /** `error` is Stripe's reason for not opening a checkout, or null if it opened one. */
  observeCheckout(error: StripeError | null): void {
    this.#unsaved.set('checkout', error && `Buyers can't check out. ${error.message}`)
  }

  /** Forgets all problems, after the owner has entered an API key that works. */
  async reset(): Promise<void> {
    this.#unsaved.clear()
    this.#failedAt = Number.NEGATIVE_INFINITY
    await this.#problems.update(() => ({}))
  }

  /** Shares what this server has seen with the others. */
  async save(): Promise<void> {
    const saving = new Map(this.#unsaved)
    await this.#problems.update(problems => this.#applyUnsaved(problems))

    for (const [name, message] of saving) {
      if (this.#unsaved.get(name) === message) this.#unsaved.delete(name)
    }
  }

  #applyUnsaved(saved: Problems): Problems {
    const problems = { ...saved }
    for (const [name, message] of this.#unsaved) {
      if (message === null) delete problems[name]
      else problems[name] = { message, since: saved[name]?.since ?? this.#now() }
    }

    return problems
  }
}
