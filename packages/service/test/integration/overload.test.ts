import { once } from 'node:events'
import { type AddressInfo, connect, type Socket } from 'node:net'
import { buildService } from '@bazaar/service'
import t, { type Test } from 'tap'
import { waitFor } from '../../../../test/support/wait.ts'

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: x\r\n\r\n`
const post = (path: string): string => `POST ${path} HTTP/1.1\r\nhost: x\r\ncontent-length: 0\r\n\r\n`

/** A shop that answers `/held` only after `release`. */
async function shop(t: Test, hasRoom = () => true) {
  const app = buildService({ name: 'shop', hasCapacity: hasRoom })
  const held = Promise.withResolvers<void>()
  const asked: string[] = []

  const answer = async ({ url }: { url: string }): Promise<object> => {
    asked.push(url)
    if (url === '/held') await held.promise
    return {}
  }

  app.get('/*', answer)
  app.post('/*', answer)
  await app.listen({ host: '127.0.0.1', port: 0 })
  const sockets: Socket[] = []
  t.teardown(async () => {
    held.resolve()
    for (const socket of sockets) socket.destroy()
    await app.close()
  })

  const client = () => {
    const socket = connect((app.server.address() as AddressInfo).port, '127.0.0.1').setEncoding('latin1')
    let text = ''
    socket.on('data', chunk => {
      text += chunk
    })
    socket.on('error', () => {})
    sockets.push(socket)

    return { socket, answers: () => text.split('HTTP/1.1 200').length - 1 }
  }

  return { asked, client, release: held.resolve }
}

t.test('who sends more at once than may wait is cut off, and takes no time of others', async t => {
  const { asked, client } = await shop(t)
  const greedy = client()
  greedy.socket.write(get('/held') + get('/more').repeat(2000))
  await once(greedy.socket, 'close')
  t.equal(asked.length, 1 + 128, 'what came after the last that may wait was not carried out')

  const other = client()
  other.socket.write(get('/products'))
  await waitFor('another client is served', () => other.answers() === 1)
})

t.test('a hundred requests at once are answered in order', async t => {
  const { client, release } = await shop(t)
  const modest = client()
  modest.socket.write(get('/held') + get('/more').repeat(99))
  release()
  await waitFor('every answer', () => modest.answers() === 100)
})

t.test('in a crowd every client has its answers, and the next ones', async t => {
  const { asked, client } = await shop(t)
  const clients = Array.from({ length: 600 }, client)
  for (let round = 1; round <= 5; round++) {
    for (const { socket } of clients) socket.write(get('/products'))
    await waitFor(`answers to request ${round}`, () => clients.every(each => each.answers() === round))
  }

  t.equal(asked.length, 3000)
})

t.test('without room for orders their clients wait to be read, and those who only look do not', async t => {
  let hasRoom = false
  const { asked, client } = await shop(t, () => hasRoom)
  const buyer = client()
  buyer.socket.write(post('/first'))
  await waitFor('who came before it was known is answered', () => buyer.answers() === 1)
  buyer.socket.write(post('/second'))

  const reader = client()
  for (let round = 1; round <= 3; round++) {
    reader.socket.write(get('/products'))
    await waitFor('who looks is answered', () => reader.answers() === round)
  }

  t.notOk(asked.includes('/second'))
  hasRoom = true
  await waitFor('the order is taken once there is room', () => buyer.answers() === 2)
})
