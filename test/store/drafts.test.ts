import t, { type Test } from 'tap'
import { postgresSkipReason } from '../support/postgres.ts'
import { tryCheckout } from '../support/store/buyer.ts'
import { createImage, openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { startThreeNodes, startTwoServersOnPostgres, withQuorum } from '../support/store/topologies.ts'
import { bearer, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const stripe = await startStripe(t)
const shop = new TestShop(t, storeOptions(stripe))
await shop.up('--replicas', '1', '--orders', 'open')

const saveListing = (server: TestShop, name: string, isDraft: boolean) =>
  server.requestOrThrow('POST', '/listings', { title: `Album ${name}`, isDraft, variants: [{ name, values: [] }] })

const saveProduct = (server: TestShop, name: string) =>
  server.requestOrThrow('PUT', `/products/${name}`, { title: `Album ${name}`, price: 39, quantity: 5 })

async function addDraft(server: TestShop, name: string): Promise<void> {
  await saveListing(server, name, true)
  await saveProduct(server, name)
}

const listNames = async (path: string) => (await shop.requestAsBuyer('GET', path)).data.map(({ name }) => name)

/** Subscribes to `GET /events`. `readUntil` returns the product events before the next one about a product. */
async function subscribe(t: Test, server: TestShop, query = '', headers = {}) {
  const abort = new AbortController()
  const { body } = await fetch(`${server.url}/events${query}`, { headers, signal: abort.signal })
  let text = ''
  const reading = (async () => {
    for await (const chunk of body.pipeThrough(new TextDecoderStream())) text += chunk
  })().catch(() => {})
  t.teardown(() => {
    abort.abort()
    return reading
  })

  let readCount = 0
  const listEvents = () => [...text.matchAll(/event: product\ndata: (.*)\n/g)].map(([, data]) => JSON.parse(data))

  return {
    getPosition: () => waitFor('an event ID', () => [...text.matchAll(/^id: (\d+)\n/gm)].at(-1)?.[1]),
    async readUntil(lastName: string) {
      const findEnd = () => listEvents().findIndex(({ name }, position) => position >= readCount && name === lastName)
      await waitFor(`an event about ${lastName}`, () => findEnd() >= 0)

      const events = listEvents().slice(readCount, findEnd())
      readCount += events.length + 1
      return events.map(({ index: _, ...event }) => event)
    },
  }
}

t.test('without a token, a draft looks like a product that does not exist', async t => {
  const askAbout = async (name: string) => {
    const responses = []
    for (const spelling of [name, `%20${name}`, `Album%20${name}`]) {
      for (const path of ['/products/', '/stocks/', '/products?name=', '/products?after=']) {
        const response = await fetch(shop.url + path + spelling)
        responses.push([path, response.status, response.headers.get('cache-status'), await response.text()])
      }

      const order = { name: decodeURIComponent(spelling), quantity: 6 }
      responses.push((await shop.requestAsBuyer('POST', '/orders', order)).text)
    }
    return responses
  }

  const unknown = await askAbout('LP-1')
  await addDraft(shop, 'LP-1')
  t.hasStrict(await shop.request('GET', '/products/LP-1'), { data: { price: 39 } }, 'staff see it, and cache it')
  t.strictSame(await askAbout('LP-1'), unknown)

  const { number } = await shop.requestOrThrow('POST', '/orders', { name: 'LP-1', quantity: 1 })
  t.equal((await shop.requestAsBuyer('GET', `/orders/${number}`)).status, 401)
})

t.test('a product that becomes a draft leaves the cached responses, and its orders can be retried', async t => {
  await saveProduct(shop, 'LP-2')
  const order = (key: string) =>
    shop.requestAsBuyer('POST', '/orders', { name: 'LP-2', quantity: 1 }, { 'idempotency-key': key })
  const readAll = async () => [
    (await listNames('/products')).includes('LP-2'),
    (await listNames('/stocks')).includes('LP-2'),
    (await shop.requestAsBuyer('GET', '/products/LP-2')).status,
  ]

  const { data: placed } = await order('first')
  t.strictSame(await readAll(), [true, true, 200])

  await saveListing(shop, 'LP-2', true)
  t.strictSame(await readAll(), [false, false, 404])
  t.equal((await order('second')).status, 404)
  t.equal((await order('first')).data.number, placed.number)

  await saveListing(shop, 'LP-2', false)
  t.strictSame(await readAll(), [true, true, 200])
})

t.test('pages skip any number of drafts', async t => {
  const before = await listNames('/products')
  for (let listing = 0; listing < 5; listing++) {
    const values = Array.from({ length: 250 }, (_, index) => `${listing}-${index}`)
    const variants = values.map(value => ({ name: `{"name":"${value}`, values: [value] }))
    const options = [{ name: 'Number', values }]
    await shop.requestOrThrow('POST', '/listings', { title: 'Box', isDraft: true, options, variants })

    const products = variants.map(({ name }) => ({ name, price: 1 }))
    await shop.requestOrThrow('PUT', '/products', products)
  }
  await saveProduct(shop, 'LP-3')
  await addDraft(shop, 'LP-4')

  const paged = []
  for (let after = ''; after !== null;) {
    const { data, next } = await shop.requestAsBuyer('GET', `/products?limit=2${after && `&after=${after}`}`)
    paged.push(...data.map(({ name }) => name))
    after = next && encodeURIComponent(next)
    t.ok(next === null || next === paged.at(-1))
  }

  t.strictSame(paged, [...before, 'LP-3'])
  t.strictSame(await listNames('/products'), paged)
})

t.test('the public gets events only about public products, live and after a pause', async t => {
  const [stranger, staff] = [await subscribe(t, shop), await subscribe(t, shop, '', bearer(shop.adminToken))]
  const mark = () => shop.requestOrThrow('POST', '/products/LP-3/stock', { quantity: 1 })
  const published = { name: 'LP-5', title: 'Album LP-5', price: 39, quantity: 5 }

  await addDraft(shop, 'LP-5')
  await addDraft(shop, 'LP-6')
  await shop.requestOrThrow('DELETE', '/products/LP-6')
  await mark()
  t.strictSame(await stranger.readUntil('LP-3'), [])
  t.strictSame((await staff.readUntil('LP-3'))[0], published)

  for (const [isDraft, event] of [
    [false, published],
    [true, { name: 'LP-5' }],
  ] as const) {
    const position = await stranger.getPosition()
    await saveListing(shop, 'LP-5', isDraft)
    await mark()

    t.strictSame(await stranger.readUntil('LP-3'), [event])
    t.strictSame(await (await subscribe(t, shop, `?after=${position}`)).readUntil('LP-3'), [event])

    const replayed = await (await subscribe(t, shop, '?after=0')).readUntil('LP-3')
    const names = replayed.map(({ name }) => name).filter(name => /LP-[145]|name/.test(name))
    t.strictSame(names, isDraft ? [] : ['LP-5'])
  }
})

t.test('a stream that resumes after a restart removes a new draft, and names no other', async t => {
  await saveProduct(shop, 'CD-1')
  const before = await subscribe(t, shop, '?after=0')
  await before.readUntil('CD-1')
  const position = await before.getPosition()

  const options = [{ name: 'Disc', values: ['One', 'Two'] }]
  const variants = [
    { name: 'CD-1', values: ['One'] },
    { name: 'CD-2', values: ['Two'] },
  ]
  const { id } = await shop.requestOrThrow('POST', '/listings', { title: 'Box', isDraft: true, options, variants })
  await saveProduct(shop, 'CD-2')
  await shop.requestOrThrow('PUT', `/listings/${id}`, { category: 'Music', variants })
  await shop.runOrThrow('restart', 'frontend-1')
  await shop.requestOrThrow('POST', '/products/LP-3/stock', { quantity: 1 })

  const events = await (await subscribe(t, shop, `?after=${position}`)).readUntil('LP-3')
  t.strictSame(
    events.filter(({ name }) => name.startsWith('CD-')),
    [{ name: 'CD-1' }],
  )
})

t.test('only staff and clients that resume are told of an archived product', async t => {
  const listNamed = async (query: string, headers?) => {
    const events = await (await subscribe(t, shop, query, headers)).readUntil('LP-3')
    return events.filter(({ name }) => name === 'MC-1')
  }

  const live = await subscribe(t, shop)
  await saveProduct(shop, 'MC-1')
  await shop.requestOrThrow('POST', '/products/LP-3/stock', { quantity: 1 })
  await live.readUntil('LP-3')
  const position = await live.getPosition()

  await shop.requestOrThrow('DELETE', '/products/MC-1')
  await shop.requestOrThrow('POST', '/products/LP-3/stock', { quantity: 1 })
  await live.readUntil('LP-3')

  t.strictSame(await listNamed('?after=0'), [])
  t.strictSame(await listNamed(`?after=${position}`), [{ name: 'MC-1' }])
  t.strictSame(await listNamed('?after=0', bearer(shop.adminToken)), [{ name: 'MC-1' }])
})

t.test('orders are decided while the catalog hangs', async t => {
  await saveProduct(shop, 'EP-1')
  await shop.runOrThrow('restart', 'frontend-1')
  await shop.runOrThrow('pause', 'catalog-1')
  t.teardown(() => shop.runOrThrow('resume', 'catalog-1'))

  const order = async (name: string) => (await shop.requestAsBuyer('POST', '/orders', { name, quantity: 1 })).status
  const names = ['EP-1', 'Album EP-1', 'LP-1', 'Album LP-1', 'Nothing']
  t.strictSame(await Promise.all(names.map(order)), [200, 200, 404, 404, 404])
})

t.test("a draft's image needs a token, or a URL that can't be derived from the SKU", async t => {
  await saveProduct(shop, 'LP-7')
  await shop.requestOrThrow('PUT', '/products/LP-7/picture', createImage(1000))
  const [{ id, url }] = (await saveListing(shop, 'LP-7', true)).images

  for (const path of ['/products/LP-7/picture', `/images/${id}`, `/images/${id}/thumbnail`]) {
    t.equal((await shop.requestAsBuyer('GET', path)).status, 404, path)
    t.equal((await shop.requestAsBuyer('GET', `${path}?v=1`)).status, 404, path)

    const { status, headers } = await fetch(shop.url + path, { headers: bearer(shop.adminToken) })
    t.strictSame([status, headers.get('cache-control')], [200, 'no-store'], path)
  }
  t.equal((await shop.requestAsBuyer('GET', `/${url}`)).status, 200)
})

t.test('the online store does not name a draft', async t => {
  await openStore(shop)
  await shop.requestOrThrow('PUT', '/products/LP-1', { title: 'Working title' })

  const { error } = await tryCheckout(shop, { lines: [{ name: 'Working title', quantity: 1 }] })
  t.equal(error.message, 'there is no product named "Working title"')

  for (const path of ['/', '/search?q=album', '/sitemap.xml', '/store', '/store/products', '/page/cart?name=LP-1']) {
    t.notMatch((await shop.requestAsBuyer('GET', path)).text, /LP-1|Working title/i, path)
  }
})

for (const [description, start, skip] of [
  ['three nodes', startThreeNodes, false],
  ['two servers with PostgreSQL', startTwoServersOnPostgres, postgresSkipReason],
] as const) {
  t.test(`a draft is secret on every one of ${description}`, { skip }, async t => {
    const { servers } = await start(t, {})
    const [editor, other] = servers
    const stranger = await subscribe(t, other)
    await stranger.getPosition()

    for (let number = 0; number < 10; number++) {
      await withQuorum(() => addDraft(editor, `LP-${number}`))
      t.notMatch((await other.requestAsBuyer('GET', '/products')).text, 'LP-')
    }

    await withQuorum(() => saveListing(editor, 'LP-9', false))
    t.strictSame(await stranger.readUntil('LP-9'), [])
  })
}
