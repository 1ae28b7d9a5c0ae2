import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock } from '@bazaar/contract'
import type { Test } from 'tap'
import {
  isTestKey,
  StripeGateway,
  stripeApiVersion,
} from '../../../apps/frontend/src/features/online-store/stripe/gateway.ts'
import { StripeServer } from '../mocks/stripe-api/stripe-server.ts'
import type { Params } from '../mocks/stripe-api/types.ts'

/** Stripe takes about two minutes to fail a test refund. These add up to ten. */
const pollSeconds = 3
const maxPolls = 200

const requestTimeoutMs = 30_000

/** A Stripe account in test mode, either real or mocked. */
export interface StripeAccount {
  readonly gateway: StripeGateway
  /** For what the store never does itself, such as paying. With a form, it's a POST. Throws on an error response. */
  readonly call: (path: string, form?: Record<string, string>) => Promise<Params>
  /** Polls until the result is truthy, and returns it. With the mock, no real time passes in between. */
  readonly waitFor: <Result>(description: string, poll: () => Promise<Result | false | undefined>) => Promise<Result>
}

/** Connects to Stripe itself if there is a key, and otherwise starts the mock. */
export async function connectToStripe(t: Test, testKey: string | undefined): Promise<StripeAccount> {
  if (testKey) {
    if (!isTestKey(testKey)) throw new Error('STRIPE_TEST_KEY must be a test key; use one that starts with sk_test_')
    return createAccount('https://api.stripe.com', testKey, () => sleep(pollSeconds * 1000))
  }

  const mock = await StripeServer.start()
  t.teardown(() => mock.stop())
  mock.managedPaymentsByDefault = true

  return createAccount(mock.url, 'sk_test_mock', async () => {
    mock.clockOffset += pollSeconds
  })
}

function createAccount(url: string, key: string, pause: () => Promise<void>): StripeAccount {
  const call: StripeAccount['call'] = async (path, form) => {
    const response = await fetch(`${url}/v1/${path}`, {
      method: form ? 'POST' : 'GET',
      headers: { authorization: `Bearer ${key}`, 'stripe-version': stripeApiVersion },
      body: form && new URLSearchParams(form),
      signal: AbortSignal.timeout(requestTimeoutMs),
    })
    const body = (await response.json()) as Params
    if (!response.ok) throw new Error(`${path} returned ${response.status}: ${body.error?.message}`)

    return body
  }

  const waitFor: StripeAccount['waitFor'] = async (description, poll) => {
    for (let count = 0; count < maxPolls; count++) {
      const result = await poll()
      if (result) return result
      await pause()
    }

    throw new Error(`timed out after ${maxPolls * pollSeconds} s waiting for: ${description}`)
  }

  return { gateway: new StripeGateway({ key, url, clock: systemClock }), call, waitFor }
}
