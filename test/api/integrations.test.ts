import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { startCluster } from '@bazaar/cluster'
import t, { type Test } from 'tap'
import { findFreePort } from '../../packages/lab/src/free-port.ts'
import { assertShape } from '../support/assert-shape.ts'
import { LossyProxy } from '../support/lossy-proxy.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { waitFor } from '../support/wait.ts'
import '../support/build.ts'

// Tests third-party programs against a shop: the example clients and Prometheus.

const root = fileURLToPath(new URL('../..', import.meta.url))
const directory = createTempDirectory()
const cluster = await startCluster({ data: join(directory, 'data'), restock: 0 })
t.teardown(() => cluster.stop())

for (const [program, file] of [
  ['python3', 'order.py'],
  ['php', 'order.php'],
] as const) {
  const skip = spawnSync(program, ['--version']).error !== undefined && `${program} is not installed`

  t.test(`the example ${file} places exactly one order when responses are lost`, { skip }, async t => {
    const proxy = new LossyProxy(cluster.url)
    const env = {
      PATH: process.env.PATH,
      BAZAAR_URL: (await proxy.listen()).slice(0, -1),
      BAZAAR_TOKEN: cluster.adminToken,
    }
    t.teardown(() => proxy.close())

    const run = (extraEnv = {}) =>
      promisify(execFile)(program, [join(root, 'examples/clients', file), file], { env: { ...env, ...extraEnv } })

    proxy.dropMode = 'answers to changes'
    const running = run()
    await waitFor('two dropped responses', () => proxy.droppedCount >= 2)
    proxy.dropMode = 'nothing'

    const { stdout } = await running
    t.match(stdout, /^\d+ placed 51\.98\n$/)
    t.equal((await run()).stdout, stdout, 'a second run finds the same order')

    const headers = { authorization: `Bearer ${cluster.adminToken}` }
    assertShape(t, await (await fetch(`${cluster.url}/orders?reference=${file}`, { headers })).json(), {
      data: { length: 1 },
    })
    await t.rejects(
      run({ BAZAAR_TOKEN: 'wrong' }).catch(({ stdout, stderr }) => Promise.reject(new Error(stdout + stderr))),
      /rejected: .*UNAUTHORIZED/,
    )
  })
}

const prometheusSkipReason = spawnSync('prometheus', ['--version']).error !== undefined && 'prometheus is not installed'
const { panels } = JSON.parse(readFileSync(join(root, 'docs/grafana.json'), 'utf8')) as Dashboard

t.test('no tile of the dashboard is green without data', async t => {
  for (const { title, fieldConfig } of panels.filter(({ type }) => type === 'stat')) {
    t.equal(fieldConfig.defaults.thresholds.steps[0].color, 'red', title)
  }
})

