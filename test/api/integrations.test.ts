import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { startCluster } from '@bazaar/cluster'
import t from 'tap'
import { findFreePort } from '../support/free-port.ts'
import { LossyProxy } from '../support/lossy-proxy.ts'
import { waitFor } from '../support/wait.ts'

/** Programs of others that connect to a shop: a client that was generated, the examples, and Prometheus. */
const root = fileURLToPath(new URL('../..', import.meta.url))
const packages = join(root, 'tools/test/node_modules')
const folder = mkdtempSync(join(tmpdir(), 'bazaar-programs-'))
t.teardown(() => rmSync(folder, { recursive: true }))
const cluster = await startCluster({ data: join(folder, 'data'), restock: 0 })
t.teardown(() => cluster.stop())

const buyer = `
import createClient from 'openapi-fetch'
import type { components, paths } from './shop.ts'

export async function buy(baseUrl: string, token: string): Promise<readonly [stock: number, state: string, reason: string]> {
  const shop = createClient<paths>({ baseUrl, headers: { authorization: \`Bearer \${token}\` } })
  const lines = [{ name: 'Tux', quantity: 2 }]
  const held = await shop.POST('/orders', { params: { header: { 'Idempotency-Key': 'cart-1' } }, body: { lines, hold: 60 } })
  if (held.error !== undefined) throw new Error(held.error.error.message)
  const order: components['schemas']['PlacedOrder'] = held.data.data
  const path = { number: order.number }
  const paid = await shop.PATCH('/orders/{number}', { params: { path }, body: { state: 'placed' } })
  const product = await shop.GET('/products/{name}', { params: { path: { name: 'Tux' } } })
  const refused = await shop.POST('/orders', { body: { name: 'Tux', quantity: 1000 } })
  return [product.data?.data.quantity ?? 0, paid.data?.data.state ?? '', refused.error?.error.reason ?? '']
}

export function mistakes(): void {
  const shop = createClient<paths>()
  // @ts-expect-error a quantity is a number
  void shop.POST('/orders', { body: { name: 'Tux', quantity: '1' } })
  // @ts-expect-error there is no such path
  void shop.GET('/baskets')
}
`

t.test('a client generated from the document compiles under strict rules, and buys', async t => {
  const client = mkdtempSync(join(folder, 'client-'))
  symlinkSync(packages, join(client, 'node_modules'))
  writeFileSync(join(client, 'package.json'), '{"type":"module"}')
  writeFileSync(join(client, 'openapi.json'), await (await fetch(`${cluster.url}/openapi.json`)).text())
  writeFileSync(join(client, 'buyer.ts'), buyer)

  const run = (script: string, ...args: string[]) =>
    spawnSync(process.execPath, [script, ...args], { cwd: client, encoding: 'utf8' })
  const generated = run(join(packages, 'openapi-typescript/bin/cli.js'), 'openapi.json', '-o', 'shop.ts')
  t.equal(generated.status, 0, generated.stderr)

  const rules = ['--strict', '--noUncheckedIndexedAccess', '--exactOptionalPropertyTypes', '--noEmit']
  const modules = ['--module', 'nodenext', '--target', 'es2024', '--allowImportingTsExtensions']
  const compiled = run(join(root, 'node_modules/typescript/bin/tsc'), ...rules, ...modules, 'buyer.ts')
  t.equal(compiled.status, 0, compiled.stdout)

  const { buy } = await import(join(client, 'buyer.ts'))
  t.same(await buy(cluster.url, cluster.adminToken), [98, 'placed', 'OUT_OF_STOCK'])
})

for (const [program, file] of [
  ['python3', 'order.py'],
  ['php', 'order.php'],
] as const) {
  const skip = spawnSync(program, ['--version']).error !== undefined && `there is no ${program}`
  t.test(`the example ${file} orders once, although answers are lost`, { skip }, async t => {
    const proxy = new LossyProxy(cluster.url)
    const env = {
      PATH: process.env.PATH,
      BAZAAR_URL: (await proxy.listen()).slice(0, -1),
      BAZAAR_TOKEN: cluster.adminToken,
    }
    t.teardown(() => proxy.close())

    const run = (more = {}) =>
      promisify(execFile)(program, [join(root, 'examples/clients', file), file], { env: { ...env, ...more } })
    proxy.dropMode = 'answers to changes'
    const running = run()
    await waitFor('two lost answers', () => proxy.droppedCount >= 2)
    proxy.dropMode = 'nothing'

    const { stdout } = await running
    t.match(stdout, /^\d+ placed 51\.98\n$/)
    t.equal((await run()).stdout, stdout, 'a second run finds the same order')

    const headers = { authorization: `Bearer ${cluster.adminToken}` }
    t.match(await (await fetch(`${cluster.url}/orders?reference=${file}`, { headers })).json(), { data: { length: 1 } })
    await t.rejects(
      run({ BAZAAR_TOKEN: 'wrong' }).catch(({ stdout, stderr }) => Promise.reject(new Error(stdout + stderr))),
      /refused: .*UNAUTHORIZED/,
    )
  })
}

