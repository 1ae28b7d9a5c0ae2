import { once } from 'node:events'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import tap from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import '../../../../test/support/build.ts'
import { ownerHeaders, setUpFrontend } from '../fixtures/frontend.ts'

tap.test('a page is served compressed and cacheable, with a policy that lists its script', async t => {
  const { get } = await setUpFrontend(t)
  const accept = 'text/html,application/xhtml+xml,*/*;q=0.8'
  const plain = await get('/', { accept })
  t.equal(plain.headers['content-encoding'], undefined)
  t.match(
    plain.headers['content-security-policy'],
    /^default-src 'none'; script-src 'sha256-[^ ]+' 'self'; style-src 'sha256-/,
  )

  const br = await get('/', { accept, 'accept-encoding': 'gzip, deflate, br, zstd' })
  const gzip = await get('/', { accept, 'accept-encoding': 'gzip' })
  t.equal(brotliDecompressSync(br.rawPayload).toString(), plain.body)
  t.equal(gunzipSync(gzip.rawPayload).toString(), plain.body)
  t.ok(gzip.rawPayload.length < 358_000, `${gzip.rawPayload.length} bytes`)

  const again = await get('/', { accept, 'if-none-match': plain.headers.etag })
  t.hasStrict(again, { statusCode: 304, body: '' })
})

tap.test('the admin imports the text decoder from this server', async t => {
  const { app, get } = await setUpFrontend(t)
  const [, path] = /import\("\.(\/[^"]+)"\)/.exec((await get('/shop')).body) ?? []
  const { headers, rawPayload } = await app.inject(`${path}`)
  t.hasStrict(headers, { 'content-type': 'text/javascript', 'content-encoding': 'gzip' })

  const { decodeText } = await import(`data:text/javascript;base64,${gunzipSync(rawPayload).toString('base64')}`)
  t.equal(decodeText(Buffer.from('Name\nKate\x92s mug', 'latin1')).text, 'Name\nKate’s mug')
})

tap.test('a page is served in the first supported browser language, or in the one picked from the menu', async t => {
  const { get } = await setUpFrontend(t)
  const getPageLanguage = async (languages: string, path = '/') =>
    /lang="(\w+)"/.exec((await get(path, { 'accept-language': languages })).body)?.[1]
  t.equal(await getPageLanguage('fr-CH, fr;q=0.9, de;q=0.7, en;q=0.3'), 'de')
  t.equal(await getPageLanguage('fr, *;q=0.5'), 'en')
  t.equal(await getPageLanguage('en;q=0.1, de'), 'de')
  t.equal(await getPageLanguage('de-AT, en'), 'de')
  t.equal(await getPageLanguage('en-GB', '/?lang=de'), 'de')
  t.equal(await getPageLanguage('', '/?lang=../x&lang=y'), 'en')
})

tap.test('a client that only accepts JSON gets a 404 for a page', async t => {
  const { get } = await setUpFrontend(t)
  t.hasStrict((await get('/', { accept: 'application/json' })).json(), { error: { reason: 'ROUTE_NOT_FOUND' } })
})

tap.test('the API docs page loads everything from this server', async t => {
  const { app, get } = await setUpFrontend(t)
  const page = await get('/docs')
  t.match(page.headers['content-security-policy'], /^default-src 'none'; script-src 'self' 'sha256-/)

  const [, script = ''] = /<script type="module" src="([^"]+)"/.exec(page.body) ?? []
  const { headers, rawPayload } = await app.inject(`/${script}`)
  assertShape(t, headers, { 'content-type': /^text\/javascript/, 'content-encoding': 'gzip' })
  t.equal(Number(headers['content-length']), rawPayload.length, 'it is sent in one piece from a shared buffer')
  t.match(gunzipSync(rawPayload).toString(), 'rapi-doc')
})

tap.test('without a supervisor, the owner has no control of the processes', async t => {
  const { get } = await setUpFrontend(t)
  t.equal((await get('/page/processes', ownerHeaders)).statusCode, 404)
  t.hasStrict((await get('/page/shop', ownerHeaders)).json(), { data: { isOwner: true, hasControl: false } })
})

tap.test('killing a process requires the owner token and a same-origin request', async t => {
  const directory = createTempDirectory()
  const requests: string[] = []
  const supervisor = createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`)
    response.end(JSON.stringify({ name: 'order-1', processes: [{ name: 'order-1', state: 'up', pid: 1 }] }))
  })
  await once(supervisor.listen(join(directory, 's')), 'listening')
  t.teardown(() => supervisor.close())

  const { app, get } = await setUpFrontend(t, { supervisorSocket: join(directory, 's') })
  const controlProcess = (path: string, headers: object) =>
    app.inject({ method: 'POST', url: `/page/processes/${path}`, headers: { host: 'shop.example', ...headers } })
  t.equal((await controlProcess('order-1/kill', {})).statusCode, 401)
  t.equal((await controlProcess('order-1/kill', { ...ownerHeaders, origin: 'http://evil.example' })).statusCode, 401)
  t.equal((await controlProcess('order-1/kill', { ...ownerHeaders, origin: 'null' })).statusCode, 401)
  t.strictSame(requests, [])
  t.equal((await controlProcess('order-1/kill', { ...ownerHeaders, origin: 'http://shop.example' })).statusCode, 200)
  t.equal((await controlProcess('frontend-1/kill', ownerHeaders)).statusCode, 200)
  t.hasStrict((await controlProcess('frontend-1/pause', ownerHeaders)).json(), { error: { reason: 'WRONG_STATE' } })
  t.strictSame((await get('/page/processes', ownerHeaders)).json(), { data: [{ name: 'order-1', state: 'up' }] })
  t.strictSame(requests, ['POST /processes/order-1/kill?hold', 'POST /processes/frontend-1/kill', 'GET /status'])
})
