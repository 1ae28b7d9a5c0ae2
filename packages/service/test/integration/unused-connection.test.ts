import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect as connectSecurely } from 'node:tls'
import { readKeyPair } from '@bazaar/data-directory'
import { buildService } from '@bazaar/service'
import t from 'tap'
import { createSelfSignedCertificate, opensslSkipReason } from '../../../../test/support/certificate.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'

for (const protocol of ['HTTP', 'HTTPS']) {
  const isSecure = protocol === 'HTTPS'
  const skip = isSecure && opensslSkipReason

  t.test(`an ${protocol} connection that sends nothing is closed without a response`, { skip }, async t => {
    const keyPair = isSecure ? readKeyPair(createSelfSignedCertificate(createTempDirectory(), 'shop.example')) : null
    const app = buildService({ name: 'shop', keyPair, requestTimeoutMs: 2000 })
    t.teardown(() => app.close())
    await app.listen({ host: '127.0.0.1', port: 0 })

    const address = { host: '127.0.0.1', port: (app.server.address() as AddressInfo).port }
    const sendAndRead = async (request: string): Promise<string> => {
      const socket = isSecure ? connectSecurely({ ...address, rejectUnauthorized: false }) : connect(address)
      await once(socket, isSecure ? 'secureConnect' : 'connect')
      socket.write(request)
      return text(socket)
    }

    const [afterNothing, afterOneByte] = await Promise.all([sendAndRead(''), sendAndRead('G')])
    t.equal(afterNothing, '')
    t.match(afterOneByte, /^HTTP\/1\.1 400 .*ERR_HTTP_REQUEST_TIMEOUT/s)
  })
}
