import { deepStrictEqual } from 'node:assert'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmdirSync, rmSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type Cluster, type ClusterOptions, startCluster } from '@bazaar/cluster'
import t, { type Test } from 'tap'
import { waitFor } from '../support/wait.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))
const main = join(root, 'packages/cli/dist/main.js')

/**
 * The command as a person types it: `bin/bazaar` sets the cache too. tap adds options of its own to each Node that a test
 * starts, which make its start half as long again; `env` takes them away from the command and all that it starts.
 */
const words = (args: readonly string[], nodeOptions = ''): string[] => [
  `NODE_COMPILE_CACHE=${join(root, '.bazaar/compiled')}`,
  `NODE_OPTIONS=${nodeOptions}`,
  process.execPath,
  main,
  ...args,
]

interface Ended {
  status: number
  stdout: string
  stderr: string
}

/** Runs the command and resolves when it ends, however it ends. Rejects if it leaves temporary files behind. */
async function bazaar(args: readonly string[], nodeOptions?: string): Promise<Ended> {
  const folder = mkdtempSync(join(temporary, 'command-'))
  const env = { ...process.env, TMPDIR: folder }
  const ended = await new Promise<Ended>(resolve => {
    execFile('env', words(args, nodeOptions), { env }, (error, stdout, stderr) => {
      resolve({ status: error === null ? 0 : Number(error.code), stdout, stderr })
    })
  })
  deepStrictEqual(readdirSync(folder), [], `bazaar ${args.join(' ')} leaves files behind`)

  return ended
}

/** Where the command keeps its temporary files, so that what it leaves behind is seen. */
const temporary = mkdtempSync(join(tmpdir(), 'bazaar-test-'))
t.teardown(() => rmSync(temporary, { recursive: true, force: true }))

async function serve(t: Test, answer: RequestListener): Promise<string> {
  const server = createServer(answer).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.close()
    server.closeAllConnections()
  })

  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Tests that take their time: a shop of its own is warm after some seconds, and only then are its figures worth judging. */
const soak = process.env.BAZAAR_SOAK === '1'
const skip = !soak && 'BAZAAR_SOAK=1'

// Only those tests judge figures. The others wait for much of their time, so they run beside each other.
t.jobs = soak ? 1 : 3

async function openShop(t: Test, options: Partial<ClusterOptions> = {}): Promise<Cluster> {
  const data = mkdtempSync(join(tmpdir(), 'bazaar-shop-'))
  const shop = await startCluster({ data, replicas: 1, ...options })
  t.teardown(() => shop.stop().finally(() => rmSync(data, { recursive: true })))
  return shop
}

/** On a busy machine the report says so before the end. */
const allWell = /, 0 differ\n\n(?:Disturbed: .*\n\n)?all well\n$/

t.test('bench can measure a new shop again and again, which has the same stock afterwards', async t => {
  const shop = await openShop(t)
  const stock = async () => (await fetch(`${shop.url}/products`)).json()
  const before = await stock()

  for (const time of ['first', 'second']) {
    const { status, stdout, stderr } = await bazaar(['bench', '--url', shop.url, '--iterations', '20'])
    t.strictSame([status, stderr], [0, ''], time)
    const [, table = ''] = stdout.split('\n\n').filter(part => part.includes('average'))
    const averages = table
      .split('\n')
      .slice(2)
      .map(row => row.trim().split(/ +/))
    t.strictSame(averages.map(([p]) => p).slice(0, 5), ['0', '0.2', '0.4', '0.6', '0.8'], time)
    t.match(stdout, allWell)
    t.strictSame(await stock(), before, time)
  }
})

t.test('bench buys nothing from a shop that takes nothing back, and measures its look-ups', async t => {
  const lamp = { name: 'Lamp', price: 20, quantity: 50 }
  const shop = await openShop(t, { products: [lamp] })
  const [refused, lookups, cache] = [
    await bazaar(['bench', '--url', shop.url, '--iterations', '20']),
    await bazaar(['bench', '--url', shop.url, '--iterations', '20', '--p', '0']),
    await bazaar(['bench', '--url', shop.url, '--replacement', '--iterations', '20']),
  ]
  const why = 'it takes nothing back, so the benchmark would really buy its products'
  const message = `bazaar: ${shop.url} is not measured: ${why}. With --p 0, only look-ups are measured\n`
  t.strictSame(refused, { status: 1, stdout: '', stderr: message })
  t.match(lookups, { status: 0, stdout: allWell })
  t.match(cache, { status: 0, stdout: /\n20 of 20 look-ups were hits; / })
  t.match(await (await fetch(`${shop.url}/products`)).json(), { data: [lamp] })

  const next = await fetch(`${shop.url}/orders`, {
    method: 'POST',
    body: JSON.stringify({ name: 'Lamp', quantity: 1 }),
  })
  t.match(await next.json(), { data: { number: 1 } }, 'nobody has ordered before')
})

