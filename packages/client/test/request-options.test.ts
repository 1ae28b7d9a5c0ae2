import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import t from 'tap'
import { repoRoot, run } from '../../../test/support/exec.ts'
import { FrontendClient } from '../src/index.ts'
import {
  BazaarClient,
  type CallOptions,
  type ClusterStatus,
  type Order,
  type OrderChange,
  type OrderDetails,
  type OrderEvent,
  type OrderList,
  type Product,
  type ProductChange,
  type Sales,
  type StockEvent,
} from '../src/public.ts'

type Given = CallOptions | undefined
const basket = { lines: [{ name: 'Tux', quantity: 1 }], hold: 60 }
const day = { from: '2026-12-20', to: '2026-12-20' }

/** Every method with what it takes and promises; the compiler reads this file, too. */
const methods = {
  product: (shop, given) => shop.product('Tux', given) satisfies Promise<{ product: Product | null; hit: boolean }>,
  products: (shop, given) => shop.products({ ...given, limit: 5 }) satisfies Promise<Product[]>,
  productsOffSale: (shop, given) => shop.productsOffSale(given) satisfies Promise<Product[]>,
  order: (shop, given) => shop.order({ name: 'Tux', quantity: 1 }, given) satisfies Promise<Order>,
  getOrder: (shop, given) => shop.getOrder(7, given) satisfies Promise<Order | null>,
  findOrder: (shop, given) => shop.findOrder(7, given) satisfies Promise<OrderDetails | null>,
  orderBasket: (shop, given) => shop.orderBasket(basket, given) satisfies Promise<OrderDetails>,
  changeOrder: (shop, given) => shop.changeOrder(7, { state: 'placed' }, given) satisfies Promise<OrderDetails>,
  paid: (shop, given) => shop.paid(7, {}, given) satisfies Promise<'placed' | 'refund'>,
  orders: (shop, given) => shop.orders({ state: 'held', limit: 5 }, given) satisfies Promise<OrderList>,
  putProduct: (shop, given) => shop.putProduct('Tux', { price: 9.5, quantity: 3 }, given) satisfies Promise<Product>,
  addStock: (shop, given) => shop.addStock('Tux', { counted: 4, seen: 5 }, given) satisfies Promise<Product>,
  withdrawProduct: (shop, given) => shop.withdrawProduct('Tux', given) satisfies Promise<Product>,
  productHistory: (shop, given) =>
    shop.productHistory('Tux', { limit: 5 }, given) satisfies Promise<{ data: ProductChange[]; next: string | null }>,
  sales: (shop, given) => shop.sales(day, given) satisfies Promise<Sales>,
  orderEvents: (shop, given) => first(shop.orderEvents({ ...given, after: 3 }) satisfies AsyncGenerator<OrderEvent>),
  stockEvents: (shop, given) => first(shop.stockEvents({ ...given, after: 3 }) satisfies AsyncGenerator<StockEvent>),
  cluster: (shop, given) => shop.cluster(given) satisfies Promise<ClusterStatus>,
  ready: (shop, given) => shop.ready(given) satisfies Promise<boolean>,
} satisfies Record<Exclude<keyof BazaarClient, 'close'>, (shop: BazaarClient, given: Given) => Promise<unknown>>

const changes = ['order', 'orderBasket', 'changeOrder', 'paid', 'putProduct', 'addStock', 'withdrawProduct']

async function first(events: AsyncGenerator<unknown>): Promise<void> {
  for await (const _ of events) break
}

const more = { 'x-more': 'more' }
const nothing = { key: undefined, token: undefined, timeoutMs: undefined, signal: undefined }

const ways: Record<string, CallOptions> = {
  'key and token': { key: 'K', token: 'T', headers: more },
  headers: { headers: { ...more, 'idempotency-key': 'K', authorization: 'Bearer T' } },
  'headers in capitals': { headers: { 'X-More': 'more', 'Idempotency-Key': 'K', AUTHORIZATION: 'Bearer T' } },
  'headers beside undefined options': {
    ...nothing,
    headers: { ...more, 'Idempotency-Key': 'K', Authorization: 'Bearer T' },
  },
  'options beside undefined headers': {
    key: 'K',
    token: 'T',
    // Programs without types may do this.
    headers: { ...more, 'idempotency-key': undefined, Authorization: undefined } as unknown as Record<string, string>,
  },
}

const given = ways['key and token']

/** As programs for older clients give them, one after the other. */
const older: Record<string, (shop: BazaarClient) => Promise<unknown>> = {
  'order with a key': shop => shop.order({ name: 'Tux', quantity: 1 }, 'K', { token: 'T', headers: more }),
  'order with headers': shop => shop.order({ name: 'Tux', quantity: 1 }, undefined, given),
  'orderBasket with token and key': shop => shop.orderBasket(basket, 'T', 'K', { ...nothing, headers: more }),
  'orderBasket with a token and headers': shop =>
    shop.orderBasket(basket, 'T', undefined, { headers: { ...more, 'Idempotency-Key': 'K' } }),
  'changeOrder with a token': shop => shop.changeOrder(7, { hold: 60 }, 'T', { key: 'K', headers: more }),
  'changeOrder with options twice': shop => shop.changeOrder(7, { hold: 60 }, given, nothing),
  'putProduct with a token': shop => shop.putProduct('Tux', 9.5, 'T', { key: 'K', headers: more }),
  'putProduct with options twice': shop => shop.putProduct('Tux', 9.5, given, nothing),
  'addStock with a token': shop => shop.addStock('Tux', 3, 'T', { key: 'K', headers: more }),
  'addStock with options twice': shop => shop.addStock('Tux', { quantity: 1 }, given, nothing),
}

