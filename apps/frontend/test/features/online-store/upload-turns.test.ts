import { once } from 'node:events'
import { request } from 'node:http'
import fastify from 'fastify'
import t, { type Test } from 'tap'
import { waitFor } from '../../../../../test/support/wait.ts'
import { acceptRawBodies } from '../../../src/features/online-store/routes/raw-body.ts'

/** Starts a server that stores an upload only once the test calls its function in `storing`. */
async function startServer(t: Test) {
  const app = fastify({ forceCloseConnections: true })
  const storing: (() => void)[] = []
  const counts = { arrived: 0, read: 0 }
  app.addHook('onRequest', async () => void counts.arrived++)
  app.addHook('preValidation', async () => void counts.read++)
  acceptRawBodies(app)
  app.post('/', () => new Promise(resolve => storing.push(() => resolve('stored'))))
  const url = await app.listen({ port: 0, host: '127.0.0.1' })
  t.teardown(() => app.close())

  const begin = () => {
    const headers = { 'content-type': 'image/png', 'content-length': 2 }
    const upload = request(url, { method: 'POST', headers, agent: false }).on('error', () => {})
    upload.write('a')
    return upload
  }
  return { storing, counts, begin }
}

t.test('only four uploads are read and stored at a time', async t => {
  const { storing, counts, begin } = await startServer(t)
  for (let count = 1; count <= 10; count++) {
    begin().end('b')
    await waitFor('the upload to arrive', () => counts.arrived === count && counts.read >= Math.min(count, 4))
  }
  t.strictSame([counts.read, storing.length], [4, 4])

  storing[0]()
  await waitFor('the next upload', () => storing.length === 5)
  t.equal(counts.read, 5)
})

t.test('uploads that stall or are abandoned hold up no other, and take turns once they are complete', async t => {
  const { storing, counts, begin } = await startServer(t)
  const stalled = Array.from({ length: 12 }, begin)
  await waitFor('the uploads to arrive', () => counts.arrived === 12)
  for (const upload of stalled.splice(6)) upload.destroy()

  const response = once(begin().end('b'), 'response')
  await waitFor('the complete upload', () => storing.length === 1)
  storing.pop()()
  t.equal((await response)[0].statusCode, 200)

  for (const upload of stalled) upload.end('b')
  await waitFor('the stalled uploads', () => counts.read >= 5 && storing.length >= 4)
  t.equal(storing.length, 4)
})
