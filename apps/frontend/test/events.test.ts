import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import { type Change, Positions, type Reading } from '@bazaar/contract'
import tap from 'tap'
import { FakeClock, settled } from '../../../packages/contract/test/fake-clock.ts'
import { eventually } from '../../../test/patience.ts'
import { Events, subscribersMax, unreadBytesMax } from '../src/events.ts'
import { admin, frontend } from './fixtures/frontend.ts'

tap.test('events tell of changed products and of the cluster', async t => {
  const { cluster, app, internalApp, post } = await frontend(t, { guard: { trustProxy: ['127.0.0.0/8'] } })
  await app.listen({ port: 0, host: '127.0.0.1' })
  const { port } = app.server.address() as { port: number }
  let text = ''
  let open = 0

  const listen = (headers = {}) => {
    const asked = request({ port, path: '/events', agent: false, headers }, response => {
      t.equal(response.headers['content-type'], 'text/event-stream')
      open++
      response.setEncoding('utf8').on('data', chunk => {
        text += chunk
      })
      response.on('error', () => undefined)
    })

    asked.on('error', () => undefined).end()
    return asked
  }

  const reader = listen()
  await eventually('the cluster', () => text.includes('event: cluster\n'))
  await post('/orders', { name: 'Tux', quantity: 1 })
  await eventually('the product', () =>
    text.includes(`id: ${cluster.index}\nevent: product\ndata: {"name":"Tux","index":${cluster.index},"price":25.99,`),
  )
  text = ''
  cluster.leader = 'order-1'
  await eventually('the leader', () => text.includes('"leader":"order-1"'))

  const [head] = (await once(request({ port, path: '/events', method: 'HEAD', agent: false }).end(), 'response')) as [
    IncomingMessage,
  ]
  t.match(head.headers, { 'content-type': 'text/event-stream' }, 'as GET, and without an end to wait for')

  await once(head.resume(), 'end')

  const refusalOf = async (address: string) =>
    (await app.inject({ url: '/events', headers: { 'x-forwarded-for': address } })).json().error
  for (let count = 1; count < subscribersMax / 2; count++) listen()
  await eventually('half of the places', () => open === subscribersMax / 2)
  t.match(await refusalOf('127.0.0.1'), { code: 503, reason: 'OVERLOADED', message: /from this address/ })

  for (let count = 0; count < subscribersMax / 4; count++) listen({ 'x-forwarded-for': '192.0.2.1' })
  await eventually('the places of strangers', () => open === (subscribersMax * 3) / 4)
  t.match(await refusalOf('192.0.2.2'), { code: 503, reason: 'OVERLOADED' })

  for (let count = 0; count < subscribersMax / 4; count++) listen(admin)
  await eventually('those of the owner', () => open === subscribersMax)

  // Long before a heartbeat would tell.
  reader.destroy()
  const left = `bazaar_event_subscribers ${subscribersMax - 1}\n`
  await eventually('one reader to have left', async () => (await internalApp.inject('/metrics')).body.includes(left))
})

tap.test('what is sent behind a request for the events, and could never be answered, is not carried out', async t => {
  const { app, internalApp, get } = await frontend(t)
  await app.listen({ port: 0, host: '127.0.0.1' })
  const { port } = app.server.address() as { port: number }

  const subscribed = (count: number) =>
    eventually('the count of readers', async () =>
      (await internalApp.inject('/metrics')).body.includes(`bazaar_event_subscribers ${count}\n`),
    )

  const socket = connect({ port, host: '127.0.0.1' })
  const events = 'GET /events HTTP/1.1\r\nHost: x\r\n\r\n'
  const body = '{"name":"Tux","quantity":1}'
  const type = 'Content-Type: application/json'
  const order = `POST /orders HTTP/1.1\r\nHost: x\r\n${type}\r\nContent-Length: ${body.length}\r\n\r\n${body}`
  socket.resume().write(`${order}${events}${events}${order}`)
  await subscribed(1)
  await eventually('the first order', async () => (await get('/orders/1')).statusCode === 200)
  socket.end()
  await subscribed(0)
  t.equal((await get('/orders/2')).statusCode, 404)
})

/** Events on a clock of their own, from a catalog that answers when the test says so. */
function eventsOn(clock = new FakeClock()) {
  const asked: { index: number; answer: (reading: Reading<Change[]>) => void }[] = []

  const changedSince = (index: number) => {
    return new Promise<Reading<Change[]>>(answer => asked.push({ index, answer }))
  }

  const events = new Events({ clock, changedSince, positions: new Positions() })

  /** What a reader was told, without the frame. */
  const reader = (writableLength = 0) => {
    const written: string[] = []
    const sink = {
      written,
      writableLength,
      isCut: false,
      write: (text: string | Uint8Array) => written.push(Buffer.from(text as string).toString()) > 0,
      destroy: () => {
        sink.isCut = true
      },
      once: () => {},
      told: () => [...written.join('').matchAll(/^id: (\d+)\nevent: product/gm)].map(([, id]) => Number(id)),
    }

    return sink
  }

  return { clock, events, asked, reader }
}

const tux = (index: number): Change => ({ index, name: 'Tux', price: 1, quantity: index })

tap.test('a reader of events that does not keep up is cut off, the others go on', async t => {
  const { clock, events, reader } = eventsOn()
  const slow = reader(unreadBytesMax + 1)
  const quick = reader(unreadBytesMax)
  await events.subscribe(slow)
  await events.subscribe(quick)
  events.feed(tux(3))
  await clock.advance(0)
  events.heartbeat()
  events.feed({ index: 4 })
  t.same([slow.isCut, quick.isCut, events.subscribers], [true, false, 1])

  const told = 'id: 3\nevent: product\ndata: {"name":"Tux","index":3,"price":1,"quantity":3}\n\n'
  t.same(quick.written, ['retry: 1000\n\n', 'id: 0\n\n', told, ':\n\n'])
  t.same(slow.written, ['retry: 1000\n\n', 'id: 0\n\n'])

  events.close()
  const late = reader()
  await events.subscribe(late)
  t.same(
    [late.isCut, events.subscribers],
    [true, 0],
    'a browser that comes back does not keep the front-end from stopping',
  )
})

