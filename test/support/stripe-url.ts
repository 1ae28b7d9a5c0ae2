/** A closed port on loopback. */
const noStripeUrl = 'http://127.0.0.1:9'

/** The `BAZAAR_STRIPE_URL` for a test's shop. A test that gives a shop an API key must never reach the real Stripe. */
export function getStripeUrl(): string {
  return process.env.BAZAAR_STRIPE_URL ?? noStripeUrl
}
