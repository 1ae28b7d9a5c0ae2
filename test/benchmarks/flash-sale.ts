/**
 * Measures how quickly buyers learn that a product is sold out, and how much memory the frontend needs meanwhile. Run
 * it on an idle Linux machine:
 *
 *     node test/benchmarks/flash-sale.ts [--buyers 2000] [--units 200] [--seconds 5]
 */
import assert from 'node:assert/strict'
import { parseArgs } from 'node:util'
import { FlashSale } from '../support/scenarios/flash-sale.ts'
import { type BenchmarkShop, withBenchmarkShop } from './benchmark-shop.ts'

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

await withBenchmarkShop(measure)

async function measure(target: BenchmarkShop): Promise<void> {
  const sale = new FlashSale({ ...target, ...size })
  await sale.openStore()
  await sale.run()
  const audit = await sale.audit()

  const waitsMs = sale.soldOutWaitsMs.toSorted((a, b) => a - b)
  const getPercentile = (share: number): number => Math.round(waitsMs[Math.floor(waitsMs.length * share)] ?? Number.NaN)

  console.log(audit)
  console.log('Responses to unknown session ids, by status:', Object.fromEntries(sale.unknownIdStatuses))
  console.log(`"Sold out" for ${waitsMs.length} buyers: p50 ${getPercentile(0.5)} ms, p99 ${getPercentile(0.99)} ms`)
  console.log(`Peak RSS of the frontend: ${await target.readFrontendPeakMiB()} MiB`)

  assert.deepEqual(audit.paymentsWithoutOrder, [], 'a payment has no order')
  assert.deepEqual(audit.ordersWithoutPayment, [], 'a paid order has no payment')
  assert.equal(audit.soldUnits + audit.unitsInStock, size.unitCount, "the stock doesn't match the orders")
}
