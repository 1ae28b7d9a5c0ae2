import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { addToken, hashToken, removeToken, rotateToken, tokenFilePath } from '@bazaar/data-directory'
import tap from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { extractTableRows } from '../../../test/support/docs/markdown.ts'
import { isSoak } from '../../../test/support/soak.ts'
import { waitFor } from '../../../test/support/wait.ts'
import type { AccessPolicy } from '../src/auth/access-control.ts'
import { watchCredentials } from '../src/auth/credential-loader.ts'
import { ownerHeaders, ownerToken, setUpFrontend, setUpTestFeatures } from './fixtures/frontend.ts'
import { listRoutes } from './fixtures/openapi-validator.ts'

/**
 * Every route and who can use it: `-` no token, `?` an unknown token, `x` a removed token, `o`, `s`, and `r` a token
 * for orders, stock, and reading, and `a` the owner. A `-` in brackets only applies if ordering is public.
 */
const permissionsTable = `
  GET    /                              -     o s r a
  GET    /c/music                       -     o s r a
  GET    /search                        -     o s r a
  GET    /p/tux                         -     o s r a
  GET    /policies/terms                -     o s r a
  GET    /cart                          -     o s r a
  GET    /order                         -     o s r a
  GET    /withdraw                      -     o s r a
  GET    /sitemap.xml                   -     o s r a
  GET    /robots.txt                    -     o s r a
  GET    /assets/storefront.js          -     o s r a
  GET    /page/shop                     - ? x o s r a
  GET    /page/decode-text.js           -     o s r a
  GET    /page/cluster                  -     o s r a
  GET    /page/votes                    -     o s r a
  GET    /page/orders                         o     a
  GET    /page/orders/1/history               o     a
  GET    /page/changes                        o s r a
  GET    /page/products                       o s r a
  GET    /page/export-id                      o s r a
  POST   /page/export-id                      o s r a
  POST   /page/edited-cells                     s   a
  GET    /page/order-counts                   o     a
  GET    /page/reserved-skus                  o     a
  GET    /page/processes                            a
  POST   /page/processes/order-1/kill               a
  GET    /docs                          -     o s r a
  GET    /docs/rapidoc.js               -     o s r a
  GET    /openapi.json                  -     o s r a
  GET    /shop                          -     o s r a
  GET    /admin                         -     o s r a
  GET    /health                        - ? x o s r a
  GET    /ready                         - ? x o s r a
  GET    /cluster                       -     o s r a
  PUT    /clock                                     a
  GET    /metrics                             o s r a
  GET    /events                        -     o s r a
  GET    /events?orders                       o     a
  GET    /events/orders                       o     a
  GET    /products                      -     o s r a
  GET    /products?offSale                    o s r a
  GET    /products/Tux                  -     o s r a
  PUT    /products                              s   a
  PUT    /products/Tux                          s   a
  DELETE /products/Tux                          s   a
  POST   /products/Tux/stock                  o s   a
  GET    /products/Tux/history                o s r a
  GET    /sales                               o s r a
  GET    /stocks                        -     o s r a
  GET    /stocks/Tux                    -     o s r a
  PUT    /stocks/Tux                            s   a
  DELETE /stocks/Tux                            s   a
  POST   /stocks/Tux/stock                    o s   a
  POST   /orders                       (-)    o s(r)a
  GET    /orders                              o     a
  GET    /orders/1                     (-)    o(s r)a
  PATCH  /orders/1                            o     a
  GET    /tokens                                    a
  POST   /tokens                                    a
  POST   /tokens/till/renew                         a
  DELETE /tokens/till                               a
  POST   /invitations                               a
  POST   /sessions                      - ? x o s r a
  GET    /sessions                                  a
  DELETE /sessions/other                            a
  DELETE /sessions/this                       o s r a
  GET    /shop                          -     o s r a
  GET    /admin                         -     o s r a
  GET    /store                         -     o s r a
  PUT    /store                                     a
  GET    /store/products                -     o s r a
  GET    /store/logo                    -     o s r a
  PUT    /store/logo                                a
  DELETE /store/logo                                a
  GET    /store/header                  -     o s r a
  PUT    /store/header                              a
  DELETE /store/header                              a
  GET    /store/guarantee               -     o s r a
  PUT    /store/guarantee                           a
  DELETE /store/guarantee                           a
  POST   /images                                s   a
  POST   /images/download                       s   a
  GET    /images/none                   -     o s r a
  GET    /images/none/thumbnail         -     o s r a
  PUT    /images/none/thumbnail                 s   a
  GET    /page/missing-thumbnails               s   a
  GET    /store/picture                 -     o s r a
  GET    /products/Tux/picture          -     o s r a
  PUT    /products/Tux/picture                  s   a
  DELETE /products/Tux/picture                  s   a
  PUT    /products/Tux/text                     s   a
  GET    /store/stock                   -     o s r a
  GET    /listings                            o s r a
  POST   /listings                              s   a
  PUT    /listings                              s   a
  GET    /listings/1                          o s r a
  PUT    /listings/1                            s   a
  DELETE /listings/1                            s   a
  GET    /page/cart                     -     o s r a
  GET /page/checkout/cs_1               -     o s r a
  DELETE /page/checkout/cs_1            -     o s r a
  POST   /checkout                      -     o s r a
  GET    /checkout/cs_1                 -     o s r a
  POST   /withdrawals                   -     o s r a
  GET    /orders/1/address                    o     a
  PUT    /orders/1/address                    o     a
  DELETE /orders/1/address                    o     a
  POST   /orders/1/replacements               o     a
  PUT    /orders/1/note                       o     a
  GET    /page/orders/1/buyer-history         o     a
  GET    /page/orders/1/debit                 o     a
  GET    /page/orders/1/dispute               o     a
  POST   /page/orders/1/settle                o     a
  POST   /orders/1/refund                     o     a
  GET    /orders/1/emails                     o     a
  GET    /orders/1/emails/shipped             o     a
  POST   /orders/1/emails/resend              o     a
  POST   /page/messages                       o     a
  POST   /store/test-email                          a
  POST   /store/emails/resend                       a
  GET    /store/emails/shipped                      a
  POST   /store/reconcile                           a
  GET    /alerts                              o s r a
  DELETE /alerts/orders-lost                        a
  PUT    /orders/1/withdrawal                 o     a
  GET    /backup                                    a
  GET    /backups                                   a
  PUT    /backups/destination                       a
  DELETE /backups/destination                       a
  POST   /backups/run                               a
  POST   /backups                                   a
`
  .trim()
  .split('\n')
  .map(line => {
    const [, method = '', url = '', callers = ''] = /^ *(\S+) +(\S+) (.*)$/.exec(line) ?? []
    return { method, url, callers }
  })