const extras = [{ title: 'Shipping', price: 4.9 }]

/** What may come together. */
export const accepted: OrderChange[] = [
  { state: 'placed', lines: basket.lines, extras, data: { payment: 'pi_3X' }, ifState: 'held' },
  { lines: basket.lines, extras },
  { lines: [{ name: 'Tux', returned: 1 }], restock: false },
  { state: 'cancelled', restock: false, ifState: 'placed' },
  ...[{ hold: 60 }, { refunded: 5 }, { packed: true }, { data: { packer: 'anna', note: null } }],
]

/** What the compiler has to refuse. */
export const refused = (shop: BazaarClient) => [
  // @ts-expect-error There is no such state.
  shop.changeOrder(7, { state: 'sent' }),
  // @ts-expect-error Who packs an order does not pay it.
  shop.changeOrder(7, { state: 'placed', packed: true }),
  // @ts-expect-error Money and units come back each for itself.
  shop.changeOrder(7, { refunded: 5, lines: [{ name: 'Tux', returned: 1 }] }),
  // @ts-expect-error A cancelled order needs no other lines.
  shop.changeOrder(7, { state: 'cancelled', lines: basket.lines }),
  // @ts-expect-error A basket has lines.
  shop.orderBasket({ hold: 60 }),
  // @ts-expect-error A key is a text.
  shop.orderBasket(basket, { key: 7 }),
]

let seen: IncomingHttpHeaders[] = []

const server = createServer((request, response) => {
  seen.push(request.headers)
  const isStream = request.url?.startsWith('/events')
  const event = ['order', 'product'].map(type => `id: 4\nevent: ${type}\ndata: {}\n\n`).join('')
  response.end(isStream ? event : '{"data":{}}')
})

await once(server.listen(0, '127.0.0.1'), 'listening')
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`

const clients = {
  'a client with a token': new BazaarClient(url, { token: 'own' }),
  'a client without one': new BazaarClient(url),
  'a client with an empty one': new BazaarClient(url, { token: '' }),
  "the command line's client": new FrontendClient(url),
}

t.teardown(async () => {
  await Promise.all(Object.values(clients).map(client => client.close()))
  server.close()
})

/** The key, the token and one more header of the one request that a call makes. */
async function arrivingOf(call: () => Promise<unknown>): Promise<unknown[]> {
  seen = []
  await call()
  t.equal(seen.length, 1)
  return ['idempotency-key', 'authorization', 'x-more'].map(name => seen[0]?.[name])
}

t.test('a call has the key, the token and the headers that it was given, in whichever way', async t => {
  const names = Object.getOwnPropertyNames(BazaarClient.prototype).filter(name => !/^(constructor|close)$/.test(name))
  t.same(Object.keys(methods).sort(), names.sort(), 'every method is tried')
  for (const [whose, shop] of Object.entries(clients)) {
    for (const [method, call] of Object.entries(methods)) {
      for (const [way, given] of Object.entries(ways)) {
        const arriving = await arrivingOf(() => call(shop, given))
        t.same(arriving, ['K', 'Bearer T', 'more'], `${method} of ${whose}: ${way}`)
      }
    }

    for (const [way, call] of Object.entries(older)) {
      t.same(await arrivingOf(() => call(shop)), ['K', 'Bearer T', 'more'], `${way}, of ${whose}`)
    }
  }
})

t.test('programs without types may have numbers as keys', async t => {
  const cart = 412 as unknown as string
  for (const [whose, shop] of Object.entries(clients)) {
    const order = { name: 'Tux', quantity: 1 }
    t.equal((await arrivingOf(() => shop.order(order, cart)))[0], '412', whose)
    t.equal((await arrivingOf(() => shop.order(order, { key: cart })))[0], '412', whose)
    t.equal((await arrivingOf(() => shop.orderBasket(basket, 'T', cart)))[0], '412', whose)
  }
})

t.test('a change may be meant for one version of an order', async t => {
  for (const shop of Object.values(clients)) {
    await arrivingOf(() => shop.changeOrder(7, { hold: 60 }, { ifMatch: '"5-a"', key: 'K' }))
    t.match(seen[0], { 'if-match': '"5-a"', 'idempotency-key': 'K' })
  }
})

t.test("what is not given is the client's own: its token, and a new key for each change", async t => {
  const keys = new Set<unknown>()
  for (const [whose, shop] of Object.entries(clients)) {
    for (const [method, call] of Object.entries(methods)) {
      for (const given of [undefined, {}, nothing, { ...nothing, token: '' }]) {
        const [key, token] = await arrivingOf(() => call(shop, given))
        const isKeyed = changes.includes(method) && !(shop instanceof FrontendClient)
        t.match(String(key), isKeyed ? /^[0-9a-f-]{36}$/ : /^undefined$/, `${method} of ${whose}`)

        if (isKeyed) t.notOk(keys.has(key))
        keys.add(key)
        t.equal(token, whose === 'a client with a token' ? 'Bearer own' : undefined, `${method} of ${whose}`)
      }
    }
  }
})

t.test('every method has the types that are written above', async t => {
  const options = '--noEmit --ignoreConfig --strict --exactOptionalPropertyTypes --skipLibCheck --target es2024'
  const modules = '--module nodenext --types node --allowImportingTsExtensions --erasableSyntaxOnly'
  const words = [
    join(repoRoot, 'node_modules/typescript/bin/tsc'),
    ...`${options} ${modules}`.split(' '),
    fileURLToPath(import.meta.url),
  ]
  t.equal(await run(process.execPath, words), '')
})
