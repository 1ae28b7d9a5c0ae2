import { BazaarClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import type { BrowserContextOptions, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { createTranslator } from '../../tools/build/translate.js'
import { drawPhoto } from '../benchmarks/sample-photos.ts'
import { browserErrors, findAccessibilityViolations, launchBrowser, openPage, pressButton } from '../support/browser.ts'
import { startStripe } from '../support/store/store-setup.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import '../support/build.ts'

// Tests browsing the storefront in a real browser, against a shop of real processes.
const browser = await launchBrowser()
const dataDirectory = createTempDirectory()
process.env.BAZAAR_STRIPE_URL = (await startStripe(t)).url

const colors = ['Black', 'Natural']
const sizes = ['S', 'M', 'L', 'XL']
const variants = colors.flatMap(color => sizes.map(size => ({ name: `TS-${color}-${size}`, values: [color, size] })))
const images: string[] = []
const longTitle = 'Hand-Painted Bass Drum Head from the Winter Tour Signed by the Whole Band'

const products = [
  { name: 'TAPE', title: 'Demo Cassette', price: 8, quantity: 0 },
  ...variants.map(({ name }) => ({
    name,
    price: name.endsWith('XL') ? 32 : 29,
    quantity: name === 'TS-Black-XL' ? 0 : 20,
  })),
  { name: 'DRUM', title: longTitle, price: 12_500, quantity: 1 },
  ...Array.from({ length: 25 }, (_, index) => ({
    name: `pin-${index}`,
    title: `Pin ${index}`,
    price: 4.5,
    quantity: 9,
  })),
]

const cluster = await startCluster({ data: dataDirectory, products, currency: 'EUR', restock: 0, replicas: 1 })
t.teardown(() => cluster.stop())
const shop = new BazaarClient(cluster.url, { token: cluster.adminToken })
t.teardown(() => shop.close())

async function send(method: string, path: string, body: object): Promise<void> {
  const headers = { authorization: `Bearer ${cluster.adminToken}`, 'idempotency-key': crypto.randomUUID() }
  const content = Buffer.isBuffer(body)
    ? { headers: { ...headers, 'content-type': 'image/jpeg' }, body: new Uint8Array(body) }
    : { headers, body: JSON.stringify(body) }

  const response = await fetch(cluster.url + path, { method, ...content })
  if (!response.ok) throw new Error(await response.text())
}

const setStore = (settings: object) => send('PUT', '/store', settings)
const phone = { viewport: { width: 390, height: 844 }, locale: 'en-GB' }
const open = (t: Pick<Test, 'teardown'>, path = '/', options: BrowserContextOptions = phone): Promise<Page> =>
  openPage(t, browser, cluster.url + path, options)
const getLink = (page: Page, name: string) => page.getByRole('link', { name, exact: true })
const waitForHeading = (page: Page, name: string) => page.getByRole('heading', { name, level: 1 }).waitFor()

/** Opens a product page. Its first poll shows that it has been hydrated, unlike a late poll of the home page. */
async function visit(page: Page, url: string): Promise<void> {
  await Promise.all([page.waitForResponse(/store\/stock\?variants=/), page.goto(url)])
}

const getPostStatus = async (path: string) => (await fetch(cluster.url + path, { method: 'POST' })).status

t.test('until there is a store, `/` is the admin and there are no other pages', async t => {
  t.match(await (await fetch(cluster.url)).text(), '<title>Bazaar</title>')
  for (const path of ['/cart', '/order', '/p/pin-1', '/sitemap.xml', '/robots.txt']) {
    t.hasStrict(await (await fetch(cluster.url + path)).json(), { error: { reason: 'ROUTE_NOT_FOUND' } }, path)
    t.equal(await getPostStatus(path), 404, `POST ${path}`)
  }

  for (const path of ['/', '/shop', '/cluster']) t.equal(await getPostStatus(path), 405, `POST ${path}`)
})

t.test('the seller opens a store', async t => {
  await setStore({
    name: 'Night Trains',
    text: 'Records and shirts, packed by the band.',
    accentColor: '#b4432a',
    publicEmail: 'merch@example.org',
    manufacturer: 'Example Band GbR\n10115 Berlin',
    delivery: [{ title: 'Standard', countries: ['DE'], price: 4.9 }],
    pages: [{ title: 'Terms & privacy', text: '# Seller\nExample Band\n10115 Berlin' }],
    key: 'sk_test_51TheKeyThatNobodyReads',
  })

  const canvas = await browser.newPage()
  const draw = async (seed: number, width: number, height: number) => {
    const [photo] = await drawPhoto(canvas, seed, [{ width, height, type: 'image/jpeg', quality: 0.7 }])
    return photo as Buffer
  }

  for (const seed of [1, 2]) images.push((await shop.uploadImage(await draw(seed, 800, 640))).id)
  await send('PUT', '/store/logo', await draw(3, 96, 96))
  await send('PUT', '/store/header', await draw(4, 1200, 300))
  await canvas.close()

  await send('POST', '/listings', {
    title: 'Tour Shirt',
    category: 'Apparel',
    position: -1,
    description: 'Heavy **organic** cotton. See the [size chart](https://example.org/sizes).\n\n- Unisex fit',
    options: [
      { name: 'Color', values: colors },
      { name: 'Size', values: sizes },
    ],
    variants: variants.map(variant => ({ ...variant, image: images[colors.indexOf(variant.values[0] ?? '')] })),
    images,
  })

  const getText = async (path: string, accept = '*/*') =>
    (await fetch(cluster.url + path, { headers: { accept } })).text()
  t.match(await getText('/sitemap.xml'), `<loc>${cluster.url}/p/tour-shirt</loc>`)
  t.match(await getText('/robots.txt'), `Sitemap: ${cluster.url}/sitemap.xml`)
  t.match(await getText('/no/such/page', 'text/html'), 'Page not found')
  t.match(await getText('/no/such/page'), 'ROUTE_NOT_FOUND')
  t.match(await getText('/no/such/page', 'text/html;q=0.1, application/json'), 'ROUTE_NOT_FOUND')
  t.match(await getText('/', 'application/json'), 'ROUTE_NOT_FOUND')

  const oldLinks = [
    '/products/tour-shirt?variant=4711',
    '/product/tour-shirt/',
    '/collections/all/products/tour-shirt',
    '/products/TS-Black-S',
  ]
  for (const path of oldLinks) {
    const { url } = await fetch(cluster.url + path, { headers: { accept: 'text/html' } })
    t.equal(url, `${cluster.url}/p/tour-shirt`, path)
  }

  t.match(await getText('/products/desk-lamp?variant=4711', 'text/html'), 'Page not found')
  for (const accept of ['*/*', 'text/html, application/json', 'text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2']) {
    t.match(await getText('/products/TAPE', accept), /^\{"data"/, accept)
  }
})

t.test("with a store, its pages exist but don't support POST", async t => {
  t.equal(await getPostStatus('/order'), 405)
})

t.test('the store can be browsed without JavaScript', async t => {
  const page = await open(t, '/', { ...phone, javaScriptEnabled: false })
  await getLink(page, 'Next').click()
  await page.getByText('Page 2 of 2').waitFor()
  t.match(await page.locator('.tile').last().textContent(), /Demo Cassette.*Sold out/)

  await page.getByLabel('Search products').fill('shirt')
  await page.keyboard.press('Enter')
  await waitForHeading(page, 'Results for “shirt”')
  await getLink(page, 'Apparel').click()
  await waitForHeading(page, 'Apparel')
  await getLink(page, 'Tour Shirt From €29.00').click()

  await getLink(page, 'Natural').click()
  await page.waitForURL(/option1=Natural/)
  await getLink(page, 'XL').click()
  await page.getByRole('button', { name: 'Add to cart' }).click()
  await page.waitForURL('**/cart?add=TS-Natural-XL')
})

t.test('a customer selects a variant by keyboard, while another buys it', async t => {
  const page = await open(t)
  await page.clock.install()
  await visit(page, `${cluster.url}/p/tour-shirt`)
  t.ok(await page.getByRole('button', { name: 'Select Color' }).isDisabled())

  await getLink(page, 'Natural').press('Enter')
  await page.locator('[aria-current][aria-label="Photo 2"] img').waitFor()
  await getLink(page, 'Black').press('Enter')
  await getLink(page, 'XL, Sold out').waitFor()
  for (const key of ['Tab', 'Tab', 'Tab', 'Enter']) await page.keyboard.press(key)
  await page.getByText('In stock').waitFor()
  t.equal(page.url(), `${cluster.url}/p/tour-shirt?option1=Black&option2=M`)

  const unchangedPoll = page.waitForResponse(response => response.status() === 304 && response.url().includes('stock'))
  await page.clock.fastForward(6000)
  await unchangedPoll

  await send('POST', '/orders', { lines: [{ name: 'TS-Black-M', quantity: 16 }] })
  await send('POST', '/checkout', { lines: [{ name: 'TS-Black-M', quantity: 2 }] })
  await page.clock.fastForward(6000)
  await page.getByText('Only 2 left · 2 reserved').waitFor()
  t.equal(await getLink(page, 'Deutsch').getAttribute('href'), 'p/tour-shirt?option1=Black&option2=M&lang=de')

  await pressButton(page.getByRole('button', { name: 'Add to cart' }))
  await page.waitForURL('**/cart')
  await page.goto(`${cluster.url}/p/tour-shirt`)
  await getLink(page, 'Cart 1').waitFor()
})

t.test('a half-loaded page is visible, and the rest moves nothing that it shows', async t => {
  const cuts = [
    { path: '/', selector: '.browse > :first-child', rest: /(?<=<\/search>)<nav .*/s },
    { path: '/p/tour-shirt', selector: '.photos', rest: /<div class="thumbs">.*/s },
  ]

  for (const width of [390, 1280]) {
    for (const { path, selector, rest } of cuts) {
      const page = await open(t, path, { viewport: { width, height: 844 }, javaScriptEnabled: false })
      const expected = await page.locator(selector).boundingBox()
      const html = await (await fetch(page.url())).text()
      t.match(html, rest)

      await page.route(page.url(), route => route.fulfill({ contentType: 'text/html', body: html.replace(rest, '') }))
      await page.reload()
      t.ok(await page.locator(selector).isVisible())
      t.strictSame(await page.locator(selector).boundingBox(), expected, `${path} at ${width} px`)
    }
  }
})

t.test('a variant without a photo shows the cover, and keeps its title in the cart once it’s removed', async t => {
  await send('PUT', '/listings/tour-shirt', {
    variants: variants.map(variant => ({ ...variant, image: images[sizes.indexOf(variant.values[1] ?? '')] })),
  })
  const page = await open(t)
  const getFit = (selector: string) =>
    page.evaluate(`getComputedStyle(document.querySelector('${selector}')).objectFit`)
  t.equal(await getFit('.tile img'), 'cover', 'a new store fills its tiles')

  await visit(page, `${cluster.url}/p/tour-shirt?option1=Natural&option2=M`)
  t.equal(await getFit('.photos img'), 'contain')
  t.ok(await getLink(page, 'Apparel').isVisible(), 'a phone shows the category')
  await page.locator('[aria-current][aria-label="Photo 2"]').waitFor()
  await getLink(page, 'L').click()
  await page.getByText('Pictured: S').waitFor()
  t.equal(await page.locator('.thumbs [aria-current]').getAttribute('aria-label'), 'Photo 1')

  // The page still offers the variant, because it hears nothing of the change.
  await page.route(/store\/stock/, route => route.abort())
  await shop.withdrawProduct('TS-Natural-L')
  await pressButton(page.getByRole('button', { name: 'Add to cart' }))
  await page.getByText('“Tour Shirt - Natural / L” is no longer available.').waitFor()
})

t.test('the store opens by itself at the scheduled time, and says when it’s closed', async t => {
  await setStore({ opens: new Date(Date.now() + 3_600_000).toISOString() })
  const page = await open(t)
  await page.clock.install()
  await visit(page, `${cluster.url}/p/pin-1`)
  await page
    .getByRole('timer')
    .filter({ hasText: /^(1:00|59):/ })
    .waitFor()
  t.ok(await page.getByRole('button', { name: 'Opening soon' }).isDisabled())

  // The page opens by its own clock, without a response from the server.
  await page.route(/store\/stock/, route => route.abort())
  await page.clock.fastForward(3_605_000)
  await page.getByRole('button', { name: 'Add to cart' }).waitFor()

  await setStore({ opens: null, isOpen: false })
  await page.unrouteAll()
  await page.clock.fastForward(30_000)
  await page.getByText('The store is closed right now.').waitFor()
  await setStore({ isOpen: true })
})

t.test('a store that shows another email address reveals its contact email only to the owner', async t => {
  const readAsVisitor = async (path: string) => (await fetch(cluster.url + path)).text()
  await setStore({ contactEmail: 'private@example.org', publicEmail: 'hello@example.org' })

  for (const path of ['/store', '/', '/cart']) {
    t.strictSame([...new Set((await readAsVisitor(path)).match(/\w+@example\.org/g))], ['hello@example.org'], path)
  }
  t.hasStrict(await shop.getStore(), { contactEmail: 'private@example.org' })

  await setStore({ publicEmail: null })
  t.match(await readAsVisitor('/'), 'mailto:private@example.org')
  await setStore({ contactEmail: null })
})

t.test('every page passes axe and fits the screen, in both languages and themes', async t => {
  for (const [locale, width, colorScheme] of [
    ['en-GB', 390, 'light'],
    ['de-AT', 1440, 'dark'],
  ] as const) {
    const page = await open(t, '/', { locale, colorScheme, viewport: { width, height: 900 } })

    for (const path of ['/', '/p/tour-shirt?option1=Black&option2=M', '/policies/terms-privacy', '/p/gone']) {
      await page.goto(cluster.url + path)
      t.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), `${path} fits into ${width} px`)
      t.strictSame(await findAccessibilityViolations(page), [], `${path}, ${locale}, ${colorScheme}`)
    }
  }
})

t.test('the store works under a path prefix', async t => {
  const page = await open(t)
  await page.route('**/*', async route => {
    const { pathname, search } = new URL(route.request().url())
    if (!pathname.startsWith('/north/')) return route.abort()
    return route.fulfill({
      response: await route.fetch({ url: cluster.url + pathname.slice('/north'.length) + search }),
    })
  })

  await visit(page, `${cluster.url}/north/p/pin-1?lang=de`)
  await page.getByRole('button', { name: 'In den Warenkorb' }).click()
  await page.waitForURL('**/north/cart?lang=de')
  await page.getByRole('main').getByText('Pin 1').first().waitFor()
  t.ok(await page.evaluate("localStorage.getItem('bazaar-store /north/')"))
  await page.unrouteAll({ behavior: 'ignoreErrors' })
})

t.test('US dollars are called USD where the local dollar is another', async t => {
  for (const [locale, price] of Object.entries({ 'en-US': '$4.50', 'en-CA': 'USD 4.50' })) {
    const page = await open(t, '/', { locale })
    await page.route('**/p/pin-1', async route => {
      const response = await route.fetch()
      await route.fulfill({ response, body: (await response.text()).replace('"currency":"EUR"', '"currency":"USD"') })
    })

    await visit(page, `${cluster.url}/p/pin-1`)
    await t.resolves(page.getByText(price).first().waitFor(), locale)
    await page.close()
  }
})

t.test('an option that the shop names is in the visitor’s language', async t => {
  const page = await open(t, '/p/tour-shirt?lang=es')
  t.strictSame(await page.locator('legend').allTextContents(), ['Color', 'Tamaño'])
})

t.test('the URLs of older releases lead to their pages', async t => {
  const page = await open(t)

  for (const [oldPath, newPath] of [
    ['/#basket', '/cart'],
    ['/?lang=de#page/Terms%20%26%20privacy', '/policies/terms-privacy?lang=de'],
    ['/?paid=cs_test_unknown', '/order?paid=cs_test_unknown'],
    ['/?paid=cs_test_unknown#withdraw', '/withdraw?paid=cs_test_unknown'],
    ['/order?lang=fr&paid=cs_test_unknown#withdraw', '/withdraw?lang=fr&paid=cs_test_unknown'],
    [`/#token=${cluster.adminToken}`, '/shop'],
    ['/#orders/1', '/shop#orders/1'],
    ['/cart?add=%#page/%', '/cart#page/%'],
  ]) {
    await page.goto(cluster.url + oldPath, { waitUntil: 'commit' })
    await t.resolves(page.waitForURL(cluster.url + newPath), newPath)
  }
})

t.test('a missing or unused translation fails the build', async t => {
  const { sentence, finish } = createTranslator('de')
  t.throws(() => sentence('Nobody has translated this.'), /missing: "Nobody has translated this\." in de\/shared\.json/)
  t.throws(finish, /no page uses these translations/)
})

t.test("every email address on a page is exempt from Cloudflare's rewriting", async t => {
  const address = 'band@example.org'
  await setStore({ publicEmail: address, pages: [{ title: 'Legal notice', text: `Email: ${address}` }] })
  const page = await open(t)
  const legalNoticeUrl = await getLink(page, 'Legal notice').evaluate((link: HTMLAnchorElement) => link.href)
  const exemptParts = /<head>.*?<\/head>|<script.*?<\/script>|<!--email_off-->.*?<!--\/email_off-->/gs

  for (const url of ['/', '/cart', '/p/pin-1', '/p/missing', legalNoticeUrl]) {
    const html = await (await fetch(new URL(url, cluster.url), { headers: { accept: 'text/html' } })).text()
    t.match(html, `mailto:${address}`, url)
    t.notMatch(html.replaceAll(exemptParts, ''), address, url)
  }
})

t.test('the browsers logged no errors', async t => t.strictSame(browserErrors, []))
