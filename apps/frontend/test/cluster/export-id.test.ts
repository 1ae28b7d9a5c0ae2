import Fastify from 'fastify'
import t from 'tap'
import { addExportIdRoutes } from '../../src/cluster/routes/export-id.ts'
import { FakeRecords } from '../fixtures/fake-records.ts'

function startShop() {
  const app = Fastify()
  addExportIdRoutes(app, { shared: { records: new FakeRecords(), waitUntilLoaded: async () => {} } })
  return async (method: 'GET' | 'POST') => (await app.inject({ method, url: '/page/export-id' })).json().data.exportId
}

t.test('a shop gets its own export ID with its first export, and keeps it', async t => {
  const request = startShop()
  t.equal(await request('GET'), null)

  const [id, concurrentId] = await Promise.all([request('POST'), request('POST')])
  t.type(id, 'string')
  t.strictSame([concurrentId, await request('POST'), await request('GET')], [id, id, id])
  t.not(await startShop()('POST'), id)
})
