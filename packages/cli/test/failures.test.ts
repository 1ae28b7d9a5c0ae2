import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync, statSync, symlinkSync, writeFileSync, writeSync } from 'node:fs'
import { createServer } from 'node:http'
import { BazaarClient, Requester } from '@bazaar/client'
import { getOrCreateAdminToken, maxLogFileBytes } from '@bazaar/cluster'
import { BazaarError, ConnectionError, formatRetryAdvice } from '@bazaar/contract'
import { readReplaceableJsonFile } from '@bazaar/data-directory'
import { formatErrorForTerminal } from '@bazaar/terminal'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { describeFailedUpgrade } from '../src/commands/upgrade.ts'
import { runProductImport } from '../src/products/import-products.ts'
import { createImportTarget } from '../src/products/import-target.ts'
import { rotateDetachedLog } from '../src/startup/detach.ts'

t.test('a failed upgrade says that the shop is open only if it is', async t => {
  const responses = [
    [200, {}],
    [503, new BazaarError('NO_QUORUM', 'no catalog is ready').toBody()],
  ]
  const server = createServer((_, response) => {
    const [status, body] = responses.shift()
    response.writeHead(status, { connection: 'close', 'content-type': 'application/json' }).end(JSON.stringify(body))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${server.address().port}`

  t.match(await describeFailedUpgrade(url), /^the shop is still open/)
  t.match(await describeFailedUpgrade(url), /isn't taking orders \(no catalog is ready\)/)
  await once(server.close(), 'close')
  t.match(await describeFailedUpgrade(url), /isn't taking orders \(it doesn't respond\)/)
})

t.test("a command's unconfirmed change names its cause, and no header to retry with", async t => {
  const server = createServer((request, response) => {
    const advice = formatRetryAdvice(String(request.headers['idempotency-key']), { isOrder: false })
    const error = new BazaarError('OVERLOADED', `the disk is full; ${advice}`)
    response.writeHead(503, { 'retry-after': '3600' }).end(JSON.stringify(error.toBody()))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const client = new BazaarClient(`http://127.0.0.1:${server.address().port}`, { timeoutMs: 60_000 })
  t.teardown(() => client.close().then(() => server.close()))

  t.equal(
    await client.setClock({ timeZone: 'UTC' }).catch(formatErrorForTerminal),
    'the disk is full (the change may have happened, or still may)',
  )
})

t.test('up.log is rotated once it is full, while the shop has it open', async t => {
  const directory = createTempDirectory()
  const path = `${directory}/logs/up.log`
  mkdirSync(`${directory}/logs`)
  const output = openSync(path, 'a')
  for (const text of ['x'.repeat(maxLogFileBytes - 1), '\n', 'new\n']) {
    rotateDetachedLog(directory)
    writeSync(output, text)
  }
  closeSync(output)

  t.strictSame([statSync(`${path}.1`).size, readFileSync(path, 'utf8')], [maxLogFileBytes, 'new\n'])
})

t.test("a file that can't be read doesn't count as missing", async t => {
  const directory = createTempDirectory()
  symlinkSync('admin-token', `${directory}/admin-token`)
  await t.rejects(getOrCreateAdminToken(directory), { code: 'ELOOP' })
  await t.rejects(readReplaceableJsonFile(`${directory}/admin-token`, {}), /cannot be read/)

  writeFileSync(`${directory}/damaged.json`, '{')
  t.equal(await readReplaceableJsonFile(`${directory}/damaged.json`, 'default'), 'default')
})

t.test('an import takes only a 404 for a missing image', async t => {
  const hasImage = (status: number) =>
    createImportTarget({ requester: { send: async () => ({ status }) } }, {}).hasImage('a')
  t.strictSame([await hasImage(200), await hasImage(404)], [true, false])
  await t.rejects(hasImage(503), /responded with 503/)
})

t.test('an import repeats a change to listings only if it is conditional, and then gets its conflict', async t => {
  const conflict = new BazaarError('CHANGED', 'the listing has changed')
  const call = t.captureFn(async () => Promise.reject(new ConnectionError('unknown outcome', { cause: conflict })))
  const target = createImportTarget({ requester: { call } }, {})

  await t.rejects(target.send({ method: 'PUT', path: '/products', body: [] }), ConnectionError)
  await t.rejects(target.send({ method: 'PUT', path: '/listings', body: { listings: [] } }), ConnectionError)
  t.strictSame(await target.send({ method: 'PUT', path: '/listings/a', body: {}, ifMatch: '1' }), { error: conflict })
  t.strictSame(
    call.calls.map(({ args }) => args[3].isRepeatable),
    [true, false, true],
  )
})

t.test('an import changes only what its flags allow, and fails if a row is skipped', async t => {
  t.capture(console, 'log')
  t.capture(console, 'error')
  t.intercept(process, 'stdin', { value: { isTTY: false } })

  const dataDirectory = createTempDirectory()
  const pages = {
    '/page/shop': { data: { currency: 'EUR' } },
    '/cluster': { data: { replicas: [{ role: 'leader', zone: 'UTC' }] } },
    '/products?limit=1000': { data: [{ name: 'Mug', price: 5, quantity: 1 }], next: 'Mug' },
    '/products?limit=1000&after=Mug': { data: [{ name: 'Hat', price: 5, quantity: 1 }], next: null },
  }

  const importRows = async (rows: string, flags: object) => {
    const writes: string[] = []
    const requester = Object.assign(new Requester('http://127.0.0.1'), {
      async call(method: string, path: string, body = '') {
        if (method === 'GET') return { body: pages[path] ?? { data: [], next: null } }

        writes.push(`${method} ${path} ${body}`.trim())
        return { body: { data: [] } }
      },
    })

    const path = `${dataDirectory}/products.csv`
    writeFileSync(path, `Name,Price,Quantity\n${rows}`)
    await runProductImport(
      {
        client: new BazaarClient(requester),
        requester,
        dataDirectory,
        status: { url: 'http://127.0.0.1', processes: [] },
      },
      path,
      flags,
    )
    return writes
  }

  const priceChange = 'PUT /products [{"name":"Mug","price":6}]'
  await t.rejects(importRows('Mug,6,3', {}), /rerun with --yes/)
  t.strictSame(await importRows('Mug,6,3', { yes: true, 'dry-run': true }), [])
  t.strictSame(await importRows('Mug,6,3', { yes: true }), [priceChange])
  t.strictSame(await importRows('Mug,5,3', { yes: true, counted: true }), [
    'POST /products/Mug/stock {"counted":3,"seen":1}',
  ])
  t.strictSame(await importRows('Mug,5,3', { yes: true, replace: true }), ['DELETE /products/Hat'])
  await t.rejects(importRows('Mug,6,3\nHat,x,1', { yes: true, replace: true }), /--replace would deactivate/)

  t.strictSame([await importRows('Mug,6,3\nHat,x,1', { yes: true }), process.exitCode], [[priceChange], 1])
  process.exitCode = 0
})