const withoutPrometheus = spawnSync('prometheus', ['--version']).error !== undefined && 'there is no prometheus'

t.test('Prometheus reads the metrics, and warns of a replica that is down', { skip: withoutPrometheus }, async t => {
  const rules = join(root, 'docs/prometheus-rules.yml')
  const judged = spawnSync('promtool', ['test', 'rules', join(root, 'test/support/fixtures/alert-rules-test.yml')], {
    encoding: 'utf8',
  })
  t.equal(judged.status, 0, `each alert is set off by its case alone\n${judged.stdout}${judged.stderr}`)

  const metrics = await fetch(`${cluster.url}/metrics`, { headers: { authorization: `Bearer ${cluster.adminToken}` } })
  const check = spawnSync('promtool', ['check', 'metrics'], { input: await metrics.text(), encoding: 'utf8' })
  t.equal(check.status, 0, check.stderr)

  await promisify(execFile)(join(root, 'bin/bazaar'), ['backup', join(folder, 'copy'), '--data', cluster.data])

  // The file's rules as they are, but that nothing has to last.
  writeFileSync(join(folder, 'rules.yml'), readFileSync(rules, 'utf8').replaceAll(/for: \w+/g, 'for: 0s'))
  const job = {
    job_name: 'bazaar',
    authorization: { credentials_file: join(cluster.data, 'admin-token') },
    static_configs: [{ targets: [new URL(cluster.url).host] }],
  }
  const config = {
    // While replicas are paused an answer takes a second.
    global: { scrape_interval: '2s', scrape_timeout: '2s', evaluation_interval: '200ms' },
    rule_files: ['rules.yml'],
    scrape_configs: [job],
  }

  writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify(config))
  const address = `127.0.0.1:${await findFreePort()}`
  const prometheus = spawn(
    'prometheus',
    ['--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', `--web.listen-address=${address}`],
    { cwd: folder, stdio: 'ignore' },
  )
  t.teardown(async () => {
    prometheus.kill()
    if (prometheus.exitCode === null) await once(prometheus, 'exit')
  })

  const ask = async (path: string) => {
    const answer = await fetch(`http://${address}/api/v1/${path}`).catch(() => null)
    return answer?.ok === true ? ((await answer.json()) as { data: Record<string, unknown[]> }).data : {}
  }

  const processesUp = `query?query=${encodeURIComponent('sum(bazaar_process_up{job="bazaar"})')}`
  await waitFor('five processes that are up', async () => /"5"/.test(JSON.stringify(await ask(processesUp))))
  t.same((await ask('alerts')).alerts, [], 'all is well')

  const { panels } = JSON.parse(readFileSync(join(root, 'docs/grafana.json'), 'utf8')) as Dashboard
  for (const { title, targets } of panels.filter(({ title }) => title !== 'Requests that failed')) {
    for (const { expr } of targets) {
      const query = expr.replaceAll('$instance', '.*').replaceAll('$__rate_interval', '1m')
      const isShown = async () => (await ask(`query?query=${encodeURIComponent(query)}`)).result?.[0] !== undefined
      t.ok(await waitFor(`something in the dashboard under ${title}`, isShown))
    }
  }

  const leader = await cluster.leader()
  const follower = leader === 'order-1' ? 'order-2' : 'order-1'
  await cluster.kill(follower, { keepDown: true })
  const alerts = await waitFor('an alert', async () => {
    const { alerts = [] } = await ask('alerts')
    return alerts.length > 0 && alerts
  })
  t.match(alerts, [{ state: 'firing', labels: { alertname: 'BazaarProcessDown', process: follower } }])

  const others = ['order-1', 'order-2', 'order-3'].filter(name => name !== follower)
  for (const name of others) await cluster.pause(name)
  const isMissed = async () => JSON.stringify(await ask('alerts')).includes('BazaarNoLeader')
  t.ok(await waitFor('an alert that no paused replica could set off by itself', isMissed))
  for (const name of others) await cluster.resume(name)
})

interface Dashboard {
  panels: { title: string; targets: { expr: string }[] }[]
}
