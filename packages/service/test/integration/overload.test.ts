import { type AddressInfo, connect, type Socket } from 'node:net'
import { buildService } from '@bazaar/service'
import t, { type Test } from 'tap'
import { waitFor } from '../../../../test/support/wait.ts'

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: x\r\n\r\n`
const post = (path: string): string => `POST ${path} HTTP/1.1\r\nhost: x\r\ncontent-length: 0\r\n\r\n`

/** Starts a service that responds to `/held` only after `release` is called. */
async function startShop(t: Test, hasCapacity = () => true) {
  const app = buildService({ name: 'shop', hasCapacity })
  const held = Promise.withResolvers<void>()
  const requestedUrls: string[] = []

  const handler = async ({ url }: { url: string }): Promise<object> => {
    requestedUrls.push(url)
    if (url === '/held') await held.promise
    return {}
  }

  app.get('/*', handler)
  app.post('/*', handler)
  await app.listen({ host: '127.0.0.1', port: 0 })
  const sockets: Socket[] = []
  t.teardown(async () => {
    held.resolve()
    for (const socket of sockets) socket.destroy()
    await app.close()
  })

  const openClient = () => {
    const socket = connect((app.server.address() as AddressInfo).port, '127.0.0.1').setEncoding('latin1')
    let text = ''
    socket.on('data', chunk => {
      text += chunk
    })
    socket.on('error', () => {})
    sockets.push(socket)

    return { socket, responseCount: () => text.split('HTTP/1.1 200').length - 1 }
  }

  return { requestedUrls, openClient, release: held.resolve }
}

t.test('a hundred pipelined requests all get a response', async t => {
  const { openClient, release } = await startShop(t)
  const client = openClient()
  client.socket.write(get('/held') + get('/more').repeat(99))
  release()
  await waitFor('every response', () => client.responseCount() === 100)
})

t.test('under load, every client gets a response in every round', async t => {
  const { requestedUrls, openClient } = await startShop(t)
  const clients = Array.from({ length: 600 }, openClient)
  for (let round = 1; round <= 5; round++) {
    for (const { socket } of clients) socket.write(get('/products'))
    await waitFor(`responses to request ${round}`, () => clients.every(client => client.responseCount() === round))
  }

  t.equal(requestedUrls.length, 3000)
})

t.test('without capacity for orders, writers are paused but readers are not', async t => {
  let hasCapacity = false
  const { requestedUrls, openClient } = await startShop(t, () => hasCapacity)
  const buyer = openClient()
  buyer.socket.write(post('/first'))
  await waitFor('the first order gets a response', () => buyer.responseCount() === 1)
  buyer.socket.write(post('/second'))

  const reader = openClient()
  for (let round = 1; round <= 3; round++) {
    reader.socket.write(get('/products'))
    await waitFor('the reader gets a response', () => reader.responseCount() === round)
  }

  t.notOk(requestedUrls.includes('/second'))
  hasCapacity = true
  await waitFor('the order is accepted once there is capacity', () => buyer.responseCount() === 2)
})
