import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { maxImageBytes } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { isPrivateAddress, resolveGuardedHost } from '../src/outbound/address-guard.ts'
import { downloadImage } from '../src/outbound/image-download.ts'

const image = Buffer.from('an image')
const allowed = { allowPrivateUrls: true }

async function serve(t: Test, listener: RequestListener = (_request, response) => response.end(image)) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close().closeAllConnections())

  const { port } = server.address() as AddressInfo
  const host = { port, url: `http://127.0.0.1:${port}`, connections: 0 }
  server.on('connection', () => host.connections++)
  return host
}

t.test('only public addresses pass the guard', async t => {
  const privateAddresses = `0.0.0.0 10.1.2.3 100.64.0.1 127.0.0.1 127.9.9.9 169.254.1.1 172.16.0.1 192.168.1.1 224.0.0.1
    255.255.255.255 :: ::1 ::7f00:1 ::ffff:127.0.0.1 ::ffff:a00:1 64:ff9b::a00:1 2002:a00:1:: fc00::1 fe80::1 fec0::1 ff02::1`

  for (const address of privateAddresses.split(/\s+/)) t.ok(isPrivateAddress(address), address)
  for (const address of ['93.184.216.34', '172.32.0.1', '::ffff:93.184.216.34', '2606:2800:220:1::1']) {
    t.notOk(isPrivateAddress(address), address)
  }
})

t.test('a private address is rejected before connecting, however it is written', async t => {
  const host = await serve(t)

  for (const name of ['127.0.0.1', 'localhost', '2130706433', '0x7f.1', '[::ffff:127.0.0.1]']) {
    await t.rejects(downloadImage(`http://${name}:${host.port}/`), { reason: 'INVALID', message: /private address/ })
  }
  t.equal(host.connections, 0)
  t.strictSame(await downloadImage(host.url, allowed), image)
})

t.test('a redirect to a private address is rejected', async t => {
  const inner = await serve(t)
  const outer = await serve(t, (_request, response) => response.writeHead(302, { location: inner.url }).end())

  // The first server plays a public one.
  const resolveHost = async (url: string) => {
    const resolved = await resolveGuardedHost(url)
    return url === `${outer.url}/` ? { ...resolved, privateAddress: undefined } : resolved
  }

  await t.rejects(downloadImage(outer.url, { resolveHost }), /private address/)
  t.strictSame([outer.connections, inner.connections], [1, 0])
})

t.test('the connection goes to the address that was checked, not to the result of a second lookup', async t => {
  const host = await serve(t)

  // The guard reads only `privateAddress`, so only the connection reads this address.
  let isPinnedAddressRead = false
  const pinned = {
    family: 4,
    get address() {
      isPinnedAddressRead = true
      return '127.0.0.1'
    },
  }
  const resolveHost = async () => ({ all: [pinned], privateAddress: undefined })

  t.strictSame(await downloadImage(`http://localhost:${host.port}/`, { resolveHost }), image)
  t.ok(isPinnedAddressRead)
})

t.test('up to five redirects are followed, and only to web URLs', async t => {
  const { url } = await serve(t, ({ url = '' }, response) => {
    const remaining = Number(url.slice(1))
    if (remaining === 0) response.end(image)
    else response.writeHead(301, { location: url === '/ftp' ? 'ftp://127.0.0.1/' : `/${remaining - 1}` }).end()
  })

  t.strictSame(await downloadImage(`${url}/5`, allowed), image)
  await t.rejects(downloadImage(`${url}/6`, allowed), /redirects more than 5 times/)
  await t.rejects(downloadImage(`${url}/ftp`, allowed), /redirects to an invalid URL/)
  for (const text of ['shirt.jpg', 'data:image/png,x', '']) await t.rejects(downloadImage(text), /must start with/)
})

t.test('the size is limited, whether or not the server announces it', async t => {
  const { url } = await serve(t, ({ url }, response) => {
    if (url === '/announced') response.writeHead(200, { 'content-length': maxImageBytes + 1 }).flushHeaders()
    else if (url === '/endless') response.write(Buffer.alloc(maxImageBytes + 1))
    else response.end(Buffer.alloc(maxImageBytes))
  })

  await t.rejects(downloadImage(`${url}/announced`, allowed), /larger than 2 MB/)
  await t.rejects(downloadImage(`${url}/endless`, allowed), /larger than 2 MB/)
  t.equal((await downloadImage(url, allowed)).length, maxImageBytes)
})

t.test('the time limit covers the lookup, the headers and the body', async t => {
  const { url } = await serve(t, ({ url }, response) => url === '/body' && response.write('a'))
  const options = { ...allowed, timeoutMs: 100 }
  const message = /didn't send the image within 0.1 seconds/

  await t.rejects(downloadImage(url, { ...options, resolveHost: () => new Promise(() => {}) }), message)
  await t.rejects(downloadImage(`${url}/headers`, options), message)
  await t.rejects(downloadImage(`${url}/body`, options), message)
  await t.rejects(downloadImage(url, { ...allowed, signal: AbortSignal.abort(new Error('canceled')) }), /canceled/)
})

t.test('failures are explained in plain words', async t => {
  const { url } = await serve(t, ({ url = '' }, response) => {
    if (url === '/cut') response.writeHead(200, { 'content-length': 100 }).write('a', () => response.destroy())
    else response.writeHead(Number(url.slice(1))).end()
  })

  await t.rejects(downloadImage(`${url}/404`, allowed), /has no image at this URL/)
  await t.rejects(downloadImage(`${url}/403`, allowed), /doesn't allow downloading/)
  await t.rejects(downloadImage(`${url}/500`, allowed), /try again later/)
  await t.rejects(downloadImage(`${url}/cut`, allowed), /before the image was complete/)
  await t.rejects(downloadImage(url.replace('http', 'https'), allowed), /no valid HTTPS certificate/)
})
