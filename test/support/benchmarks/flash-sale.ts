/**
 * Measures how quickly buyers learn that a product is sold out, and how much memory the frontend needs meanwhile. Run
 * it on an idle Linux machine:
 *
 *     node test/support/benchmarks/flash-sale.ts [--buyers 2000] [--units 200] [--seconds 5]
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { BazaarClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import { StripeServer } from '../mocks/stripe-api/stripe-server.ts'
import { FlashSale } from '../scenarios/flash-sale.ts'

const soldOutGoalMs = 500
const memoryGoalMiB = 270

const { values } = parseArgs({
  options: {
    buyers: { type: 'string', default: '2000' },
    units: { type: 'string', default: '200' },
    seconds: { type: 'string', default: '5' },
  },
})

const size = {
  buyerCount: Number(values.buyers),
  unitCount: Number(values.units),
  arrivalWindowMs: Number(values.seconds) * 1000,
}

const stripe = await StripeServer.start()
process.env.BAZAAR_STRIPE_URL = stripe.url

const directory = mkdtempSync(join(tmpdir(), 'bazaar-sale-'))
const cluster = await startCluster({ data: join(directory, 'data'), currency: 'EUR', port: 0 })
const shop = new BazaarClient(cluster.url, { token: cluster.adminToken, timeoutMs: 60_000 })

try {
  await measure()
} finally {
  await shop.close()
  await cluster.stop()
  await stripe.stop()
  rmSync(directory, { recursive: true })
}

async function measure(): Promise<void> {
  const sale = new FlashSale({ url: cluster.url, ownerToken: cluster.adminToken, shop, stripe, ...size })
  await sale.openStore()
  await sale.run()
  const audit = await sale.audit()

  const waitsMs = sale.soldOutWaitsMs.toSorted((a, b) => a - b)
  const getPercentile = (share: number): number => Math.round(waitsMs[Math.floor(waitsMs.length * share)] ?? Number.NaN)

  console.log(audit)
  console.log('Responses to unknown session ids, by status:', Object.fromEntries(sale.unknownIdStatuses))
  console.log(`"Sold out" for ${waitsMs.length} buyers: p50 ${getPercentile(0.5)} ms, p99 ${getPercentile(0.99)} ms`)
  console.log(`Peak RSS of the frontend: ${await readFrontendPeakMiB()} MiB`)
  console.log(`The goals are a p99 below ${soldOutGoalMs} ms, and at most ${memoryGoalMiB} MiB.`)
}

/** The kernel tracks the peak, which sampling could miss. */
async function readFrontendPeakMiB(): Promise<number> {
  const frontend = (await cluster.status()).processes.find(({ name }) => name === 'frontend-1')
  const peakKiB = /^VmHWM:\s*(\d+)/m.exec(readFileSync(`/proc/${frontend?.pid}/status`, 'utf8'))?.[1]

  return Math.round(Number(peakKiB) / 1024)
}
