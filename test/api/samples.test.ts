// What the default settings let a stranger, the restocking, and a live store do with samples and the owner's products.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { tryCheckout } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { bearer, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const args = ['--replicas', '1']

const order = (shop: TestShop, name: string, type = 'buy') =>
  shop.requestAsBuyer('POST', '/orders', { name, quantity: 1, type })
const getOrderStatus = async (shop: TestShop, name: string, type?: string) => (await order(shop, name, type)).status

t.test('a stranger can order only samples', async t => {
  const shop = new TestShop(t, { args })
  t.match(await shop.runOrThrow('up', '-d', ...args), /buy: +curl \S+ -d /, 'the suggested order needs no token')
  shop.url = JSON.parse(await shop.runOrThrow('status', '--json')).url
  const getReadStatus = async (number: number) => (await shop.requestAsBuyer('GET', `/orders/${number}`)).status

  await t.test('and return them until the shop has a product of its own', async t => {
    t.equal(await getOrderStatus(shop, 'Tux', 'sell'), 200)
    await shop.requestOrThrow('PUT', '/products/LP', { title: 'Night Trains', price: 24, quantity: 5 })
    t.equal(await getOrderStatus(shop, 'Tux', 'sell'), 401)
    t.equal(await getOrderStatus(shop, 'Tux'), 200)

    await shop.requestOrThrow('DELETE', '/products/LP')
    t.equal(await getOrderStatus(shop, 'Tux', 'sell'), 401, 'an inactive product counts too')
    await shop.requestOrThrow('PUT', '/products/LP', { price: 24 })
  })

  await t.test("and neither order the owner's product nor read its orders", async t => {
    assertShape(t, await order(shop, 'LP'), { status: 401, error: { message: /needs a token.*--orders open/ } })
    t.strictSame([await getOrderStatus(shop, 'Night Trains'), await getOrderStatus(shop, 'Nothing')], [401, 404])

    const { number } = await shop.requestOrThrow('POST', '/orders', { name: 'LP', quantity: 1 })
    t.strictSame([await getReadStatus(number), await getReadStatus(number - 1)], [401, 200])
    t.equal(await shop.getStock('LP'), 4)
  })

  await t.test('a retry gets its order, even if the product is no longer a sample', async t => {
    const send = () =>
      shop.requestAsBuyer('POST', '/orders', { name: 'Robot', quantity: 1 }, { 'idempotency-key': 'a' })
    const { data: placed } = await send()
    await shop.requestOrThrow('PUT', '/products/Robot', { price: 50 })
    t.hasStrict(await send(), { status: 200, data: { number: placed.number, price: 45 } })
    t.equal(await getOrderStatus(shop, 'Robot'), 401)
    t.equal(await shop.getStock('Robot'), 99)
  })

  await t.test("a title or a price makes a sample the owner's for good, and a stock change doesn't", async t => {
    await shop.requestOrThrow('PUT', '/products/Fox', { title: 'Red fox' })
    t.equal(await getOrderStatus(shop, 'Fox'), 401)
    await shop.requestOrThrow('PUT', '/products/Kite', { price: 13 })
    t.equal(await getOrderStatus(shop, 'Kite'), 401)
    await shop.requestOrThrow('PUT', '/products/Kite', { price: 12 })
    t.equal(await getOrderStatus(shop, 'Kite'), 401)
    await shop.requestOrThrow('POST', '/products/Crab/stock', { quantity: 3 })
    t.equal(await getOrderStatus(shop, 'Crab'), 200)
  })

  await t.test('only samples are restocked', async t => {
    for (const name of ['Fox', 'Kite', 'LP', 'Crab']) await shop.countStock(name, 0)
    await waitFor('the restock', async () => (await shop.getStock('Crab')) === 100)
    t.strictSame([await shop.getStock('Fox'), await shop.getStock('Kite'), await shop.getStock('LP')], [0, 0, 0])
  })

  await t.test('samples sell while the catalog is down', async t => {
    await shop.runOrThrow('kill', 'catalog-1', '--hold')
    t.equal(await getOrderStatus(shop, 'Tux'), 200)
  })
})

t.test('--orders open survives a restart and a restore, until --orders samples', async t => {
  const shop = new TestShop(t, { args })
  await shop.up('--orders', 'open')
  const { name } = await shop.addProduct({ quantity: 9 })
  const backupPath = join(shop.directory, 'backup')
  await shop.runOrThrow('backup', backupPath)

  await shop.stop()
  await shop.up()
  t.equal(await getOrderStatus(shop, name), 200, 'after a restart')

  await shop.stop()
  shop.dataDirectory = join(shop.directory, 'restored')
  await shop.runOrThrow('restore', backupPath, ...args)
  await shop.up()
  t.equal(await getOrderStatus(shop, name), 200, 'after a restore')

  await shop.stop()
  await shop.up('--orders', 'samples')
  t.strictSame([await getOrderStatus(shop, name), await getOrderStatus(shop, 'Tux')], [401, 200])
})