/** Starts a frontend whose data directory has one token for each permission. */
async function setUpShopWithTokens(
  t: Parameters<typeof setUpFrontend>[0],
  policy: AccessPolicy,
  overrides: object = {},
) {
  const shop = await setUpFrontend(t, {
    accessPolicy: { orders: 'open', ...policy },
    supervisorSocket: '/nowhere',
    ...overrides,
  })
  const { app, access } = shop
  const { dataDirectory } = shop.cluster
  const tokenHeaders: Record<string, { authorization?: string }> = {
    '-': {},
    '?': { authorization: 'Bearer nobody-has-this' },
    x: { authorization: `Bearer ${await addToken(dataDirectory, 'removed', ['orders', 'stock'])}` },
    a: ownerHeaders,
  }

  for (const [sign, permission] of [
    ['o', 'orders'],
    ['s', 'stock'],
    ['r', 'read'],
  ] as const) {
    tokenHeaders[sign] = { authorization: `Bearer ${await addToken(dataDirectory, `for-${permission}`, [permission])}` }
  }

  await watchCredentials({ access, dataDirectory, ownerToken, warn: t.fail })
  const getOrdersWithRemovedToken = () => app.inject({ url: '/orders', headers: tokenHeaders.x ?? {} })
  t.equal((await getOrdersWithRemovedToken()).statusCode, 200)

  // Reloading right away saves every test the wait for the file watcher, which has tests of its own below.
  await removeToken(dataDirectory, 'removed')
  await access.reload()
  t.equal((await getOrdersWithRemovedToken()).statusCode, 401)

  return { ...shop, tokenHeaders }
}

