import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import t from 'tap'
import { createSelfSignedCertificate, opensslSkipReason } from '../../../../test/support/certificate.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { BazaarClient, BazaarError } from '../../src/public.ts'

t.test('a rejection after a certificate error is final', { skip: opensslSkipReason }, async t => {
  const { cert, key } = createSelfSignedCertificate(createTempDirectory(), 'shop.test')
  const server = createServer({ cert: readFileSync(cert), key: readFileSync(key) })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())

  const soldOut = new BazaarError('OUT_OF_STOCK', 'sold out')
  const attempts = [fetch, async () => Response.json(soldOut.toBody(), { status: soldOut.code })]
  const shop = new BazaarClient(`https://127.0.0.1:${server.address().port}`, {
    fetch: (input, init) => attempts.shift()(input, init),
    timeoutMs: 60_000,
  })
  t.teardown(() => shop.close())

  const error = await shop.placeOrder({ name: 'Tux', quantity: 1 }).catch(error => error)
  t.strictSame([error.name, error.reason, error.isOutcomeUnknown], ['BazaarError', 'OUT_OF_STOCK', false])
})
