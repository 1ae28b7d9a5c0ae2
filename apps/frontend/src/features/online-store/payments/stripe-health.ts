import { type Alert, recordPaths } from '@bazaar/contract'
import { SharedValue, type ValueRecords } from '../storage/shared-value.ts'
import type { StripePermission } from '../stripe/gateway.ts'
import type { StripeError } from '../stripe/types.ts'

/**
 * After Stripe has failed to respond or has rejected the API key, checkouts are refused for this long without calling
 * it. The first checkout after that tries Stripe again.
 */
const downAfterFailureMs = 10_000

/**
 * What a problem affects. `connection` is an outage or a rejected API key, which affects every request. `checkout`
 * means that Stripe refuses to open sessions. A permission means that the key lacks it, so only the requests that need
 * it fail.
 */
type ProblemName = 'connection' | 'checkout' | StripePermission

type Problem = Pick<Alert, 'message' | 'cause' | 'subject' | 'detail'>

type Problems = Partial<Record<ProblemName, Problem & { readonly since: number }>>

/** Tracks what is wrong with Stripe, for the seller's alerts. A problem ends when the same request works again. */
export class StripeHealth {
  readonly #wallClock: () => number
  readonly #problems: SharedValue<Problems>
  /** The problems that this server has seen begin or end since it last saved them. Null marks one that has ended. */
  readonly #unsaved = new Map<ProblemName, Problem | null>()
  #failedAt = Number.NEGATIVE_INFINITY

  constructor(records: ValueRecords, wallClock: () => number) {
    this.#wallClock = wallClock
    this.#problems = new SharedValue(records, recordPaths.stripeProblems, {})
  }

  /** Whether a checkout would most likely fail right now. */
  get isDown(): boolean {
    const sinceFailureMs = this.#wallClock() - this.#failedAt
    return sinceFailureMs >= 0 && sinceFailureMs < downAfterFailureMs
  }

  get isUnreachable(): boolean {
    return this.#applyUnsaved(this.#problems.get()).connection !== undefined
  }

  get alerts(): Alert[] {
    return Object.entries(this.#applyUnsaved(this.#problems.get())).map(([name, { since, ...problem }]) => ({
      kind: name === 'checkout' ? 'checkout-rejected' : 'stripe-unreachable',
      since: new Date(since).toISOString(),
      ...problem,
    }))
  }

  observeResponse(permission: StripePermission, error: StripeError | null): void {
    if (error?.status === 403) {
      this.#unsaved.set(permission, describeMissingPermission(permission, error))
    } else if (error === null || error.isRejection) {
      this.#unsaved.set('connection', null).set(permission, null)
      this.#failedAt = Number.NEGATIVE_INFINITY
    } else if (error.status === null || error.status === 401) {
      this.#unsaved.set('connection', describeFailure(error))
      this.#failedAt = this.#wallClock()
    } else if (error.isOutcomeUnknown) {
      this.#unsaved.set('connection', describeFailure(error))
    }
  }

  /** `error` is Stripe's reason for not opening a checkout, or null if it opened one. */
  observeCheckout(error: StripeError | null): void {
    this.#unsaved.set('checkout', error && describeRejectedCheckout(error))
  }

  /** Forgets all problems, after the owner has entered an API key that works. */
  async reset(): Promise<void> {
    this.#unsaved.clear()
    this.#failedAt = Number.NEGATIVE_INFINITY
    await this.#problems.update(() => ({}))
  }

  /** Saves the problems that this server has seen begin or end, so that every server shows the same alerts. */
  async save(): Promise<void> {
    const saving = new Map(this.#unsaved)
    await this.#problems.update(problems => this.#applyUnsaved(problems))

    for (const [name, problem] of saving) {
      if (this.#unsaved.get(name) === problem) this.#unsaved.delete(name)
    }
  }

  #applyUnsaved(saved: Problems): Problems {
    const problems = { ...saved }
    for (const [name, problem] of this.#unsaved) {
      if (problem === null) delete problems[name]
      else problems[name] = { ...problem, since: saved[name]?.since ?? this.#wallClock() }
    }

    return problems
  }
}

function describeFailure({ status, message: detail }: StripeError): Problem {
  if (status === 401) {
    const fix = "Create a new key in Stripe's Dashboard, and enter it in Settings."
    return {
      cause: 'key-rejected',
      detail,
      message: `Stripe rejects your API key, so customers can't pay (${detail}). ${fix}`,
    }
  }

  const problem = status === null ? detail : `Stripe isn't responding (${detail})`
  const fix = "Check the server's internet connection and Stripe's status page."
  return { cause: 'outage', detail, message: `${problem}. ${fix}` }
}

function describeMissingPermission(permission: StripePermission, { message: detail }: StripeError): Problem {
  const fix = "Add it to the key in Stripe's Dashboard."
  const message = `The Stripe API key needs the permission "${permission}" (${detail}). ${fix}`
  return { cause: 'permission', subject: permission, detail, message }
}

function describeRejectedCheckout({ message: detail }: StripeError): Problem {
  return { detail, message: `Customers can't check out (${detail}). Fix that in Stripe's Dashboard or in Settings.` }
}