for (const requiresToken of [false, true]) {
  tap.test(
    `each route enforces its permissions when orders are ${requiresToken ? 'restricted' : 'public'}`,
    async t => {
      const { app, tokenHeaders } = await setUpShopWithTokens(t, { orders: requiresToken ? 'token' : 'open' })
      const mismatches: string[] = []
      for (const { method, url, callers } of permissionsTable) {
        const allowed = requiresToken ? callers.replaceAll(/\(.*?\)/g, '') : callers
        for (const [sign, headers] of Object.entries(tokenHeaders)) {
          // Event streams never end, but HEAD returns immediately. None of the bodies is valid, so nothing is executed.
          // HEAD also starts no backup.
          const requestMethod = url.startsWith('/events') || url === '/backup' ? 'HEAD' : method
          const response = await app.inject({ method: requestMethod as 'GET', url, headers })

          // On this route, it's the link's code that gets rejected.
          const statusCode = url === '/sessions' && method === 'POST' ? 400 : response.statusCode
          const rejection = '-?x'.includes(sign) ? 401 : 403
          const actual = statusCode === 401 || statusCode === 403 ? statusCode : 0
          if (actual !== (allowed.includes(sign) ? 0 : rejection))
            mismatches.push(`${sign} ${method} ${url}: ${statusCode}`)
        }
      }
      t.strictSame(mismatches, [])
    },
  )
}

tap.test('the permissions table covers every route', async t => {
  const { app } = await setUpShopWithTokens(t, {})

  const isInTable = (route: string) => {
    const pattern = new RegExp(`^${route.replaceAll(/:\w+/g, '[^/]+')}$`)
    return permissionsTable.some(({ method, url }) => pattern.test(`${method} ${url}`))
  }

  t.strictSame(
    listRoutes(app).filter(route => !isInTable(route)),
    [],
    'if not, add a line to permissionsTable in apps/frontend/test/access.test.ts',
  )
})

tap.test('the server has every route of the route map', async t => {
  const { app } = await setUpShopWithTokens(t, {})
  const routeMap = readFileSync(join(import.meta.dirname, '../../../packages/contract/src/routes/route-map.ts'), 'utf8')

  // Only a classroom has the routes under `/class`.
  const mappedRoutes = routeMap.match(/(?<=^ {2}')[A-Z]+ \/(?!class\/)[^']*/gm) ?? []
  const servedRoutes = listRoutes(app)

  t.ok(mappedRoutes.includes('GET /page/shop'))
  t.strictSame(
    mappedRoutes.filter(route => !servedRoutes.includes(route)),
    [],
    'if not, write the route, and register its plugin in apps/frontend/src/wiring/http-servers.ts or in its feature',
  )
})

/** Returns who can use a route from the docs, such as `GET /orders/:number`, once ordering requires a token. */
function findCallers(route: string): string | undefined {
  const pattern = new RegExp(`^${route.replace('?', '\\?').replaceAll(/:\w+/g, '[^/]+')}$`)
  const row = permissionsTable.find(({ method, url }) => pattern.test(`${method} ${url}`))
  const callers = row?.callers.replaceAll(/\(.*?\)|[ ?x]/g, '')

  // The table ends someone else's session, but any token can end its own.
  if (route === 'DELETE /sessions/:id') return 'osra'

  // The docs' tables are about buying. On this route, a token for stock can only record a return.
  return route === 'POST /orders' ? callers?.replace('s', '') : callers
}

const listDocumentedRoutes = (cell = '') => cell.match(/(?<=`)(GET|POST|PUT|PATCH|DELETE) [^`]+/g) ?? []

tap.test('the permissions in the docs match the table', async t => {
  const callersByLabel: Record<string, string> = {
    None: '-osra',
    '`read`': 'osra',
    '`orders`': 'oa',
    '`orders`, or none for a sample product': 'oa',
    '`stock`': 'sa',
    '`stock`, or `orders` for a count': 'osa',
    Owner: 'a',
  }

  for (const cells of ['docs/developers/api.md', 'docs/developers/routes.md'].flatMap(extractTableRows)) {
    const column = cells.slice(0, 2).findIndex(cell => listDocumentedRoutes(cell).length > 0)
    for (const route of listDocumentedRoutes(cells[column])) {
      t.equal(findCallers(route) ?? 'no such route', callersByLabel[cells[column + 1] ?? ''], route)
    }
  }
})

