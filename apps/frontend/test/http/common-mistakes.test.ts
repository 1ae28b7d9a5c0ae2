import tap from 'tap'
import { ownerHeaders, ownerToken, setUpFrontend, shortTimeouts } from '../fixtures/frontend.ts'

const order = { name: 'Tux', quantity: 1 }

tap.test('a failed write says that it may still happen, and gives a key only if the route honors it', async t => {
  const { app, cluster } = await setUpFrontend(t, shortTimeouts)
  for (const name of ['order-1', 'order-2', 'order-3']) cluster.peer(name).kill()

  const send = async (method: 'POST' | 'PUT' | 'PATCH', url: string, payload: object) => {
    const headers = { ...ownerHeaders, 'idempotency-key': 'mine' }
    const { error, data } = (await app.inject({ method, url, payload, headers })).json()
    const { reason, message } = error ?? data[0].error
    return [reason, message.split('; ').slice(1).join('; ')]
  }

  const retry = 'so retry only with the header "Idempotency-Key: mine"'
  const change = ['NO_QUORUM', `the request may still take effect, ${retry}`]
  const placement = ['NO_QUORUM', `the order may still be placed, ${retry}`]
  const answers = await Promise.all([
    send('POST', '/orders', order),
    send('POST', '/orders', { lines: [order] }),
    send('PATCH', '/orders/1', { state: 'placed' }),
    send('POST', '/products/Tux/stock', { quantity: 1 }),
    send('PUT', '/products', [{ name: 'Tux', price: 1 }]),
    send('POST', '/orders/1/refund', { total: 1 }),
    send('PUT', '/orders/1/note', { text: 'Fragile' }),
  ])
  t.strictSame(answers, [placement, placement, change, change, change, change, ['NO_QUORUM', '']])
})

tap.test('an overloaded shop gives each caller their own key', async t => {
  const { post } = await setUpFrontend(t, { orderLimits: { maxPendingOrders: 0 } })
  for (const key of ['own-0', 'own-1']) {
    t.strictSame((await post('/orders', order)).json().error, {
      code: 503,
      reason: 'OVERLOADED',
      message: `0 orders are already waiting; the order may still be placed, so retry only with the header "Idempotency-Key: ${key}"`,
    })
  }
})

tap.test('a missing token, a wrong one, and one without Bearer are told apart', async t => {
  const { get } = await setUpFrontend(t)
  const missing = 'this request needs a token; send the header "Authorization: Bearer TOKEN"'
  for (const [headers, message] of [
    [{}, missing],
    [{ authorization: '' }, missing],
    [{ authorization: 'Bearer ' }, 'the Authorization header has no token after "Bearer"'],
    [{ authorization: ownerToken }, 'the Authorization header must start with "Bearer ", followed by the token'],
    [{ authorization: 'Bearer x' }, "the token isn't valid for this shop; it may be mistyped, expired, or removed"],
  ] as const) {
    t.strictSame((await get('/metrics', headers)).json().error, { code: 401, reason: 'UNAUTHORIZED', message })
  }
})

tap.test('a missing body is called empty, even without a content type', async t => {
  const { app } = await setUpFrontend(t)
  for (const [method, url] of [
    ['POST', '/orders'],
    ['PATCH', '/orders/1'],
    ['PUT', '/products'],
  ] as const) {
    const { error } = (await app.inject({ method, url, headers: ownerHeaders })).json()
    t.strictSame(error, { code: 400, reason: 'INVALID', message: 'body must be JSON, but it is empty' }, url)
  }
})

tap.test('lookups and orders use the same words for an unknown product', async t => {
  const { get, post } = await setUpFrontend(t)
  for (const response of [await get('/products/Yeti'), await post('/orders', { ...order, name: 'Yeti' })]) {
    t.equal(response.json().error.message, 'there is no product named "Yeti"')
  }
})

tap.test('/admin leads a browser to the admin, also under a path prefix', async t => {
  const { get } = await setUpFrontend(t)
  for (const [path, target] of [
    ['/admin', '/shop'],
    ['/admin/', '/shop'],
    ['/admin?lang=de', '/shop?lang=de'],
  ] as const) {
    const { statusCode, headers } = await get(path, { accept: 'text/html' })
    t.equal(statusCode, 302)
    for (const base of ['https://shop.example', 'https://shop.example/north']) {
      t.equal(new URL(String(headers.location), base + path).href, base + target)
    }
  }

  t.equal((await get('/admin', { accept: 'application/json' })).json().error.reason, 'ROUTE_NOT_FOUND')
})

tap.test('the API reference promises a log line only for a 5xx', async t => {
  const { get } = await setUpFrontend(t)
  t.match((await get('/openapi.json')).json().info.description, 'The shop logs 5xx responses with that ID')
})
