import { hash } from 'node:crypto'
import t from 'tap'
import { assertShape } from '../../../../../../test/support/assert-shape.ts'
import { newStoreSettings } from '../../../../src/features/online-store/storage/stored-settings.ts'
import '../../../../../../test/support/build.ts'
import { loadStorefrontBundles } from '../../../../src/features/online-store/storefront/bundles.ts'
import { makeStorefrontSources, makeStoreListing, makeVariant, serveStorefront } from '../../../fixtures/storefront.ts'

const shirt = makeStoreListing('shirt', {
  title: 'Tour T-Shirt',
  description: 'Heavy **cotton**. See the [size chart](https://example.org/sizes).',
  category: { name: 'Apparel', slug: 'apparel', count: 1 },
  maxPrice: 28,
  options: [{ name: 'Size', values: ['S', 'M', 'L', 'XL'] }],
  variants: [
    makeVariant('TS-S', { values: ['S'], available: 6 }),
    makeVariant('TS-M', { values: ['M'], available: 2, inCarts: 3 }),
    makeVariant('TS-L', { values: ['L'], available: 0, inCarts: 1 }),
    makeVariant('TS-XL', { values: ['XL'], available: 0, price: 28 }),
  ],
})

/** Only then do a request's headers decide the shop's URL. */
const withoutPublicUrl = { publicUrl: '' }

