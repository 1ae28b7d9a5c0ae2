import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { FrontendClient } from '@bazaar/client'
import { startCluster } from '@bazaar/cluster'
import t from 'tap'
import { HttpConnection } from '../../packages/lab/src/workload/http-connection.ts'
import { createSelfSignedCertificate, opensslSkipReason } from '../support/certificate.ts'
import { TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

t.test(
  'with TLS a shop opens, sells, and refuses nobody while its front-end dies',
  { skip: opensslSkipReason },
  async t => {
    const folder = mkdtempSync(join(tmpdir(), 'bazaar-tls-'))
    t.teardown(() => rmSync(folder, { recursive: true }))

    // Whoever starts a shop asks more often than this before it is open, and is the owner.
    const { cert: tlsCert, key: tlsKey } = createSelfSignedCertificate(folder, 'shop.example')
    const cluster = await startCluster({ data: join(folder, 'data'), tlsCert, tlsKey, rateLimit: 1 })
    t.teardown(() => cluster.stop())
    t.match(cluster.url, /^https:/)

    const shop = new FrontendClient(cluster.url)
    t.teardown(() => shop.close())
    t.match(await shop.order({ name: 'Tux', quantity: 1 }), { number: 1 })
    await t.rejects(shop.order({ name: 'Tux', quantity: 1 }), { reason: 'TOO_MANY_REQUESTS' })

    const { port } = new URL(cluster.url)
    const headers = { authorization: `Bearer ${cluster.adminToken}`, connection: 'close' }

    const lookUp = async (host: string): Promise<number | undefined> => {
      const asked = get({ host, port, path: '/products/Tux', headers, rejectUnauthorized: false, agent: false })
      const [answer] = (await once(asked, 'response')) as [IncomingMessage]
      answer.resume()
      return answer.statusCode
    }

    for (const host of ['127.0.0.1', 'localhost', '::1']) {
      await cluster.kill('frontend-1')
      const answers = await Promise.all(Array.from({ length: 50 }, () => lookUp(host)))
      t.strictSame([...new Set(answers)], [200], host)
    }

    const connection = new HttpConnection(cluster.url)
    t.teardown(() => connection.close())
    const request = { method: 'GET', path: '/orders/1', token: cluster.adminToken } as const
    const benchmarked = await waitFor('an answer to the benchmark’s client', () => {
      return connection.send(request).then<number | false>(
        ({ status }) => status,
        () => false,
      )
    })
    t.equal(benchmarked, 200)
  },
)

t.test(
  'half a renewal is told in log, metric and status, and no restart closes the shop',
  { skip: opensslSkipReason },
  async t => {
    const shop = new TestShop(t)
    const [live, next] = [
      createSelfSignedCertificate(shop.directory, 'old.example', 2),
      createSelfSignedCertificate(shop.directory, 'new.example', 90),
    ]
    const [oldEnd, newEnd] = [live, next].map(
      ({ cert }) => Date.parse(new X509Certificate(readFileSync(cert)).validTo) / 1000,
    )
    await shop.up('--replicas', '1', '--tls-cert', live.cert, '--tls-key', live.key)

    const client = new FrontendClient(shop.url)
    t.teardown(() => client.close())

    const told = async () => {
      const options = {
        headers: { authorization: `Bearer ${shop.adminToken}` },
        rejectUnauthorized: false,
        agent: false,
      }
      const [answer] = (await once(get(`${shop.url}/metrics`, options), 'response')) as [IncomingMessage]
      const metrics = (await answer.toArray()).join('')
      const value = (name: string) =>
        Number(new RegExp(`^bazaar_certificate_${name}\\S* (\\S+)$`, 'm').exec(metrics)?.[1])

      return { end: value('end'), unusable: value('unusable') }
    }

    copyFileSync(next.cert, live.cert)
    await waitFor('a warning', () => shop.readLog('frontend-1').includes('is not the key of'))
    t.strictSame(await told(), { end: oldEnd, unusable: 1 })
    t.match(
      shop.readLog('frontend-1'),
      /cannot start again; it still serves the old certificate for CN=old.example, which ends/,
    )
    t.match(await shop.runOrThrow('status'), /^frontend-1: \S+ is not the key of /m)
    t.match(await shop.run('restart', 'frontend-1'), {
      status: 1,
      stderr: /frontend-1 was not restarted: \S+ is not the key/,
    })
    t.match(await client.order({ name: 'Tux', quantity: 1 }), { number: 1 })

    copyFileSync(next.key, live.key)
    await waitFor('the new one', () =>
      shop.readLog('frontend-1').includes('now serves the certificate for CN=new.example'),
    )
    t.strictSame(await told(), { end: newEnd, unusable: 0 })
    t.match(await shop.run('restart', 'frontend-1'), { status: 0 })
  },
)