t.test('bench measures a running shop, reads every order back and writes what it found', async t => {
  const folder = t.testdir()
  const shop = await openShop(t, { stock: 10_000 })
  const [json, csv, plot] = ['a.json', 'a.csv', 'a.svg'].map(name => join(folder, name)) as [string, string, string]
  const options = ['--url', shop.url, '--iterations', '20', '--p', '0,0.8', '--clients', '3']
  const { status, stdout, stderr } = await bazaar(['bench', ...options, '--json', json, '--csv', csv, '--plot', plot])
  t.equal(status, 0, stderr)
  t.equal(stderr, '', 'no progress bar where there is no terminal')
  t.match(stdout, allWell)

  const { runs, verified, stock } = JSON.parse(readFileSync(json, 'utf8'))
  t.match(runs, [{ order: { count: 0 } }, { cache: 'deployed', clients: 3, iterations: 20, refused: 0, errors: 0 }])
  t.ok(runs[0].cacheHitRatio > 0.5, `${runs[0].cacheHitRatio} were hits`)
  t.ok(runs[1].order.count > 30 && runs[1].order.mean > 0, `${runs[1].order.count} of 60 iterations ordered`)
  t.match([verified.mismatches, verified.unread, stock], [0, 0, null])
  t.ok(verified.orders > 60, `${verified.orders} orders, those of the warm-up among them`)
  t.equal(readFileSync(csv, 'utf8').trimEnd().split('\n').length, 3)
  t.match(readFileSync(plot, 'utf8'), /average latency \(ms\)/)
})

t.test('bench measures clusters of its own with and without cache, and leaves nothing behind', { skip }, async t => {
  const options = ['--iterations', '20', '--p', '0.8', '--clients', '3', '--cache', 'both', '--json', '-']
  const { status, stdout, stderr } = await bazaar(['bench', ...options])
  t.strictSame([status, stderr], [0, ''])

  const { runs, verified, stock } = JSON.parse(stdout)
  t.match(runs, [{ cache: 'on' }, { cache: 'off', cacheHitRatio: 0 }])
  t.ok(runs[0].cacheHitRatio > 0.5, `${runs[0].cacheHitRatio} were hits`)
  t.equal(verified.mismatches, 0)
  t.match(stock, { actual: stock.expected, wrong: 0 })
})

t.test('bench --limits finds every order in the log, and compares the shop with what the machine gives', async t => {
  const { ratios, orders, parts, passed } = await limits(t, 0.1)
  t.ok(passed && orders.acknowledged > 50, `${orders.acknowledged} orders`)
  t.ok(Object.values(ratios).every(({ value }) => value > 0))

  const chain = Object.keys(ratios).filter(name => ratios[name]?.chain !== undefined)
  t.strictSame(chain, ['orderThroughput', 'order1', 'order5', 'lookupAndOrder5', 'orderCpu'])
  t.strictSame(Object.keys(parts), ['publicHttp', 'frontend', 'hop', 'judge', 'disk', 'replicate'])
})

