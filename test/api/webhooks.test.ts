import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, globSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { promisify } from 'node:util'
import { BazaarClient, OrderClient, type OrderEvent } from '@bazaar/client'
import { resolveWebhookHost } from '@bazaar/client/webhook-host'
import { type Cluster, startCluster } from '@bazaar/cluster'
import { PositionMap, systemClock } from '@bazaar/contract'
import { readWebhooks, type StoredWebhook, socketPath, updateWebhooks } from '@bazaar/data-directory'
import { Webhook } from 'standardwebhooks'
import t, { type Test } from 'tap'
import { OrderEventReader } from '../../apps/frontend/src/events/order-event-reader.ts'
import { WebhookDispatcher } from '../../apps/frontend/src/webhooks/dispatcher.ts'
import { FakeClock } from '../../packages/contract/test/fake-clock.ts'
import { PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { postgresSkipReason } from '../support/postgres.ts'
import { waitFor } from '../support/wait.ts'

const hourMs = 60 * 60 * 1000
const folder = mkdtempSync(join(tmpdir(), 'bazaar-hooks-'))
const cluster = await startCluster({ data: join(folder, 'data'), restock: 0 })
const clientOf = ({ url, adminToken }: Cluster) => new BazaarClient(url, { token: adminToken, timeoutMs: 30_000 })
const shop = clientOf(cluster)

t.teardown(async () => {
  await shop.close()
  await cluster.stop()
  rmSync(folder, { recursive: true })
})

await shop.putProduct('TEA-1', { price: 5, title: 'Green tea', quantity: 10_000 })
const lines = [{ name: 'TEA-1', quantity: 1 }]

async function bazaar(words: string[], data = cluster.data, variables = {}): Promise<string> {
  const env = { ...process.env, ADMIN_TOKEN: '', NODE_OPTIONS: '', ...variables }
  const { stdout } = await promisify(execFile)(
    join(import.meta.dirname, '../../bin/bazaar'),
    [...words, '--data', data],
    {
      env,
    },
  )

  return stdout.trimEnd()
}

interface Message {
  id: string
  headers: Record<string, string>
  body: string
  order: OrderEvent
}

/** A receiver on this machine. `got` has every request, and `taken` the requests that it has answered with 200. */
async function receiverOf(t: Test) {
  const receiver = {
    url: '',
    got: [] as Message[],
    taken: [] as Message[],
    answer: (): number | ((response: ServerResponse) => void) => 200,
    numbers: () => [...new Map(receiver.taken.map(({ id, order }) => [id, order.number])).values()],
    has: (number: number) => waitFor(`order ${number}`, () => receiver.numbers().includes(number)),
  }

  const server = createServer(async (request, response) => {
    const body = await text(request).catch(() => '')
    if (body === '') return

    const headers = request.headers as Record<string, string>
    const message = { id: String(headers['webhook-id']), headers, body, order: JSON.parse(body).data }
    receiver.got.push(message)
    const answer = receiver.answer()
    if (answer === 200) receiver.taken.push(message)
    if (typeof answer === 'number') response.writeHead(answer).end()
    else answer(response)
  })

  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  receiver.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/hook?token=in-the-path`
  return receiver
}

async function pageOf(query: string, { url, adminToken }: Cluster = cluster) {
  const headers = { authorization: `Bearer ${adminToken}`, accept: 'application/json' }
  return (await (await fetch(`${url}/events?orders${query}`, { headers })).json()) as {
    data: OrderEvent[]
    next: number
  }
}

await t.test('a program that asks now and then gets each change once, in pages', async t => {
  const { data, next: start } = await pageOf('')
  t.strictSame(data, [], 'without `after`, only the place where news will begin')
  const { number } = await shop.orderBasket({ lines, hold: 60 })
  await shop.addStock('TEA-1', 1)

  const { outcome, order } = await shop.paid(number, {}, { withOrder: true })
  t.match([outcome, order], ['placed', { number, lines: [{ title: 'Green tea' }] }])
  t.match(await shop.order({ name: 'TEA-1', quantity: 1 }), { lines: [{ title: 'Green tea' }] })

  const first = await pageOf(`&after=${start}&limit=2`)
  t.match(first.data, { length: 2, 0: { number, state: 'held', lines: [{ title: 'Green tea' }] } })
  t.strictSame(first.data[1], { ...order, position: first.next })

  const second = await pageOf(`&after=${first.next}`)
  t.match(second.data, { length: 1, 0: { number: number + 1 } })
  t.strictSame(await pageOf(`&after=${second.next}`), { data: [], next: second.next })
  t.match((await shop.orders({ limit: 1 })).data, [{ lines: [{ title: 'Green tea' }] }])

  await shop.changeOrder(number, { state: 'cancelled' })
  t.match(await shop.paid(number, {}, { withOrder: true }), {
    outcome: 'refund',
    order: { number, state: 'cancelled' },
  })

  const token = await bazaar(['token', 'add', 'figures', '--may', 'read'])
  await shop.changeOrder(number, { data: { tax: 'A19' } })
  t.match(
    await bazaar(['sales', '--from', 'yesterday', '--payments', '-']),
    /,payment,tax\r\n.*,A19\r\n/,
    'a text that came later',
  )

  const withPayments = { from: '2020-01-01', to: '2999-01-01', payments: '' }
  t.notMatch(JSON.stringify(await shop.sales(withPayments, { token })), 'A19', 'is not for a token that may only read')
  t.equal((await fetch(`${cluster.url}/events?orders`, { headers: { accept: 'application/json' } })).status, 401)

  const headers = { authorization: `Bearer ${cluster.adminToken}`, accept: 'application/json, text/plain, */*' }
  const stream = await fetch(`${cluster.url}/events?orders`, { headers })
  t.equal(
    stream.headers.get('content-type'),
    'text/event-stream',
    'a library that takes anything still gets the stream',
  )
  await stream.body?.cancel()
})

await t.test('receivers get every change, signed and in order, while the leader and the sender are killed', async t => {
  const [good, failing, hanging, gone] = await Promise.all([receiverOf(t), receiverOf(t), receiverOf(t), receiverOf(t)])
  failing.answer = () => (failing.got.length === 1 ? 500 : failing.got.length === 9 ? answer => answer.destroy() : 200)
  hanging.answer = () => () => {}
  gone.answer = () => (gone.got.length > 2 ? 410 : 200)
  await t.rejects(bazaar(['hooks', 'add', good.url]), {
    stderr: /127.0.0.1 is in this machine's own network: add --yes/,
  })

  const urls = [good.url, failing.url, hanging.url, gone.url.replace('//', '//anna:her-password@'), good.url]
  const added = await Promise.allSettled(urls.map(url => bazaar(['hooks', 'add', url, '--yes'])))
  t.match(
    added.filter(({ status }) => status === 'rejected'),
    { length: 1, 0: { reason: { stderr: /already/ } } },
    'five at once',
  )

  const secrets = added.flatMap(each => (each.status === 'fulfilled' ? each.value : []))
  const secretOf = async (url: string) =>
    (await readWebhooks(cluster.data)).find(hook => hook.url === url)?.secret ?? ''
  t.ok(secrets.includes(await secretOf(good.url)))

  const { next: start } = await pageOf('')
  for (let round = 0; round < 12; round++) {
    const { number } = await shop.orderBasket({ lines, hold: 60, packed: false })
    if (round === 3) await cluster.kill('leader')
    if (round === 7) await waitFor('a stop', () => gone.got.length > 2).then(() => cluster.kill('frontend-1'))
    await shop.paid(number)
    await shop.changeOrder(number, { data: { packer: 'anna 7f3a 14:05' } })
    await shop.changeOrder(number, { packed: true })
  }

  const all = (await pageOf(`&after=${start}`)).data.filter(({ packed, data }) => packed || data === undefined)
  t.equal(all.length, 36, 'all but the claims of packers')

  const gotAll = async ({ taken }: typeof good, name: string) => {
    await waitFor(`the last change at ${name}`, () => taken.at(-1)?.order.position === all.at(-1)?.position)
    const once = taken.filter(({ id }, at) => id !== taken[at - 1]?.id).map(({ order }) => order)
    t.strictSame(once, all, name)
  }

  await gotAll(good, 'a receiver beside one that hangs')
  await gotAll(failing, 'a receiver that fails')

  const check = new Webhook(await secretOf(good.url))
  for (const { body, headers } of good.taken) check.verify(body, headers)
  const { body, headers } = good.taken[0] as Message
  t.match(check.verify(body, headers), { type: 'order.changed', timestamp: all[0]?.updatedAt })
  t.throws(() => check.verify(body.replace('held', 'placed'), headers), /signature/, 'another body')
  t.throws(() => check.verify(body, { ...headers, 'webhook-id': 'msg_1' }), /signature/, 'another id')
  t.throws(() => check.verify(body, (failing.got[0] as Message).headers), /signature/, 'the secret of another hook')

  const list = await bazaar(['hooks'])
  t.match(list, `${gone.url}: stopped at position ${all[2]?.position} (order ${all[2]?.number}) since `)
  t.match(list, /answered 410\n {2}The changes are kept/)
  t.match(list, `${good.url}: sent up to position ${all.at(-1)?.position}`)
  t.equal(gone.got[0]?.headers.authorization, `Basic ${btoa('anna:her-password')}`)

  const metrics = await fetch(`${cluster.url}/metrics`, { headers: { authorization: `Bearer ${cluster.adminToken}` } })
  t.match(await metrics.text(), /^bazaar_hooks_stuck\S* [12]$/m)
  gone.answer = hanging.answer = () => 200
  await Promise.all([gone, hanging].map(({ url }) => bazaar(['hooks', 'resume', url])))
  await gotAll(gone, 'a receiver that was gone')
  await gotAll(hanging, 'a receiver that hung')

  await bazaar(['backup', join(folder, 'copy')])
  t.equal(statSync(join(cluster.data, 'hooks.json')).mode & 0o777, 0o600)
  const files = globSync(['data/**/*.{log,jsonl}', 'copy*'], { cwd: folder }).map(file =>
    readFileSync(join(folder, file), 'utf8'),
  )
  t.match(files.join(), /has stopped: answered 410/)

  for (const secret of [...secrets, 'her-password', 'in-the-path']) {
    t.notOk(files.join().includes(secret), 'no secret in a log or copy')
  }

  t.notMatch(list, /whsec_|her-password/)
  await Promise.all([failing, hanging, gone].map(({ url }) => bazaar(['hooks', 'remove', url])))

  await t.test('after a restore, a hook gets the new changes, with new ids', async t => {
    let [from, before] = [cluster, (await shop.orderBasket({ lines })).number]
    // With `--next-number`, the restored shop uses the positions of the lost changes again.
    for (const [name, ...words] of [['gap'], ['no-gap', '--next-number', String(before)]] as const) {
      await good.has(before)
      await waitFor(
        'the place',
        async () => (await readWebhooks(from.data))[0]?.after === good.taken.at(-1)?.order.position,
      )

      const [data, count] = [join(folder, name), good.taken.length]
      await bazaar(['restore', join(folder, 'copy'), ...words], data)
      copyFileSync(join(cluster.data, 'hooks.json'), join(data, 'hooks.json'))
      from = await startCluster({ data, restock: 0 })

      const restored = clientOf(from)
      t.teardown(from.stop)
      t.teardown(() => restored.close())
      const numbers = [(await restored.orderBasket({ lines })).number, (await restored.orderBasket({ lines })).number]
      await waitFor('two changes', () => good.taken.length >= count + 2)
      t.strictSame(
        good.taken.slice(count).map(({ order }) => order.number),
        numbers,
        name,
      )

      const known = new Set(good.taken.slice(0, count).map(({ id }) => id))
      t.notOk(
        good.taken.slice(count).some(({ id }) => known.has(id)),
        name,
      )
      before = numbers[1] as number
    }
  })
  t.match(await bazaar(['hooks', 'remove', good.url]), /^removed after position \d+$/)
})

/** A sender in this process, which reads the shop's log and has a clock that the test moves. */
async function senderOf(t: Test, hook: Pick<StoredWebhook, 'url'> & Partial<StoredWebhook>) {
  const data = mkdtempSync(join(folder, 'sender-'))
  const secret = `whsec_${btoa('a secret of twenty-four bytes')}`
  const { next: after } = await pageOf('')
  await updateWebhooks(data, hooks => hooks.push({ secret, edition: 'first', mayBeInside: true, after, ...hook }))

  const [clock, positions, end, begin] = [new FakeClock(), new PositionMap(), new AbortController(), Date.now()]
  t.capture(Date, 'now', () => begin + clock.now())
  const replica = new OrderClient(socketPath(cluster.data, 'order-1'))
  const replicas = new Map([['order-1', replica]])
  const orderEvents = new OrderEventReader({
    replicas,
    leader: { name: null },
    clock: systemClock,
    currency: '',
    positions,
  })
  const delays: number[] = []
  const setTimer = clock.setTimer.bind(clock)
  clock.setTimer = (callback, delayMs) => setTimer(callback, delays[delays.push(delayMs) - 1] as number)

  const leading = async () => Number.MAX_SAFE_INTEGER
  new WebhookDispatcher({
    dataDirectory: data,
    orderEvents,
    positions,
    clock,
    waitForLocalLeader: leading,
    warn: () => {},
  }).start(end.signal)
  t.teardown(() => end.abort())
  t.teardown(() => replica.close())

  const stuck = async () => (await readWebhooks(data))[0]?.stuck ?? null

  /** Waits until the attempt with this number has failed, and lets the pause after it pass. Returns the pause; 0 after a stop. */
  const failure = async (attempts: number) => {
    const isStopped = async () => (await stuck())?.isStopped === true
    // Each attempt has two timers: one for the answer, and one for the pause.
    await waitFor(`attempt ${attempts}`, async () => delays.length >= 2 * attempts || isStopped())
    const pauseMs = delays[2 * attempts - 1] ?? 0
    await clock.advance(pauseMs)

    return pauseMs
  }

  return { data, clock, secret, stuck, failure }
}

await t.test('a receiver that hangs, redirects and is away for a night gets every change in the morning', async t => {
  const [receiver, other] = await Promise.all([receiverOf(t), receiverOf(t)])
  const { clock, secret, stuck, failure } = await senderOf(t, { url: receiver.url })
  receiver.answer = () => () => {}
  const numbers = [(await shop.orderBasket({ lines })).number]
  await waitFor('a message', () => receiver.got.length === 1)
  await clock.advance(15_000)
  t.match(await waitFor('a failure', stuck), { reason: 'no answer within 15 s' })

  receiver.answer = () => answer => answer.writeHead(307, { location: other.url }).end()
  const pauses = [await failure(1)]
  await waitFor('a redirect', async () => (await stuck())?.reason === 'answered 307')
  receiver.answer = () => answer => answer.destroy()

  while (clock.now() < 10 * hourMs) {
    numbers.push((await shop.orderBasket({ lines })).number)
    pauses.push(await failure(pauses.length + 1))
  }

  t.match([pauses.slice(0, 4), pauses.at(-1)], [[1000, 2000, 4000, 8000], hourMs / 2])
  await waitFor('the last failure', async () => (await stuck())?.attempts === pauses.length + 1)
  receiver.answer = () => 200
  await failure(pauses.length + 1)
  await receiver.has(numbers.at(-1) as number)
  t.strictSame(receiver.numbers(), numbers)

  const [{ id, body, headers }] = receiver.taken as [Message]
  t.equal(id, receiver.got[0]?.id, 'with the id of the evening')
  t.ok(new Webhook(secret).verify(body, headers), 'and a signature of the morning')
  t.strictSame(other.got, [], 'nothing goes where a redirect points')
})

await t.test('after three days a hook stops, and its owner goes on from where it stuck, or skips a change', async t => {
  const receiver = await receiverOf(t)
  const { data, clock, stuck, failure } = await senderOf(t, { url: receiver.url })
  receiver.answer = () => 503
  const orders = [await shop.orderBasket({ lines }), await shop.orderBasket({ lines })]
  for (let attempts = 1; (await failure(attempts)) > 0; ) attempts++
  t.equal(Math.floor(clock.now() / hourMs), 72)

  const { position = 0 } = (await stuck()) ?? {}
  t.match(await bazaar(['hooks'], data), /: stopped at position .*answered 503\n/)
  receiver.answer = () => 200
  await bazaar(['hooks', 'resume', receiver.url], data)
  await receiver.has(orders[1]?.number as number)
  t.strictSame(receiver.numbers(), [orders[0]?.number, orders[1]?.number])

  await bazaar(['hooks', 'resume', receiver.url, '--after', String(position)], data)
  await waitFor('the second order again', () => receiver.taken.length === 3)
  t.equal(receiver.taken[2]?.id, receiver.taken[1]?.id)
})

await t.test('days on which the shop was closed do not count against a stuck hook', async t => {
  const receiver = await receiverOf(t)
  const since = Date.now() - 96 * hourMs
  const beforeClosing = { position: 0, order: 0, since, attempts: 2, reason: 'answered 502', isStopped: false }
  const { stuck } = await senderOf(t, { url: receiver.url, stuck: beforeClosing })
  receiver.answer = () => 503
  await shop.orderBasket({ lines })
  await waitFor('the third attempt', async () => (await stuck())?.attempts === 3)
  t.match(await stuck(), { since, reason: 'answered 503', isStopped: false })
})

await t.test("nothing goes to this machine's own network unless the owner has allowed it", async t => {
  // An address in digits is only read here. Nothing is looked up, and nothing is sent.
  const hosts = [
    '10.1.2.3',
    '172.16.0.1',
    '192.168.1.1',
    '169.254.1.1',
    '100.64.0.1',
    '0.0.0.0',
    '2130706433',
    '0x7f.1',
  ]

  for (const host of [...hosts, '[::1]', '[fd00::1]', '[fe80::1]', '[::ffff:10.1.2.3]']) {
    t.ok((await resolveWebhookHost(`https://${host}/`)).privateAddress, host)
  }

  t.equal((await resolveWebhookHost('https://93.184.216.34/')).privateAddress, undefined)
  const receiver = await receiverOf(t)
  const { stuck } = await senderOf(t, { url: receiver.url.replace('127.0.0.1', 'localhost'), mayBeInside: false })
  await shop.orderBasket({ lines })
  t.match(await waitFor('a refusal', stuck), { reason: /own network/ }, 'a name that has come to lead here')
  t.strictSame(receiver.got, [])
})