t.test('a product list without quantities invents no stock, and none of its products is a sample', async t => {
  const shop = new TestShop(t, { args: [...args, '--products', 'prices.csv'] })
  const path = join(shop.directory, 'prices.csv')
  writeFileSync(path, 'Name,Price\nKite,12.00\n')

  await shop.upInForeground()
  t.equal(await shop.getStock('Kite'), 0)
  t.equal(await getOrderStatus(shop, 'Kite'), 401, "it only has a sample's name and price")
  await waitFor('the note', () => shop.output.includes('no quantity for 1 product, so new ones start with 0 units'))

  await shop.cutPower()
  writeFileSync(path, 'Name,Price\nKite,12.00\nMug,8\n')
  shop.environment.BAZAAR_STOCK = '100'
  await shop.upInForeground()
  t.strictSame([await shop.getStock('Kite'), await shop.getStock('Mug')], [0, 100])
})

t.test('a store sells samples only in test mode', async t => {
  const shop = new TestShop(t, storeOptions(await startStripe(t)))
  await shop.up(...args)
  await shop.addProduct({ name: 'LP' })
  const asReader = bearer((await shop.requestOrThrow('POST', '/tokens', { name: 'site', may: ['read'] })).token)
  const listSkus = async () => (await shop.requestAsBuyer('GET', '/store/products')).data.map(({ name }) => name)
  const listTitles = async () =>
    (await shop.request('GET', '/listings', undefined, asReader)).data.map(({ title }) => title).sort()
  const getCheckoutStatus = async (name: string) => (await tryCheckout(shop, { lines: [{ name, quantity: 1 }] })).status

  await openStore(shop, { key: 'sk_test_51TheKeyThatNobodyReads' })
  t.strictSame([(await listSkus()).length, await getCheckoutStatus('Tux')], [13, 200])

  const listings = await shop.requestOrThrow('GET', '/listings')
  const arranged = listings.map(({ id }, index) => ({ id, position: index + 1 }))
  const results = await shop.requestOrThrow('PUT', '/listings', { listings: arranged })
  t.equal(results.filter(({ version }) => version > 0).length, 13, 'every listing is moved')

  await openStore(shop)
  t.strictSame([await listSkus(), await listTitles()], [['LP'], ['Album 1']])
  t.strictSame([await getCheckoutStatus('Whale'), await getCheckoutStatus('LP')], [404, 200])
  t.strictSame((await shop.requestAsBuyer('GET', '/store/stock?name=Whale')).data.products, [null])

  await shop.requestOrThrow('POST', '/listings', { title: 'Blue whale', variants: [{ name: 'Whale', values: [] }] })
  await shop.requestOrThrow('PUT', '/products/Fox', { price: 5 })
  t.strictSame(await listTitles(), ['Album 1', 'Blue whale', 'Fox'])
  t.hasStrict(await shop.requestOrThrow('GET', '/products/Whale'), { title: 'Blue whale' })
  t.equal(await getCheckoutStatus('Whale'), 200)
})

t.test("the shop's first own product takes the samples out of the exports", async t => {
  const shop = new TestShop(t, { args })
  await shop.up()
  await order(shop, 'Tux')
  const exportProducts = () => shop.runOrThrow('products', 'export', '-')
  const exportOrders = () => shop.runOrThrow('orders', '--csv', '-')
  t.match(await exportProducts(), 'Whale')
  t.match(await exportOrders(), ',placed,buy,Tux,')

  await shop.requestOrThrow('PUT', '/products/Fox', { title: 'Red fox' })
  const exported = await exportProducts()
  t.strictSame([exported.trim().split('\n').length, exported.includes('Red fox')], [2, true])
  t.match(await exportOrders(), ',void,buy,Tux,')
  t.equal((await shop.requestOrThrow('GET', '/orders/1')).isVoidSample, true)
})

t.test("while the catalog hangs, saving one's own product holds up no order without a token", async t => {
  const shop = new TestShop(t)
  await shop.up('--replicas', '1')
  await shop.addProduct({ name: 'LP' })
  const order = async (name: string) => (await shop.requestAsBuyer('POST', '/orders', { name, quantity: 1 })).status
  t.equal(await order('Tux'), 200)

  await shop.runOrThrow('pause', 'catalog-1')
  await shop.addProduct({ name: 'CD' })
  t.strictSame(await Promise.all(['Tux', 'CD', 'Nothing'].map(order)), [200, 401, 404])
  await shop.runOrThrow('resume', 'catalog-1')
})