t.test('a short evaluation measures everything, and writes the document and its pictures', { skip }, async t => {
  const folder = t.testdir()
  const file = join(folder, 'evaluation.md')
  const { status, stdout, stderr } = await bazaar([
    'bench',
    '--evaluation',
    file,
    '--seconds',
    '0.5',
    '--preload',
    '1000',
  ])
  t.strictSame([status, stderr], [0, ''], stdout)
  t.match(readFileSync(file, 'utf8'), /--seconds 0\.5 --preload 1000\n.*killed 10 times.*## Limits/s)
  t.notMatch(readFileSync(file, 'utf8'), /NaN|undefined/)
  t.strictSame(readdirSync(join(folder, 'pictures')), ['failover.svg', 'latency.svg'])
})

const attemptsMax = 5

t.test('no figure is far worse than that of the bare chain', { skip }, async t => {
  // One slow moment of the machine is enough for a bad figure; a shop that has become slow has it every time.
  let bad = await farWorse(t)
  for (let attempt = 2; bad.length > 0 && attempt <= attemptsMax; attempt++) {
    const again = await farWorse(t)
    bad = bad.filter(name => again.includes(name))
  }

  t.strictSame(bad, [])
})

/** The names of the figures that are less than half as good as the bare chain's, or as the bare server's. */
async function farWorse(t: Test): Promise<string[]> {
  const { ratios, judged } = await limits(t, 2)
  if (!judged) t.comment('the machine was disturbed')
  return Object.entries(ratios).flatMap(([name, { value, better, chain = 1 }]) => {
    const times = better === 'above' ? chain / value : value / chain
    t.comment(`${name}: ${times.toFixed(2)} times as bad`)
    return times > 2 && judged ? [name] : []
  })
}

interface LimitsJson {
  ratios: Record<string, { value: number; better: 'above' | 'below'; chain?: number }>
  orders: { acknowledged: number; counted: number }
  parts: object
  judged: boolean
  passed: boolean
}

async function limits(t: Test, seconds: number): Promise<LimitsJson> {
  const { status, stdout, stderr } = await bazaar(['bench', '--limits', '--seconds', String(seconds), '--json', '-'])
  t.strictSame([status, stderr], [0, ''])
  const result: LimitsJson = JSON.parse(stdout)
  t.equal(result.orders.counted, result.orders.acknowledged)

  return result
}

t.test('chaos kills leaders under load, and nothing acknowledged is lost', async t => {
  // Of this seed the faults follow each other soon.
  const options = ['--failover', '2', '--clients', '3', '--seed', '1018', '--json', '-']
  const { status, stdout, stderr } = await bazaar(['chaos', ...options])
  t.equal(status, 0, `${stderr}${stdout}`)

  const result = JSON.parse(stdout)
  const harm = { failed: 0, lost: 0, wrong: 0, duplicated: 0, replicasIdentical: true, linearizable: true }
  t.match(result, { ...harm, faults: { kill: 2 }, failoverMs: { count: 2 }, lookupsNeverBack: true })
  t.equal(result.stock.actual, result.stock.expected)
  t.ok(result.acknowledged > 50, `${result.acknowledged} orders`)
})

t.test('an interrupted bench stops its cluster and leaves nothing behind', async t => {
  let asked = false
  const silent = await serve(t, () => {
    asked = true
  })
  await interrupt(t, 'asking a shop that is elsewhere', ['--url', silent], () => asked, 'SIGINT')
  await interrupt(t, 'starting', [], folder => readdirSync(folder).length > 0, 'SIGINT')
  await interrupt(t, 'measuring', [], hasOrders, 'SIGTERM')
})

t.test('so does one that is storing orders', { skip }, t =>
  interrupt(t, 'storing orders', ['--preload', '20000000'], hasOrders, 'SIGHUP'),
)

/** Sends a signal to a bench when it is time, and sees what is left in the folder for its temporary files. */
async function interrupt(
  t: Test,
  when: string,
  options: readonly string[],
  isTime: (folder: string) => boolean,
  signal: NodeJS.Signals,
): Promise<void> {
  const folder = mkdtempSync(join(temporary, 'interrupted-'))
  const child = spawn('env', words(['bench', '--seconds', '60', '--p', '0.5', ...options]), {
    env: { ...process.env, TMPDIR: folder },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  t.teardown(() => child.kill('SIGKILL'))

  const closed = once(child, 'close')
  const said = child.stderr.setEncoding('utf8').toArray()
  await waitFor(when, () => isTime(folder))
  child.kill(signal)
  t.strictSame(await closed, [1, null], when)
  t.equal((await said).join(''), 'bazaar: interrupted\n', when)
  t.strictSame(readdirSync(folder), [], when)
  rmdirSync(folder)
}

function hasOrders(folder: string): boolean {
  const logs = readdirSync(folder).map(data => join(folder, data, 'order-1/log.jsonl'))
  return logs.some(log => existsSync(log) && readFileSync(log, 'utf8').includes('"buy"'))
}

/** Lets Node find no package of this name. */
const without = (name: string): string => {
  const source = `import { registerHooks } from 'node:module'
    registerHooks({ resolve(name, context, next) {
      if (name.startsWith('${name}')) throw new Error('not installed')
      return next(name, context)
    } })`

  return `--import=data:text/javascript,${encodeURIComponent(source)}`
}

t.test('wrong usage ends with status 2 and says what is wrong, before anything is measured', async t => {
  const png = ['bench', '--plot', join(temporary, 'a.png')]
  const cases: [string[], RegExp, string?][] = [
    [['bench', '--clients', 'many'], /^bazaar: --clients must be an integer 1\.\.1000, got "many"\n$/],
    [png, /^bazaar: --plot needs @resvg.* "npx pnpm install" in \/.*, or name an \.svg file\n$/, without('@resvg/')],
  ]
  const ended = cases.map(async ([args, message, nodeOptions]) => {
    const { status, stdout, stderr } = await bazaar(args, nodeOptions)
    t.match({ status, stdout, stderr }, { status: 2, stdout: /^$/, stderr: message }, args.join(' '))
  })
  await Promise.all(ended)
})

t.test('a deployment that is not there, or no shop, ends with status 1 and a line that names it', async t => {
  const page = await serve(t, (_, response) => response.end('<!doctype html>'))
  const closed = 'http://127.0.0.1:1'
  const cases: [string[], string][] = [
    [['--url', page], `bazaar: ${page} cannot be measured: GET /products answered 200 with "<!doctype html>"\n`],
    [
      ['--replacement', '--url', closed],
      `bazaar: ${closed} cannot be measured: GET /products: connect ECONNREFUSED 127.0.0.1:1\n`,
    ],
  ]

  const ended = cases.map(async ([options, message]) => {
    const { status, stdout, stderr } = await bazaar(['bench', ...options])
    t.strictSame([status, stdout, stderr], [1, '', message])
  })
  await Promise.all(ended)
})
