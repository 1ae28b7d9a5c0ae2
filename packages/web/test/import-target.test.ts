import './fixtures/browser-globals.ts'
import t from 'tap'
import { adminImportTarget } from '../src/admin/import/import-target.ts'
import { createFailure, mockApi } from './fixtures/api.ts'

t.test('only a 404 means that the shop lacks an image', async t => {
  mockApi(...[200, 404, 503].map(status => new Response(null, { status })))
  t.equal(await adminImportTarget.hasImage('a'), true)
  t.equal(await adminImportTarget.hasImage('a'), false)
  await t.rejects(adminImportTarget.hasImage('a'), { reason: 'UNREACHABLE' })
})

t.test('an import goes on after a rejected change, and stops once it may change nothing', async t => {
  const send = () => adminImportTarget.send({ method: 'PUT', path: '/products', body: [] })
  mockApi(...[400, 403, 401].map(status => createFailure('REFUSED', {}, status)))
  t.strictSame(await send(), { error: { code: 400, message: 'REFUSED' } })
  for (const status of [403, 401]) await t.rejects(send(), { status })
})
