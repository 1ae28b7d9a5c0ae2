import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { isSoak } from '../support/soak.ts'
import { bearer, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const ownerToken = 'an-example-owner-token-for-both-servers'
const removalGoalMs = 2000

async function addReadToken(server: TestShop, name: string): Promise<string> {
  // On a stopped server, a warning follows the token.
  const [token] = (await server.runOrThrow('token', 'add', name, '--may', 'read')).split('\n')
  return token
}

async function accepts(server: TestShop, token: string): Promise<boolean> {
  return (await server.request('GET', '/tokens', undefined, bearer(token))).status !== 401
}

async function orderWithoutToken(server: TestShop): Promise<number> {
  return (await server.requestAsBuyer('POST', '/orders', { name: 'Tux', quantity: 1 })).status
}

t.test('two servers on PostgreSQL share who may do what', { skip: postgresSkipReason }, async t => {
  const database = await PostgresServer.create()
  t.teardown(() => database.destroy())

  const environment = { ADMIN_TOKEN: ownerToken, BAZAAR_DATABASE: database.url }
  const [a, b] = [new TestShop(t, { environment }), new TestShop(t, { environment })]

  const start = async (server: TestShop, ...args: string[]) => {
    const output = await server.runOrThrow('up', '-d', '--replicas', '1', ...args)
    server.url = /http:\/\/127\.0\.0\.1:\d+/.exec(output)?.[0] ?? ''
  }

  await start(a)
  await start(b)

  await t.test('starting the servers leaves a rollback possible', async t => {
    t.notOk(existsSync(join(a.dataDirectory, 'secret-keys.json')))
    t.notMatch(readFileSync(join(a.dataDirectory, 'order-1/copy.jsonl'), 'utf8'), '"records"')
  })

  await t.test('a new token works on the other server at once, and a removed one stays removed', async t => {
    const token = await addReadToken(a, 'checkout')
    t.ok(await accepts(b, token))

    const tokensPath = join(a.dataDirectory, 'tokens.json')
    const staleCopy = readFileSync(tokensPath, 'utf8')
    const removedAt = performance.now()
    t.equal((await b.request('DELETE', '/tokens/checkout')).status, 200)
    await waitFor('the removal', async () => !(await accepts(a, token)))
    if (isSoak) t.ok(performance.now() - removedAt < removalGoalMs)

    writeFileSync(tokensPath, staleCopy)
    t.notOk(await accepts(a, token))
    await waitFor('the working copy to be repaired', () => !readFileSync(tokensPath, 'utf8').includes('checkout'))

    const { data: added } = await b.request('POST', '/tokens', { name: 'checkout', may: ['read'] })
    t.ok(await accepts(a, added.token), 'the name can be used again')

    const { data: renewed } = await a.request('POST', '/tokens/checkout/renew', {})
    t.ok(await accepts(b, renewed.token))
    t.notOk(await accepts(b, added.token))
  })

  await t.test('a sign-in link works once, and its session works and ends on both servers', async t => {
    const { data: link } = await a.request('POST', '/invitations', { name: 'anna', may: ['orders'] })
    const responses = await Promise.all([a, b].map(server => server.request('POST', '/sessions', { code: link.code })))
    t.strictSame(responses.map(({ status }) => status).sort(), [200, 401])

    const token = responses.find(({ status }) => status === 200)?.data.token
    t.strictSame([await accepts(a, token), await accepts(b, token)], [true, true])

    await b.request('DELETE', '/sessions/this', undefined, bearer(token))
    await waitFor('the session to end', async () => !(await accepts(a, token)))
    t.equal((await a.request('POST', '/sessions', { code: link.code })).status, 401)
  })

  await t.test('a link from bazaar login works on the other server', async t => {
    const code = /#code=(\S+)/.exec(await b.runOrThrow('login'))?.[1]
    await waitFor('the link to be shared', async () => (await a.request('POST', '/sessions', { code })).status === 200)
    t.equal((await a.request('POST', '/sessions', { code })).status, 401)
  })

  await t.test('changes on a stopped server reach the other one when it starts', async t => {
    const removed = await addReadToken(b, 'removed')
    await b.runOrThrow('down')
    await b.runOrThrow('token', 'remove', 'removed')
    const added = await addReadToken(b, 'added')
    t.equal(await orderWithoutToken(a), 200)

    await start(b, '--orders', 'token')
    await waitFor('the shop to close', async () => (await orderWithoutToken(a)) === 401)
    await waitFor('the removal', async () => !(await accepts(a, removed)))
    t.ok(await accepts(a, added))
  })

  await t.test('a shop that loses its data directories stays closed until it is opened', async t => {
    const token = await addReadToken(a, 'kept')
    for (const server of [b, a]) {
      await server.runOrThrow('down')
      rmSync(server.dataDirectory, { recursive: true })
    }

    await start(a)
    t.equal(await orderWithoutToken(a), 401)
    t.ok(await accepts(a, token))

    await start(b, '--orders', 'open')
    await waitFor('the shop to open', async () => (await orderWithoutToken(a)) === 200)
  })
})
