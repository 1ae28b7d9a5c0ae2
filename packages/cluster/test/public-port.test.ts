import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { openPublicPort } from '../src/public-port.ts'

t.test('a port that is taken is said to be, with what to do', async t => {
  const taken = createServer().listen(0, '127.0.0.1')
  t.teardown(() => taken.close())
  await new Promise(listening => taken.once('listening', listening))
  const { port } = taken.address() as AddressInfo
  await t.rejects(openPublicPort('127.0.0.1', port), {
    reason: 'PORT_IN_USE',
    message: `cannot listen on 127.0.0.1:${port}: the port is in use; choose another with --port`,
  })

  const opened = await openPublicPort('127.0.0.1', 0)
  await t.rejects(openPublicPort('127.0.0.1', opened.port), { reason: 'PORT_IN_USE' }, 'nor do two shops share one')
  opened.close()
  const again = await openPublicPort('127.0.0.1', opened.port)
  t.equal(again.port, opened.port, 'closed, the port is free')
  again.close()
})

t.test('an address that is not of this machine is said to be none', async t => {
  await t.rejects(openPublicPort('192.0.2.1', 0), { message: /does not have that address/ })
})
