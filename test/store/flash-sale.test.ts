import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BazaarClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import t from 'tap'
import { startMockStripe } from '../support/mocks/stripe.ts'
import { auditFlashSale, type FlashSale, runFlashSale } from '../support/scenarios/flash-sale.ts'

/** With `--soak` as many as want the shirts of a known band. */
const isSoak = process.env.BAZAAR_SOAK === '1'
const [customers, pieces] = isSoak ? [2000, 200] : [200, 20]
const name = 'LP-01'

const stripe = await startMockStripe({
  shouldFail: count => count % 20 === 19,
  getDelayMs: count => (count % 50 === 7 ? 5000 : 20),
})

t.teardown(() => stripe.stop())
process.env.BAZAAR_STRIPE_URL = stripe.url
const folder = mkdtempSync(join(tmpdir(), 'bazaar-drop-'))
t.teardown(() => rmSync(folder, { recursive: true }))
const options = { data: join(folder, 'data'), currency: 'EUR', port: 0 }
let cluster = await startCluster(options)
t.teardown(() => cluster.stop())

t.setTimeout(300_000)

t.test(`${customers} customers for ${pieces} pieces, with kills: each gets the goods or the money, once`, async t => {
  const { port } = new URL(cluster.url)
  const owner = { authorization: `Bearer ${cluster.adminToken}` }
  const shop = new BazaarClient(cluster.url, { token: cluster.adminToken, timeoutMs: 60_000 })
  t.teardown(() => shop.close())
  await shop.putProduct(name, { price: 34, quantity: pieces })

  const settings = { name: 'Night Trains', payMinutes: 0.2, delivery: [], key: 'sk_test_drop' }
  const opened = await fetch(`${cluster.url}/store`, { method: 'PUT', headers: owner, body: JSON.stringify(settings) })
  t.equal(opened.status, 200, await opened.text())

  const withinMs = isSoak ? 5000 : 3000
  let memory = 0

  const faults = async () => {
    await sleep(1000)
    await cluster.kill(String((await cluster.status()).leader))
    await sleep(1000)
    await cluster.kill('frontend-1')
    await sleep(withinMs - 1000)
    memory = (await cluster.status()).processes.find(({ name }) => name === 'frontend-1')?.rssMiB ?? 0
    await cluster.stop()
    cluster = await startCluster({ ...options, port: Number(port) })
  }

  const drop: FlashSale = {
    shop,
    url: cluster.url,
    stripe,
    name,
    customers,
    units: pieces,
    arrivalWindowMs: withinMs,
    injectFaults: faults,
  }
  const { waits, ...counts } = await runFlashSale(drop)
  const books = await auditFlashSale(drop)
  waits.sort((one, other) => one - other)
  t.comment({
    ...counts,
    p99: waits[Math.floor(waits.length * 0.99)],
    memory,
    refusedByStripe: stripe.requests.refused,
    ...books,
  })
  t.match(books, { keptWithoutGoods: 0, goodsWithoutCharge: 0 })
  t.equal(books.sold + books.left, pieces, 'each piece is sold once or on the shelf')
  t.ok(books.sold > 0)
})
