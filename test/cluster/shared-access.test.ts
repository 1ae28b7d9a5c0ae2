import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { isSoak } from '../support/soak.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

const ownerToken = 'an-example-owner-token-for-both-servers'
const removalGoalMs = 2000

const bearer = (token: string) => ({ authorization: `Bearer ${token}` })

/** A server of a shop whose owner's token comes from the environment. */
class Server extends TestShop {
  override get adminToken(): string {
    return ownerToken
  }

  async addToken(name: string): Promise<string> {
    return (await this.runOrThrow('token', 'add', name, '--may', 'read')).trim()
  }

  async accepts(token: string): Promise<boolean> {
    return (await this.request('GET', '/tokens', undefined, bearer(token))).status !== 401
  }

  async orderWithoutToken(): Promise<number> {
    return (await this.request('POST', '/orders', { name: 'Tux', quantity: 1 }, { authorization: '' })).status
  }
}

t.test('two servers on PostgreSQL share who may do what', { skip: postgresSkipReason }, async t => {
  const database = await PostgresServer.create()
  t.teardown(() => database.destroy())

  const [a, b] = [new Server(t), new Server(t)]
  for (const { environment } of [a, b])
    Object.assign(environment, { ADMIN_TOKEN: ownerToken, BAZAAR_DATABASE: database.url })

  const start = async (server: Server, ...args: string[]) => {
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
    const token = await a.addToken('checkout')
    t.ok(await b.accepts(token))

    const tokensPath = join(a.dataDirectory, 'tokens.json')
    const staleCopy = readFileSync(tokensPath, 'utf8')
    const removedAt = performance.now()
    t.equal((await b.request('DELETE', '/tokens/checkout')).status, 200)
    await waitFor('the removal', async () => !(await a.accepts(token)))
    if (isSoak) t.ok(performance.now() - removedAt < removalGoalMs)

    writeFileSync(tokensPath, staleCopy)
    t.notOk(await a.accepts(token))
    await waitFor('the working copy to be repaired', () => !readFileSync(tokensPath, 'utf8').includes('checkout'))

    const { data: added } = await b.request('POST', '/tokens', { name: 'checkout', may: ['read'] })
    t.ok(await a.accepts(added.token), 'the name can be used again')

    const { data: renewed } = await a.request('POST', '/tokens/checkout/renew', {})
    t.ok(await b.accepts(renewed.token))
    t.notOk(await b.accepts(added.token))
  })

  await t.test('a sign-in link works once, and its session works and ends on both servers', async t => {
    const { data: link } = await a.request('POST', '/invitations', { name: 'anna', may: ['orders'] })
    const responses = await Promise.all([a, b].map(server => server.request('POST', '/sessions', { code: link.code })))
    t.strictSame(responses.map(({ status }) => status).sort(), [200, 401])

    const { token } = responses.find(({ status }) => status === 200).data
    t.strictSame([await a.accepts(token), await b.accepts(token)], [true, true])

    await b.request('DELETE', '/sessions/this', undefined, bearer(token))
    await waitFor('the session to end', async () => !(await a.accepts(token)))
    t.equal((await a.request('POST', '/sessions', { code: link.code })).status, 401)
  })

  await t.test('a link from bazaar login on the standby works on the active server', async t => {
    const code = /#code=(\S+)/.exec(await b.runOrThrow('login'))?.[1]
    await waitFor('the link to be shared', async () => (await a.request('POST', '/sessions', { code })).status === 200)
    t.equal((await a.request('POST', '/sessions', { code })).status, 401)
  })

  await t.test('changes on a stopped server reach the other one when it starts', async t => {
    const removed = await b.addToken('removed')
    await b.runOrThrow('down')
    await b.runOrThrow('token', 'remove', 'removed')
    const added = await b.addToken('added')
    t.equal(await a.orderWithoutToken(), 200)

    await start(b, '--orders', 'token')
    await waitFor('the shop to close', async () => (await a.orderWithoutToken()) === 401)
    await waitFor('the removal', async () => !(await a.accepts(removed)))
    t.ok(await a.accepts(added))
  })

  await t.test('a shop that loses its data directories stays closed until it is opened', async t => {
    const token = await a.addToken('kept')
    for (const server of [b, a]) {
      await server.runOrThrow('down')
      rmSync(server.dataDirectory, { recursive: true })
    }

    await start(a)
    t.equal(await a.orderWithoutToken(), 401)
    t.ok(await a.accepts(token))

    await start(b, '--orders', 'open')
    await waitFor('the shop to open', async () => (await a.orderWithoutToken()) === 200)
  })
})
