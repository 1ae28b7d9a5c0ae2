import { mkdirSync, truncateSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { type ProcessStatus, replicaLogPath } from '@bazaar/cluster'
import t from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { buildSignInLink, type ShopLocation } from '../src/sign-in/link-text.ts'
import { describeWait } from '../src/startup/progress.ts'

const url = 'http://127.0.0.1:8080'
const networkUrl = 'http://192.168.1.5:8080'
const publicUrl = 'https://shop.example/north'

t.test('a sign-in link uses the URL that a browser can reach, and warns about plain HTTP', async t => {
  const cases: [name: string, location: Partial<ShopLocation>, base: string, notes: RegExp][] = [
    ['on this computer', {}, url, /^$/],
    ['over SSH', { isOverSsh: true }, url, /^Only this server .* ssh -L 8080:127\.0\.0\.1:8080 SERVER$/],
    ['on all interfaces', { networkUrl }, networkUrl, /^Warning: .* plain HTTP/],
    ['in a container', { networkUrl, isInContainer: true }, url, /BAZAAR_PUBLIC_URL\.\nWarning: /],
    ['with a public URL', { networkUrl, publicUrl, isInContainer: true, isOverSsh: true }, publicUrl, /^$/],
    ['with a public HTTP URL', { publicUrl: 'http://127.shop.example' }, 'http://127.shop.example', /^Warning: /],
    ['with a certificate', { networkUrl, certificateUrl: 'https://shop.example' }, 'https://shop.example', /^$/],
  ]

  for (const [name, location, base, notes] of cases) {
    const link = buildSignInLink('abc', { url, ...location })
    t.equal(link.url, `${base}/shop#code=abc`, name)
    t.match(link.notes.join('\n'), notes, name)
  }
})

t.test('startup progress names what the shop is waiting for', async t => {
  const data = createTempDirectory()

  const positions = { term: 1, lastIndex: 5, commitIndex: 5, appliedIndex: 5 }
  const follower = { name: 'order-1', pid: 2, state: 'up', role: 'follower', leader: null, ...positions } as const
  const describe = (changes: Partial<ProcessStatus>, leader: string | null = null) =>
    describeWait({ url, data, pid: 1, leader, processes: [{ ...follower, rssMiB: 1, trouble: null, ...changes }] })

  t.equal(describe({ state: 'starting' }), 'waiting for order-1 to start')
  t.match(describe({ state: 'down' }), /order-1, which has exited; .* logs order-1 --data /)
  t.equal(describe({ trouble: 'its disk is full' }), 'waiting for order-1: its disk is full')
  t.equal(describe({}), 'waiting for the order replicas to elect a leader')
  t.equal(describe({ role: 'leader' }, 'order-1'), null)

  const logPath = replicaLogPath(data, 'order-1')
  mkdirSync(dirname(logPath))
  writeFileSync(logPath, '')
  truncateSync(logPath, 40_000_000)
  t.equal(describe({ state: 'starting' }), 'waiting for order-1 to read the order log (40 MB)')
})
