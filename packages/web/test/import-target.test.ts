import './fixtures/browser-globals.ts'
import t from 'tap'
import { adminImportTarget } from '../src/admin/import/import-target.ts'
import { mockApi } from './fixtures/api.ts'

t.test('only a 404 means that the shop lacks an image', async t => {
  mockApi(...[200, 404, 503].map(status => new Response(null, { status })))
  t.equal(await adminImportTarget.hasImage('a'), true)
  t.equal(await adminImportTarget.hasImage('a'), false)
  await t.rejects(adminImportTarget.hasImage('a'), { reason: 'UNREACHABLE' })
})