tap.test('a client with an invalid token is rejected instead of ordering anonymously', async t => {
  const { post } = await setUpShopWithTokens(t, {})
  const order = async (authorization: string) =>
    (await post('/orders', { name: 'Tux', quantity: 1 }, { authorization })).statusCode
  for (const header of ['Bearer', 'bearer ', 'Bearer\tx', 'Bearer:x']) t.equal(await order(header), 401, header)
  for (const header of ['Basic eA==', 'Bearer-2 x']) t.equal(await order(header), 200, `${header} is for a proxy`)
})

tap.test('a removed token stops working without a restart, and other tokens are unaffected', async t => {
  const { app, cluster, tokenHeaders } = await setUpShopWithTokens(t, { orders: 'token' })
  const registerHeaders = { authorization: `Bearer ${await addToken(cluster.dataDirectory, 'till', ['stock'])}` }

  const placeOrder = async (headers: object) =>
    (await app.inject({ method: 'POST', url: '/orders', headers, payload: { name: 'Tux', quantity: 1, type: 'sell' } }))
      .statusCode

  t.equal(await placeOrder(registerHeaders), 200, 'a token works as soon as it is created')

  const otherStatusCodes = new Set<number>()

  /** Keeps ordering until the token is rejected, and returns when that happened. */
  const orderUntilRejected = async () => {
    while ((await placeOrder(registerHeaders)) === 200) {
      otherStatusCodes.add(await placeOrder(tokenHeaders.s as object))
      otherStatusCodes.add((await app.inject('/products/Tux')).statusCode)
    }

    return performance.now()
  }

  const clients = Array.from({ length: 20 }, orderUntilRejected)
  await waitFor('the clients to start ordering', () => otherStatusCodes.size > 0)

  const removalStartedAtMs = performance.now()
  await removeToken(cluster.dataDirectory, 'TILL')
  const removedAtMs = performance.now()

  const rejectedAtMs = await Promise.all(clients)
  t.ok(Math.min(...rejectedAtMs) > removalStartedAtMs, 'no client is rejected before the token is removed')
  t.strictSame([...otherStatusCodes], [200])

  const longestDelayMs = Math.max(...rejectedAtMs) - removedAtMs
  if (isSoak) t.ok(longestDelayMs < 1500, `the last client was rejected after ${longestDelayMs.toFixed()} ms`)
})

tap.test('idempotency keys are scoped to each token, and the history records who made each change', async t => {
  const { get, post, patch, cluster, tokenHeaders } = await setUpShopWithTokens(t, {})
  const key = { 'idempotency-key': 'cart-7' }
  const anna = { authorization: `Bearer ${await addToken(cluster.dataDirectory, 'anna', ['orders'])}` }
  const cart = { lines: [{ name: 'Tux', quantity: 2 }], hold: 900 }
  t.equal((await post('/orders', { name: 'Tux', quantity: 1 }, key)).statusCode, 200, 'an unauthenticated client')

  const held = (await post('/orders', cart, { ...key, ...tokenHeaders.o })).json().data
  t.hasStrict(held, { number: 2, state: 'held', key: 'cart-7' })
  t.equal(
    (await post('/orders', cart, { ...key, ...ownerHeaders })).json().error.reason,
    'KEY_REUSED',
    'the owner shares a key space with unauthenticated clients',
  )
  assertShape(t, (await get('/orders?key=cart-7', tokenHeaders.o)).json(), { data: [{ number: 2 }] })
  assertShape(t, (await get('/orders?key=cart-7', ownerHeaders)).json(), { data: [{ number: 1 }] })

  await patch('/orders/2', { state: 'placed' }, anna)
  await patch('/orders/2', { state: 'cancelled' }, ownerHeaders)
  const { data: history } = (await get('/page/orders/2/history', ownerHeaders)).json()
  t.strictSame(
    history.map(({ state, by }: { state: string; by?: string }) => [state, by]),
    [
      ['cancelled', undefined],
      ['placed', 'anna'],
      ['held', 'for-orders'],
    ],
  )
})

