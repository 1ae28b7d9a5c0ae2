import { EventEmitter, once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { connect } from 'node:net'
import { BazaarError, type CatalogChange, PositionMap, type ReadResult } from '@bazaar/contract'
import tap from 'tap'
import { flushPromises, ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { EventBroadcaster, maxEventSubscribers, maxSubscriberBufferBytes } from '../../src/events/broadcaster.ts'
import { MissedEventLoader } from '../../src/events/missed-events.ts'
import { readOrderEventPage } from '../../src/events/order-event-responses.ts'
import { noDrafts } from '../../src/products/drafts.ts'
import { ownerHeaders, setUpFrontend } from '../fixtures/frontend.ts'

tap.test('the event stream reports product and cluster changes, and limits its subscribers', async t => {
  const { cluster, app, internalApp, post } = await setUpFrontend(t, { http: { trustProxy: ['127.0.0.0/8'] } })
  await app.listen({ port: 0, host: '127.0.0.1' })
  const { port } = app.server.address() as { port: number }
  let text = ''
  let openCount = 0

  const listen = (headers = {}) => {
    const clientRequest = request({ port, path: '/events', agent: false, headers }, response => {
      t.equal(response.headers['content-type'], 'text/event-stream')
      openCount++
      response.setEncoding('utf8').on('data', chunk => {
        text += chunk
      })
      response.on('error', () => undefined)
    })

    clientRequest.on('error', () => undefined).end()
    return clientRequest
  }

  const reader = listen()
  await waitFor('the cluster', () => text.includes('event: cluster\n'))
  await post('/orders', { name: 'Tux', quantity: 1 })
  await waitFor('the product', () =>
    text.includes(`id: ${cluster.index}\nevent: product\ndata: {"name":"Tux","index":${cluster.index},"price":25.99,`),
  )
  text = ''
  cluster.leader = 'order-1'
  await waitFor('the leader', () => text.includes('"leader":"order-1"'))

  const [head] = (await once(request({ port, path: '/events', method: 'HEAD', agent: false }).end(), 'response')) as [
    IncomingMessage,
  ]
  t.hasStrict(
    head.headers,
    { 'content-type': 'text/event-stream' },
    'HEAD has the same headers as GET and returns immediately',
  )

  await once(head.resume(), 'end')

  const getRejection = async (address: string) =>
    (await app.inject({ url: '/events', headers: { 'x-forwarded-for': address } })).json().error
  for (let count = 1; count < maxEventSubscribers / 2; count++) listen()
  await waitFor('half of the slots', () => openCount === maxEventSubscribers / 2)
  assertShape(t, await getRejection('127.0.0.1'), { code: 503, reason: 'OVERLOADED', message: /from this IP address/ })

  for (let count = 0; count < maxEventSubscribers / 4; count++) listen({ 'x-forwarded-for': '192.0.2.1' })
  await waitFor('the slots for anonymous clients', () => openCount === (maxEventSubscribers * 3) / 4)
  t.hasStrict(await getRejection('192.0.2.2'), { code: 503, reason: 'OVERLOADED' })

  for (let count = 0; count < maxEventSubscribers / 4; count++) listen(ownerHeaders)
  await waitFor("the owner's slots", () => openCount === maxEventSubscribers)

  // This happens long before a heartbeat would reveal it.
  reader.destroy()
  const gaugeLine = `bazaar_event_subscribers ${maxEventSubscribers - 1}\n`
  await waitFor('one reader to have left', async () => (await internalApp.inject('/metrics')).body.includes(gaugeLine))
})

tap.test('a request pipelined after an event stream is not executed', async t => {
  const { app, internalApp, get } = await setUpFrontend(t)
  await app.listen({ port: 0, host: '127.0.0.1' })
  const { port } = app.server.address() as { port: number }

  const subscribed = (count: number) =>
    waitFor('the count of readers', async () =>
      (await internalApp.inject('/metrics')).body.includes(`bazaar_event_subscribers ${count}\n`),
    )

  const socket = connect({ port, host: '127.0.0.1' })
  const events = 'GET /events HTTP/1.1\r\nHost: x\r\n\r\n'
  const body = '{"name":"Tux","quantity":1}'
  const type = 'Content-Type: application/json'
  const order = `POST /orders HTTP/1.1\r\nHost: x\r\n${type}\r\nContent-Length: ${body.length}\r\n\r\n${body}`
  socket.resume().write(`${order}${events}${events}${order}`)
  await subscribed(1)
  await waitFor('the first order', async () => (await get('/orders/1')).statusCode === 200)
  socket.end()
  await subscribed(0)
  t.equal((await get('/orders/2')).statusCode, 404)
})

/** Creates a broadcaster with a fake clock and a catalog that responds when the test tells it to. */
function setUpBroadcaster(clock = new ManualClock()) {
  const reads: {
    index: number
    resolve: (reading: ReadResult<CatalogChange[]>) => void
    reject: (error: Error) => void
  }[] = []

  const changedSince = (index: number) => {
    return new Promise<ReadResult<CatalogChange[]>>((resolve, reject) => reads.push({ index, resolve, reject }))
  }

  const events = new EventBroadcaster({ clock, changedSince, positions: new PositionMap(), getDrafts: () => noDrafts })

  /** Stands in for a subscriber's response, which has `writableLength` unsent bytes. */
  const createSink = (writableLength = 0) => {
    const written: string[] = []
    const sink = {
      written,
      writableLength,
      isDestroyed: false,
      write: (text: string | Uint8Array) => written.push(Buffer.from(text as string).toString()) > 0,
      destroy: () => {
        sink.isDestroyed = true
      },
      once: () => {},
      listEventIds: () => [...written.join('').matchAll(/^id: (\d+)\nevent: product/gm)].map(([, id]) => Number(id)),
    }

    return sink
  }

  return { clock, events, reads, createSink }
}

const tux = (index: number): CatalogChange => ({ index, name: 'Tux', price: 1, quantity: index })

tap.test('a slow subscriber is disconnected without affecting the others', async t => {
  const { clock, events, createSink } = setUpBroadcaster()
  const slow = createSink(maxSubscriberBufferBytes + 1)
  const fast = createSink(maxSubscriberBufferBytes)
  await events.subscribe(slow)
  await events.subscribe(fast)
  events.onChange(tux(3))
  await clock.advance(0)
  events.sendHeartbeat()
  events.onChange({ index: 4 })
  t.strictSame([slow.isDestroyed, fast.isDestroyed, events.subscriberCount], [true, false, 1])

  const expectedEvent = 'id: 3\nevent: product\ndata: {"name":"Tux","index":3,"price":1,"quantity":3}\n\n'
  t.strictSame(fast.written, ['retry: 1000\n\n', 'id: 0\n\n', expectedEvent, ':\n\n'])
  t.strictSame(slow.written, ['retry: 1000\n\n', 'id: 0\n\n'])

  events.close()
  const late = createSink()
  await events.subscribe(late)
  t.strictSame(
    [late.isDestroyed, events.subscriberCount],
    [true, 0],
    'a browser that comes back does not keep the frontend from stopping',
  )
})

tap.test('a subscriber that pauses while it catches up leaves no listener behind', async t => {
  const { events, reads } = setUpBroadcaster()
  const sink = Object.assign(new EventEmitter(), { writableLength: 0, destroy() {}, write: () => false })
  const subscribing = events.subscribe(sink, 0)
  reads[0]?.resolve({ index: 1, data: [tux(1)] })
  await waitFor('the pause', () => sink.listenerCount('drain') === 1)
  sink.emit('drain')
  await subscribing
  t.strictSame(sink.eventNames(), [])
})

tap.test('a burst of changes is coalesced into the latest state of each product', async t => {
  const { clock, events, createSink } = setUpBroadcaster()
  const sink = createSink()
  await events.subscribe(sink)
  events.onChange(tux(1))
  await clock.advance(0)
  t.strictSame(sink.listEventIds(), [1], 'the first change is sent immediately')

  for (let index = 2; index <= 100; index++)
    events.onChange(index % 10 === 0 ? { ...tux(index), name: 'Fox' } : tux(index))
  await clock.advance(100)
  t.strictSame(sink.listEventIds(), [1])

  await clock.advance(100)
  t.strictSame(sink.listEventIds(), [1, 99, 100])
  await clock.advance(1000)
  events.onChange(tux(101))
  await clock.advance(0)
  t.strictSame(sink.listEventIds(), [1, 99, 100, 101])
  events.close()
})

tap.test(
  'when changes exceed the broadcast limit, each product gets a turn and a resuming client misses nothing',
  async t => {
    const { clock, events, createSink } = setUpBroadcaster()
    const sinks = Array.from({ length: 256 }, () => createSink())
    for (const sink of sinks) await events.subscribe(sink)
    const names = Array.from({ length: 1000 }, (_, i) => `P${i}`)
    let index = 0
    const latest = new Map<string, number>()

    const change = (name: string) => {
      events.onChange({ ...tux(++index), name })
      latest.set(name, index)
    }

    for (const name of names) change(name)
    const written = sinks[0]?.written as string[]
    const quantities = new Map<string, number>()
    let lastEventId = 0

    for (let turn = 0; turn < 40; turn++) {
      // One product sells constantly and still gets its turn.
      if (turn < 10) for (let times = 0; times < 5; times++) change('P999')
      await clock.advance(200)
      const text = written.splice(0).join('')
      t.ok(text.length < 20_000, 'each broadcast is limited in size')

      for (const [, id, data] of text.matchAll(/^id: (\d+)\nevent: product\ndata: (.*)$/gm)) {
        const product = JSON.parse(data as string)
        quantities.set(product.name, product.index)
        lastEventId = Number(id)
        const missed = [...latest].filter(([name, changed]) => changed <= lastEventId && !quantities.has(name))
        if (missed.length > 0) t.fail(`after ${lastEventId} ${missed[0]} would be missed`)
      }
    }

    t.strictSame(quantities, latest)
    events.close()
  },
)

tap.test('a resuming subscriber gets every product that has changed since', async t => {
  const { clock, events, reads, createSink } = setUpBroadcaster()
  await events.subscribe(createSink())
  const resumed = createSink()
  const subscribed = events.subscribe(resumed, 7)
  t.equal(reads[0]?.index, 7)

  // The catalog has responded, but the next change overtakes its response.
  events.onChange(tux(11))
  await clock.advance(0)
  reads[0]?.resolve({ index: 10, data: [{ ...tux(9), name: 'Fox' }] })
  await clock.advance(200)
  t.equal(reads[1]?.index, 10, 'changes broadcast in the meantime are included')

  reads[1]?.resolve({ index: 11, data: [tux(11)] })
  await subscribed
  t.strictSame(resumed.listEventIds(), [9, 11])

  events.onChange(tux(12))
  await clock.advance(200)
  t.strictSame(resumed.listEventIds(), [9, 11, 12])
  events.close()
})

tap.test('changes made while the change feed is down are sent when it reconnects', async t => {
  const { clock, events, reads, createSink } = setUpBroadcaster()
  const sink = createSink()
  await events.subscribe(sink)
  events.onFeedConnected({ index: 5 })
  t.equal(reads.length, 0, 'nothing was sent before the first feed')

  events.onFeedDisconnected()
  events.onFeedConnected({ index: 9 })
  t.equal(reads[0]?.index, 5)

  reads[0]?.resolve({ index: 9, data: [tux(8)] })
  await flushPromises()
  await clock.advance(0)
  t.strictSame(sink.listEventIds(), [8])
  events.close()
})

tap.test('a subscriber gets the changes that were made while nobody was subscribed', async t => {
  const { events, reads, createSink } = setUpBroadcaster()
  const first = createSink()
  const firstSubscribed = events.subscribe(first, 0)
  reads[0]?.resolve({ index: 5, data: [tux(5)] })
  await firstSubscribed
  events.unsubscribe(first)
  events.onChange(tux(6))

  const next = createSink()
  const nextSubscribed = events.subscribe(next, 0)
  await flushPromises()
  reads[1]?.resolve({ index: 6, data: [tux(6)] })
  await nextSubscribed
  t.strictSame(next.listEventIds(), [5, 6])
})

tap.test('a change that was still unsent when the last subscriber left is not sent once it is outdated', async t => {
  const { clock, events, createSink } = setUpBroadcaster()
  const [first, next] = [createSink(), createSink()]
  await events.subscribe(first)
  events.onChange(tux(5))
  events.unsubscribe(first)
  events.onChange(tux(6))

  await events.subscribe(next)
  await clock.advance(200)
  t.strictSame(next.listEventIds(), [])
})

tap.test("a subscriber is disconnected before a gap in the change feed that can't be filled", async t => {
  const { clock, events, reads, createSink } = setUpBroadcaster()
  const sink = createSink()
  await events.subscribe(sink)
  events.onChange(tux(5))
  events.onFeedConnected({ index: 9 })
  t.equal(reads[0]?.index, 4, 'the unsent change is fetched too')

  events.onChange(tux(10))
  await clock.advance(0)
  reads[0]?.reject(new BazaarError('NO_QUORUM', 'no catalog responded'))
  await flushPromises()
  t.strictSame([sink.isDestroyed, sink.listEventIds()], [true, []])
})

tap.test('a client that prefers JSON gets a page of order events', async t => {
  const { app } = await setUpFrontend(t)
  const url = await app.listen({ port: 0, host: '127.0.0.1' })
  const expectedTypes = {
    'application/json; charset=UTF-8': 'application/json; charset=utf-8',
    'application/json, */*; q=0.01': 'application/json; charset=utf-8',
    'application/json;q=0': 'text/event-stream',
    'application/json;q=0.5, text/event-stream;q=0.9': 'text/event-stream',
    'application/json, text/event-stream': 'text/event-stream',
  }

  for (const [accept, type] of Object.entries(expectedTypes)) {
    const response = await fetch(`${url}/events?orders`, { headers: { ...ownerHeaders, accept } })
    t.equal(response.headers.get('content-type'), type, accept)
    await response.body?.cancel()
  }
})

tap.test('order events require a token and start at the requested position', async t => {
  const { get } = await setUpFrontend(t)
  t.equal((await get('/events?orders')).statusCode, 401)
  const rules = { x: 'a whole number (an event ID)', '-1': 'an event ID', '1.5': 'a whole number (an event ID)' }
  for (const [id, rule] of Object.entries(rules)) {
    const response = await get('/events?orders', { ...ownerHeaders, 'last-event-id': id })
    assertShape(t, response.json(), { error: { code: 400, message: /Last-Event-ID must be an event ID/ } }, id)
    t.match((await get(`/events?after=${id}`)).json().error.message, `after must be ${rule}, got `)
  }
})

tap.test('a subscriber that starts at 0 gets every product and can resume after a disconnect', async t => {
  const { cluster, app, post } = await setUpFrontend(t)
  await app.listen({ port: 0, host: '127.0.0.1' })
  const { port } = app.server.address() as { port: number }

  const read = async (path: string, headers: Record<string, string>, end: string): Promise<string> => {
    const clientRequest = request({ port, path, headers, agent: false }).end()
    const [response] = (await once(clientRequest, 'response')) as [IncomingMessage]
    let text = ''

    for await (const chunk of response.setEncoding('utf8')) {
      text += chunk
      if (text.includes(end)) break
    }

    return text
  }

  const all = await read('/events?after=0', {}, '"quantity":100}')
  const last = /^id: (\d+)\nevent: product$/m.exec(all)?.[1] as string
  await post('/orders', { name: 'Tux', quantity: 1 })
  t.match(await read('/events?after=0', { 'last-event-id': last }, '}'), `id: ${cluster.index}\nevent: product`)

  const orders = await read('/events?orders', ownerHeaders, 'id: ')
  t.match(orders, /^id: \d+\n\n$/m, 'a client that disconnects before the first order misses nothing')
})

/** Each product has changed once, and the last change is at `count`. `reads` has the index of each catalog read. */
function setUpMissedEvents(count: number, drafts = noDrafts) {
  const changes = Array.from({ length: count }, (_, offset) => ({ ...tux(offset + 1), name: `P${offset}` }))
  const reads: number[] = []
  const changedSince = async (index: number) => {
    reads.push(index)
    return { index: count, data: changes.slice(index) }
  }

  return {
    loader: new MissedEventLoader({ changedSince, positions: new PositionMap(), getDrafts: () => drafts }),
    reads,
  }
}

tap.test('subscribers that missed over 2,000 entries share a snapshot, until that is as far behind', async t => {
  const { loader, reads } = setUpMissedEvents(3)
  await loader.load(2, 2 + 2000)
  await loader.load(2, 2 + 2001)
  await loader.load(1, 3 + 2000)
  t.strictSame(reads, [2, 0])

  await loader.load(1, 3 + 2001)
  t.strictSame(reads, [2, 0, 0])
})

tap.test('missed events come in chunks, without the chunks that the subscriber already has', async t => {
  const { loader } = setUpMissedEvents(1000)
  const { chunks } = await loader.load(0, 1000)
  const ids = chunks.map(({ bytes }) =>
    String(bytes)
      .match(/(?<=^id: )\d+/gm)
      .map(Number),
  )

  t.equal(chunks.length, 2, 'about 85 KB, in chunks of 64 KiB')
  t.equal(ids.join(), Array.from({ length: 1000 }, (_, offset) => offset + 1).join())
  t.strictSame(
    chunks.map(({ lastIndex }) => lastIndex),
    ids.map(chunkIds => chunkIds.at(-1)),
  )

  const { lastIndex } = chunks[0]
  const countChunksAfter = async (index: number) => (await loader.load(index, 3000)).chunks.length
  t.strictSame([await countChunksAfter(lastIndex - 1), await countChunksAfter(lastIndex)], [2, 1])
})

tap.test('subscribers share the events of the products that were published, until another one is', async t => {
  const published = [5, 3, 4, 5].map((index, offset) => ({ ...tux(index), name: `D${offset}` }))
  const draftReads: number[] = []
  const listChanges = async (_after: number, upTo: number) => {
    draftReads.push(upTo)
    return published
  }
  const drafts = { ...noDrafts, changedAtIndex: 5, listChanges }
  const { loader } = setUpMissedEvents(1, drafts)
  const read = async (after: number) => {
    const { chunks } = await loader.load(after, 6)
    return String(Buffer.concat(chunks.map(({ bytes }) => bytes))).match(/id: \d+|D\d/g) ?? []
  }

  t.strictSame(await Promise.all([2, 4, 5].map(read)), [['id: 2', 'D0', 'D3', 'D1', 'D2'], ['id: 4', 'D0', 'D3'], []])
  t.strictSame(await read(3), ['id: 3', 'D0', 'D3', 'D2'])
  t.strictSame(draftReads, [5])

  published.push({ ...tux(6), name: 'D4' })
  drafts.changedAtIndex = 6
  t.strictSame(await read(5), ['id: 5', 'D4'])
})

tap.test("a subscriber doesn't wait a turn of the event loop for each listing that was saved", async t => {
  const published = Array.from({ length: 50 }, (_, offset) => ({ ...tux(offset + 1), name: `D${offset}` }))
  const { loader } = setUpMissedEvents(1, { ...noDrafts, changedAtIndex: 50, listChanges: async () => published })

  const nextTurn = new Promise(setImmediate).then(() => 'waited')
  t.equal(await Promise.race([loader.load(49, 50).then(() => 'loaded'), nextTurn]), 'loaded')
})

tap.test('a page of order events ends at its limit or at the end of the log, and says where to go on', async t => {
  const positions = { toPosition: (index: number) => 100 + index }
  const toChange = (index: number) => ({
    event: { position: positions.toPosition(index), actions: index === 4 ? [] : ['paid'] },
  })
  const batches = [
    { changes: [2, 3, 4].map(toChange), lastIndex: 4 },
    { changes: [5, 6].map(toChange), lastIndex: 7 },
  ]
  const readPage = async (afterIndex: number, lastIndex: number, limit: number) => {
    const { data, next } = await readOrderEventPage(
      { readAfter: () => batches },
      { afterIndex, lastIndex, limit },
      positions,
    )
    return [data.map(({ position }) => position), next]
  }

  t.strictSame(await readPage(1, 7, 3), [[102, 103, 105], 105])
  t.strictSame(await readPage(1, 7, 5), [[102, 103, 105, 106], 107])
  t.strictSame(await readPage(7, 7, 5), [[], 107])
  await t.rejects(readPage(1, 8, 5), { reason: 'NO_QUORUM' }, "a log that breaks off doesn't look complete")
})
