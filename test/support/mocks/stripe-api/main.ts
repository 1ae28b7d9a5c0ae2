/**
 * Runs the Stripe mock by hand, to try the online store without a Stripe account:
 *
 *     node test/support/mocks/stripe-api/main.ts [PORT]
 */
import { StripeServer } from './stripe-server.ts'

const defaultPort = 24590

const { url } = await StripeServer.start({ port: Number(process.argv[2] ?? defaultPort) })
console.log(`The Stripe mock accepts the API key sk_test_mock. Start the shop with BAZAAR_STRIPE_URL=${url}`)
