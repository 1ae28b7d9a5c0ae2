import { recordPaths } from '@bazaar/contract'
import tap from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { BackupTracker } from '../../src/cluster/backup-tracker.ts'
import { registerMaintenanceMetrics } from '../../src/cluster/metrics.ts'
import { ownerHeaders, setUpFrontend } from '../fixtures/frontend.ts'

tap.test('metrics from all processes are merged, and a process counts as down while it is silent', async t => {
  const { cluster, app, get } = await setUpFrontend(t)
  await app.listen({ port: 0, host: '127.0.0.1' })
  const { port } = app.server.address() as { port: number }

  for (const path of ['products/Tux', 'products/Tux', 'products/Yeti', 'health', 'tokens']) {
    await (await fetch(`http://127.0.0.1:${port}/${path}`)).text()
  }

  const fetchMetrics = async () => {
    const { headers, body } = await get('/metrics', ownerHeaders)
    t.equal(headers['content-type'], 'text/plain; version=0.0.4; charset=utf-8')
    return body.split('\n')
  }

  const allLines = await fetchMetrics()
  const names = allLines.flatMap(line => /^# TYPE (\S+)/.exec(line)?.[1] ?? [])
  t.equal(new Set(names).size, names.length, 'the samples of each metric are grouped')

  const processes = ['order-1', 'order-2', 'order-3', 'catalog-1', 'frontend-1']
  const getUpSamples = (lines: string[]) => lines.filter(line => line.startsWith('bazaar_process_up{'))
  t.strictSame(
    getUpSamples(await fetchMetrics()),
    processes.map(name => `bazaar_process_up{process="${name}"} 1`),
  )

  const tokenLabels = 'process="frontend-1",http_request_method="GET",http_route="/tokens"'
  const lookupLabels = 'process="frontend-1",http_request_method="GET",http_route="/products/:name"'
  for (const line of [
    'bazaar_term{process="order-3"} 7',
    'bazaar_log_lag{process="order-1"} 0',
    `bazaar_catalog_applied_index{process="catalog-1"} ${cluster.index}`,
    'bazaar_cache_hits_total{process="frontend-1"} 1',
    `http_server_request_duration_seconds_count{${lookupLabels},http_response_status_code="200"} 2`,
    `http_server_request_duration_seconds_bucket{${lookupLabels},http_response_status_code="404",le="+Inf"} 1`,
    `http_server_request_duration_seconds_count{${tokenLabels},http_response_status_code="401"} 1`,
  ]) {
    t.ok(allLines.includes(line), line)
  }

  cluster.peer('order-1').kill()

  // A paused process never responds, so getting the metrics at all shows that the frontend stopped waiting for it.
  cluster.peer('catalog-1').isPaused = true
  const [first, second] = await Promise.all([fetchMetrics(), fetchMetrics()])
  t.strictSame(
    getUpSamples(first),
    processes.map(name => `bazaar_process_up{process="${name}"} ${/order-[23]|frontend/.test(name) ? 1 : 0}`),
  )
  t.strictSame(first, second)

  await cluster.peer('order-1').start()
  cluster.peer('catalog-1').isPaused = false
  const recovered = await fetchMetrics()
  t.strictSame(getUpSamples(recovered), getUpSamples(allLines))
  t.ok(recovered.includes(`bazaar_term{process="order-1"} ${cluster.term}`))
})

tap.test("the backup metric counts another server's backup", async t => {
  const records = new Map()
  const tracker = new BackupTracker({ records: records as never, dataDirectory: createTempDirectory() })
  const gauges = new Map<string, () => unknown>()
  registerMaintenanceMetrics({ gauge: (name, _help, read) => void gauges.set(name, read) }, tracker, null)
  const read = gauges.get('bazaar_last_backup_timestamp_seconds')
  t.strictSame(read?.(), [])

  records.set(recordPaths.lastBackup, { value: '5000' })
  t.equal(read?.(), 5)
})
