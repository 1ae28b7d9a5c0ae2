import dns from 'node:dns'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo, LookupFunction, Server } from 'node:net'
import t, { type Test } from 'tap'
import { BazaarClient, BazaarError } from '../src/public.ts'

const order = { name: 'Tux', quantity: 1 }
const soldOut = new BazaarError('OUT_OF_STOCK', 'sold out')

function createFailure(code: string, syscall?: string): Error {
  return Object.assign(new Error(code), { code, syscall })
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return (server.address() as AddressInfo).port
}

async function findClosedPort(): Promise<number> {
  const server = createServer()
  const port = await listen(server)
  await once(server.close(), 'close')
  return port
}

/** Places an order whose first attempt uses `firstFetch`, and whose second is rejected. Returns the error. */
function orderAfter(t: Test, url: string, firstFetch: typeof fetch) {
  const attempts = [firstFetch, async () => Response.json(soldOut.toBody(), { status: soldOut.code })]
  const shop = new BazaarClient(url, {
    fetch: (input, init) => (attempts.shift() as typeof fetch)(input, init),
    timeoutMs: 60_000,
  })
  t.teardown(() => shop.close())
  return shop.placeOrder(order).catch(error => error)
}

t.test('a rejection after a refused connection is final', async t => {
  const error = await orderAfter(t, `http://127.0.0.1:${await findClosedPort()}`, fetch)
  t.strictSame([error.name, error.reason, error.isOutcomeUnknown], ['BazaarError', 'OUT_OF_STOCK', false])
})

t.test('a certificate that stays untrusted ends the call early, with its reason', async t => {
  let attempts = 0
  const failing = async () => {
    if (++attempts > 5) return Response.json(soldOut.toBody(), { status: soldOut.code })
    throw new TypeError('fetch failed', { cause: createFailure(attempts === 1 ? 'ECONNREFUSED' : 'CERT_HAS_EXPIRED') })
  }
  const shop = new BazaarClient('https://127.0.0.1', { fetch: failing, timeoutMs: 60_000 })
  t.teardown(() => shop.close())

  const error = await shop.placeOrder(order).catch(error => error)
  t.strictSame([attempts, error.isOutcomeUnknown], [4, false], 'the refused attempt is not one of the three')
  t.match(error.message, 'CERT_HAS_EXPIRED')
})

t.test('the outcome is known only if the failure came before sending', async t => {
  const timedOut = createFailure('ETIMEDOUT', 'connect')
  const beforeSending = [
    timedOut,
    createFailure('EHOSTUNREACH', 'connect'),
    createFailure('EAI_FAIL', 'getaddrinfo'),
    createFailure('CERT_HAS_EXPIRED'),
    createFailure('ERR_TLS_CERT_ALTNAME_INVALID'),
    createFailure('UNABLE_TO_VERIFY_LEAF_SIGNATURE'),
    new AggregateError([timedOut, createFailure('ENETUNREACH', 'connect')]),
  ]
  const maybeAfterSending = [
    createFailure('ETIMEDOUT', 'read'),
    createFailure('EHOSTUNREACH', 'write'),
    createFailure('ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED'),
    new AggregateError([timedOut, createFailure('ECONNRESET', 'read')]),
    new AggregateError([]),
  ]

  for (const cause of [...beforeSending, ...maybeAfterSending]) {
    const error = await orderAfter(t, 'http://127.0.0.1', () =>
      Promise.reject(new TypeError('fetch failed', { cause })),
    )
    t.equal(error.isOutcomeUnknown, maybeAfterSending.includes(cause), String(cause))
  }
})

t.test('for a host with several addresses, the message has the reason for each', async t => {
  const addresses = [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ]
  const lookup: LookupFunction = (_host, _options, done) => process.nextTick(done, null, addresses)
  t.capture(dns, 'lookup', lookup as typeof dns.lookup)

  const port = await findClosedPort()
  const shop = new BazaarClient(`http://shop.test:${port}`)
  t.teardown(() => shop.close())

  // A download isn't retried. The code for the second address depends on whether the computer has IPv6.
  const error = await shop.downloadBackup().catch(error => error)
  t.match(error.message, new RegExp(`connect ECONNREFUSED 127.0.0.1:${port}; connect E[A-Z]+ ::1:${port}`))
})
