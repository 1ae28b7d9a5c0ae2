import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import '../support/build.ts'

const { args, environment } = storeOptions(await startStripe(t))
const shop = new TestShop(t, { args: [...args, '--orders', 'token'], environment })
await shop.up('--replicas', '1')

function bench(token: string, ...options: string[]) {
  shop.environment.BAZAAR_TOKEN = token
  return shop.run('bench', '--url', shop.url, '--iterations', '20', ...options)
}

const fetchLatestOrder = () => shop.requestOrThrow('GET', '/orders?limit=1')
const fetchStock = () => shop.requestOrThrow('GET', '/products')
const createToken = async (name: string, may: string[]): Promise<string> =>
  (await shop.requestOrThrow('POST', '/tokens', { name, may })).token

t.test('a token that is wrong or lacks a permission changes nothing', async t => {
  const cases: [token: string, message: RegExp][] = [
    ['wrong', /BAZAAR_TOKEN isn't a token of this shop/],
    [await createToken('stock', ['stock']), /BAZAAR_TOKEN lacks the orders permission/],
    [await createToken('orders', ['orders']), /unless BAZAAR_TOKEN has the stock permission/],
  ]

  for (const [token, stderr] of cases) assertShape(t, await bench(token), { status: 1, stderr })
  t.strictSame(await fetchLatestOrder(), [])
})

t.test('a token lets bench order from a closed shop', async t => {
  const token = await createToken('bench', ['orders', 'stock'])
  const stock = await fetchStock()

  assertShape(t, await bench(token), { status: 0, stdout: /all checks passed\n$/, stderr: /^$/ })
  assertShape(t, await bench(token, '--replacement'), { status: 0, stdout: /^\w+ .*×/m })
  t.strictSame(await fetchStock(), stock)
})

t.test('bench adds no stock that a purchase limit would keep it from buying back', async t => {
  await shop.requestOrThrow('PUT', '/products/Tux', { perCustomer: 2 })
  const latestOrder = await fetchLatestOrder()

  for (const token of [shop.adminToken, '']) {
    assertShape(t, await bench(token), { status: 1, stderr: /"Tux" has a purchase limit, .* Use --p 0 / })
  }
  t.strictSame(await fetchLatestOrder(), latestOrder)
})

t.test("bench orders the owner's products only with --p", async t => {
  const ownShop = new TestShop(t)
  await ownShop.up('--replicas', '1')
  ownShop.environment.BAZAAR_TOKEN = ownShop.adminToken
  const run = (...options: string[]) => ownShop.run('bench', '--url', ownShop.url, '--iterations', '5', ...options)
  const trace = () => ownShop.runOrThrow('bench', '--url', ownShop.url, '--replacement')
  const listOrders = (name: string) => ownShop.requestOrThrow('GET', `/orders?product=${name}`)
  const listSold = async () => (await ownShop.getSales()).data.map(({ name }) => name)

  for (const { name } of await ownShop.requestOrThrow('GET', '/products')) {
    if (name !== 'Kite') await ownShop.requestOrThrow('DELETE', `/products/${name}`)
  }
  await ownShop.addProduct({ name: 'LP', quantity: 50 })
  t.hasStrict(await run(), { status: 0, stderr: '' })
  await trace()
  t.strictSame([(await listOrders('Kite')).length > 0, await listOrders('LP')], [true, []])
  t.strictSame(await listSold(), [], 'orders of samples are no sales')

  await ownShop.requestOrThrow('DELETE', '/products/Kite')
  assertShape(t, await run(), { status: 0, stderr: /only lookups, because the shop has no sample products/ })
  await trace()
  t.strictSame(await listOrders('LP'), [])

  t.hasStrict(await run('--p', '1'), { status: 0, stderr: '' })
  t.strictSame(await listSold(), ['LP'])
})

t.test("even the owner's token orders nothing from a shop with an online store", async t => {
  await openStore(shop)
  const latestOrder = await fetchLatestOrder()

  assertShape(t, await bench(shop.adminToken), { status: 1, stderr: /it has an online store, .* Use --p 0 / })
  t.hasStrict(await bench(shop.adminToken, '--p', '0'), { status: 0 })
  t.hasStrict(await bench(shop.adminToken, '--replacement'), { status: 0 })
  t.strictSame(await fetchLatestOrder(), latestOrder)
})