t.test('Prometheus scrapes the metrics and alerts when a replica is down', { skip: prometheusSkipReason }, async t => {
  const rulesPath = join(root, 'docs/prometheus-rules.yml')
  const ruleTestFiles = ['', '-servers', '-leaders', '-days'].map(name => `alert-rules${name}-test.yml`)

  // This is slow. Blocking the event loop meanwhile would leave `fetch` with connections that the shop has closed.
  const ruleTests = promisify(execFile)('promtool', ['test', 'rules', ...ruleTestFiles], {
    cwd: join(root, 'test/support/fixtures'),
  })
  await t.resolves(ruleTests, 'each alert fires only in its own case')

  const metrics = await fetch(`${cluster.url}/metrics`, { headers: { authorization: `Bearer ${cluster.adminToken}` } })
  const check = spawnSync('promtool', ['check', 'metrics'], { input: await metrics.text(), encoding: 'utf8' })
  t.equal(check.status, 0, check.stderr)

  await promisify(execFile)(join(root, 'bin/bazaar'), ['backup', join(directory, 'copy'), '--data', cluster.data])

  // Use the published rules, but make the alerts fire immediately.
  writeFileSync(join(directory, 'rules.yml'), readFileSync(rulesPath, 'utf8').replaceAll(/for: \w+/g, 'for: 0s'))
  const job = {
    job_name: 'bazaar',
    authorization: { credentials_file: join(cluster.data, 'admin-token') },
    static_configs: [{ targets: [new URL(cluster.url).host] }],
  }
  const config = {
    // While replicas are paused, a scrape takes a second.
    global: { scrape_interval: '2s', scrape_timeout: '2s', evaluation_interval: '200ms' },
    rule_files: ['rules.yml'],
    scrape_configs: [job],
  }

  writeFileSync(join(directory, 'prometheus.yml'), JSON.stringify(config))
  const address = `127.0.0.1:${await findFreePort()}`
  const prometheus = spawn(
    'prometheus',
    ['--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', `--web.listen-address=${address}`],
    { cwd: directory, stdio: 'ignore' },
  )
  t.teardown(async () => {
    prometheus.kill()
    if (prometheus.exitCode === null) await once(prometheus, 'exit')
  })

  const queryPrometheus = async (path: string) => {
    const response = await fetch(`http://${address}/api/v1/${path}`).catch(() => null)
    return response?.ok === true ? ((await response.json()) as { data: Record<string, unknown[]> }).data : {}
  }

  const processesUp = `query?query=${encodeURIComponent('sum(bazaar_process_up{job="bazaar"})')}`
  await waitFor('all five processes to be up', async () =>
    /"5"/.test(JSON.stringify(await queryPrometheus(processesUp))),
  )

  // On a busy machine, a scrape that timed out can raise an alert until the next one succeeds.
  const hasNoAlerts = async () => (await queryPrometheus('alerts')).alerts?.length === 0
  t.ok(await waitFor('a healthy shop to have no alerts', hasNoAlerts))

  for (const { title, targets } of panels.filter(({ title }) => title !== 'Failed requests')) {
    for (const { expr } of targets) {
      const query = fillVariables(expr)
      const hasData = async () =>
        (await queryPrometheus(`query?query=${encodeURIComponent(query)}`)).result?.[0] !== undefined
      t.ok(await waitFor(`data in the dashboard panel "${title}"`, hasData))
    }
  }

  const leader = await cluster.leader()
  const follower = leader === 'order-1' ? 'order-2' : 'order-1'
  await cluster.kill(follower, { keepDown: true })

  const expectedAlerts = [{ state: 'firing', labels: { alertname: 'BazaarProcessDown', process: follower } }]
  const alerts = await waitFor('a single alert about the follower', async () => {
    const { alerts = [] } = await queryPrometheus('alerts')
    return alerts.length === 1 && JSON.stringify(alerts).includes(follower) && alerts
  })
  t.hasStrict(alerts, expectedAlerts)

  const otherReplicas = ['order-1', 'order-2', 'order-3'].filter(name => name !== follower)
  for (const name of otherReplicas) await cluster.pause(name)

  const hasNoLeaderAlert = async () => JSON.stringify(await queryPrometheus('alerts')).includes('BazaarNoLeader')
  t.ok(await waitFor('the no-leader alert, although no paused replica can report it', hasNoLeaderAlert))
  for (const name of otherReplicas) await cluster.resume(name)
})

t.test('a server keeps its dashboard row through an outage and an upgrade', { skip: prometheusSkipReason }, async t => {
  const expr = getPanelQuery('Servers')
  const frontend = 'job="bazaar",instance="a",process="frontend-1"'

  assertQueries(t, {
    interval: '1m',
    input_series: [
      { series: 'up{job="bazaar",instance="a"}', values: '1 0 1 1' },
      { series: `bazaar_ready{${frontend}}`, values: '1 stale 0 1' },
      { series: `bazaar_build_info{${frontend},version="1.3.0"}`, values: '1 stale' },
      { series: `bazaar_build_info{${frontend},version="1.4.0"}`, values: '_ _ 1 1' },
    ],
    promql_expr_test: [1, -1, 0, 1].map((value, minute) => ({
      expr,
      eval_time: `${minute}m`,
      exp_samples: [{ labels: '{instance="a"}', value }],
    })),
  })
})

