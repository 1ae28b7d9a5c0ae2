import { once } from 'node:events'
import { readdirSync, renameSync } from 'node:fs'
import { createServer } from 'node:net'
import { basename, join } from 'node:path'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { claimSocket, maxSocketPathBytes, socketPath } from '../src/sockets.ts'

t.test('a socket path falls back to a relative path, and throws if that is too long as well', async t => {
  t.equal(socketPath('/data', 'order-1'), '/data/order-1.sock')
  const longDir = join(process.cwd(), 'é'.repeat(45))
  t.ok(Buffer.byteLength(join(longDir, 'order-1.sock')) > maxSocketPathBytes)
  t.ok(Buffer.byteLength(socketPath(longDir, 'order-1')) <= maxSocketPathBytes)
  t.throws(() => socketPath(`/${'x'.repeat(120)}`, 'order-1'), {
    message: `the socket path /${'x'.repeat(120)}/order-1.sock is 134 bytes long, but the limit is ${maxSocketPathBytes}`,
  })
})

t.test('a socket path that fits on Linux may be too long for macOS', async t => {
  for (const [platform, maxBytes] of [
    ['linux', 107],
    ['darwin', 103],
  ] as const) {
    t.intercept(process, 'platform', { value: platform })
    const sockets = await t.mockImport<typeof import('../src/sockets.ts')>('../src/sockets.ts')
    t.equal(sockets.maxSocketPathBytes, maxBytes, platform)
  }
})

t.test('a stale socket is replaced, even if its path is as long as macOS allows', async t => {
  const dataDir = createTempDirectory()
  const path = join(dataDir, 'a'.repeat(103 - dataDir.length - '/'.length))
  const dead = createServer().listen(join(dataDir, 'b'))
  await once(dead, 'listening')
  renameSync(join(dataDir, 'b'), path)
  await new Promise(resolve => dead.close(resolve))

  const [first, second] = [createServer(), createServer()]
  t.ok(await claimSocket(first, path))
  t.notOk(await claimSocket(second, path))
  t.strictSame(readdirSync(dataDir), [basename(path)], 'nothing else is left')
  await new Promise(resolve => first.close(resolve))
})

t.test("a file system that can't hold sockets is reported with a fix", async t => {
  for (const code of ['ENOTSUP', 'EPERM']) {
    const server = createServer()
    t.capture(server, 'listen', () =>
      process.nextTick(() => server.emit('error', Object.assign(new Error(), { code }))),
    )

    await t.rejects(claimSocket(server, '/mnt/c/shop/supervisor.sock'), {
      name: 'SocketPathError',
      message: `the file system of /mnt/c/shop can't hold Unix sockets (${code}): choose another data directory`,
    })
  }
})