tap.test('in a shop with its own products, selling requires the stock permission', async t => {
  const { app, post, tokenHeaders } = await setUpShopWithTokens(t, {})
  await app.inject({ method: 'PUT', url: '/products/Tea', headers: ownerHeaders, payload: { price: 3 } })
  const sell = (sign: string) => post('/orders', { name: 'Tux', quantity: 1_000_000, type: 'sell' }, tokenHeaders[sign])
  t.strictSame(
    await Promise.all(['-', 'o', 's', 'a'].map(async sign => (await sell(sign)).statusCode)),
    [401, 403, 200, 200],
  )
})

tap.test('a shop that requires tokens hides order counts from unauthenticated clients', async t => {
  const { get, tokenHeaders } = await setUpShopWithTokens(t, { orders: 'token' })
  for (const path of ['/cluster', '/page/cluster']) {
    const state = async (sign: string) => (await get(path, tokenHeaders[sign])).json().data
    t.notMatch(JSON.stringify(await state('-')), /"(orders|units|\w+Index|steps)"/)
    assertShape(t, await state('r'), { replicas: Array(3).fill({ orders: Number, commitIndex: Number }) })
  }
})

tap.test('in a shop that requires tokens, selling requires the stock permission and no other', async t => {
  const { post, tokenHeaders } = await setUpShopWithTokens(t, { orders: 'token' })
  const order = async (type: string, sign: string) =>
    (await post('/orders', { name: 'Tux', quantity: 1, type }, tokenHeaders[sign])).statusCode
  const signs = ['-', 'o', 's', 'r', 'a']
  t.strictSame(await Promise.all(signs.map(sign => order('sell', sign))), [401, 403, 200, 403, 200])
  t.strictSame(await Promise.all(signs.map(sign => order('buy', sign))), [401, 200, 403, 403, 200])
})

/** Adds helpers for sign-in links to a shop with tokens. `beginSession` returns the new session's headers. */
async function setUpSignIn(t: Parameters<typeof setUpFrontend>[0]) {
  const shop = await setUpShopWithTokens(t, {})
  const { post } = shop
  const invite = async (body: object) => (await post('/invitations', body, ownerHeaders)).json().data
  const signIn = (code: string, key: string) =>
    post('/sessions', { code, device: 'a phone' }, { 'idempotency-key': key })
  const beginSession = async (body: object) => {
    const { token } = (await signIn((await invite(body)).code, 'key')).json().data
    return { authorization: `Bearer ${token}` }
  }

  return { ...shop, invite, signIn, beginSession }
}

tap.test('a sign-in link lasts a day, and begins one session with the permissions of its token', async t => {
  const { get, cluster, invite, signIn } = await setUpSignIn(t)
  const beforeInviteMs = Date.now()
  const { code, until } = await invite({ name: 'anna', may: ['orders'] })
  const validFromMs = Date.parse(until) - 86_400_000
  t.ok(validFromMs >= beforeInviteMs && validFromMs <= Date.now(), 'the link is valid for a day')
  const beforeSignIn = (await get('/sessions', ownerHeaders)).json()
  t.strictSame(beforeSignIn.data, [])
  assertShape(t, beforeSignIn.invitations, [{ name: 'anna' }])

  // Two people open the link at once, and the first one retries because the response was lost.
  const [first, second] = await Promise.all([signIn(code, 'one'), signIn(code, 'two')])
  t.strictSame([first.statusCode, second.statusCode].sort(), [200, 401])
  const [winner, key] = first.statusCode === 200 ? [first, 'one'] : [second, 'two']
  const { token } = winner.json().data
  t.equal((await signIn(code, key)).json().data.token, token)
  t.equal((await signIn(code, 'late')).statusCode, 401)

  const anna = { authorization: `Bearer ${token}` }
  t.equal((await get('/orders', anna)).statusCode, 200)
  assertShape(t, (await get('/page/shop', anna)).json().data, { by: 'anna', may: ['orders', 'read'], session: String })
  t.notMatch(readFileSync(join(cluster.dataDirectory, 'sessions.json'), 'utf8'), new RegExp(`${token}|${code}`))
})

