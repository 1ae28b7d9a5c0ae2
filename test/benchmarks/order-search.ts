/**
 * Measures searches and memory in a shop with many buyers. Run it on an idle Linux machine:
 *
 *     node test/benchmarks/order-search.ts [--orders 50000]
 */
import { readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { BazaarClient } from '@bazaar/client'
import { StripeServer } from '../support/mocks/stripe-api/stripe-server.ts'
import { openStore, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'

const searchesPerCase = 21
const connections = 100
const productCount = 50

/** The newest orders are left unshipped. */
const unshippedCount = 30

const firstNames = ['Anna', 'Jürgen', 'Søren', 'Zoë', 'Łukasz', 'María', 'Noah', 'Chloé', 'Mehmet', 'Ingrid', 'Paul']
const lastNames = ['Müller', 'Weiß', 'García', 'Nowak', 'Smith', 'Lefèvre', 'Yılmaz', 'Andersen', 'Rossi']
const cities = ['Köln', 'Berlin', 'München', 'Łódź', 'Århus', 'Zürich', 'Hamburg']

const { values } = parseArgs({ options: { orders: { type: 'string', default: '50000' } } })
const orderCount = Number(values.orders)
if (!(Number.isInteger(orderCount) && orderCount >= 1000)) {
  console.error('usage: order-search.ts [--orders 1000 or more]')
  process.exit(2)
}

const cases = {
  'a rare email address': 'search=buyer777@',
  'an order number': 'search=%23777',
  'a tracking number': `search=${getTrackingNumber(777)}`,
  'a street with its house number': 'search=177+example+street',
  'a phone number': 'search=030+1000777',
  'a common name': 'search=muller',
  'a common product': 'search=vinyl',
  'three words': 'search=jurgen+koln+vinyl',
  'a common product, to ship': 'search=vinyl&packed=false',
  'nothing found': 'search=nobody',
}

const stripe = await StripeServer.start()
const shop = new TestShop(null, storeOptions(stripe))

try {
  await shop.upInForeground()
  await openStore(shop)
  await fillShop()
  await measureSearches()
  reportMemory('after taking the orders')

  await shop.cutPower()
  await shop.upInForeground()
  const { ms } = await timeSearch(cases['a common name'])
  console.log(`the first search after a restart, which waits for the index: ${Math.round(ms)} ms`)
  reportMemory('after the restart')
} finally {
  await shop.stop()
  await stripe.stop()
}

/** Each order is reserved, paid and shipped, as in the online store, whose Stripe rate limit would take an hour. */
async function fillShop(): Promise<void> {
  const client = new BazaarClient(shop.url, { token: shop.adminToken, connections })
  for (let index = 0; index < productCount; index++) {
    await client.putProduct(`LP-${index}`, { title: `Vinyl, volume ${index}`, price: 24, quantity: orderCount })
  }

  const placeOrder = async (index: number) => {
    const lines = [index, index + 7].map(product => ({ name: `LP-${product % productCount}`, quantity: 1 }))
    const { number } = await client.placeOrder({ lines, hold: 900, packed: false })
    await client.updateBuyer(number, createBuyer(number))
    await client.changeOrder(number, { state: 'placed' })
    if (number > orderCount - unshippedCount) return

    await client.changeOrder(number, { packed: true, tracking: { carrier: 'DHL', number: getTrackingNumber(number) } })
  }

  let startedCount = 0
  const runBuyer = async () => {
    while (startedCount < orderCount) await placeOrder(startedCount++)
  }

  const startedAt = performance.now()
  await Promise.all(Array.from({ length: connections }, runBuyer)).finally(() => client.close())
  console.log(`${orderCount} orders with buyers in ${Math.round((performance.now() - startedAt) / 1000)} s`)
}

function createBuyer(number: number) {
  const pick = (choices: string[]) => choices[number % choices.length] as string

  return {
    name: `${pick(firstNames)} ${pick(lastNames)}`,
    email: `buyer${number}@example.org`,
    phone: `+49 30 ${1_000_000 + number}`,
    address: { line1: `${number % 200} Example Street`, postal_code: '10115', city: pick(cities), country: 'DE' },
  }
}

function getTrackingNumber(number: number): string {
  return `00340434${String(number).padStart(12, '0')}`
}

async function measureSearches(): Promise<void> {
  for (const [name, query] of Object.entries(cases)) {
    const results = []
    for (let round = 0; round < searchesPerCase; round++) results.push(await timeSearch(query))

    const times = results.map(({ ms }) => Math.round(ms)).sort((a, b) => a - b)
    const medianMs = times[Math.floor(times.length / 2)] as number
    console.log(`${name}: ${results[0]?.count} orders, median ${medianMs} ms, slowest ${times.at(-1)} ms`)
  }
}

async function timeSearch(query: string): Promise<{ ms: number; count: number }> {
  const startedAt = performance.now()
  const data = await shop.requestOrThrow('GET', `/orders?${query}`)
  return { ms: performance.now() - startedAt, count: data.length }
}

/** The proportional set size counts the pages that the processes share, such as Node.js itself, only once. */
function reportMemory(when: string): void {
  const sizesKiB = shop.pids.map(pid => /^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1])
  const sizesMiB = sizesKiB.map(size => Math.round(Number(size) / 1024))
  const totalMiB = sizesMiB.reduce((sum, size) => sum + size)

  console.log(`memory of all processes ${when}: ${totalMiB} MiB (the largest has ${Math.max(...sizesMiB)} MiB)`)
}
