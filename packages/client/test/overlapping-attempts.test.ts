import { once } from 'node:events'
import { createServer } from 'node:http'
import { BazaarError } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { BazaarClient } from '../src/public.ts'

t.jobs = 3

/** Places an order with a server that stays silent until the client has sent a second attempt. */
async function startTwoAttempts(t: Test) {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const shop = new BazaarClient(`http://127.0.0.1:${server.address().port}`)
  t.teardown(() => server.close().closeAllConnections())
  t.teardown(() => shop.close())

  const outcome = shop.placeOrder({ name: 'Tux', quantity: 1 }).catch(error => error)
  const [, first] = await once(server, 'request')
  const [, second] = await once(server, 'request')
  return { outcome, first, second }
}

async function respond(response, status, body) {
  const closed = once(response.socket, 'close')
  response.writeHead(status, { 'content-type': 'application/json', connection: 'close' }).end(JSON.stringify(body))
  await closed
}

const outOfStock = new BazaarError('OUT_OF_STOCK', 'Tux: none left').toBody()

t.test("a rejection doesn't hide that a later attempt placed the order", async t => {
  const { outcome, first, second } = await startTwoAttempts(t)
  await respond(first, 409, outOfStock)
  second.setHeader('content-type', 'application/json').end('{"data":{"number":7}}')

  t.match(await outcome, { number: 7 })
})

t.test('an order fails if both attempts are rejected', async t => {
  const { outcome, first, second } = await startTwoAttempts(t)
  await Promise.all([first, second].map(response => respond(response, 409, outOfStock)))

  t.match(await outcome, { reason: 'OUT_OF_STOCK' })
})

t.test("a rejection doesn't wait for an earlier attempt that hangs", async t => {
  const { outcome, second } = await startTwoAttempts(t)
  await respond(second, 409, outOfStock)

  t.match(await outcome, { reason: 'OUT_OF_STOCK' })
})
