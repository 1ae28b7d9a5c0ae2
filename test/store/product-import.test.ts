import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Listing } from '@bazaar/contract'
import t from 'tap'
import { serveShopifyExport } from '../support/mocks/shopify-export.ts'
import { buy } from '../support/store/buyer.ts'
import { openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const stripe = await startStripe(t)
const shopify = await serveShopifyExport(t)
const shop = new TestShop(t, storeOptions(stripe))
await shop.up('--replicas', '1', '--products', 'none')

const writeFile = (name: string, text: string) => writeFileSync(join(shop.directory, name), text)
const runImport = (...args: string[]) => shop.runOrThrow('products', 'import', ...args)
const listListings = (): Promise<Listing[]> => shop.requestOrThrow('GET', '/listings')
const getShirt = (): Promise<Listing> => shop.requestOrThrow('GET', '/listings/tour-shirt')

writeFile('shopify.csv', shopify.csv)

t.test('a plain file saves no listing', async t => {
  writeFile('plain.csv', 'name,price,quantity\nSticker,2,10\n')
  await runImport('plain.csv', '--yes')
  t.hasStrict(await waitFor('the sticker', async () => (await listListings())[0] ?? null), {
    title: 'Sticker',
    version: 0,
  })
})

t.test('nothing is saved or downloaded until the seller confirms', async t => {
  const preview = await runImport('shopify.csv', '--dry-run', '--yes', '--allow-private-urls')
  t.match(preview, `to download: 4 images from ${shopify.host}\n`)
  t.match(preview, 'product pages: "Tour Shirt" (4 variants by Color and Size; 3 images), ')

  const unconfirmed = await shop.run('products', 'import', 'shopify.csv', '--allow-private-urls')
  t.match(unconfirmed.stderr, 'rerun with --yes')
  t.equal((await listListings()).length, 1)
  t.strictSame(shopify.requests, [])
})

t.test('without --allow-private-urls, the products are imported and no request reaches a private address', async t => {
  const output = await runImport('shopify.csv', '--yes')
  t.match(output, 'images downloaded: 0 of 4\n')
  t.match(output, /image failed: "Tour Shirt" ".*front\.png": .*--allow-private-urls/)

  t.match(await runImport('shopify.csv', '--allow-private-urls'), /rerun with --yes to import .* images/)
  t.strictSame(shopify.requests, [])
  t.strictSame((await getShirt()).images, [])
})

t.test('a missing image fails nothing, and the next import downloads only that one', async t => {
  const back = shopify.images.get('/back.png') as Buffer
  shopify.images.delete('/back.png')

  const output = await runImport('shopify.csv', '--yes', '--allow-private-urls')
  t.match(output, 'images downloaded: 3 of 4\n')
  t.match(output, /back\.png": .*HTTP 404/)

  shopify.images.set('/back.png', back)
  shopify.requests.length = 0
  t.match(await runImport('shopify.csv', '--yes', '--allow-private-urls'), 'images downloaded: 1 of 1\n')
  t.match(await runImport('shopify.csv', '--yes', '--allow-private-urls'), 'nothing to change')
  t.strictSame(shopify.requests, ['/back.png'])

  const { images, variants } = await getShirt()
  t.strictSame(
    images.map(({ width }) => width),
    [800, 801, 802],
    "the images are in the file's order",
  )
  t.equal(variants.find(({ name }) => name === 'TS-White-Small')?.image, images[2]?.id)
  t.equal((await listListings()).length, 4)
})

t.test('the export has become a finished store', async t => {
  await openStore(shop)
  const { images, options } = await getShirt()
  t.strictSame(options, [
    { name: 'Color', values: ['Black', 'White'] },
    { name: 'Size', values: ['Small', 'Medium', 'Large'] },
  ])

  const html = await (await fetch(`${shop.url}/p/tour-shirt`)).text()
  const [main = ''] = /<main.*<\/main>/s.exec(html) ?? []
  t.match(main, /Color.*Black.*White.*Size.*Small.*Medium.*Large/s)
  t.match(main, '<strong>organic cotton</strong>')
  t.notMatch(html, 'alert(1)')
  for (const { id } of images) t.match(main, id)

  const cover = await fetch(new URL(images[0]?.url ?? '', `${shop.url}/`))
  t.strictSame(Buffer.from(await cover.arrayBuffer()), shopify.images.get('/front.png'))
  t.match(await (await fetch(`${shop.url}/c/apparel`)).text(), 'p/tour-shirt')
  t.equal((await fetch(`${shop.url}/p/next-album`)).status, 404, 'the draft is hidden')

  await buy(shop, stripe, { lines: [{ name: 'TS-Black-Large', quantity: 1 }] })
  t.hasStrict(await shop.getOrder(1), { lines: [{ title: 'Tour Shirt - Black, Large', price: 27 }] })
  t.equal(await shop.getStock('TS-Black-Large'), 4)
})

t.test('a price list and a re-imported export leave the listings as they are', async t => {
  const before = await listListings()
  shopify.requests.length = 0

  writeFile('prices.csv', 'SKU,Price\nTS-Black-Small,26\n')
  t.match(await runImport('prices.csv', '--yes'), 'changed: 1 of 1')

  for (const target of ['spreadsheet', 'shopify', 'woocommerce']) {
    await shop.runOrThrow('products', 'export', 'export.csv', '--for', target)
    t.match(await runImport('export.csv', '--yes'), 'nothing to change', target)
  }

  t.strictSame(await listListings(), before)
  t.strictSame(shopify.requests, [])
})

t.test("an export without its checksums restores a deleted listing with the shop's own images", async t => {
  const { title, description, category, options, variants, images } = await getShirt()
  await shop.runOrThrow('products', 'export', 'export.csv')
  await shop.request('DELETE', '/listings/tour-shirt')

  t.notMatch(await runImport('export.csv', '--yes', '--column', 'Bazaar checksums=not used'), 'image failed')
  t.hasStrict(await getShirt(), { title, description, category, options, variants, images })
})

t.test('the preview and the result name an archived product and a doubtful one, and neither goes on sale', async t => {
  await shop.requestOrThrow('PUT', '/products/Vase', { price: 30, quantity: 3 })
  await shop.requestOrThrow('DELETE', '/products/Vase')
  writeFile('archived.csv', 'name,price,quantity\nVase,30,9\nJug,20,4\nTable,0,1\n')

  for (const output of (await runImport('archived.csv', '--yes')).split(/^changed: /m)) {
    t.match(output, 'stay archived until you restore them: "Vase"')
    t.match(output, 'drafts until you set them to Active (the price is 0): "Table"')
  }
  t.equal((await shop.request('GET', '/products/Vase')).status, 404)
  t.hasStrict(await shop.requestOrThrow('GET', '/listings?name=Table'), [{ isDraft: true }])
})

t.test("an older export doesn't undo a sale or a new price", async t => {
  await shop.runOrThrow('products', 'export', 'export.csv')
  await shop.requestOrThrow('POST', '/orders', { name: 'Jug', quantity: 3 })
  await shop.requestOrThrow('PUT', '/products/Jug', { price: 22 })
  await shop.runOrThrow('products', 'export', 'later.csv')

  t.match(await runImport('export.csv', '--yes', '--counted'), /keeps its newer "price" .*"Jug"\n.*nothing to change/s)
  t.hasStrict(await shop.requestOrThrow('GET', '/products/Jug'), { price: 22, quantity: 1 })
})

t.test("a draft's row with an error fails the command, but doesn't block --replace", async t => {
  writeFile('draft.csv', 'Name,Price,Draft\nJug,22,\nUrn,,yes\n')
  const { status, stdout, stderr } = await shop.run('products', 'import', 'draft.csv', '--replace', '--dry-run')
  t.equal(status, 1)
  t.match(stdout, /^deactivated: /m)
  t.match(stderr, 'skipped row 3: the price is missing')
})

t.test('an import restores a size that was removed while its product was a draft', async t => {
  writeFile('socks.csv', 'Title,Size,SKU,Price,Stock,Draft\nSock,S,SOCK-S,5,1,yes\nSock,L,SOCK-L,5,1,\n')
  await runImport('socks.csv', '--yes')
  await shop.requestOrThrow('DELETE', '/products/SOCK-L')
  await shop.requestOrThrow('PUT', '/listings/sock', { variants: [{ name: 'SOCK-S', values: ['S'] }] })
  await shop.requestOrThrow('PUT', '/listings/sock', { isDraft: false })

  writeFile('socks.csv', 'Title,Size,SKU,Price\nSock,L,SOCK-L,6\nSock,S,SOCK-S,6\n')
  await runImport('socks.csv', '--yes')
  t.hasStrict(await shop.requestOrThrow('GET', '/listings?name=SOCK-L'), [{ id: 'sock', isDraft: false }])
  t.hasStrict(await shop.requestOrThrow('GET', '/products/SOCK-L'), { price: 6 })
})

t.test('the preview warns of SKUs without stock, and --stock gives them some', async t => {
  writeFile('uncounted.csv', 'name,price\nBowl,9\n')
  t.match(await runImport('uncounted.csv', '--dry-run'), '1 new SKU without stock in the file will be sold out')
  await runImport('uncounted.csv', '--stock', '7', '--yes')
  t.equal(await shop.getStock('Bowl'), 7)
})

t.test('the preview names a likely stock column instead of saying that the file has none', async t => {
  writeFile('leeds.csv', 'name,price,Stock Leeds\nSaucer,9,4\n')
  const output = await runImport('leeds.csv', '--dry-run')
  t.match(output, /--column "Stock Leeds=quantity"\nwarning: 1 new SKU without a recognized stock column/)
})

t.test('a SKU that an import splits off keeps its draft status and launch time', async t => {
  const status = { isDraft: true, opens: '2099-12-24T17:00:00.000Z' }
  const heading = 'SKU,Title,Price,Listing,Option1 Name,Option1 Value,Draft,Launch time'
  const firstRow = `CAP-S,Cap,9,cap,Size,S,yes,${status.opens}`

  writeFile('caps.csv', `${heading}\n${firstRow}\nCAP-M,Cap,9,cap,Size,M,,\n`)
  await runImport('caps.csv', '--yes')
  writeFile('caps.csv', `${heading}\n${firstRow}\nCAP-M,Big cap,9,big-cap,,,,\n`)
  await runImport('caps.csv', '--yes')

  t.hasStrict(await shop.requestOrThrow('GET', '/listings?name=CAP-M'), [{ id: 'big-cap', ...status }])
})