t.test("the dashboard shows a route's first failures, and only once", { skip: prometheusSkipReason }, async t => {
  const frontend = 'job="bazaar",instance="a",process="frontend-1"'
  const labels = 'http_route="/orders",http_response_status_code="503"'
  const ratesBySecond = { 16: 0.5, 46: 0.5, 76: 0, 271: 0, 361: 1 }

  // 30 requests fail before second 15. The scrapes fail from second 165 to 240, and later one request fails per second.
  assertQueries(t, {
    interval: '15s',
    input_series: [
      { series: `bazaar_process_up{${frontend}}`, values: '1x10 stale _x5 1x8' },
      {
        series: `http_server_request_duration_seconds_count{${frontend},${labels}}`,
        values: '_ 30x9 stale _x5 30 30+15x7',
      },
    ],
    promql_expr_test: Object.entries(ratesBySecond).map(([second, value]) => ({
      expr: `round(${getPanelQuery('Failed requests')}, 0.01)`,
      eval_time: `${second}s`,
      exp_samples: [{ labels: `{${labels}}`, value }],
    })),
  })
})

t.test('"Processes up" reaches 1, which is green, only if all are up', { skip: prometheusSkipReason }, async t => {
  assertQueries(t, {
    interval: '1m',
    input_series: [
      { series: 'bazaar_process_up{instance="a",process="frontend-1"}', values: '1 1' },
      { series: 'bazaar_process_up{instance="a",process="order-1"}', values: '1 0' },
    ],
    promql_expr_test: [1, 0.5].map((value, minute) => ({
      expr: getPanelQuery('Processes up'),
      eval_time: `${minute}m`,
      exp_samples: [{ labels: '{instance="a"}', value }],
    })),
  })
})

t.test('no tile of the dashboard hides the names of its servers or shops', async t => {
  const titles = panels.filter(({ options }) => options?.textMode === 'value').map(({ title }) => title)
  t.strictSame(titles, [])
})

t.test("the dashboard ignores other programs' metrics", { skip: prometheusSkipReason }, async t => {
  const queries = panels.flatMap(({ targets }) => targets.map(({ expr }) => fillVariables(expr)))
  const commonMetrics = new Set(queries.join(' ').match(/\b(?!bazaar_)\w+(?=\{)/g))
  const labels = 'job="wiki",http_request_method="POST",http_route="/orders",http_response_status_code="503",le="+Inf"'

  assertQueries(t, {
    interval: '15s',
    input_series: [...commonMetrics].map(name => ({ series: `${name}{${labels}}`, values: '0+1x8' })),
    promql_expr_test: queries.map(expr => ({ expr, eval_time: '2m', exp_samples: [] })),
  })
})

t.test("no number on the dashboard has Grafana's default threshold, which turns it red at 80", async t => {
  const titles = panels
    .filter(({ type, fieldConfig }) => type === 'stat' && fieldConfig.defaults.thresholds === undefined)
    .map(({ title }) => title)
  t.strictSame(titles, [])
})

function getPanelQuery(title: string): string {
  return fillVariables(panels.find(panel => panel.title === title)?.targets[0]?.expr ?? '')
}

/** Replaces Grafana's variables, as if all shops and servers were selected. */
function fillVariables(query: string): string {
  return query.replaceAll(/\$(instance|shop)/g, '.*').replaceAll('$__rate_interval', '1m')
}

/** Runs one test group in the format of `promtool test rules`. */
function assertQueries(t: Test, group: object): void {
  const path = join(directory, 'queries.yml')
  writeFileSync(path, JSON.stringify({ tests: [group] }))

  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', path], { encoding: 'utf8' })
  t.equal(status, 0, 'each query has the expected result', { output: stdout + stderr })
}

interface Dashboard {
  panels: {
    title: string
    type: string
    fieldConfig: { defaults: { thresholds?: object } }
    options?: { textMode?: string }
    targets: { expr: string }[]
  }[]
}