tap.test('signing out ends one session, and leaves the others', async t => {
  const { app, get, beginSession } = await setUpSignIn(t)
  const anna = await beginSession({ name: 'anna', may: ['orders'] })
  const owner = await beginSession({})
  assertShape(t, (await get('/sessions', owner)).json().data, [{ name: 'anna', device: 'a phone' }, { name: null }])

  const signOut = (id: string, headers: object) => app.inject({ method: 'DELETE', url: `/sessions/${id}`, headers })
  const [{ id }] = (await get('/sessions', owner)).json().data
  t.equal((await signOut('this', owner)).statusCode, 200)
  t.equal((await get('/sessions', owner)).statusCode, 401)
  t.equal((await get('/orders', anna)).statusCode, 200)
  t.equal((await signOut(id, ownerHeaders)).statusCode, 200)
  assertShape(t, (await get('/orders', anna)).json(), { error: { reason: 'UNAUTHORIZED', ended: /^20/ } })
})

tap.test("a token's sessions end with it", async t => {
  const { app, get, post, invite, beginSession } = await setUpSignIn(t)
  await invite({ name: 'anna', may: ['orders'] })
  const anna = await beginSession({ name: 'Anna' })

  await app.inject({ method: 'DELETE', url: '/tokens/anna', headers: ownerHeaders })
  assertShape(t, (await get('/products', anna)).json(), { error: { ended: /^20/ } })
  t.hasStrict((await post('/invitations', { name: 'anna' }, ownerHeaders)).json(), {
    error: { reason: 'TOKEN_NOT_FOUND' },
  })
})

tap.test("staff can't end another session, and no link grants more or lasts longer than was asked", async t => {
  const { app, get, post } = await setUpShopWithTokens(t, {})
  const invite = async (body: object) => (await post('/invitations', body, ownerHeaders)).json()
  const signIn = async (body: object) => {
    const { token } = (await post('/sessions', { code: (await invite(body)).data.code })).json().data
    return { authorization: `Bearer ${token}` }
  }

  t.hasStrict(await invite({ may: ['read'] }), { error: { reason: 'INVALID' } })
  const { until } = (await invite({ validFor: 600 })).data
  t.equal(Math.ceil((Date.parse(until) - Date.now()) / 60_000), 10)

  await signIn({})
  const anna = await signIn({ name: 'anna', may: ['orders'] })
  const listSessions = async () => (await get('/sessions', ownerHeaders)).json().data
  const [{ id }] = await listSessions()
  const signOut = async (headers: object) =>
    (await app.inject({ method: 'DELETE', url: `/sessions/${id}`, headers })).statusCode

  t.strictSame([await signOut(anna), await signOut(ownerHeaders), await signOut(ownerHeaders)], [403, 200, 400])
  t.strictSame(
    (await listSessions()).map(({ name }) => name),
    ['anna'],
  )
})

tap.test("only the internal socket hands out the owner's links, and a routine one stays on this server", async t => {
  const { post, internalApp, cluster } = await setUpShopWithTokens(t, {})
  const payload = { validFor: 600, isRoutine: true, includesProjector: true }
  t.equal((await post('/owner-links', payload)).statusCode, 404)

  for (const isRoutine of [true, false]) {
    const response = await internalApp.inject({
      method: 'POST',
      url: '/owner-links',
      payload: { ...payload, isRoutine },
    })
    t.strictSame(Object.keys(response.json().data), ['code'], 'only a classroom has a projector')
  }

  const { invitations } = JSON.parse(readFileSync(join(cluster.dataDirectory, 'sessions.json'), 'utf8'))
  t.strictSame(
    invitations.map(({ isLocal, until }) => [isLocal, Math.ceil((until - Date.now()) / 60_000)]),
    [
      [true, 10],
      [undefined, 10],
    ],
  )
})

