import { type ChildProcessByStdio, execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { SupervisorStatus } from '@bazaar/cluster'
import type { Order } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { waitFor } from '../support/wait.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** As a person calls it: through a link, from another folder, which has a space in its name. */
const folder = mkdtempSync(join(tmpdir(), 'bazaar up '))
const bazaar = join(folder, 'bazaar')
symlinkSync(join(root, 'bin/bazaar'), bazaar)
t.teardown(() => rmSync(folder, { recursive: true, force: true }))

const env = { ...process.env, ADMIN_TOKEN: '', NODE_OPTIONS: '' }
const run = promisify(execFile)

/** Runs a command that ends by itself. */
async function ends(...args: string[]): Promise<{ status: number; stdout: string; stderr: string }> {
  return run(bazaar, args, { cwd: folder, env }).then(
    ({ stdout, stderr }) => ({ status: 0, stdout, stderr }),
    ({ code, stdout, stderr }) => ({ status: code, stdout, stderr }),
  )
}

class Up {
  readonly lines: string[] = []
  readonly exit: Promise<[number | null, NodeJS.Signals | null]>
  readonly #child: ChildProcessByStdio<null, Readable, null>

  constructor(t: Test, ...args: string[]) {
    this.#child = spawn(bazaar, ['up', '--port', '0', ...args], {
      cwd: folder,
      env,
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    this.exit = once(this.#child, 'exit') as Promise<[number | null, NodeJS.Signals | null]>
    createInterface({ input: this.#child.stdout }).on('line', line => this.lines.push(line))
    t.teardown(() => this.#child.kill('SIGTERM'))
  }

  async url(): Promise<string> {
    const ready = () => this.lines.find(line => line.startsWith('ready '))
    await waitFor('ready, or an end', () => ready() !== undefined || this.#child.exitCode !== null)
    return ready()?.slice('ready '.length) ?? Promise.reject(new Error(`up ended with ${this.#child.exitCode}`))
  }

  get pid(): number {
    return this.#child.pid as number
  }

  interrupt(signal: NodeJS.Signals = 'SIGINT'): void {
    this.#child.kill(signal)
  }
}

async function json<T>(url: string, body?: unknown): Promise<T> {
  const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  const response = await fetch(url, body === undefined ? {} : init)
  return (await response.json()) as T
}

/** Headers of a request that the owner of a shop in this folder makes. */
const ownerOf = (data: string) => ({
  authorization: `Bearer ${readFileSync(join(folder, data, 'admin-token'), 'utf8').trim()}`,
  'content-type': 'application/json',
})

async function statusOf(): Promise<SupervisorStatus> {
  return JSON.parse((await ends('status', '--json')).stdout)
}

function isAlive(pid: number | null): boolean {
  try {
    return pid !== null && process.kill(pid, 0)
  } catch {
    return false
  }
}

t.test('what was bought is there after a new start, on a copy too, and a stop leaves no process behind', async t => {
  const first = new Up(t)
  const url = await first.url()
  const { data: order } = await json<{ data: Order }>(`${url}/orders`, { name: 'Tux', quantity: 1, type: 'buy' })
  t.match(order, { number: 1, name: 'Tux', type: 'buy', quantity: 1 })

  const { processes } = await statusOf()
  t.ok(processes.length === 5 && processes.every(({ pid, state }) => state === 'up' && isAlive(pid)))
  t.match(readFileSync(`/proc/${first.pid}/status`, 'latin1'), /^Umask:\t0077$/m, 'what it makes is its user’s alone')

  first.interrupt()
  t.strictSame(await first.exit, [0, null])
  t.notMatch(first.lines.join('\n'), 'token=', 'what may be a log has no link that signs in')
  t.strictSame(
    processes.filter(({ pid }) => isAlive(pid)),
    [],
  )
  t.match(await ends('status'), { status: 1, stderr: /nothing runs on .*data; start it with: .*bazaar'? up/ })

  cpSync(join(folder, 'data'), join(folder, 'copy'), { recursive: true })
  for (const data of ['data', 'copy']) {
    const again = new Up(t, '--data', data)
    t.match(await json(`${await again.url()}/orders/1`), { data: { number: 1, name: 'Tux' } })
    t.match(await json(`${await again.url()}/orders`, { name: 'Tux', quantity: 1 }), { data: { number: 2 } }, data)

    again.interrupt('SIGTERM')
    t.strictSame(await again.exit, [0, null])
  }
})

t.test('a shop whose replicas lost their votes or their logs opens again with what is left', async t => {
  const first = new Up(t, '--data', 'shop', '--restock', 'off')
  const url = await first.url()
  for (let number = 1; number <= 4; number += 1) {
    t.match(await json(`${url}/orders`, { name: 'Tux', quantity: 1 }), { data: { number } })
  }

  const basket = { method: 'POST', headers: ownerOf('shop'), body: '{"lines":[{"name":"Tux","quantity":1}]}' }
  t.match(await (await fetch(`${url}/orders`, basket)).json(), { data: { number: 5 } })
  t.match(await ends('recover', '--data', 'shop'), { status: 1, stderr: /-1 is running: stop the shop first/ })

  first.interrupt()
  await first.exit
  t.match(await ends('recover', '--data', 'none'), { status: 2, stderr: /no state\.json in .*none tells how many/ })
  t.match(await ends('recover', '--data', 'shop', '--replicas', '5'), { status: 2, stderr: /must be 3/ })

  const replicas = ['order-1', 'order-2', 'order-3']
  const shop = (replica: string, file = '') => join(folder, 'shop', replica, file)
  const logs = () => replicas.map(name => readFileSync(shop(name, 'log.jsonl'), 'latin1'))
  const [whole = ''] = logs()
  for (const name of replicas) rmSync(shop(name, 'state.json'))
  t.match(await ends('recover', '--data', 'shop'), { status: 2, stderr: /say it with --replicas/ })

  const voted = await ends('recover', '--data', 'shop', '--replicas', '3')
  t.match(voted, { status: 0, stdout: /each replica has the log with 5 orders/ })
  t.match(await ends('recover', '--data', 'shop'), { status: 0, stdout: /nothing to recover/ })

  for (const name of ['order-1', 'order-3']) rmSync(shop(name), { recursive: true })
  t.match(await ends('recover', '--data', 'shop'), { status: 1, stderr: /has 5 orders.* 1 of 3 are known to be/ })

  // A folder in the place of the copy makes the first attempt fail after it has repaired order-1.
  mkdirSync(shop('order-3', 'incoming.jsonl'), { recursive: true })
  t.match(await ends('recover', '--data', 'shop', '--accept-loss'), { status: 1 })
  rmSync(shop('order-3', 'incoming.jsonl'), { recursive: true })
  t.match(await ends('recover', '--data', 'shop', '--accept-loss'), { status: 0 })

  const [recovered = ''] = logs()
  t.strictSame(logs(), [recovered, recovered, recovered])
  t.equal(recovered.slice(0, whole.length), whole, 'the last log was given to all')
  t.match(
    recovered.slice(whole.length),
    /^.*"type":"format".*\n.*"type":"restored","lastOrder":1100,.*\n$/,
    'numbers are skipped',
  )

  for (const kept of readdirSync(shop('order-2'))) {
    if (kept.includes('replaced')) rmSync(shop('order-2', kept))
  }

  // Bad from the third, the fourth and the fifth order on, in what was synced, and is on no ring.
  for (const [at, log] of logs().entries()) {
    writeFileSync(shop(replicas[at] as string, 'log.jsonl'), log.replace(`"number":${3 + at},`, `"number":${4 + at},`))
  }

  const damaged = logs()
  t.match(await ends('recover', '--data', 'shop'), { status: 1, stderr: /has 4 orders.* 0 of 3 are known to be/ })
  for (const [at, name] of replicas.entries()) {
    const kept = readdirSync(shop(name)).map(file => readFileSync(shop(name, file), 'latin1'))
    t.ok(kept.includes(damaged[at] as string), `the damaged log of ${name} is kept as it was`)
  }

  t.match(await ends('recover', '--data', 'shop', '--accept-loss'), { status: 0, stdout: /the log with 4 orders/ })
  const again = new Up(t, '--data', 'shop', '--restock', 'off')
  t.match(await json(`${await again.url()}/orders/4`), { data: { number: 4, name: 'Tux' } })
  t.match(
    await json(`${await again.url()}/products/Tux`),
    { data: { quantity: 96 } },
    'the stock is as the orders left',
  )
  t.match(
    await json(`${await again.url()}/orders`, { name: 'Tux', quantity: 1 }),
    { data: { number: 1101 } },
    'a customer has 5',
  )

  again.interrupt()
  t.strictSame(await again.exit, [0, null])
})

t.test('the owner’s products are sold once; a start with a changed file says what it changes', async t => {
  const start = async (file: string) => {
    writeFileSync(join(folder, 'own.csv'), file)
    const up = new Up(t, '--data', 'own', '--products', 'own.csv')
    return { up, url: await up.url(), said: up.lines.filter(line => line.startsWith('  products: ')) }
  }

  const first = await start('Artikel;Preis;Bestand\r\nLego;9,50 €;1\r\nKite;2,00 €;3\r\nHat;1,00 €;3\r\n')
  t.strictSame(first.said, [])
  t.match(await json(`${first.url}/orders`, { name: 'Lego', quantity: 1 }), { data: { price: 9.5 } })

  const headers = ownerOf('own')
  t.equal((await fetch(`${first.url}/products/Kite`, { method: 'PUT', headers, body: '{"price":3}' })).status, 200)
  first.up.interrupt()
  await first.up.exit

  const second = await start('name,price,quantity\nLego,12,50\nKite,2,3\nBarbie,8,7\n')
  t.strictSame(second.said, [
    '  products: new: "Barbie"',
    '  products: new prices: "Lego" 9.5 → 12',
    '  products: prices set since by hand, which stay: "Kite" 3, not 2',
    '  products: still sold, though the file leaves them out: "Hat"',
  ])
  t.strictSame(await json(`${second.url}/products`), {
    data: [
      { name: 'Lego', price: 12, quantity: 0 },
      { name: 'Kite', price: 3, quantity: 3 },
      { name: 'Hat', price: 1, quantity: 3 },
      { name: 'Barbie', price: 8, quantity: 7 },
    ],
  })

  second.up.interrupt()
  await second.up.exit
})

const noTerminal = spawnSync('script', ['--version']).status === 0 ? false : 'there is no script of util-linux'

t.test('a terminal that is held, as by Ctrl-S, does not hold up the shop', { skip: noTerminal }, async t => {
  const typescript = ['-qec', `'${bazaar}' up --port 0`, '/dev/null']
  const terminal = spawn('script', typescript, { cwd: folder, env, stdio: ['pipe', 'pipe', 'inherit'] })
  t.teardown(() => terminal.kill('SIGTERM'))
  let shown = ''
  terminal.stdout.on('data', chunk => {
    shown += chunk
  })
  await waitFor('all is said', () => shown.includes('stop:'))
  t.match(shown, /page: +http:\/\/127\.0\.0\.1:\d+\/#code=[\w-]{32}\s/, 'with a link that signs in once')

  const pidOfCatalog = async () => {
    const catalog = (await statusOf()).processes.find(({ name }) => name === 'catalog-1')
    return catalog?.state === 'up' ? catalog.pid : null
  }

  await waitFor('all are up', async () => (await pidOfCatalog()) !== null)
  const before = await pidOfCatalog()
  terminal.stdin.write('\x13')
  t.match(await ends('kill', 'catalog-1'), { status: 0 })

  await waitFor('what was killed is back', async () => ![null, before].includes(await pidOfCatalog()))
  t.notMatch(shown, /catalog-1 was killed/, 'of which nothing was shown')
  terminal.stdin.write('\x03')
  await waitFor('Ctrl-C stops it all the same', () => terminal.exitCode !== null)
  t.match(shown, /stopped/)
  t.match(shown, /catalog-1 was killed/, 'and shows what was held')
})

t.test('a shop that was started with nohup outlives its terminal', async t => {
  const child = spawn('nohup', [bazaar, 'up', '--port', '0'], { cwd: folder, env, stdio: ['ignore', 'pipe', 'ignore'] })
  t.teardown(() => child.kill('SIGTERM'))
  let said = ''
  child.stdout.on('data', chunk => {
    said += chunk
  })
  await waitFor('all is said', () => said.includes('stop:'))
  child.kill('SIGHUP')

  const { processes } = await statusOf()
  t.ok(processes.length === 5 && processes.every(({ pid }) => isAlive(pid)))
  child.kill('SIGINT')
  await waitFor('it ends', () => child.exitCode !== null)
  t.match(said, /stopping; once more to stop at once\nstopped\n$/, 'once it is told to')
})

t.test('the curl line that up prints buys something, and the documented requests are answered', async t => {
  const up = new Up(t)
  const url = await up.url()
  await waitFor('all is said', () => up.lines.some(line => line.includes('stop:')))
  const printed = up.lines.find(line => line.includes('curl'))?.replace(/.*(?=curl)/, '') ?? ''
  t.match(JSON.parse((await run('sh', ['-c', printed])).stdout), { data: { quantity: 1 } })

  const [readme = '', api = ''] = ['README.md', 'docs/api.md'].map(name => readFileSync(join(root, name), 'utf8'))
  const routes = [...api.matchAll(/`(GET|PUT|POST|PATCH|DELETE) (\/[\w:/?=&]*)`(?: `(.*?)`)?/g)]
  t.ok(routes.length >= 9, 'and requests')

  const headers = ownerOf('data')
  for (const [asked, method = '', path = '', body = null] of routes) {
    const place = url + path.replace(':name', method === 'DELETE' ? 'Robot' : 'Tux').replace(':number', '1')
    const answer = await fetch(place, { method, headers, body })
    t.equal(answer.status, 200, asked)
    await answer.body?.cancel()
  }

  await ends('kill', 'leader')
  await waitFor('a killed leader is told about', () => up.lines.some(line => line.includes('SIGKILL')))
  const held = (await ends('kill', 'catalog-1', '--hold')).stdout
  const hint = /until: (.+)/.exec(held)?.[1] ?? ''
  const followed = await run('sh', ['-c', hint], { cwd: '/', env })
  t.match(followed.stdout, 'catalog-1 started', 'in whatever folder, whatever its name')

  const mentioned = [...(readme + api).matchAll(/`\.\/bin\/bazaar (\w+)`/g)].map(([, name = '']) => name)
  for (const name of mentioned) {
    const { status, stdout } = await ends(name, '--help')
    t.equal(status, 0, `bazaar ${name} --help`)
    t.strictSame(
      stdout.split('\n').filter(line => line.length > 80),
      [],
      'it fits a terminal',
    )
  }

  up.interrupt()
  await up.exit
})

t.test('what cannot work is refused before anything starts, with a reason', async t => {
  const up = new Up(t)
  const { port } = new URL(await up.url())
  const taken = createServer()
  taken.listen(0, '127.0.0.1')
  await once(taken, 'listening')
  t.teardown(() => taken.close())

  const address = taken.address() as { port: number }
  writeFileSync(join(folder, 'file'), '')
  writeFileSync(join(folder, 'products.json'), '[{"name":"Tux"}]')

  const refusals: [string[], number, RegExp][] = [
    [['up', '--port', port], 1, /a cluster runs on .*data already/],
    [['up', '--port', port, '--data', 'other'], 1, /port is in use/],
    [['up', '--port', String(address.port), '--data', 'other'], 1, /port is in use/],
    [['up', '--port', '0', '--data', 'file/data'], 1, /cannot write to the data folder .*file\/data/],
    [
      ['up', '--port', '0', '--data', 'other', '--products', 'none.json'],
      1,
      /cannot read the products of .*none\.json/,
    ],
    [
      ['up', '--port', '0', '--data', 'other', '--products', 'products.json'],
      1,
      /products\.json:\n +product 1: the price is missing\n$/,
    ],
    [['up', '--prot', '0'], 2, /Unknown option '--prot'/],
    [['up', '--replicas', '2'], 2, /must be an odd integer/],
    [['up', '--replicas', '5'], 2, /--replicas must stay 3, .* got 5$/m],
    [['up', '--port', 'no', '--data', 'none'], 2, /--port must be an integer/],
    [['up', '--data', ''], 2, /--data must be a folder/],
    [['up', '--port', '0', '--data', 'file'], 1, /cannot write to the data folder .*file: it is not a folder\n$/],
    [['kill', 'order-9'], 2, /it is one of leader, order-1/],
    [['kill', ''], 2, /it is one of leader, order-1/],
    [['status', '--data', 'file'], 1, /nothing runs on .*file/],
    [['resume', 'order-1'], 1, /order-1 is not paused/],
    [['sell'], 2, /no command "sell"/],
  ]

  for (const [args, status, reason] of refusals) {
    t.match(await ends(...args), { status, stderr: reason }, args.join(' '))
  }

  t.equal((await statusOf()).processes.filter(({ state }) => state === 'up').length, 5, 'the shop was not disturbed')
  t.notOk(existsSync(join(folder, 'none')), 'wrong usage makes no folder')
  t.equal(statSync(join(folder, 'data/supervisor.sock')).mode & 0o777, 0o600)

  up.interrupt()
  await up.exit
})

t.test('the data folder is its user’s alone, and of use to them, whatever the umask was', async t => {
  const up = spawn('sh', ['-c', `umask 0777; exec '${bazaar}' up --port 0 --data new/data`], { cwd: folder, env })
  t.teardown(() => up.kill('SIGTERM'))
  const exit = once(up, 'exit')
  await waitFor('it says something', () => up.stdout.read() ?? up.stderr.read())
  for (const path of ['new', 'new/data']) t.equal(statSync(join(folder, path)).mode & 0o777, 0o700, path)
  up.kill('SIGINT')
  t.strictSame(await exit, [0, null])
})

t.test('Ctrl-C while it starts gives the start up', async t => {
  const up = new Up(t)
  await waitFor('it starts', () => up.lines.length > 0)
  up.interrupt()
  t.strictSame(await up.exit, [0, null])

  await waitFor('all is said', () => up.lines.length > 1)
  t.match(up.lines, [/^starting /, /^stopped$/], 'nothing about a shop that opens')
  t.match(await ends('status'), { status: 1, stderr: /nothing runs on / })
})

t.test('a second Ctrl-C does not wait', async t => {
  const up = new Up(t)
  await up.url()
  const { processes } = await statusOf()
  await ends('pause', 'order-1')
  up.interrupt()
  await waitFor('it is stopping', () => up.lines.some(line => line.startsWith('stopping')))
  up.interrupt()
  t.strictSame(await up.exit, [0, null], 'all is well all the same')
  await waitFor('all are gone', () => !processes.some(({ pid }) => isAlive(pid)))
})

const python = ['python3', 'python'].find(name => spawnSync(name, ['-c', 'f"{1}"']).status === 0)
const skip = python === undefined ? 'there is no Python 3' : false

t.test('clients of the course run against it unchanged', { skip }, async t => {
  const up = new Up(t, '--data', 'course', '--restock', 'off')
  const { hostname, port, origin } = new URL(await up.url())
  const client = (name: string, ...args: string[]) =>
    run(python as string, [join(root, 'test/compat', name), ...args], { env })
  t.match(await client('stocks_client.py', hostname, port), { stdout: /^\d+ trades verified/ })
  t.match(await client('products_client.py', origin), { stdout: '5 orders verified' })

  up.interrupt()
  await up.exit
})
