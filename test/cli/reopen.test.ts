import { readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { assertShape } from '../support/assert-shape.ts'
import { TestShop } from '../support/test-shop.ts'

const args = ['--replicas', '1']

async function restart(shop: TestShop, ...options: string[]): Promise<void> {
  await shop.runOrThrow('down')
  await shop.up(...options)
}

function removeLogs({ dataDirectory }: TestShop): void {
  for (const name of ['order-1', 'catalog-1']) rmSync(join(dataDirectory, name), { recursive: true })
}

t.test("a shop remembers its currency, which can change until the owner's products have orders", async t => {
  const shop = new TestShop(t, { args })
  await shop.up('--currency', 'USD')
  await shop.requestOrThrow('POST', '/orders', { name: 'Tux', quantity: 1 })
  const { cart } = await shop.addProduct({ price: 25.99 })

  await restart(shop, '--currency', 'EUR')
  t.equal((await shop.requestOrThrow('POST', '/orders', cart)).currency, 'EUR', "a sample's order doesn't count")

  await shop.runOrThrow('down')
  const banner = await shop.runOrThrow('up', '-d', ...args, '--currency', 'JPY')
  t.match(banner, '--currency JPY is refused; the currency stays EUR, because the shop has orders in it\n')
  await shop.runOrThrow('backup', 'shop.copy')
  await shop.runOrThrow('down')

  const restored = new TestShop(t, { args })
  await restored.runOrThrow('restore', join(shop.directory, 'shop.copy'), ...args)
  await restored.up()
  t.hasStrict(await restored.getOrder(2), { total: 25.99, currency: 'EUR' })
})

t.test('a shop with orders can get its first currency', async t => {
  const shop = new TestShop(t, { args })
  await shop.up()
  await shop.requestOrThrow('POST', '/orders', (await shop.addProduct()).cart)

  await restart(shop, '--currency', 'CHF')
  await restart(shop)
  t.equal((await shop.getOrder(1)).currency, 'CHF')
})

t.test('up reads its product file in the currency that the shop remembers', async t => {
  const shop = new TestShop(t, { args })
  const file = join(shop.directory, 'products.csv')
  writeFileSync(file, 'sku,title,price\nLP,Night Trains,€24\n')
  await shop.up('--products', 'products.csv', '--currency', 'EUR')

  writeFileSync(file, 'sku,title,price\nLP,Night Trains,$30\n')
  await restart(shop, '--products', 'products.csv')
  t.equal((await shop.requestOrThrow('GET', '/products/LP')).price, 24)
})

t.test("archive and restore --replace leave a shop open if its product file can't be read anymore", async t => {
  const shop = new TestShop(t, { args })
  const file = join(shop.directory, 'products.csv')
  writeFileSync(file, 'sku,title,price,quantity\nLP,Night Trains,24,50\n')
  await shop.up('--products', 'products.csv')
  await shop.runOrThrow('backup', 'shop.copy')
  const refusal = { status: 1, stdout: '', stderr: /wouldn't start again, so it stays open: .*products\.csv/ }

  renameSync(file, `${file}.old`)
  assertShape(t, await shop.run('archive', '--since', '2020-01-01', 'archived'), refusal)
  writeFileSync(file, 'sku,title,price,quantity\nLP,Night Trains,much,50\n')
  assertShape(t, await shop.run('restore', 'shop.copy', '--replace'), refusal)
  t.equal(await shop.isReady(), true)

  renameSync(`${file}.old`, file)
  t.match(await shop.runOrThrow('restore', 'shop.copy', '--replace'), /^ready /m)
})

t.test("without its logs, a sample shop begins again, but a real one doesn't start until it's restored", async t => {
  const shop = new TestShop(t, { args })
  await shop.up()
  await shop.runOrThrow('down')
  removeLogs(shop)

  await shop.up()
  const { name } = await shop.addProduct()
  await shop.runOrThrow('backup', 'shop.copy')
  await shop.runOrThrow('down')

  // Like `rm -r *`, this leaves the hidden files.
  for (const file of readdirSync(shop.dataDirectory).filter(file => !file.startsWith('.'))) {
    rmSync(join(shop.dataDirectory, file), { recursive: true })
  }
  const advice = /no replica has the order log anymore.* restore BACKUP --replace --replicas 1/
  assertShape(t, await shop.run('up', ...args), { status: 1, stderr: advice })

  await shop.runOrThrow('restore', 'shop.copy', '--replace', ...args)
  await shop.up()
  t.equal((await shop.request('GET', `/products/${name}`)).status, 200)
})

t.test("status fails while the shop can't take orders, and backup explains buckets", async t => {
  const shop = new TestShop(t, { args })
  await shop.up()
  t.equal((await shop.run('status')).status, 0)
  assertShape(t, await shop.run('backup', 's3://bucket/shop'), { status: 2, stderr: /Settings > Backups.*--backup-to/ })

  await shop.runOrThrow('kill', 'order-1', '--hold')
  assertShape(t, await shop.run('status'), { status: 1, stdout: /^order-1 +down/m, stderr: /isn't taking orders: / })
  t.equal((await shop.run('status', '--json')).status, 0)
})
