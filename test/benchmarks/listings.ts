/** Measures how importing, loading, and polling listings grow from 300 to 3,000 products. Run it on an idle machine. */
import { maxListingsPerRequest } from '@bazaar/contract'
import t from 'tap'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

const description = 'Printed by hand on heavy cotton. '.repeat(60)
const sizes = ['S', 'M', 'L']

/** How many requests each measurement sends, and how many at once. */
const requestCount = 2000
const concurrency = 20

async function measureMs(task: () => Promise<unknown>): Promise<number> {
  const start = performance.now()
  await task()
  return Math.round(performance.now() - start)
}

/** Adds the listings from `start` up to `end`, each with three SKUs and a description of 2,000 characters. */
async function importListings(shop: TestShop, start: number, end: number): Promise<void> {
  for (let first = start; first < end; first += maxListingsPerRequest) {
    const listings = Array.from({ length: Math.min(maxListingsPerRequest, end - first) }, (_, offset) => {
      const id = `shirt-${first + offset}`
      const variants = sizes.map(size => ({ name: `${id}-${size}`, values: [size] }))
      return { id, title: id, description, options: [{ name: 'Size', values: sizes }], variants }
    })
    const products = listings.flatMap(({ variants }) => variants.map(({ name }) => ({ name, price: 25, quantity: 9 })))

    await shop.requestOrThrow('PUT', '/listings', { listings })
    await shop.requestOrThrow('PUT', '/products', products)
  }
}

async function measureRequestsPerSecond(url: string): Promise<number> {
  const sendShare = async () => {
    for (let sent = 0; sent < requestCount / concurrency; sent++) await (await fetch(url)).arrayBuffer()
  }

  const elapsedMs = await measureMs(() => Promise.all(Array.from({ length: concurrency }, sendShare)))
  return Math.round((requestCount * 1000) / elapsedMs)
}

t.setTimeout(300_000)

t.test('listings', { timeout: 300_000 }, async t => {
  const shop = new TestShop(t, storeOptions(await startStripe(t)))
  await shop.up()
  await openStore(shop)

  const poll = `/store/stock?${Array.from({ length: 24 }, (_, index) => `listing=shirt-${index}`).join('&')}`
  let count = 0

  for (const total of [300, 3000]) {
    t.comment(`importing ${total - count} listings: ${await measureMs(() => importListings(shop, count, total))} ms`)
    count = total

    const { status, text } = await shop.request('GET', poll)
    t.equal(status, 200, `a poll for 24 of ${total} listings has ${text.length} bytes`)
    t.comment(`${await measureRequestsPerSecond(shop.url + poll)} polls a second`)
    t.comment(`${await measureRequestsPerSecond(`${shop.url}/products/shirt-0-S`)} product lookups a second`)
  }

  await shop.runOrThrow('down')
  await shop.up()
  t.comment(`the first poll after a restart: ${await measureMs(() => shop.request('GET', poll))} ms`)
  t.comment(`GET /store/products: ${await measureMs(() => shop.requestOrThrow('GET', '/store/products'))} ms`)

  const { frontend } = await shop.requestOrThrow('GET', '/cluster')
  t.comment(`the frontend's memory: ${frontend.rssMiB} MiB`)
})