const makeListings = (count: number) => Array.from({ length: count }, (_, index) => makeStoreListing(`item-${index}`))
const readVisibleText = (html: string) => html.replace(/<(script|style).*?<\/\1>/gs, '').replace(/<[^>]*>/g, '')
const readSchema = (html: string) => JSON.parse(/ld\+json">(.*?)<\/script>/.exec(html)?.[1] ?? '')

t.test("a new dollar store's pages mention neither VAT nor withdrawal", async t => {
  const sources = makeStorefrontSources([shirt])
  const delivery = [{ title: 'Mail', countries: ['US'], price: 5 }]
  Object.assign(sources.store, { currency: 'USD', settings: { ...newStoreSettings, delivery } })
  const text = readVisibleText((await serveStorefront(t, sources)('/p/shirt')).body)

  t.match(text, 'Shipping to United States from $5.00.')
  t.notMatch(text, /VAT|withdraw/i)
})

t.test('a product page has its content and link preview', async t => {
  const sources = makeStorefrontSources([shirt])
  sources.store.settings.manufacturer = 'Example Band GbR'
  const { body } = await serveStorefront(t, sources)('/p/shirt?fbclid=1')

  t.match(body, '<title>Tour T-Shirt – Night Trains</title>')
  t.match(body, '<link rel="canonical" href="https://trains.example/north/p/shirt">')
  t.match(body, '<meta property="og:image" content="https://trains.example/north/images/shirt-photo">')
  t.match(body, '<meta property="og:description" content="Heavy cotton. See the size chart.">')
  t.match(body, '<strong>cotton</strong>')
  t.match(readVisibleText(body), /T-Shirt€25\.50.*Select Size.*Example Band GbR.*Withdraw from contract/)
  t.notMatch(body, 'name="add"', 'no size is preselected')
  t.notMatch(body, 'secret-mark')
})

t.test("a page's security policy allows its own styles", async t => {
  const { body, headers } = await serveStorefront(t, makeStorefrontSources([shirt]))('/p/shirt')
  const style = /<style>(.*)<\/style>/s.exec(body)?.[1] ?? ''
  t.match(headers['content-security-policy'], `style-src 'sha256-${hash('sha256', style, 'base64')}'`)
})

t.test('a product page has structured data about its variants, or about its only SKU', async t => {
  const { body } = await serveStorefront(t, makeStorefrontSources([shirt]))('/p/shirt')

  assertShape(t, readSchema(body), {
    '@type': 'ProductGroup',
    name: 'Tour T-Shirt',
    productGroupID: 'shirt',
    variesBy: ['https://schema.org/size'],
    hasVariant: [
      {
        name: 'Tour T-Shirt - S',
        sku: 'TS-S',
        size: 'S',
        offers: { price: 25.5, priceCurrency: 'EUR', availability: /\/InStock$/, url: /p\/shirt\?option1=S$/ },
      },
      {},
      {},
      { sku: 'TS-XL', offers: { price: 28, availability: /\/OutOfStock$/ } },
    ],
  })

  const lamp = makeStoreListing('lamp', { variants: [makeVariant('Desk lamp 2')] })
  const lampPage = await serveStorefront(t, makeStorefrontSources([lamp]))('/p/lamp')
  t.hasStrict(readSchema(lampPage.body), { '@type': 'Product', sku: 'Desk-lamp-2', offers: { price: 25.5 } })
})

t.test('a link selects a variant, and the page says how many are left', async t => {
  const get = serveStorefront(t, makeStorefrontSources([shirt]))
  const readSize = async (size: string) => readVisibleText((await get(`/p/shirt?option1=${size}`)).body)

  t.match(await readSize('S'), 'Add to cartIn stock')
  t.match(await readSize('M'), 'Add to cartOnly 2 left · 3 reserved')
  t.match(await readSize('L'), /Reserved for now1 reserved(?!\.)/)
  t.match(await readSize('XL'), /€28\.00.*Sold out/)
  t.match(await readSize('unknown'), 'Select Size')
  t.match((await get('/p/shirt?option1=M')).body, 'name="add" value="TS-M"')
})

t.test('a "From" price leaves out sold-out variants', async t => {
  const variants = [
    makeVariant('A5', { values: ['A5'], price: 10, available: 0 }),
    makeVariant('A4', { values: ['A4'], price: 20 }),
    makeVariant('A3', { values: ['A3'], price: 30 }),
  ]
  const print = makeStoreListing('print', { options: [{ name: 'Size', values: ['A5', 'A4', 'A3'] }], variants })
  const { body } = await serveStorefront(t, makeStorefrontSources([print]))('/p/print')

  t.match(readVisibleText(body), 'From €20.00')
  t.match(body, '<meta property="product:price:amount" content="20">')
})

t.test('a product page names the purchase limit, and no stock before the launch', async t => {
  const opens = '2099-03-01T18:00Z'
  const makeLimited = (id: string, perCustomer: number) => ({ variants: [makeVariant(id, { perCustomer })] })
  const sources = makeStorefrontSources([
    makeStoreListing('pin', makeLimited('pin', 2)),
    makeStoreListing('card', makeLimited('card', 50)),
    makeStoreListing('print', { ...makeLimited('print', 1), opens }),
  ])
  const get = serveStorefront(t, sources)
  const read = async (id: string) => readVisibleText((await get(`/p/${id}`)).body)

  t.match(await read('pin'), 'Add to cartIn stock · Limit 2 per order')
  t.match(await read('card'), 'Limit 10 per order', "the store's cart limit is lower")
  t.match(await read('print'), 'Coming soonLimit 1 per order')
  t.notMatch(await read('print'), 'In stock')

  Object.assign(sources.store, { state: 'soon', settings: { ...sources.store.settings, opens } })
  t.notMatch(await read('pin'), 'In stock')
})

t.test('the home page has 24 tiles, whatever the size of the catalog', async t => {
  const get = serveStorefront(t, makeStorefrontSources(makeListings(300)))
  const { body } = await get('/')
  const large = await serveStorefront(t, makeStorefrontSources(makeListings(3000)))('/')

  t.equal(body.match(/class="tile"/g)?.length, 24)
  t.ok(large.body.length - body.length < 10)
  t.equal(body.match(/fetchpriority="high"/g)?.length, 1)
  t.equal(body.match(/loading="lazy"/g)?.length, 24 - 2, 'all but the first two')
  t.match(body, 'srcset="images/item-0-photo/thumbnail 600w, images/item-0-photo 1600w"')
  t.match(body, 'rel="next" href="./?page=2"')
  t.match((await get('/?page=13')).body, 'href="p/item-299"')
  t.equal((await get('/?page=14')).statusCode, 404)
  t.match((await get('/search?q=item-1&lang=de')).body, 'href="search?lang=de&amp;q=item-1&amp;page=2"')
})

t.test('search appears from 12 products, and categories from the first', async t => {
  const getHome = async (count: number) =>
    (await serveStorefront(t, makeStorefrontSources(makeListings(count)))('/')).body

  t.notMatch(await getHome(11), 'type="search"')
  t.match(await getHome(12), 'type="search"')
  t.match(await getHome(0), 'No products yet.')
  t.notMatch(await getHome(11), 'aria-label="Categories"')

  const mug = makeStoreListing('mug', { category: { name: 'Mugs', slug: 'mugs', count: 1 } })
  const { body } = await serveStorefront(t, makeStorefrontSources([mug]))('/')
  t.match(body, 'href="c/mugs"')
  t.notMatch(body, 'type="search"')
})

t.test('text from the seller and from visitors stays text', async t => {
  const text = `</script></title><!--"'><img src=x>$&{count}`
  const category = { name: text, slug: 'odd', count: 1 }
  const options = [{ name: text, values: [text] }]
  const variants = [makeVariant(text, { values: [text] })]
  const listing = makeStoreListing('odd', { title: text, description: text, safety: text, category, options, variants })

  const sources = makeStorefrontSources([listing, ...makeListings(12)])
  Object.assign(sources.store.settings, { name: text, text, pages: [{ title: 'Terms', text }] })
  const get = serveStorefront(t, sources, withoutPublicUrl)

  for (const url of ['/', '/p/odd', '/c/odd', '/policies/terms', `/search?q=${encodeURIComponent(text)}`]) {
    const { body, statusCode } = await get(url, { host: 'shop.test"><img src=x>' })
    t.equal(statusCode, 200)
    t.notMatch(body, /<img src=x|<!--(?!\/?email_off-->)/, url)
  }

  t.equal(readSchema((await get('/p/odd')).body).name, text)
})

t.test("one request's host and language don't show in another's page", async t => {
  const get = serveStorefront(t, makeStorefrontSources([shirt]), withoutPublicUrl)

  t.match((await get('/p/shirt', { host: 'forged.test', 'accept-language': 'de-AT' })).body, /forged\.test.*25,50/s)
  t.notMatch((await get('/p/shirt')).body, /forged|Warenkorb/)
  t.match((await get('/p/shirt?lang=de')).body, 'href="cart?lang=de"')
  t.match((await get('/p/shirt', { 'accept-language': 'de' })).body, 'href="cart"')
})

t.test('pages work under a path prefix', async t => {
  const get = serveStorefront(t, makeStorefrontSources([shirt]), withoutPublicUrl)

  t.match((await get('/')).body, '<base href="./">')
  t.match((await get('/p/shirt/')).body, '<base href="../../">')
  t.notMatch((await get('/p/shirt')).body, /(href|src|action)="\//)
  t.match(
    (await get('/sitemap.xml', { 'x-forwarded-prefix': '/north' })).body,
    '<loc>http://shop.test/north/p/shirt</loc>',
  )
  t.equal((await get('/p/old-shirt?lang=de')).headers.location, '../p/shirt?lang=de')
})

t.test('a page follows the state of the store', async t => {
  const sources = makeStorefrontSources([makeStoreListing('pin')])
  const get = serveStorefront(t, sources)
  const etag = String((await get('/p/pin')).headers.etag)
  t.equal((await get('/p/pin', { 'if-none-match': etag })).statusCode, 304)

  Object.assign(sources.store, { state: 'closed', isTest: true })
  const closed = readVisibleText((await get('/p/pin', { 'if-none-match': etag })).body)
  t.match(closed, /Test mode.*The store is closed right now\./)
  t.notMatch(closed, 'Add to cart')

  Object.assign(sources.store, { state: 'soon', settings: { ...sources.store.settings, opens: '2099-03-01T18:00Z' } })
  t.match((await get('/')).body, /Opens March 1 at 6:00\sPM UTC\./)

  for (const url of ['/p/gone', '/c/gone', '/policies/gone']) {
    assertShape(t, await get(url), { statusCode: 404, body: /noindex.*Page not found/s }, url)
  }
})

t.test('the script is smaller than 35 KB', async t => {
  const bundles = loadStorefrontBundles()
  t.strictSame([...bundles.keys()], ['de', 'en', 'es', 'fr'])
  for (const [language, { script }] of bundles) t.ok(script.bodies.gzip.length < 35_000, language)
})

t.test('a product with several variants says that the purchase limit counts each one separately', async t => {
  const values = ['M', 'L']
  const variants = values.map(size => makeVariant(size, { values: [size], perCustomer: 1 }))
  const tee = makeStoreListing('tee', { options: [{ name: 'Size', values }], variants })
  const get = serveStorefront(t, makeStorefrontSources([tee]))

  t.match(readVisibleText((await get('/p/tee')).body), 'Limit 1 of each variant per order')
  t.match(readVisibleText((await get('/p/tee?option1=M')).body), 'Limit 1 of this variant per order')
})
