import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { reportStart } from '../src/systemd/install-service.ts'
import { startFakeShop } from './fake-shop.ts'

t.test("service install doesn't say that the shop is running while a node waits for the others", async t => {
  let readiness: object = { error: { code: 503, reason: 'NO_QUORUM', message: 'this node is cut off' } }
  const { data, output } = await startFakeShop(t, { 'GET /ready': () => readiness })
  writeFileSync(join(data, 'machine.json'), '{}')

  await reportStart(data, '')
  t.match(output[0], /^bazaar\.service has started, but this node is still waiting; /)
  t.equal(output[1], '  this node is cut off')

  readiness = { status: 'ready' }
  await reportStart(data, '')
  t.match(output.at(-1), /^the shop is running as bazaar\.service; /)
})
