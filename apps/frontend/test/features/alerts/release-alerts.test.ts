import { ConnectionError } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../../test/support/assert-shape.ts'
import { ReleaseAlerts } from '../../../src/features/alerts/release-alerts.ts'

const reporting = (version: string) => `# TYPE bazaar_build_info gauge\nbazaar_build_info{version="${version}"} 1\n`

/** Each list is read a minute after the last. */
function createLister(deps: object) {
  let nowMs = 0
  const alerts = new ReleaseAlerts({ clock: { now: () => nowMs }, ...deps })
  return () => {
    nowMs += 60_000
    return alerts.list()
  }
}

t.test('a cluster node before 3.0 has an alert until it reports a newer release', async t => {
  const metrics = [reporting('4.0.0'), reporting('3.0.0'), reporting('2.0.0'), 'bazaar_term 1\n']
  const replicas = new Map(
    metrics.map((_, index) => [
      `order-${index + 1}`,
      { metrics: async () => metrics[index] ?? Promise.reject(new ConnectionError('is down')) },
    ]),
  )
  const list = createLister({ replicas, nodeNumber: 1 })

  const first = await list()
  assertShape(t, first, [
    {
      kind: 'server-outdated',
      subject: 'order-3',
      message: /^The node of order-3 runs Bazaar 2\.0\.0, but only 3\.0/,
    },
    { kind: 'server-outdated', subject: 'order-4', message: /runs Bazaar 1\.3 or earlier, / },
  ])

  metrics.length = 0
  t.strictSame(await list(), first, "replicas that don't respond change nothing")

  metrics.push(...Array(4).fill(reporting('3.0.0')))
  t.strictSame(await list(), [])
})

t.test('a server on PostgreSQL before 3.0 has an alert while it is connected', async t => {
  let servers = [
    { host: 'web', version: '1.11.0' },
    { host: 'web', version: '3.0.0' },
    { host: 'web-2', version: '4.0.0' },
  ]
  const list = createLister({ cluster: { statusWithServers: async () => ({ servers }) } })

  const first = await list()
  assertShape(t, first, [{ subject: 'web', message: /^Server web runs Bazaar 1\.11\.0, / }])

  servers = undefined
  t.strictSame(await list(), first, "a database that can't list them changes nothing")

  servers = [{ host: 'web', version: '3.0.0' }]
  t.strictSame(await list(), [])
})
