import type { Socket } from 'node:net'
import { frontendSettings } from '@bazaar/contract'
import t from 'tap'
import { createHostValidator } from '../../src/http/browser-security.ts'
import {
  findLocalProxyClient,
  type ProxiedRequest,
  ProxyWatch,
  proxyObservationLifetimeMs,
} from '../../src/http/proxy-watch.ts'
import { PublicUrl } from '../../src/http/public-url.ts'

const origin = 'https://shop.example'
const publicUrl = new PublicUrl({ publicUrl: `${origin}/north`, cors: ['https://band.example'] })

/** By default, it's what nginx with only `proxy_pass` makes of a request from the storefront. */
function makeRequest({ host = '127.0.0.1:8080', peer = '127.0.0.1', ip = '', headers = {}, httpVersion = '1.0' } = {}) {
  const connection = { protocol: 'http' as const, socket: { remoteAddress: peer }, raw: { httpVersion } }
  return { ...connection, host, ip: ip || peer, headers: { host, origin, ...headers } }
}

function createWatch({ url = '', rateLimit = 0 } = {}) {
  const clock = { now: 0 }
  const deps = { publicUrl: new PublicUrl({ publicUrl: url }), rateLimit, hasOnlineStore: () => true }
  const watch = new ProxyWatch({ ...deps, wallClock: () => clock.now })

  return { watch, clock, listCauses: () => watch.listAlerts().map(({ cause }) => cause) }
}

