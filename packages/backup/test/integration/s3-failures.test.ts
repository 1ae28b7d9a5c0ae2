import callbackDns from 'node:dns'
import dns from 'node:dns/promises'
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { syncBuiltinESMExports } from 'node:module'
import type { AddressInfo, LookupFunction } from 'node:net'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import t, { type Test } from 'tap'
import type { BackupDestination, DestinationOptions } from '../../src/destinations/destination.ts'
import { parseS3Settings } from '../../src/destinations/destination-settings.ts'
import { checkDestination, openDestination } from '../../src/destinations/open-destination.ts'

// A mock plays the faults that a real server doesn't have on demand.

type Handler = (request: IncomingMessage, response: ServerResponse, body: Buffer) => void

async function startMock(t: Test, handle: Handler) {
  const mock = { requests: [] as string[], connectionCount: 0, endpoint: '', open }
  const server = createServer(async (request, response) => {
    const body = await buffer(request).catch(() => Buffer.alloc(0))
    mock.requests.push(`${request.method} ${request.url?.replace(/[?&]x-id=\w+/, '')}`)
    handle(request, response, body)
  })
  server.on('connection', () => mock.connectionCount++)
  t.teardown(() => void server.close().closeAllConnections())

  await once(server.listen(0, '127.0.0.1'), 'listening')
  mock.endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`

  function open(options: DestinationOptions = {}, endpoint: string = mock.endpoint) {
    const settings = { endpoint, bucket: 'shop', accessKeyId: 'id', secretAccessKey: 'secret' }
    return openDestination(parseS3Settings(settings), options)
  }

  return mock
}

function sendError(response: ServerResponse, status: number, code: string, more = '<Message>no</Message>'): void {
  response.writeHead(status).end(`<Error><Code>${code}</Code>${more}</Error>`)
}

const emptyListing = '<ListBucketResult></ListBucketResult>'

t.test("a server's errors are explained", async t => {
  const wrongRegion = "<Message>the region 'us-east-1' is wrong</Message><Region>eu-west-1</Region>"
  const cases: [status: number, code: string, more: string | undefined, problem: string, message: RegExp][] = [
    [400, 'AuthorizationHeaderMalformed', wrongRegion, 'wrong-region', /set the region to eu-west-1$/],
    [301, 'PermanentRedirect', undefined, 'wrong-region', /is in another region/],
    [403, 'RequestTimeTooSkewed', undefined, 'wrong-clock', /this server's clock is wrong/],
    [403, 'AccessDenied', undefined, 'no-permission', /no permission to list the bucket shop/],
    [403, 'AccessDenied', '<Message>Storage cap exceeded.</Message>', 'full', /has reached its limit/],
    [507, 'XMinioStorageFull', undefined, 'full', /free some space/],
    [400, 'ExpiredToken', undefined, 'wrong-key', /has expired/],
    [503, 'ServiceUnavailable', undefined, 'unreachable', /is unavailable \(status 503\)/],
    [400, 'Odd', `<Message>a\n${'b'.repeat(999)}</Message>`, 'other', /rejected the request \(Odd: a b{193}\)/],
  ]

  for (const [status, code, more, problem, message] of cases) {
    const mock = await startMock(t, (_request, response) => sendError(response, status, code, more))
    await t.rejects((await mock.open()).list(), { problem, message }, code)
  }
})

t.test("a wrong clock is corrected with the server's time", async t => {
  const mock = await startMock(t, (request, response) => {
    response.setHeader('date', 'Sat, 01 Jan 2000 12:00:00 GMT')
    if (String(request.headers['x-amz-date']).startsWith('20000101')) response.end(emptyListing)
    else sendError(response, 403, 'RequestTimeTooSkewed')
  })

  t.strictSame(await (await mock.open()).list(), [])
})

t.test("the check finds a key that can't delete, and sends only checksums that all providers know", async t => {
  let stored = { name: '', body: Buffer.alloc(0) as Buffer, headers: [] as string[] }
  const mock = await startMock(t, ({ method, url = '', headers }, response, body) => {
    if (method === 'PUT') stored = { name: /[\w-]+\.txt/.exec(url)?.[0] ?? '', body, headers: Object.keys(headers) }

    if (method === 'DELETE') sendError(response, 403, 'AccessDenied')
    else if (!url.includes('list-type')) response.end(method === 'GET' ? stored.body : '')
    else response.end(`<ListBucketResult><Contents><Key>${stored.name}</Key></Contents></ListBucketResult>`)
  })

  await t.rejects(checkDestination(await mock.open()), { message: /no permission to delete from the bucket shop/ })
  t.strictSame(
    stored.headers.filter(name => /checksum|md5|trailer|encoding|expect/.test(name)),
    ['content-md5'],
  )
})

t.test('a website is not mistaken for a bucket', async t => {
  for (const status of [200, 404]) {
    const mock = await startMock(t, (_request, response) => response.writeHead(status).end('<!doctype html><p>Hello'))
    await t.rejects(checkDestination(await mock.open()), { message: /the endpoint is your provider's S3 endpoint/ })
  }
})

t.test('a failed upload stops reading and is aborted', async t => {
  const mock = await startMock(t, ({ method, url = '' }, response) => {
    if (method === 'POST') response.end('<Result><UploadId>up</UploadId></Result>')
    else if (url.includes('partNumber=2')) sendError(response, 403, 'QuotaExceeded')
    else response.end()
  })

  let mebibytesRead = 0
  async function* readForever(): AsyncIterable<Buffer> {
    for (;;) {
      mebibytesRead++
      yield Buffer.alloc(2 ** 20)
    }
  }

  await t.rejects((await mock.open()).put('file', readForever()), { problem: 'full' })
  t.equal(mock.requests.at(-1), 'DELETE /shop/file?uploadId=up')
  t.equal(mebibytesRead, 17, 'it reads no further than the part that is being sent')
})

t.test("a shop aborts its own killed uploads, and doesn't need permission to", async t => {
  const uploads = ['mine-1', 'theirs-1'].map(key => `<Upload><Key>${key}</Key><UploadId>up</UploadId></Upload>`)
  const mock = await startMock(t, (_request, response) => response.end(`<Result>${uploads.join('')}</Result>`))
  await (await mock.open()).discardIncomplete('mine-')
  t.strictSame(mock.requests.slice(1), ['DELETE /shop/mine-1?uploadId=up'])

  const denying = await startMock(t, (_request, response) => sendError(response, 403, 'AccessDenied'))
  await t.resolves((await denying.open()).discardIncomplete('mine-'))
})

t.test('no request waits or grows forever', async t => {
  const timedOut = { problem: 'unreachable', message: /didn't respond in time/ }
  const options = { idleTimeoutMs: 100 }

  const silent = await startMock(t, () => {})
  await t.rejects((await silent.open(options)).put('file', Readable.from([Buffer.alloc(1)])), timedOut)

  const stalling = await startMock(t, (_request, response) => response.write('<'))
  await t.rejects(buffer((await stalling.open(options)).get('file')), timedOut)
  await t.rejects((await stalling.open(options)).list(), timedOut)

  const flooding = await startMock(t, (_request, response) => response.write(Buffer.alloc(5 * 2 ** 20)))
  await t.rejects((await flooding.open()).list(), { message: /didn't respond like an S3 server/ })

  const endlessPage = '<Result><IsTruncated>true</IsTruncated></Result>'
  const paging = await startMock(t, (_request, response) => response.end(endlessPage))
  await t.rejects((await paging.open()).list(), { message: /has too many files/ })
})

t.test('a download that is cut off five times fails', async t => {
  const mock = await startMock(t, (_request, response) => {
    response.writeHead(200, { 'content-length': 100 }).write('half', () => response.destroy())
  })

  await t.rejects(buffer((await mock.open()).get('file')), { message: /closed the connection/ })
  t.equal(mock.requests.length, 5)
})

t.test('a download that is cut off often, but gets further each time, goes on', async t => {
  const mebibyte = 2 ** 20
  const mock = await startMock(t, ({ headers: { range = 'bytes=0-' } }, response) => {
    const remaining = 12 * mebibyte - Number(/\d+/.exec(range)[0])
    response.writeHead(206, { 'content-length': remaining, 'content-range': range })
    response.write(Buffer.alloc(Math.min(remaining, 2 * mebibyte)), () => response.socket.end())
  })

  t.equal((await buffer((await mock.open()).get('file'))).length, 12 * mebibyte)
})

for (const knowsRanges of [true, false]) {
  t.test(
    `a download that is cut off goes on, from a server that ${knowsRanges ? 'knows' : 'ignores'} ranges`,
    async t => {
      const file = 'abcdefghijkl'
      const ranges: string[] = []
      const mock = await startMock(t, ({ headers: { range = 'bytes=0-' } }, response) => {
        const start = knowsRanges ? Number(/\d+/.exec(range)[0]) : 0
        const end = 4 * ranges.push(range)
        const headers = { 'content-length': 12 - start, ...(start > 0 && { 'content-range': `bytes ${start}-11/12` }) }

        // Ending only the socket lets the client read what was sent.
        response.writeHead(start > 0 ? 206 : 200, headers).write(file.slice(start, end), () => response.socket.end())
      })

      t.equal(String(await buffer((await mock.open()).get('file'))), file)
      t.equal(ranges.length, 3)
    },
  )
}

t.test('a redirect is not followed', async t => {
  const target = await startMock(t, (_request, response) => response.end(emptyListing))
  const mock = await startMock(t, (_request, response) => response.writeHead(307, { location: target.endpoint }).end())

  await t.rejects((await mock.open()).list(), { message: /redirects to another address/ })
  t.equal(target.connectionCount, 0)
})

t.test("the bucket's region is remembered after a redirect", async t => {
  const regions: (string | undefined)[] = []
  const mock = await startMock(t, ({ headers, method }, response) => {
    regions.push(headers.authorization?.split('/')[2])
    if (regions.at(-1) === 'eu-central-1') return response.end(method === 'GET' ? emptyListing : '')
    sendError(response.setHeader('x-amz-bucket-region', 'eu-central-1'), 301, 'PermanentRedirect')
  })

  const bucket = await mock.open()
  await bucket.list()
  await bucket.put('file', Readable.from([Buffer.alloc(1)]))
  t.strictSame(regions, ['us-east-1', 'eu-central-1', 'eu-central-1'])

  const endless = await startMock(t, (_request, response) =>
    sendError(response.setHeader('x-amz-bucket-region', 'eu-west-1'), 301, 'PermanentRedirect'),
  )
  await t.rejects((await endless.open()).list(), { problem: 'wrong-region' })
  t.equal(endless.requests.length, 2)
})

/** Makes every host name lead to this computer, without asking a DNS server. Returns the mock's endpoint by name. */
function giveHostName(t: Test, { endpoint }: { endpoint: string }): string {
  const lookup: LookupFunction = (_host, _options, callback) => callback(null, [{ address: '127.0.0.1', family: 4 }])
  t.capture(callbackDns, 'lookup', lookup)
  return endpoint.replace('127.0.0.1', 'storage.test')
}

t.test('a provider that rejects path-style URLs gets the bucket in the host name', async t => {
  const rejections: [status: number, code: string][] = [
    [403, 'SecondLevelDomainForbidden'],
    [403, 'PathStyleDomainForbidden'],
    [403, 'VirtualHostDomainRequired'],
    [403, 'InvalidPathAccess'],
    [400, 'PathStyleRequestNotAllowed'],
  ]
  const twoParts = Buffer.alloc(9 * 2 ** 20)
  const operations: [run: (bucket: BackupDestination) => Promise<unknown>, requests: string[]][] = [
    [bucket => bucket.put('file', Readable.from([Buffer.from('text')])), ['PUT /file 4']],
    [
      bucket => bucket.put('file', Readable.from([twoParts])),
      ['POST /file', `PUT /file ${8 * 2 ** 20}`, `PUT /file ${2 ** 20}`, 'POST /file'],
    ],
    [bucket => bucket.list(), ['GET /']],
    [bucket => buffer(bucket.get('file')), ['GET /file']],
    [bucket => bucket.delete('file'), ['DELETE /file']],
  ]

  for (const [status, code] of rejections) {
    await t.test(code, async t => {
      const requests: string[] = []
      const mock = await startMock(t, ({ method, url = '', headers }, response, body) => {
        if (!headers.host?.startsWith('shop.storage.test:')) {
          requests.push('rejected')
          return sendError(response, status, code)
        }

        const request = `${method} ${url.split('?')[0]}`
        requests.push(method === 'PUT' ? `${request} ${body.length}` : request)
        response.end('<Result><UploadId>up</UploadId></Result>')
      })
      const endpoint = giveHostName(t, mock)

      for (const [run, expected] of operations) {
        await run(await mock.open({}, endpoint))
        t.strictSame(requests.splice(0), ['rejected', ...expected])
      }
    })
  }
})

t.test('no other error moves the bucket to the host name, and a second rejection is final', async t => {
  const denying = await startMock(t, (_request, response) => sendError(response, 403, 'AccessDenied'))
  const bucket = await denying.open({}, giveHostName(t, denying))
  await t.rejects(bucket.delete('a'), { problem: 'no-permission' })
  await t.rejects(bucket.delete('b'), { problem: 'no-permission' })
  t.strictSame(denying.requests, ['DELETE /shop/a', 'DELETE /shop/b'])

  // An IP address has no place for the bucket.
  const rejecting = await startMock(t, (_request, response) => sendError(response, 403, 'PathStyleDomainForbidden'))
  await t.rejects((await rejecting.open()).delete('a'), { message: /rejected the request \(PathStyleDomainForbidden/ })
  t.strictSame(rejecting.requests, ['DELETE /shop/a', 'DELETE /shop/a'])
})

t.test("a web session can't reach the private network", async t => {
  const mock = await startMock(t, (_request, response) => response.end(emptyListing))
  const byName = mock.endpoint.replace('http://127.0.0.1', 'https://localhost')
  const rejection = { problem: 'private-address', message: /is on this server's private network/ }

  await t.rejects(mock.open({ isPublicOnly: true }), rejection)
  await t.rejects(mock.open({ isPublicOnly: true }, byName), rejection)

  // The name has no private address while the destination is opened, and gets one later.
  const { lookup } = dns
  Object.assign(dns, { lookup: async () => [] })
  syncBuiltinESMExports()
  await t.rejects(mock.open({ isPublicOnly: true }, byName.replace('https', 'http')), { message: /use https:/ })
  const destination = await mock.open({ isPublicOnly: true }, byName)
  Object.assign(dns, { lookup })
  syncBuiltinESMExports()

  await t.rejects(destination.list(), rejection)
  t.equal(mock.connectionCount, 0)
})

t.test("a daily cap isn't mistaken for a full bucket", async t => {
  const openCapped = async (reply: string) => {
    const mock = await startMock(t, (_request, response) =>
      sendError(response, 403, 'AccessDenied', `<Message>${reply}</Message>`),
    )
    return mock.open()
  }
  const capped = { problem: 'other', message: /daily limit of downloads or requests; raise the limit/ }

  await t.rejects(buffer((await openCapped('Cap exceeded.')).get('file')), capped)
  await t.rejects((await openCapped('Transaction cap exceeded.')).list(), capped)
})

t.test('if the response to completing an upload is lost, the retry may find the upload gone', async t => {
  async function upload(retryCode: string): Promise<void> {
    let attempts = 0
    const mock = await startMock(t, ({ method, url = '' }, response) => {
      if (method !== 'POST') response.end()
      else if (!url.includes('uploadId')) response.end('<Result><UploadId>up</UploadId></Result>')
      else if (++attempts === 1) response.destroy()
      else sendError(response, 404, retryCode)
    })
    await (await mock.open()).put('file', Readable.from([Buffer.alloc(9 * 2 ** 20)]))
  }

  await t.resolves(upload('NoSuchUpload'))
  await t.rejects(upload('NoSuchBucket'), { problem: 'missing-bucket' })
})
