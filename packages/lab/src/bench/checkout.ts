import { formatCount, progress, roundDeep } from '@bazaar/cli/terminal'
import { FrontendClient, type OrderList } from '@bazaar/client'
import { withCleanup } from '../workload/cleanup.ts'
import type { HttpConnection } from '../workload/http-connection.ts'
import { LatencyRecorder } from '../workload/statistics.ts'
import { waitForCartSupport } from '../workload/test-cluster.ts'
import { fetchResponseBody, InterleavedRunner, startShopUnderTest } from './load-generator.ts'
import { createLabReport, formatLatencyTable, type LabReport } from './report.ts'

const connections = 64

/** For how many seconds the shop reserves the units of an order that is not paid yet: longer than any measurement takes. */
const holdSeconds = 3600

/** Compares the speed of two ways to buy: ordering in one request, and reserving first and paying in a second request. */
export function runCheckoutBenchmark(seconds: number): Promise<LabReport> {
  return withCleanup(async cleanUp => {
    const { cluster, checkout, products, ...shop } = await startShopUnderTest({}, cleanUp)
    await waitForCartSupport(checkout)
    const [token, hold, pay] = [cluster.adminToken, new LatencyRecorder(), new LatencyRecorder()]
    let paid = 0

    const checkOut = async (connection: HttpConnection): Promise<void> => {
      const startedAt = performance.now()
      const basket = { lines: [{ name: products[paid++ % products.length], quantity: 1 }], hold: holdSeconds }
      const held = await fetchResponseBody(connection, {
        method: 'POST',
        path: '/orders',
        json: JSON.stringify(basket),
        token,
      })
      const heldAt = performance.now()
      const path = `/orders/${/"number":(\d+)/.exec(held)?.[1]}`
      await fetchResponseBody(connection, { method: 'PATCH', path, json: '{"state":"placed"}', token })
      hold.record(heldAt - startedAt)
      pay.record(performance.now() - heldAt)
    }

    const turns = new InterleavedRunner()
    const plain = turns.add(shop.createOrderLoad(connections, products))
    const both = turns.add(shop.createLoad(connections, checkOut))
    await turns.measure(seconds, [hold, pay])

    const placed = (await countPlaced(new FrontendClient(shop.url, 1), token)) - shop.ordered()
    const checkouts = { hold: hold.summary(), pay: pay.summary(), both, perSecond: both.perSecond }
    const rows = { 'plain order': plain, 'hold, then pay': both, '  hold': checkouts.hold, '  pay': checkouts.pay }
    return createLabReport({
      sections: [
        `Bazaar bench · ${connections} connections, in turns`,
        formatLatencyTable(['<'], Object.entries(rows)),
        `hold and pay together reach ${(both.perSecond / plain.perSecond).toFixed(2)} of the rate of plain orders: they are two requests\n` +
          `${formatCount(placed)} of ${formatCount(paid)} paid orders read back as placed`,
      ],
      failures: paid === placed ? [] : ['an order that was paid is not placed'],
      json: roundDeep({ connections, plain, checkouts, verified: { paid, placed } }),
    })
  })
}

async function countPlaced(client: FrontendClient, token: string): Promise<number> {
  progress.startStage('reading the orders back', null)
  let placed = 0
  for (let after: number | null = 0; after !== null; ) {
    const page: OrderList = await client.orders({ after, limit: 1000, state: 'placed' }, token)
    placed += page.data.length
    after = page.next
  }

  await client.close()
  return placed
}
