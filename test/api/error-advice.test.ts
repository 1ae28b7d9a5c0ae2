/** Provokes real failures on loopback, and checks the advice that the admin derives from the server's errors. */
import '../../packages/web/test/fixtures/browser-globals.ts'
import dns from 'node:dns'
import { once } from 'node:events'
import { createServer as createHttpServer } from 'node:http'
import { createRequire } from 'node:module'
import { type AddressInfo, createServer, type Server } from 'node:net'
import t, { type Test } from 'tap'
import {
  createSmtpTransport,
  verifyMailAccount,
} from '../../apps/frontend/src/features/online-store/email/delivery/smtp.ts'
import {
  findMailErrorCause,
  quoteSmtpError,
} from '../../apps/frontend/src/features/online-store/email/delivery/smtp-errors.ts'
import { parseS3Settings } from '../../packages/backup/src/destinations/destination-settings.ts'
import { openDestination } from '../../packages/backup/src/destinations/open-destination.ts'
import { describeBackupProblem } from '../../packages/backup/src/worker/problems.ts'
import { downloadImage } from '../../packages/client/src/outbound/image-download.ts'
import { adminImportTarget } from '../../packages/web/src/admin/import/import-target.ts'
import { findBucketErrors } from '../../packages/web/src/admin/settings/backups/backup-problems.ts'
import { explainMailError, explainQueueProblem } from '../../packages/web/src/admin/settings/email/mail-errors.ts'
import { mockApi } from '../../packages/web/test/fixtures/api.ts'
import { assertShape } from '../support/assert-shape.ts'
import { startMockSmtpServer } from '../support/mocks/smtp-server.ts'

const { createTransport } = createRequire(new URL('../../apps/frontend/', import.meta.url))('nodemailer')

const createDnsError = () => Object.assign(new Error('not found'), { code: 'ENOTFOUND' })

// No query leaves this process. One name leads to loopback, and no other exists.
const { lookup } = dns
const resolveNothing = (_host, callback) => callback(null, [])
Object.assign(dns.Resolver.prototype, { resolve4: resolveNothing, resolve6: resolveNothing })
Object.assign(dns, {
  lookup: (host, options, callback) =>
    ['ssl.example.com', '127.0.0.1'].includes(host)
      ? lookup('127.0.0.1', options, callback)
      : callback(createDnsError()),
})

