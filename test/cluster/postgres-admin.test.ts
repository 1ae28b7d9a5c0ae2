// What staff and buyers see when a load balancer sends each request to another server.
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { bazaarVersion } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { postgresSkipReason, ReplicatedPostgresServer } from '../support/postgres.ts'
import { addServer, findLeaderServer, sharedOwnerToken } from '../support/postgres-servers.ts'
import { checkOut, getBuyerOrder } from '../support/store/buyer.ts'
import { createImage, openStore, startStripe, storeOptions } from '../support/store/store-setup.ts'
import { bearer, type ShopResponse, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

if (postgresSkipReason) {
  t.plan(0, postgresSkipReason)
  process.exit()
}

const postgres = await ReplicatedPostgresServer.create()
t.teardown(() => postgres.destroy())
const stripe = await startStripe(t)

// The second server has its own role, so that it can be locked out.
postgres.sql('CREATE ROLE second LOGIN SUPERUSER')
const first = await addServer(t, postgres.url, storeOptions(stripe))
const second = await addServer(t, postgres.url.replace('bazaar@', 'second@'), storeOptions(stripe))

function testBothWays(name: string, run: (t: Test, one: TestShop, other: TestShop) => Promise<void>): void {
  t.test(`${name}, from the first server to the second`, t => run(t, first, second))
  t.test(`${name}, from the second server to the first`, t => run(t, second, first))
}

/** A busy server may say that it can't check a new token or link yet. Any other response is final. */
function sendUntilChecked(send: () => Promise<ShopResponse>): Promise<ShopResponse> {
  return waitFor('a final response', async () => {
    const response = await send()
    return response.status !== 503 && response
  })
}

function signIn(server: TestShop, output: string): Promise<ShopResponse> {
  const code = /#code=(\S+)/.exec(output)?.[1]
  const headers = { 'idempotency-key': randomUUID() }
  return sendUntilChecked(() => server.requestAsBuyer('POST', '/sessions', { code }, headers))
}

const createStoppedServer = (environment: Record<string, string>) =>
  new TestShop(null, storeOptions(stripe, { BAZAAR_DATABASE: postgres.url, BAZAAR_REPLICAS: '1', ...environment }))

testBothWays('a link from login works once, and its session begins and ends at once', async (t, one, other) => {
  const link = await one.runOrThrow('login')
  const session = bearer((await signIn(other, link)).data.token)
  const shop = await sendUntilChecked(() => one.request('GET', '/page/shop', undefined, session))
  t.equal(shop.data.isOwner, true)
  t.equal((await signIn(one, link)).status, 401)

  await one.requestOrThrow('DELETE', '/sessions/this', undefined, session)
  t.equal((await sendUntilChecked(() => other.request('GET', '/backups', undefined, session))).status, 401)
})

testBothWays('the admin shows what it has saved', async (t, one, other) => {
  const name = randomUUID()
  const read = (path: string) => other.requestOrThrow('GET', path)

  await openStore(one, { name })
  t.hasStrict(await read('/store'), { name, state: 'open' })

  await one.addProduct({ name, quantity: 0 })
  for (let quantity = 1; quantity <= 10; quantity++) {
    await one.requestOrThrow('POST', `/products/${name}/stock`, { quantity: 1 })
    t.equal(await other.getStock(name), quantity)
  }

  const variants = [{ name, values: [] }]
  const { id, version } = await one.requestOrThrow('POST', '/listings', { title: name, variants })
  t.hasStrict(await read(`/listings/${id}`), { version })
  const change = await other.request('PUT', `/listings/${id}`, { category: 'LPs' }, { 'if-match': String(version) })
  t.equal(change.status, 200)

  const { lastAt } = await one.requestOrThrow('POST', '/backups', {})
  t.equal((await read('/backups')).lastAt, lastAt)
})

testBothWays('a browser loads a new image without a token', async (t, one, other) => {
  const { name } = await other.addProduct({ name: randomUUID() })
  const serves = async (url: string, image: Buffer) =>
    (await other.requestAsBuyer('GET', `/${url}`)).bytes.equals(image)

  for (const image of [1000, 2000, 3000].map(createImage)) {
    const { logo } = await one.requestOrThrow('PUT', '/store/logo', image)
    t.ok(await serves(logo, image), 'the logo')

    await one.requestOrThrow('PUT', `/products/${name}/picture`, image)
    const [listing] = await one.requestOrThrow('GET', `/listings?name=${name}`)
    t.ok(await serves(listing.images[0].url, image), "the product's image")
  }
})

testBothWays('a buyer retries a checkout and returns from paying', async (t, one, other) => {
  const { name, cart } = await one.addProduct({ name: randomUUID() })
  const headers = { 'idempotency-key': name }
  const checkout = await checkOut(one, cart, headers)
  t.strictSame(await checkOut(other, cart, headers), checkout)

  stripe.pay(checkout.page)
  t.equal((await getBuyerOrder(other, checkout.page)).state, 'paid')
  t.equal((await getBuyerOrder(one, checkout.page)).state, 'paid')
})

t.test('each server lists both, but only to a caller with a token', async t => {
  const leader = await findLeaderServer([first, second])
  for (const server of [first, second]) {
    for (const path of ['/cluster', '/page/cluster']) {
      const servers = await waitFor('both servers', async () => {
        const { servers } = await server.requestOrThrow('GET', path)
        return servers?.length === 2 && servers
      })
      const own = servers.filter(({ isThisServer }) => isThisServer)
      t.hasStrict(own, [{ version: bazaarVersion, hasLeader: server === leader }])
      t.notMatch((await server.requestAsBuyer('GET', path)).text, /servers|version/)
    }
  }

  t.equal(JSON.parse(await second.runOrThrow('status', '--json')).servers.length, 2)
  t.match(
    (await second.request('GET', '/metrics')).text,
    `bazaar_build_info{process="order-1",version="${bazaarVersion}"} 1\n`,
  )
  for (const name of ['order-1', 'catalog-1', 'frontend-1']) {
    t.equal(JSON.parse(second.readLog(name).split('\n')[0]).msg, `starting Bazaar ${bazaarVersion}`)
  }
})

t.test('a server without its database answers lookups, and calls nothing unknown', async t => {
  const { name } = await second.addProduct({ name: 'cut-off', quantity: 5 })
  const leaver = bearer(await second.addToken('leaver'))
  const knownLink = await second.requestOrThrow('POST', '/invitations', {})
  postgres.sql('ALTER ROLE second NOLOGIN')
  postgres.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'second'")

  const order = { name, quantity: 1 }
  const { number } = await first.requestOrThrow('POST', '/orders', order)
  const token = bearer(await first.addToken('new'))
  const link = await first.requestOrThrow('POST', '/invitations', {})
  const responses = await Promise.all([
    second.request('POST', '/orders', order),
    second.request('GET', `/orders/${number}`),
    second.request('GET', '/products', undefined, token),
    second.request('GET', '/page/shop', undefined, token),
    second.requestAsBuyer('POST', '/sessions', { code: link.code }),
    second.request('GET', '/ready'),
    second.requestAsBuyer('POST', '/sessions', { code: knownLink.code }),
    second.request('DELETE', '/tokens/leaver'),
  ])
  t.strictSame(
    responses.map(({ status }) => status),
    Array(8).fill(503),
  )

  t.equal(await second.getStock(name), 5)
  t.equal((await second.requestAsBuyer('GET', `/products/${name}`)).data.quantity, 5)
  t.equal((await second.requestAsBuyer('GET', '/products')).status, 200)

  postgres.sql('ALTER ROLE second LOGIN')
  await waitFor('the server is ready again', () => second.isReady())
  t.equal((await sendUntilChecked(() => second.request('GET', `/orders/${number}`, undefined, token))).status, 200)

  t.equal((await sendUntilChecked(() => second.request('DELETE', '/tokens/leaver'))).status, 404)
  t.equal((await sendUntilChecked(() => first.request('GET', '/orders', undefined, leaver))).status, 401)
  t.equal((await signIn(first, `#code=${knownLink.code}`)).status, 200, "the refused link isn't used up")
})

t.test("the guide's steps change the owner's token", async t => {
  await second.stop()
  await findLeaderServer([first])

  const newToken = 'the-new-owner-token-of-all-test-servers'
  const extra = createStoppedServer({ OLD_TOKEN: sharedOwnerToken, NEW_TOKEN: newToken })
  extra.dataDirectory = join(extra.directory, 'token-change')
  t.teardown(() => extra.stop())
  const output = await extra.runDocCommands('docs/operations/postgresql.md', "## Change the owner's token")
  t.equal((await signIn(first, output)).status, 200, 'the link from up works on another server')
  t.equal((await signIn(first, output)).status, 401)

  const { cart } = await first.addProduct({ name: 'new-token', quantity: 2 })
  await t.resolves(checkOut(first, cart), 'a server with the old token keeps selling')

  const replacement = await addServer(t, postgres.url, storeOptions(stripe, { ADMIN_TOKEN: newToken }))
  await first.stop()
  await t.resolves(checkOut(replacement, cart))
  const asFormerOwner = () => replacement.request('GET', '/tokens', undefined, bearer(sharedOwnerToken))
  t.equal((await sendUntilChecked(asFormerOwner)).status, 401)

  await t.test('a new server with the old token is ready and leads only while no other can', async t => {
    const port = await findFreePort()
    const locked = createStoppedServer({ ADMIN_TOKEN: sharedOwnerToken, BAZAAR_PORT: String(port) })
    locked.url = `http://127.0.0.1:${port}`
    t.teardown(() => locked.stop())

    const progressPath = join(locked.directory, 'progress')
    const readProgress = () => readFileSync(progressPath, { encoding: 'utf8', flag: 'a+' })
    const starting = locked.exec('sh', '-c', '"$0/bin/bazaar" up -d 2>"$1"', locked.repoDirectory, progressPath)

    await waitFor('up names the variable', async () => {
      // On a busy machine, the leader may move by itself.
      if (await locked.isReady()) return true
      return readProgress().includes('ADMIN_TOKEN')
    })
    const { status, error } = await locked.request('GET', '/ready')
    if ((await findLeaderServer([locked, replacement])) === replacement) {
      t.equal(status, 503)
      t.match(error.message, /can't unlock the shop's secrets: restart it with the same ADMIN_TOKEN/)
    }

    await replacement.stop()
    t.equal((await starting).status, 0)
    t.equal(await locked.isReady(), true)
    await waitFor('the offer to give way', () => /ADMIN_TOKEN.*gives way/.test(locked.readLog('order-1')))

    await findLeaderServer([await addServer(t, postgres.url, storeOptions(stripe, { ADMIN_TOKEN: newToken }))])
    await t.resolves(waitFor('the server with the old token is unready', async () => !(await locked.isReady())))
  })
})