tap.test("a deployment's sign-in link works once", async t => {
  const signInDigest = { digest: hashToken('deployed'), expiresAt: Date.now() + 86_400_000 }
  const { app, get, post } = await setUpShopWithTokens(t, {}, { signInDigest })
  const signIn = (code: string, key: string) => post('/sessions', { code }, { 'idempotency-key': key })
  t.equal((await signIn(signInDigest.digest, 'digest')).statusCode, 401, "the digest doesn't sign in")

  const [first, second] = await Promise.all([signIn('deployed', 'one'), signIn('deployed', 'two')])
  t.strictSame([first.statusCode, second.statusCode].sort(), [200, 401])
  const [winner, key] = first.statusCode === 200 ? [first, 'one'] : [second, 'two']
  const { token } = winner.json().data
  t.equal((await signIn('deployed', key)).json().data.token, token, 'a retry gets the same session')
  assertShape(t, (await get('/sessions', { authorization: `Bearer ${token}` })).json().data, [{ name: null }])

  await app.inject({ method: 'DELETE', url: '/sessions/this', headers: { authorization: `Bearer ${token}` } })
  t.equal((await signIn('deployed', key)).statusCode, 401, 'signing out leaves the link used')
})

tap.test("a deployment's sign-in link expires", async t => {
  const signInDigest = { digest: hashToken('deployed'), expiresAt: Date.now() - 1 }
  const { post } = await setUpShopWithTokens(t, {}, { signInDigest })
  t.hasStrict((await post('/sessions', { code: 'deployed' })).json(), { error: { reason: 'UNAUTHORIZED' } })
})

tap.test('an unused sign-in link stops working along with its token', async t => {
  const { app, get, post } = await setUpShopWithTokens(t, {})
  const invite = async (body: object) => (await post('/invitations', body, ownerHeaders)).json().data
  const first = await invite({ name: 'anna', may: ['orders'] })
  await post('/tokens/anna/renew', {}, ownerHeaders)
  t.hasStrict((await post('/sessions', { code: first.code })).json(), { error: { reason: 'UNAUTHORIZED' } })

  const second = await invite({ name: 'anna' })
  assertShape(t, (await get('/sessions', ownerHeaders)).json().invitations, [{ name: 'anna' }])
  await app.inject({ method: 'DELETE', url: '/tokens/anna', headers: ownerHeaders })
  t.strictSame((await get('/sessions', ownerHeaders)).json().invitations, [])
  t.hasStrict((await post('/sessions', { code: second.code })).json(), { error: { reason: 'UNAUTHORIZED' } })
})

tap.test('the projector view signs in with a link and has no other permissions', async t => {
  const { app, post, tokenHeaders } = await setUpShopWithTokens(
    t,
    { isClassroom: true },
    { features: await setUpTestFeatures({ BAZAAR_CLASS: '1' }) },
  )
  const { code } = (await post('/invitations', { wall: true }, ownerHeaders)).json().data
  const { pass } = (await post('/class/wall', { code })).json().data
  t.equal((await post('/class/wall', { code })).statusCode, 401, 'the link works once')

  const wall = { authorization: `Bearer ${pass}` }
  const challenge = (headers = {}) =>
    app.inject({ method: 'PUT', url: '/class/challenge', headers, payload: { isOn: true } })
  t.equal((await challenge(wall)).statusCode, 200)
  t.equal((await app.inject({ url: '/orders', headers: wall })).statusCode, 401)

  const phone = (await post('/class/customers', {}, tokenHeaders['?'])).json().data
  const asPhone = { authorization: `Bearer ${phone.pass}` }
  t.equal((await challenge(asPhone)).statusCode, 403)
  t.hasStrict((await post('/class/customers', {}, asPhone)).json().data, { customer: phone.customer, isNew: false })
  t.equal((await app.inject({ url: '/products', headers: asPhone })).statusCode, 200)

  const buy = (headers: object) => post('/class/orders', { name: 'Tux' }, headers)
  t.strictSame([(await buy(asPhone)).statusCode, (await buy({})).statusCode], [200, 401])
})