async function listen(t: Test, server: Server): Promise<number> {
  server.on('connection', socket => t.teardown(() => void socket.destroy()))
  t.teardown(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

t.test("an email account's problem is explained at the field that causes it", async t => {
  const server = await startMockSmtpServer()
  t.teardown(() => server.stop())
  const explain = (host: string) =>
    verifyMailAccount({ ...server.account, host, user: 'band', password: 'wrong' }).catch(error =>
      explainMailError(error.details.cause, error.message, host),
    )

  server.password = 'right'
  assertShape(t, await explain('127.0.0.1'), ['password', /didn’t accept the user name/])
  assertShape(t, await explain('typo.example.com'), ['host', /^There’s no mail server named typo/])
  assertShape(t, await explain('ssl.example.com'), ['port', /secure connection/], 'the handshake fails')

  Object.assign(server.refusals, { STARTTLS: '502 not implemented' })
  assertShape(t, await explain('ssl.example.com'), ['port', /secure connection/], 'STARTTLS is rejected')

  Object.assign(server.refusals, { EHLO: '550 Unknown domain', HELO: '550 Unknown domain' })
  for (const host of ['127.0.0.1', 'ssl.example.com']) {
    assertShape(t, await explain(host), ['from', /reported a problem: .*550 Unknown domain$/], 'the shop is refused')
  }

  server.stop()
  assertShape(t, await explain('ssl.example.com'), ['host', /^Can’t reach ssl/], "the server's name doesn't matter")
})

t.test('a refused login shows the reply, and blames the password only if the reply does', async t => {
  const server = await startMockSmtpServer()
  t.teardown(() => server.stop())
  const explain = (reply: string) => {
    server.refusals = { AUTH: reply }
    return verifyMailAccount({ ...server.account, user: 'band', password: 'secret' }).catch(error =>
      explainMailError(error.details.cause, error.message, 'mail'),
    )
  }

  for (const reply of [
    '535 5.7.8 Username and Password not accepted',
    '535 Authentication failed',
    '534 5.7.9 Application-specific password required',
  ]) {
    const advice = `mail didn’t accept the user name or password. The mail server replied: ${reply}`
    t.strictSame(await explain(reply), ['password', advice])
  }

  for (const reply of [
    '525 5.7.1 Unauthorized IP address',
    '454 4.7.0 Too many login attempts, please try again later',
    '454 4.7.0 Cannot check the password right now',
    '534 5.7.14 Please log in via your web browser',
    '535 5.7.139 Authentication unsuccessful, basic authentication is disabled',
  ]) {
    t.strictSame(await explain(reply), ['from', `The mail server reported a problem: Invalid login: ${reply}`])
  }

  t.equal(
    explainQueueProblem('login-failed', 'The mail server refused the login (SMTP 525).', 'mail'),
    'mail refused the login. Send a test email to see why.',
  )
})

t.test('a server that hangs up is a TLS problem only during the handshake', async t => {
  const findCause = async (server: Server, secure: boolean) =>
    createTransport({ host: '127.0.0.1', port: await listen(t, server), secure })
      .verify()
      .catch(findMailErrorCause)

  const closing = createServer(socket => socket.once('data', () => socket.end()))
  t.equal(await findCause(closing, true), 'tls-failed')

  const resetting = createServer(socket => socket.once('data', () => socket.resetAndDestroy()).write('220 ready\r\n'))
  t.equal(await findCause(resetting, false), 'unreachable')
})

t.test('a rejected email gets advice, or else the reply is quoted', async t => {
  const server = await startMockSmtpServer()
  const transport = createSmtpTransport(server.account)
  t.teardown(() => server.stop())
  t.teardown(() => transport.close())

  for (const [refusals, advice] of [
    [
      { MAIL: '550 5.4.5 Daily limit exceeded' },
      /^This account has reached.* replied: 550 5.4.5 Daily limit exceeded$/,
    ],
    [{ MAIL: '553 Not your address' }, /^mail doesn’t let this account/],
    [{ RCPT: '550 5.1.1 No such user' }, /^mail rejected your contact email/],
    [{ message: '554 Spam about a password' }, /reported a problem: .*554 Spam about a password$/],
  ] as const) {
    server.refusals = refusals
    const error = await transport.sendMail({ from: 'a@example.org', to: 'b@example.org' }).catch(error => error)
    assertShape(t, explainMailError(findMailErrorCause(error), error.message, 'mail'), ['from', advice])
  }
})

t.test('only a connection that times out names the ports that hosts block', async t => {
  const port = await listen(t, createServer())
  const fail = (options: object) =>
    createTransport({ host: '127.0.0.1', port, ...options })
      .verify()
      .catch(error => error)

  // With TLS, a silent server keeps the connection from being established, as a blocked port does.
  const blocked = await fail({ secure: true, connectionTimeout: 50 })
  t.match(quoteSmtpError(blocked), /^Connection timeout\. .* block ports 25, 465 or 587/)
  assertShape(t, explainMailError(findMailErrorCause(blocked), '', 'mail'), [
    'port',
    /^The connection to mail timed out/,
  ])

  t.equal(quoteSmtpError(await fail({ greetingTimeout: 50 })), 'Greeting never received')
})

t.test("a bucket's problem is explained at the field that causes it", async t => {
  // The bucket's name chooses the error.
  const server = createHttpServer(({ url }, response) => {
    const code = url.split(/[/?]/)[1]
    response.writeHead(403).end(code === 'website' ? 'Hello' : `<Error><Code>${code}</Code></Error>`)
  })
  const endpoint = `http://127.0.0.1:${await listen(t, server)}`
  const list = async (change: object) => {
    const config = parseS3Settings({ endpoint, bucket: 'shop', accessKeyId: 'id', secretAccessKey: 'key', ...change })
    return (await openDestination({ ...config, endpoint })).list()
  }

  for (const [change, field, advice] of [
    [{ bucket: 'my shop' }, 'bucket', /^Enter the bucket’s name/],
    [{ endpoint: 'ftp://127.0.0.1' }, 'endpoint', /^Copy the S3 endpoint/],
    [{ endpoint: 'other.s3.amazonaws.com' }, 'endpoint', /another bucket/],
    [{ region: 'the north' }, 'region', /^Enter the code/],
    [{ prefix: '..' }, 'prefix', /^Enter a folder name/],
    [{ accessKeyId: 'a b' }, 'accessKeyId', /^Copy this again/],
    [{ secretAccessKey: ' ' }, 'secretAccessKey', /^Copy this again/],
    [{ bucket: 'InvalidAccessKeyId' }, 'accessKeyId', /didn’t accept the access key/],
    [{ bucket: 'SignatureDoesNotMatch' }, 'secretAccessKey', /didn’t accept the access key/],
    [{ bucket: 'AccessDenied' }, 'accessKeyId', /missing permissions/],
    [{ bucket: 'NoSuchBucket' }, 'bucket', /no bucket with this name/],
    [{ bucket: 'QuotaExceeded' }, 'bucket', /storage is full/],
    [{ bucket: 'InvalidRegion' }, 'region', /^Enter the code/],
    [{ bucket: 'website' }, 'endpoint', /^Copy the S3 endpoint/],
  ] as const) {
    const error = await list(change).catch(error => error)
    const { cause } = describeBackupProblem(error, { isDirectory: false })
    assertShape(t, findBucketErrors({ cause, ...error.details }), { [field]: advice }, JSON.stringify(change))
  }

  assertShape(t, findBucketErrors({ cause: 'unreachable' }), { endpoint: /^Can’t reach your provider/ })
  assertShape(t, findBucketErrors({ cause: 'private-address' }), { endpoint: /public internet/ })
})

t.test("a common reason why an image wasn't downloaded is reworded, and any other is passed on", async t => {
  const server = createHttpServer(({ url }, response) => {
    if (url === '/cut') response.destroy()
    else response.writeHead(Number(url.slice(1)), { 'content-length': 99_000_000, location: url }).end()
  })
  const origin = `http://127.0.0.1:${await listen(t, server)}`

  for (const [path, problem, options] of [
    ['/404', 'There’s no image at this URL.'],
    ['/403', /^The website doesn’t allow/],
    ['/200', /^The image is too large/],
    ['/500', /^The website didn’t respond/],
    ['/cut', /^The website didn’t respond/],
    ['/302', 'the URL redirects more than 5 times'],
    ['/200', /^The URL points to a private network/, {}],
    ['/200', /^The website wasn’t found/, { resolveHost: () => Promise.reject(createDnsError()) }],
  ] as const) {
    const error = await downloadImage(origin + path, options ?? { allowPrivateUrls: true }).catch(error => error)
    mockApi(Response.json(error.toBody(), { status: error.code }))
    assertShape(t, await adminImportTarget.storeImage(origin + path), { problem })
  }
})

t.test("a missing or unknown cause leaves the server's message", async t => {
  for (const cause of [undefined, 'new']) {
    t.strictSame(explainMailError(cause, 'no TLS', 'mail'), ['from', 'The mail server reported a problem: no TLS'])
  }
  for (const details of [{}, { cause: 'damaged' }, { cause: 'new', field: 'bucket' }, { field: 'new' }]) {
    t.equal(findBucketErrors(details), null)
  }
})