await t.test('of two machines, only the one that leads sends', { skip: postgresSkipReason }, async t => {
  const server = await PostgresServer.create()
  t.teardown(() => server.destroy())
  const receiver = await receiverOf(t)
  const start = (name: string) => startCluster({ data: join(folder, name), database: server.url, replicas: 1 })
  const [one, other] = [await start('one'), await start('other')]
  const [first, second] = [clientOf(one), clientOf(other)]
  t.teardown(() => Promise.all([first.close(), second.close(), one.stop(), other.stop()]))

  const secret = await bazaar(['hooks', 'add', receiver.url, '--yes'], one.data)
  await bazaar(['hooks', 'add', receiver.url, '--yes'], other.data, { HOOK_SECRET: secret })
  await receiver.has((await first.order({ name: 'Tux', quantity: 1 })).number)
  await waitFor('the place', async () => (await readWebhooks(one.data))[0]?.afterAt !== undefined)
  t.equal(receiver.got.length, 1)

  await one.kill('order-1', { keepDown: true })
  await receiver.has((await second.order({ name: 'Tux', quantity: 1 })).number)
  await one.start('order-1')
  await waitFor('the old leader has the order', async () => (await pageOf('&after=0', one)).data.length === 2)
  await receiver.has((await second.order({ name: 'Tux', quantity: 1 })).number)
  t.strictSame(
    receiver.got.map(({ order }) => order.number),
    [1, 1, 2, 3],
    'the new leader begins at its own place',
  )
  t.equal(receiver.got[0]?.id, receiver.got[1]?.id)
  for (const { body, headers } of receiver.got) t.ok(new Webhook(secret).verify(body, headers))
})
