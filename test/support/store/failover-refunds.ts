import { refusal } from '../mocks/stripe-api/errors.ts'
import type { StripeMock } from '../mocks/stripe-api/stripe-mock.ts'
import type { TestShop } from '../test-shop.ts'
import { waitFor } from '../wait.ts'
import type { Topology } from './topologies.ts'

/** What becomes of the refunds that are in flight when the power fails, in turn. */
const fates = ['response lost', 'request lost', 'carried out late', 'carried out with an error'] as const

export interface FailoverRefunds {
  topology: Topology
  stripe: StripeMock
  /** The paid orders to refund. There must be at least one for each fate. */
  numbers: readonly number[]
  total: number
}

/**
 * Requests refunds on all servers while Stripe doesn't respond, and cuts the job runner's power once the shop has
 * logged them all. Resolves when that server is back.
 */
export async function runFailoverRefunds({ topology, stripe, numbers, total }: FailoverRefunds): Promise<void> {
  const { servers, findJobRunner } = topology
  const outage = Promise.withResolvers<void>()
  const heldKeys = holdRefunds(stripe, outage.promise)

  // Every fourth refund is requested on all servers at once, and the others on one server each.
  const requests = numbers.flatMap((number, index) => {
    const asked = index % 4 === 3 ? servers : [servers[index % servers.length] as TestShop]
    return asked.map(server => server.request('POST', `/orders/${number}/refund`, { total }))
  })
  const responses = Promise.allSettled(requests)

  const runner = await findJobRunner()
  for (const number of numbers) await waitFor('the refund to be logged', () => hasUnfinishedRefund(runner, number))
  await waitFor('refunds to be in flight', () => heldKeys.size >= fates.length)

  await runner.cutPower()
  outage.resolve()

  await findJobRunner()
  await runner.upInForeground()
  await waitFor('the server to be ready', () => runner.isReady())
  await responses
}

/** Holds every refund request until the outage. Returns their idempotency keys, as they arrive. */
function holdRefunds(stripe: StripeMock, outage: Promise<void>): ReadonlySet<unknown> {
  const heldKeys = new Set<unknown>()
  let isHolding = true
  void outage.then(() => {
    isHolding = false
  })

  stripe.rule = async (request, proceed) => {
    const { method, path, idempotencyKey, isReplay } = request
    if (!isHolding || isReplay || method !== 'POST' || path !== '/v1/refunds') return undefined

    const fate = fates[heldKeys.size % fates.length]
    heldKeys.add(idempotencyKey)
    if (fate === 'response lost' || fate === 'carried out with an error') proceed()
    await outage

    // The new job runner doesn't find this refund, and sends it while Stripe is still working on it.
    if (fate === 'carried out late') {
      const countRefundRequests = (): number =>
        stripe.requests.filter(({ params }) => params.payment_intent === request.params.payment_intent).length
      const countAtOutage = countRefundRequests()
      await waitFor('the refund to be sent again', () => countRefundRequests() > countAtOutage)
      proceed()
    }

    return fate === 'carried out with an error' ? refusal(500, 'Something went wrong.') : 'cut'
  }

  return heldKeys
}

async function hasUnfinishedRefund(server: TestShop, number: number): Promise<boolean> {
  const { payment } = await server.requestOrThrow('GET', `/orders/${number}`)
  return (payment.requestedRefundTotal ?? payment.unconfirmedRefund) !== undefined
}