tap.test('an event stream closes when its token is removed, and other streams stay open', async t => {
  const { app, cluster, tokenHeaders } = await setUpShopWithTokens(t, {})
  const url = await app.listen({ port: 0, host: '127.0.0.1' })
  const oldToken = await addToken(cluster.dataDirectory, 'leaving', ['orders'])
  const openStreams = (token: string) =>
    Promise.all(
      ['?orders', ''].map(async query => {
        const { body } = await fetch(`${url}/events${query}`, { headers: { authorization: `Bearer ${token}` } })
        const stream = { isOpen: true }
        const markClosed = () => {
          stream.isOpen = false
        }

        body?.pipeTo(new WritableStream()).then(markClosed, markClosed)
        return stream
      }),
    )

  // The old token's streams open first, because a busy machine may need longer than its grace period.
  const streams = await openStreams(oldToken)
  streams.push(...(await openStreams(await rotateToken(cluster.dataDirectory, 'leaving', 1))))

  const anonymous = await fetch(`${url}/events`)
  const getOpenStates = () => streams.map(({ isOpen }) => isOpen)
  await waitFor("the old token's streams to close", () => getOpenStates().join() === 'false,false,true,true')

  await removeToken(cluster.dataDirectory, 'leaving')
  await waitFor("the new token's streams to close", () => !getOpenStates().includes(true))
  t.equal((await fetch(`${url}/orders`, { headers: tokenHeaders.o as HeadersInit })).status, 200)

  const reader = anonymous.body?.getReader()
  t.equal((await reader?.read())?.done, false)
  await reader?.cancel()
})

tap.test(
  'the token API shows each token once, supports a grace period, and treats names as case-insensitive',
  async t => {
    const { app, get, post, cluster } = await setUpShopWithTokens(t, {})
    const created = (await post('/tokens', { name: 'Till', may: ['orders'] }, ownerHeaders)).json().data
    assertShape(t, created, { name: 'Till', may: ['orders'], token: /^\S{32}$/ })

    for (const name of ['till', 'admin', 'a b', '', 'x'.repeat(33)]) {
      t.hasStrict(
        (await post('/tokens', { name, may: ['read'] }, ownerHeaders)).json(),
        { error: { reason: 'INVALID' } },
        name,
      )
    }

    assertShape(t, (await post('/tokens', { name: 'two', may: ['all'] }, ownerHeaders)).json(), {
      error: { message: /may/ },
    })
    const renewed = (await post('/tokens/till/renew', { keepOldFor: 60 }, ownerHeaders)).json().data
    for (const { token } of [created, renewed]) {
      await waitFor(
        'both tokens to work',
        async () => (await get('/orders', { authorization: `bearer ${token}` })).statusCode === 200,
      )
    }

    const newest = (await post('/tokens/till/renew', {}, ownerHeaders)).json().data
    await waitFor(
      'the previous token to stop working',
      async () => (await get('/orders', { authorization: `Bearer ${renewed.token}` })).statusCode === 401,
    )
    t.equal((await get('/orders', { authorization: `Bearer ${newest.token}` })).statusCode, 200)

    const today = new Date().toISOString().slice(0, 10)
    assertShape(t, (await get('/tokens', ownerHeaders)).json().data.at(-1), {
      name: 'Till',
      may: ['orders'],
      since: String,
      lastUsed: today,
    })
    t.notMatch(readFileSync(tokenFilePath(cluster.dataDirectory), 'utf8'), newest.token)
    t.equal((await app.inject({ method: 'DELETE', url: '/tokens/till', headers: ownerHeaders })).statusCode, 200)
    t.hasStrict((await app.inject({ method: 'DELETE', url: '/tokens/till', headers: ownerHeaders })).json(), {
      error: { reason: 'TOKEN_NOT_FOUND' },
    })
  },
)

tap.test('a closed shop or a classroom takes no samples back without the stock permission', async t => {
  const statusCodes: number[] = []
  for (const accessPolicy of [{}, { orders: 'open' }, { orders: 'token' }, { isClassroom: true }] as const) {
    const { post } = await setUpFrontend(t, { accessPolicy })
    statusCodes.push((await post('/orders', { name: 'Tux', quantity: 1, type: 'sell' })).statusCode)
  }

  t.strictSame(statusCodes, [200, 200, 401, 401])
})
