import { maxRecordBodyBytes } from '@bazaar/contract'
import Fastify from 'fastify'
import t from 'tap'
import { addExportIdRoutes } from '../../src/cluster/routes/export-id.ts'
import { FakeRecords } from '../fixtures/fake-records.ts'

function createApp(records = new FakeRecords()) {
  const app = Fastify()
  addExportIdRoutes(app, { shared: { records, waitUntilLoaded: async () => {} } })
  return app
}

function startShop() {
  const app = createApp()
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

t.test('a shop remembers the edited cells of concurrent imports, and forgets the oldest beyond its limit', async t => {
  const records = new FakeRecords()
  const app = createApp(records)
  const add = (editedCells: string[]) =>
    app.inject({ method: 'POST', url: '/page/edited-cells', body: { editedCells } })
  const list = async () => (await app.inject('/page/export-id')).json().data.editedCells
  t.strictSame(await list(), [])

  // Another import finishes between this one's read and its write.
  const write = records.write.bind(records)
  records.write = async writes => {
    records.write = write
    await add(['bbbbbbbb2'])
    return write(writes)
  }

  await add(['aaaaaaaa1'])
  t.equal((await add(['two\nlines'])).statusCode, 400)
  t.strictSame(await list(), ['bbbbbbbb2', 'aaaaaaaa1'])

  await add(['bbbbbbbb2'])
  await add(Array.from({ length: 199_999 }, (_, index) => String(index).padStart(9, '0')))
  const cells = await list()
  t.strictSame([cells.length, cells[0]], [200_000, 'bbbbbbbb2'])
  t.ok(records.bodies.get('edited-cells').length <= maxRecordBodyBytes)
})
