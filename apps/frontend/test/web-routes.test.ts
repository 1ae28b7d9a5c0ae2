import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { brotliDecompressSync, gunzipSync } from 'node:zlib'
import tap from 'tap'
import { ownerHeaders, setUpFrontend } from './fixtures/frontend.ts'

tap.test('a browser gets the page compressed, under a policy that names its script, and keeps it', async t => {
  const { get } = await setUpFrontend(t)
  const accept = 'text/html,application/xhtml+xml,*/*;q=0.8'
  const plain = await get('/', { accept })
  t.equal(plain.headers['content-encoding'], undefined)
  t.match(
    plain.headers['content-security-policy'],
    /^default-src 'none'; script-src 'sha256-[^ ]+'; style-src 'sha256-/,
  )

  const br = await get('/', { accept, 'accept-encoding': 'gzip, deflate, br, zstd' })
  const gzip = await get('/', { accept, 'accept-encoding': 'gzip' })
  t.equal(brotliDecompressSync(br.rawPayload).toString(), plain.body)
  t.equal(gunzipSync(gzip.rawPayload).toString(), plain.body)
  t.ok(gzip.rawPayload.length < 150_000, `${gzip.rawPayload.length} bytes`)

  const again = await get('/', { accept, 'if-none-match': plain.headers.etag })
  t.match(again, { statusCode: 304, body: '' })
})

tap.test(
  'the page comes in the first language of the browser that it has, or in the one that its menu names',
  async t => {
    const { get } = await setUpFrontend(t)
    const languageFor = async (languages: string, path = '/') =>
      /lang="(\w+)"/.exec((await get(path, { 'accept-language': languages })).body)?.[1]
    t.equal(await languageFor('fr-CH, fr;q=0.9, de;q=0.7, en;q=0.3'), 'de')
    t.equal(await languageFor('fr, *;q=0.5'), 'en')
    t.equal(await languageFor('en-GB', '/?lang=de'), 'de')
    t.equal(await languageFor('', '/?lang=../x&lang=y'), 'en')
  },
)

tap.test('who reads only JSON is told that there is none', async t => {
  const { get } = await setUpFrontend(t)
  t.match((await get('/', { accept: 'application/json' })).json(), { error: { reason: 'ROUTE_NOT_FOUND' } })
})

tap.test(
  'processes are killed only where the supervisor is handed in, by the owner, from this shop’s own page',
  async t => {
    const folder = mkdtempSync(join(tmpdir(), 'bazaar-page-'))
    t.teardown(() => rmSync(folder, { recursive: true }))
    const asked: string[] = []
    const supervisor = createServer((request, response) => {
      asked.push(`${request.method} ${request.url}`)
      response.end(JSON.stringify({ name: 'order-1', processes: [{ name: 'order-1', state: 'up', pid: 1 }] }))
    })
    await once(supervisor.listen(join(folder, 's')), 'listening')
    t.teardown(() => supervisor.close())

    const elsewhere = await setUpFrontend(t)
    t.equal((await elsewhere.get('/page/processes', ownerHeaders)).statusCode, 404)
    t.match((await elsewhere.get('/page/shop', ownerHeaders)).json(), { data: { isOwner: true, hasControl: false } })

    const { app, get } = await setUpFrontend(t, { supervisorSocket: join(folder, 's') })
    const act = (path: string, headers: object) =>
      app.inject({ method: 'POST', url: `/page/processes/${path}`, headers: { host: 'shop.example', ...headers } })
    t.equal((await act('order-1/kill', {})).statusCode, 401)
    t.equal((await act('order-1/kill', { ...ownerHeaders, origin: 'http://evil.example' })).statusCode, 401)
    t.equal((await act('order-1/kill', { ...ownerHeaders, origin: 'null' })).statusCode, 401)
    t.same(asked, [])
    t.equal((await act('order-1/kill', { ...ownerHeaders, origin: 'http://shop.example' })).statusCode, 200)
    t.equal((await act('frontend-1/kill', ownerHeaders)).statusCode, 200)
    t.match((await act('frontend-1/pause', ownerHeaders)).json(), { error: { reason: 'WRONG_STATE' } })
    t.same((await get('/page/processes', ownerHeaders)).json(), { data: [{ name: 'order-1', state: 'up' }] })
    t.same(asked, ['POST /processes/order-1/kill?hold', 'POST /processes/frontend-1/kill', 'GET /status'])
  },
)