tap.test('of many changes in a moment a reader is told the latest of each product', async t => {
  const { clock, events, reader } = eventsOn()
  const sink = reader()
  await events.subscribe(sink)
  events.feed(tux(1))
  await clock.advance(0)
  t.same(sink.told(), [1], 'the first at once')

  for (let index = 2; index <= 100; index++) events.feed(index % 10 === 0 ? { ...tux(index), name: 'Fox' } : tux(index))
  await clock.advance(100)
  t.same(sink.told(), [1])

  await clock.advance(100)
  t.same(sink.told(), [1, 99, 100])
  await clock.advance(1000)
  events.feed(tux(101))
  await clock.advance(0)
  t.same(sink.told(), [1, 99, 100, 101])
  events.close()
})

tap.test(
  'where too much changes for all readers, each product has its turn, and who comes back misses nothing',
  async t => {
    const { clock, events, reader } = eventsOn()
    const readers = Array.from({ length: 256 }, () => reader())
    for (const sink of readers) await events.subscribe(sink)
    const names = Array.from({ length: 1000 }, (_, at) => `P${at}`)
    let index = 0
    const latest = new Map<string, number>()

    const change = (name: string) => {
      events.feed({ ...tux(++index), name })
      latest.set(name, index)
    }

    for (const name of names) change(name)
    const written = readers[0]?.written as string[]
    const known = new Map<string, number>()
    let told = 0

    for (let turn = 0; turn < 40; turn++) {
      // One sells all the time, and still has its turn.
      if (turn < 10) for (let times = 0; times < 5; times++) change('P999')
      await clock.advance(200)
      const text = written.splice(0).join('')
      t.ok(text.length < 20_000, 'a reader gets little at a time')

      for (const [, id, data] of text.matchAll(/^id: (\d+)\nevent: product\ndata: (.*)$/gm)) {
        const product = JSON.parse(data as string)
        known.set(product.name, product.index)
        told = Number(id)
        const missed = [...latest].filter(([name, changed]) => changed <= told && !known.has(name))
        if (missed.length > 0) t.fail(`after ${told} ${missed[0]} would be missed`)
      }
    }

    t.same(known, latest)
    events.close()
  },
)

tap.test('a reader that comes back is told of every product that has changed since', async t => {
  const { clock, events, asked, reader } = eventsOn()
  await events.subscribe(reader())
  const back = reader()
  const subscribed = events.subscribe(back, 7)
  t.equal(asked[0]?.index, 7)

  // The catalog has answered, and the next change overtakes its answer.
  events.feed(tux(11))
  await clock.advance(0)
  asked[0]?.answer({ index: 10, data: [{ ...tux(9), name: 'Fox' }] })
  await clock.advance(200)
  t.equal(asked[1]?.index, 10, 'what was told meanwhile is not missing')

  asked[1]?.answer({ index: 11, data: [tux(11)] })
  await subscribed
  t.same(back.told(), [9, 11])

  events.feed(tux(12))
  await clock.advance(200)
  t.same(back.told(), [9, 11, 12])
  events.close()
})

tap.test('what changes while the feed is down is told when it is up again', async t => {
  const { clock, events, asked, reader } = eventsOn()
  const sink = reader()
  await events.subscribe(sink)
  events.feedUp({ index: 5 })
  t.equal(asked.length, 0, 'nothing was told before the first feed')

  events.feedDown()
  events.feedUp({ index: 9 })
  t.equal(asked[0]?.index, 5)

  asked[0]?.answer({ index: 9, data: [tux(8)] })
  await settled()
  await clock.advance(0)
  t.same(sink.told(), [8])
  events.close()
})

tap.test('the events about orders need the token, and begin where the reader says', async t => {
  const { get } = await frontend(t)
  t.equal((await get('/events?orders')).statusCode, 401)
  for (const id of ['x', '-1', '1.5']) {
    const answer = await get('/events?orders', { ...admin, 'last-event-id': id })
    t.match(answer.json(), { error: { code: 400, message: /Last-Event-ID must be an index of the log/ } }, id)
    t.match((await get(`/events?after=${id}`)).json(), { error: { message: /after must be an index of the log/ } })
  }
})

tap.test('a reader that begins with 0 is told of all there is, and goes on where it was cut off', async t => {
  const { cluster, app, post } = await frontend(t)
  await app.listen({ port: 0, host: '127.0.0.1' })
  const { port } = app.server.address() as { port: number }

  const read = async (path: string, headers: Record<string, string>, end: string): Promise<string> => {
    const asked = request({ port, path, headers, agent: false }).end()
    const [answer] = (await once(asked, 'response')) as [IncomingMessage]
    let text = ''

    for await (const chunk of answer.setEncoding('utf8')) {
      text += chunk
      if (text.includes(end)) break
    }

    return text
  }

  const all = await read('/events?after=0', {}, '"quantity":100}')
  const last = /^id: (\d+)\nevent: product$/m.exec(all)?.[1] as string
  await post('/orders', { name: 'Tux', quantity: 1 })
  t.match(await read('/events?after=0', { 'last-event-id': last }, '}'), `id: ${cluster.index}\nevent: product`)

  const orders = await read('/events?orders', admin, 'id: ')
  t.match(orders, /^id: \d+\n\n$/m, 'who is cut off before the first order misses none either')
})
