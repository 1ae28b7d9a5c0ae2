import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import t, { type Test } from 'tap'
import { BazaarClient, BazaarError } from '../src/public.ts'

type Answer = (request: IncomingMessage, response: ServerResponse) => void

/** A shop that answers each request as the next of these, and the last for ever. */
async function shopThat(t: Test, ...answers: [Answer, ...Answer[]]) {
  const seen: IncomingMessage[] = []
  const server = createServer((request, response) => {
    const answer = answers[Math.min(seen.length, answers.length - 1)] as Answer
    seen.push(request)
    answer(request, response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')

  const shop = new BazaarClient(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, { token: 'secret' })
  t.teardown(async () => {
    await shop.close()
    server.closeAllConnections()
    server.close()
  })

  return { shop, seen }
}

const dies: Answer = request => request.destroy()

const says =
  (status: number, body: object): Answer =>
  (_, response) =>
    void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body))

const busy = says(503, { error: { code: 503, reason: 'NO_QUORUM', message: 'nobody leads' } })
const held = { number: 7, state: 'held', lines: [] }

t.test('a change is asked for under one key until somebody has answered', async t => {
  const { shop, seen } = await shopThat(t, dies, busy, says(200, { data: held }))
  t.match(await shop.orderBasket({ lines: [{ name: 'Tux', quantity: 1 }], hold: 60 }), held)
  const keys = seen.map(({ headers }) => headers['idempotency-key'])
  t.equal(keys.length, 3)
  t.equal(new Set(keys).size, 1, 'every repetition has the same key')
  t.match(keys[0], /^[0-9a-f-]{36}$/)
  t.equal(seen[0]?.headers.authorization, 'Bearer secret')
})

t.test("the caller's key and token go first, and a refusal is not asked for again", async t => {
  const refusal = { error: { code: 409, reason: 'WRONG_STATE', message: 'order 7 is placed', state: 'placed' } }
  const { shop, seen } = await shopThat(t, says(409, refusal))
  const asked = shop.changeOrder(7, { state: 'cancelled', ifState: 'held' }, { key: 'failed-7', token: 'other' })
  await t.rejects(asked, { reason: 'WRONG_STATE', details: { state: 'placed' } })
  t.match(seen[0]?.headers, { authorization: 'Bearer other', 'idempotency-key': 'failed-7' })
  t.equal(seen.length, 1)
})

t.test('when its time is up, a call tells the last error', async t => {
  const { shop } = await shopThat(t, busy)
  await t.rejects(shop.findOrder(1, { timeoutMs: 200 }), new BazaarError('NO_QUORUM', 'nobody leads'))
})

t.test('events go on behind the last position after a lost connection', async t => {
  const event = (id: number, type: string, data: object) =>
    `id: ${id}\nevent: ${type}\ndata: ${JSON.stringify(data)}\n\n`

  const stream =
    (...texts: string[]): Answer =>
    (_, response) => {
      response.writeHead(200, { 'content-type': 'text/event-stream' }).write(texts.join(''))
      setImmediate(() => response.destroy())
    }

  const { shop, seen } = await shopThat(
    t,
    stream('retry: 1000\nid: 4\n\n'),
    busy,
    stream(event(5, 'order', held), event(6, 'other', {}), event(7, 'order', held).slice(0, -1)),
    stream(event(7, 'order', { ...held, state: 'placed' })),
  )

  const told: [number, string][] = []
  for await (const { position, state } of shop.orderEvents({ after: 3 })) {
    told.push([position, state])
    if (state === 'placed') break
  }

  t.same(told.at(0), [5, 'held'])
  t.same(told.at(-1), [7, 'placed'])
  t.same(
    seen.map(({ headers }) => headers['last-event-id']),
    ['3', '4', '4', '6'],
  )
})

t.test('whoever has paid gets the goods or the money back, whatever became of the order meanwhile', async t => {
  const order = (state: string) => says(200, { data: { ...held, state } })
  const refuses = (reason: string, state?: string) =>
    says(409, { error: { code: 409, reason, message: reason, state } })
  const stories: Record<string, [outcome: 'placed' | 'refund', ...answers: [Answer, ...Answer[]]]> = {
    'in time': ['placed', order('placed')],
    'again, after a refund': ['refund', order('cancelled')],
    'too late, and others have the units': ['refund', refuses('OUT_OF_STOCK'), order('cancelled')],
    'too late, and the customer has as many as he may': ['refund', refuses('CUSTOMER_LIMIT'), order('cancelled')],
    'of a cancelled order': ['refund', refuses('WRONG_STATE', 'cancelled'), order('cancelled')],
    'while the same message gets units that came back': [
      'placed',
      refuses('OUT_OF_STOCK'),
      refuses('WRONG_STATE', 'placed'),
    ],
    'while the customer holds the basket anew': [
      'placed',
      refuses('OUT_OF_STOCK'),
      refuses('WRONG_STATE', 'held'),
      order('placed'),
    ],
  }

  for (const [story, [outcome, ...answers]] of Object.entries(stories)) {
    const { shop, seen } = await shopThat(t, ...answers)
    t.equal(await shop.paid(7, { data: { payment: 'pi_3X' } }, { key: 'paid-7' }), outcome, story)
    t.equal(seen.length, answers.length, story)

    const keys = seen.map(({ headers }) => headers['idempotency-key'])
    t.same([keys[0], keys[2] ?? 'paid-7', keys[1] === 'paid-7'], ['paid-7', 'paid-7', false], story)
  }

  const { shop } = await shopThat(t, says(404, { error: { code: 404, reason: 'ORDER_NOT_FOUND', message: 'no such' } }))
  await t.rejects(shop.paid(7), { reason: 'ORDER_NOT_FOUND' }, 'of another shop')
})
