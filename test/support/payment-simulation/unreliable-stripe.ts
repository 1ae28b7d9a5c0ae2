import { refusal } from '../mocks/stripe-api/errors.ts'
import { StripeMock } from '../mocks/stripe-api/stripe-mock.ts'
import type { ApiRequest, ApiResponse, Refund, Rule } from '../mocks/stripe-api/types.ts'
import { dayMs, hourMs, minuteMs } from './durations.ts'
import type { World } from './world.ts'

/** The Stripe mock with outages, and with refunds that go wrong. Buyers can still pay during an outage of the API. */
export class UnreliableStripe {
  readonly mock: StripeMock
  readonly otherAccountKey = 'sk_live_other'
  /** That key's account, which has none of the shop's payments. */
  readonly otherMock: StripeMock
  readonly readTimes: number[] = []
  /** The PaymentIntents for which a refund request got an error or no response. */
  readonly troubledIntentIds = new Set<string>()
  lastFailureAt = Number.NEGATIVE_INFINITY
  readonly #world: World
  #outage: { until: number; response: ApiResponse | 'cut' } = { until: 0, response: 'cut' }

  constructor(world: World) {
    this.#world = world
    this.mock = new StripeMock({ now: world.now })
    this.otherMock = new StripeMock({ now: world.now })
    this.mock.managedPaymentsByDefault = true
    this.mock.rule = this.#respond
  }

  beginOutage(durationMs: number): void {
    const response = this.#world.chance(0.5) ? 'cut' : refusal(503, 'Stripe is down.')
    this.#outage = { until: Math.max(this.#outage.until, this.#world.now() + durationMs), response }
  }

  /** The sum of a payment's refunds that have one of these statuses. */
  sumRefunds(intentId: string | null, ...statuses: Refund['status'][]): number {
    const refunds = this.mock.all('refund').filter(refund => refund.payment_intent === intentId)
    return refunds.reduce((sum, { status, amount }) => (statuses.includes(status) ? sum + amount : sum), 0)
  }

  /** Lets a pending refund finish, and some refunds fail days later. */
  async followRefund({ id, status }: Refund): Promise<void> {
    const world = this.#world

    if (status === 'pending') {
      world.count('pending refunds')
      if (!(await world.waitUpTo(3 * dayMs))) return
      if (world.chance(0.7)) this.mock.finishRefund(id)
      else return this.#failRefund(id)
    }

    if (world.chance(0.2) && (await world.waitUpTo(20 * dayMs))) this.#failRefund(id)
  }

  #failRefund(id: string): void {
    this.#world.count('failed refunds')
    this.mock.failRefund(id)
  }

  readonly #respond: Rule = (request, proceed) => {
    const now = this.#world.now()
    const isDown = now < this.#outage.until
    const isRefund = request.method === 'POST' && request.path === '/v1/refunds'

    // The mock's own list would grow to tens of thousands of requests.
    this.mock.requests.length = 0

    const respond = () => (isRefund && !request.isReplay ? this.#createRefund(request, proceed) : proceed())
    const response = isDown ? this.#outage.response : respond()

    if (request.method === 'GET' && response !== 'cut') this.readTimes.push(now)
    if (response === 'cut' || response.status >= 500) this.lastFailureAt = now
    if (isRefund && (response === 'cut' || response.status >= 400)) {
      this.troubledIntentIds.add(request.params.payment_intent)
    }

    return response
  }

  #createRefund({ params }: ApiRequest, proceed: () => ApiResponse): ApiResponse | 'cut' {
    const world = this.#world
    const execute = (): ApiResponse => {
      this.mock.refundStatus = world.chance(0.25) ? 'pending' : 'succeeded'
      const response = proceed()
      if (response.status === 200) {
        world.checkRefund(params.payment_intent)
        world.start(this.followRefund(response.body as Refund))
      }

      return response
    }

    const fate = world.random.pick(['works', 'works', 'works', 'works', 'works', 'cut', 'late', 'late', 'never'])
    if (fate === 'works') return execute()
    if (fate === 'cut') {
      execute()
      return 'cut'
    }

    world.count('refunds with a 500')
    if (fate === 'late') world.clock.setTimer(execute, minuteMs + world.random.nextInt(2 * hourMs))
    return refusal(500, 'Something went wrong.')
  }
}
