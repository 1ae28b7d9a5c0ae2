import { createServer } from 'node:http'
import net, { type AddressInfo } from 'node:net'
import t from 'tap'
import { openPublicPort } from '../src/base/public-port.ts'

t.test('a port that is in use is reported with a fix', async t => {
  const taken = createServer().listen(0, '127.0.0.1')
  t.teardown(() => taken.close())
  await new Promise(listening => taken.once('listening', listening))
  const { port } = taken.address() as AddressInfo
  await t.rejects(openPublicPort('127.0.0.1', port), {
    reason: 'PORT_IN_USE',
    message: `cannot listen on 127.0.0.1:${port}: the port is in use; choose another with --port`,
  })

  const opened = await openPublicPort('127.0.0.1', 0)
  await t.rejects(openPublicPort('127.0.0.1', opened.port), { reason: 'PORT_IN_USE' }, "two shops can't share a port")
  opened.close()
  const again = await openPublicPort('127.0.0.1', opened.port)
  t.equal(again.port, opened.port, 'the port is free after closing')
  again.close()
})

t.test("an address that this server doesn't have is reported", async t => {
  await t.rejects(openPublicPort('192.0.2.1', 0), { message: /doesn't have that address/ })
})

t.test('where sockets cannot share a port, as on macOS, one socket per address serves it', async t => {
  class UnsharedSocket extends net.BoundSocket {
    constructor(options: ConstructorParameters<typeof net.BoundSocket>[0]) {
      if (options?.reusePort) throw Object.assign(new Error('bind ENOTSUP'), { code: 'ENOTSUP' })
      super(options)
    }
  }
  t.intercept(net, 'BoundSocket', { value: UnsharedSocket })

  const opened = await openPublicPort('0.0.0.0', 0)
  t.teardown(() => opened.close())
  t.equal(opened.descriptors.length, 1)
})