t.test('the public URL is normalized, or rejected with the reason', async t => {
  const { parse } = frontendSettings.publicUrl
  t.equal(parse('HTTPS://Shop.Example:443/'), origin)
  t.equal(parse('https://bücher.example:8443/North/'), 'https://xn--bcher-kva.example:8443/North')
  t.equal(parse('http://[::1]:80'), 'http://[::1]')

  for (const input of ['', '*', 'shop.example', 'ftp://shop.example', 'https://*.example', 'https://a.example/ b']) {
    t.throws(() => parse(input), /must be a full URL/, input)
  }
  t.throws(() => parse(`${origin}/shop#home`), /must not contain \? or #/)
  t.throws(() => parse('http://0.0.0.0:8080'), /not an address to listen on/)
  t.throws(() => parse(`${origin}//north`), /must have a path/)
  t.throws(() => parse('https://anna:secret@shop.example'), /^must not contain a user name or password$/)
})

t.test('a buyer returns to the public URL or to a site in --cors, whatever the headers say', async t => {
  const forged = makeRequest({ host: 'forged.example', headers: { origin: 'https://www.shop.example' } })
  const resolve = (url?: string) => publicUrl.resolveReturnUrl(forged, url)

  t.equal(resolve(), `${origin}/north/`)
  t.equal(resolve(`${origin}/north/order?paid=x&lang=de#top`), `${origin}/north/order?lang=de`)
  t.equal(resolve('https://band.example/thanks'), 'https://band.example/thanks')
  t.equal(resolve('http://forged.example/order'), `${origin}/north/order`)
  t.equal(resolve('http://forged.example//other.example'), `${origin}/north//other.example`)
  t.equal(resolve('https://www.shop.example/north/cart?lang=de'), `${origin}/north/cart?lang=de`)
  t.equal(resolve('https://other.example/order'), null)
  t.equal(resolve('javascript:alert(1)'), null)
  t.equal(publicUrl.getImageBaseUrl(forged, 'https://band.example/thanks'), `${origin}/north/`)
})

t.test("an older order's link follows the shop, unless it has a custom page", async t => {
  for (const page of ['http://127.0.0.1:8080/', 'https://old.example/south/order', `${origin}/order`]) {
    t.equal(publicUrl.updateOrderUrl(`${page}?paid=cs_1`), `${origin}/north/order?paid=cs_1`, page)
  }

  for (const url of ['https://band.example/order?paid=cs_1', `${origin}/thanks?paid=cs_1`]) {
    t.equal(publicUrl.updateOrderUrl(url), url)
  }
})

t.test("the shop's own pages pass the origin and host checks behind a proxy", async t => {
  const host = '127.0.0.1:8080'
  t.notOk(publicUrl.isCrossOrigin({ host, origin }))
  t.notOk(publicUrl.isCrossOrigin({ host, origin: `http://${host}` }))
  t.notOk(new PublicUrl().isCrossOrigin({ host, origin, 'sec-fetch-site': 'same-origin' }))
  for (const other of ['null', 'http://shop.example', 'https://band.example']) {
    t.ok(publicUrl.isCrossOrigin({ host, origin: other, 'sec-fetch-site': 'cross-site' }), other)
  }

  const socket = { localAddress: '127.0.0.1', localPort: 8080 } as Socket
  t.ok(createHostValidator([], publicUrl.base)('backend.example:8080', socket))
  t.notOk(createHostValidator([], new URL('http://localhost:3000'))('other.example:8080', socket))
})

t.test('an anonymous request plants no text, and no lasting alert', async t => {
  const { watch, clock, listCauses } = createWatch()
  const planted = 'https://planted.example'
  const reject = (options: object) =>
    watch.observeRejectedReturn(makeRequest({ headers: { origin: planted }, ...options }), `${planted}/order`)

  reject({ peer: '203.0.113.1' })
  reject({ host: 'shop.example' })
  t.notOk(reject({ headers: { origin: planted, 'sec-fetch-site': 'cross-site' } }))
  t.strictSame(listCauses(), [], 'not directly, nor through a proxy that passes the host on')

  reject({})
  t.strictSame(listCauses(), ['host-rewritten'])
  t.notMatch(JSON.stringify(watch.listAlerts()), 'planted')
  clock.now += proxyObservationLifetimeMs
  t.strictSame(listCauses(), [])

  reject({})
  watch.observeAdmin(makeRequest({ headers: { origin: 'http://127.0.0.1:8080' } }))
  t.strictSame(listCauses(), ['host-rewritten'], 'a visit that bypasses the proxy proves nothing')

  watch.observeAdmin(makeRequest({ host: 'shop.example' }))
  reject({})
  t.strictSame(listCauses(), [], 'a visit through a working proxy ends the alert, and keeps it away')
})

t.test('a shared IP address raises an alert only if a limit applies to it', async t => {
  const observe = (request: ProxiedRequest, rateLimit = 0) => {
    const { watch, listCauses } = createWatch({ url: origin, rateLimit })
    watch.observeAdmin(request)
    return listCauses()
  }
  const forwarded = { host: 'shop.example', httpVersion: '1.1', headers: { 'x-forwarded-for': '203.0.113.1' } }

  t.strictSame(observe(makeRequest()), [])
  t.strictSame(observe(makeRequest(), 50), ['shared-address'])
  t.strictSame(observe(makeRequest({ peer: '198.51.100.1' })), ['shared-address'], 'the limits on unpaid carts')
  t.strictSame(observe(makeRequest(forwarded), 50), ['shared-address'], 'without --trust-proxy')
  t.strictSame(observe(makeRequest({ ...forwarded, ip: '203.0.113.1' }), 50), [])
  t.strictSame(
    observe(makeRequest({ host: 'shop.example', httpVersion: '1.1', peer: '203.0.113.1' }), 50),
    [],
    'no proxy',
  )

  const { watch, listCauses } = createWatch({ url: origin, rateLimit: 50 })
  watch.observeRateLimited(makeRequest({ peer: '203.0.113.1' }))
  watch.observeRateLimited(makeRequest({ ...forwarded, ip: '203.0.113.1' }))
  t.strictSame(listCauses(), [])
  watch.observeRateLimited(makeRequest())
  t.strictSame(listCauses(), ['shared-address'])
})

t.test('only the last, public address that an untrusted proxy on this server forwards names the client', async t => {
  for (const [header, details, client] of [
    ['203.0.113.1', {}, '203.0.113.1'],
    ['198.51.100.9, 203.0.113.1', { peer: '::ffff:127.0.0.1' }, '203.0.113.1'],
    ['2001:db8::7', { peer: '::1' }, '2001:db8::7'],
    ['203.0.113.1, 10.0.0.2', {}, null],
    ['203.0.113.1, unknown', {}, null],
    ['', {}, null],
    ['203.0.113.1', { peer: '10.0.0.2' }, null],
    ['192.168.1.5, 203.0.113.1', { ip: '192.168.1.5' }, null],
  ] as const) {
    t.equal(findLocalProxyClient(makeRequest({ ...details, headers: { 'x-forwarded-for': header } })), client, header)
  }
})

t.test('the alert for a refused cart outlasts admin visits, until the proxy is trusted', async t => {
  const { watch, listCauses } = createWatch({ url: origin })
  const forwarded = { host: 'shop.example', httpVersion: '1.1', headers: { 'x-forwarded-for': '203.0.113.1' } }

  watch.observeLimitedCart()
  watch.observeAdmin(makeRequest(forwarded))
  t.strictSame(listCauses(), ['shared-address'])
  watch.observeAdmin(makeRequest({ ...forwarded, ip: '203.0.113.1' }))
  t.strictSame(listCauses(), [])
})
