import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BazaarClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import t from 'tap'
import { StripeServer } from '../support/mocks/stripe-api/stripe-server.ts'
import { FlashSale } from '../support/scenarios/flash-sale.ts'
import { isSoak } from '../support/soak.ts'
import { waitFor } from '../support/wait.ts'
import '../support/build.ts'

const size = isSoak
  ? { buyerCount: 2000, unitCount: 200, arrivalWindowMs: 5000 }
  : { buyerCount: 200, unitCount: 20, arrivalWindowMs: 3000 }
const { buyerCount, unitCount } = size

t.setTimeout(300_000)

const stripe = await StripeServer.start()
t.teardown(() => stripe.stop())
process.env.BAZAAR_STRIPE_URL = stripe.url

const directory = mkdtempSync(join(tmpdir(), 'bazaar-sale-'))
t.teardown(() => rmSync(directory, { recursive: true }))

const clusterOptions = { data: join(directory, 'data'), currency: 'EUR', port: 0 }
let cluster = await startCluster(clusterOptions)
t.teardown(() => cluster.stop())

t.test(`${buyerCount} buyers compete for ${unitCount} units while processes are killed`, async t => {
  const { url, adminToken: ownerToken } = cluster
  const shop = new BazaarClient(url, { token: ownerToken, timeoutMs: 60_000 })
  t.teardown(() => shop.close())

  const sale = new FlashSale({ url, ownerToken, shop, stripe, ...size })
  await sale.openStore()
  await Promise.all([sale.run(), injectFaults()])
  const audit = await sale.audit()
  t.comment({ ...audit, soldOut: sale.soldOutWaitsMs.length, unknownIdStatuses: sale.unknownIdStatuses })

  t.strictSame(audit.paymentsWithoutOrder, [], 'every buyer who paid gets the item or a refund')
  t.strictSame(audit.ordersWithoutPayment, [], 'every paid order has its own payment')
  t.equal(audit.soldUnits + audit.unitsInStock, unitCount, 'each unit is either sold once or in stock')
  t.ok(audit.soldUnits > 0, 'units were sold')
  t.ok(sale.soldOutWaitsMs.length > 0, 'the product sold out')

  t.ok(sale.unknownIdStatuses.has(404), 'unknown session ids were rejected')
  t.equal(audit.unknownIdsSentToStripe, 0, 'no unknown session id reached Stripe')
})

t.test('the bundled SDK sends no telemetry', async t => {
  const headers = stripe.requests.flatMap(({ headers }) => Object.entries(headers).map(header => header.join(': ')))
  t.notMatch([...new Set(headers)].join('\n'), /telemetry|platform|ai_?agent/i)
})

/** Kills the leader and the frontend while checkouts are being opened, and then restarts the whole shop. */
async function injectFaults(): Promise<void> {
  const waitForSessions = (count: number): Promise<unknown> =>
    waitFor(`${count} Checkout Sessions`, () => stripe.all('checkout.session').length >= count)

  await waitForSessions(unitCount / 4)
  await cluster.kill(String((await cluster.status()).leader))

  await waitForSessions(unitCount / 2)
  await cluster.kill('frontend-1')

  await waitForSessions(unitCount * 0.9)
  await cluster.stop()
  cluster = await startCluster({ ...clusterOptions, port: Number(new URL(cluster.url).port) })
}
