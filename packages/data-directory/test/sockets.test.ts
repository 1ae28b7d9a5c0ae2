import { once } from 'node:events'
import { readdirSync, renameSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import t from 'tap'
import { claimSocket, maxSocketPathBytes, socketPath } from '../src/sockets.ts'

t.test('a socket path is absolute, relative when that is too long, and an error when both are', async t => {
  t.equal(socketPath('/data', 'order-1'), '/data/order-1.sock')
  const long = join(process.cwd(), 'é'.repeat(45))
  t.ok(Buffer.byteLength(join(long, 'order-1.sock')) > maxSocketPathBytes)
  t.ok(Buffer.byteLength(socketPath(long, 'order-1')) <= maxSocketPathBytes)
  t.throws(() => socketPath(`/${'x'.repeat(120)}`, 'order-1'), {
    message: `the path of the socket /${'x'.repeat(120)}/order-1.sock has 134 bytes, at most ${maxSocketPathBytes} fit`,
  })
})

t.test('a socket path that fits on Linux may be too long for macOS', async t => {
  for (const [platform, bytesMax] of [
    ['linux', 107],
    ['darwin', 103],
  ] as const) {
    t.intercept(process, 'platform', { value: platform })
    const there = await t.mockImport<typeof import('../src/sockets.ts')>('../src/sockets.ts')
    t.equal(there.maxSocketPathBytes, bytesMax, platform)
  }
})

t.test('what a dead process left of a socket is replaced, also where the path only just fits', async t => {
  const data = await mkdtemp(join(tmpdir(), 'bazaar-contract-'))
  t.teardown(() => rm(data, { recursive: true }))
  const path = join(data, 'a'.repeat(maxSocketPathBytes - data.length - '/'.length))
  const dead = createServer().listen(join(data, 'b'))
  await once(dead, 'listening')
  renameSync(join(data, 'b'), path)
  await new Promise(resolve => dead.close(resolve))

  const [first, second] = [createServer(), createServer()]
  t.ok(await claimSocket(first, path))
  t.notOk(await claimSocket(second, path))
  t.strictSame(readdirSync(data), [basename(path)], 'nothing else is left')
  await new Promise(resolve => first.close(resolve))
})
