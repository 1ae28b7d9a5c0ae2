import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { buildService } from '@bazaar/service'
import t, { type Test } from 'tap'

/** Connects through a second listening socket, which hands its connections over as the inherited ones do. */
async function connectThroughSecondSocket(t: Test) {
  const app = buildService({ name: 'shop-1' })
  app.get('/', async () => 'open')
  await app.listen({ host: '127.0.0.1', port: 0 })

  const acceptor = createServer(socket => app.server.emit('connection', socket))
  await once(acceptor.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => void acceptor.close())

  const client = connect((acceptor.address() as AddressInfo).port, '127.0.0.1')
  t.teardown(() => void client.destroy())
  const [accepted] = await once(app.server, 'connection')
  return { app, client, accepted }
}

/** A drain waits for many timers, so it always outlasts these few turns of the event loop. */
async function waitForTurns(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await new Promise(setImmediate)
}

t.test('a connection on any listening socket keeps the port open for the drain', async t => {
  const { app, client } = await connectThroughSecondSocket(t)
  const closed = app.close()
  await waitForTurns()
  t.equal(app.server.listening, true)

  client.write('GET / HTTP/1.1\r\nhost: localhost\r\n\r\n')
  t.match(await text(client), /^HTTP\/1.1 200 .*^connection: close\r$.*open$/ims)
  await closed
})

t.test('once its last connection has closed, a service stops without a drain', async t => {
  const { app, client, accepted } = await connectThroughSecondSocket(t)
  client.destroy()
  await once(accepted, 'close')

  const closed = app.close()
  await waitForTurns()
  t.equal(app.server.listening, false)
  await closed
})

t.test('behind a proxy, a service drains even without a connection', async t => {
  const app = buildService({ name: 'shop-1', trustedProxies: ['127.0.0.1/32'] })
  await app.listen({ host: '127.0.0.1', port: 0 })

  const closed = app.close()
  await waitForTurns()
  t.equal(app.server.listening, true)
  await closed
})
