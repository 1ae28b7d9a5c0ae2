import { execFileSync, type SpawnOptions, spawn, spawnSync } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { mkdirSync, mkdtempSync, openSync, rmSync } from 'node:fs'
import { Agent, request } from 'node:http'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { PostgresServer } from '../../../packages/lab/src/bench/comparison/postgres-server.ts'
import { waitFor } from '../wait.ts'

/**
 * `unshare --net --mount node experiment.ts ROUNDS FAULTS`: two machines, each a network namespace with a whole shop, on one database
 * behind a slow network. Customers come through a proxy that sends them to whichever answers `/ready`. In each round the machine
 * that sells is cut off, loses its database alone, is paused, and is killed, under load. Prints what came of it as JSON.
 */
const rounds = Number(process.argv[2] ?? 1)

/** The first so many of the four. */
const kinds = Number(process.argv[3] ?? 4)
const clients = 16
const products = 12
const shopPort = 8080
const command = join(import.meta.dirname, '../../../bin/bazaar')

const folder = mkdtempSync(join(tmpdir(), 'bazaar-two-machines-'))
process.umask(0o022)
run('ip', 'link', 'set', 'lo', 'up')
mkdirSync('/run/netns', { recursive: true })
run('mount', '-t', 'tmpfs', 'none', '/run/netns')

function run(program: string, ...words: string[]): string {
  return execFileSync(program, words, { encoding: 'utf8' })
}

/** Every packet's way takes 1 ms; one in 200 chunks is lost at first, and comes when TCP has sent it again. */
const wayMs = 1
const lossPerChunk = 0.005
const resentAfterMs = 200

/** The way from one machine to the database. */
class DatabaseLine {
  readonly #server: Server
  isCut = false

  constructor(address: string, port: number, databasePort: number) {
    this.#server = createServer(near => {
      const far = connect(databasePort, '127.0.0.1')
      this.#pass(near, far)
      this.#pass(far, near)
    }).listen(port, address)
  }

  #pass(from: Socket, to: Socket): void {
    let dueAtMs = 0

    const deliver = (carry: () => void): void => {
      const now = performance.now()
      const lostMs = Math.random() < lossPerChunk ? resentAfterMs : 0
      dueAtMs = Math.max(dueAtMs, now + wayMs + lostMs)
      setTimeout(() => this.isCut || carry(), dueAtMs - now)
    }

    from.on('data', chunk => deliver(() => to.write(chunk)))
    from.on('close', () => deliver(() => to.destroy()))
    from.on('error', () => {})
  }

  close(): void {
    this.#server.close()
  }
}

class Machine {
  readonly name: string
  readonly address: string
  readonly line: DatabaseLine
  readonly #gateway: string

  constructor(name: string, net: number, database: PostgresServer) {
    this.name = name
    this.#gateway = `10.7.${net}.1`
    this.address = `10.7.${net}.2`
    run('ip', 'netns', 'add', name)
    run('ip', 'link', 'add', name, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name)
    run('ip', 'addr', 'add', `${this.#gateway}/24`, 'dev', name)
    run('ip', 'link', 'set', name, 'up')
    run('ip', '-n', name, 'addr', 'add', `${this.address}/24`, 'dev', 'eth0')
    for (const device of ['eth0', 'lo']) run('ip', '-n', name, 'link', 'set', device, 'up')
    this.line = new DatabaseLine(this.#gateway, 5432, database.port)
  }

  start(): void {
    const log = openSync(join(folder, `${this.name}.log`), 'a')
    const options: SpawnOptions = { stdio: ['ignore', log, log], detached: true }
    const database = `postgres://bazaar@${this.#gateway}:5432/shop`
    const up = ['up', '--host', '0.0.0.0', '--port', `${shopPort}`, '--restock', 'off', '--database', database]
    spawn('ip', ['netns', 'exec', this.name, command, ...up, '--data', join(folder, this.name)], options).unref()
  }

  signal(signal: NodeJS.Signals): void {
    const pids = run('ip', 'netns', 'pids', this.name).split('\n').filter(Boolean)
    spawnSync('kill', [`-${signal.slice(3)}`, ...pids])
  }

  /** All at once: nobody is left who would start another again. */
  kill(): void {
    this.signal('SIGSTOP')
    this.signal('SIGKILL')
  }

  link(state: 'up' | 'down'): void {
    run('ip', 'link', 'set', this.name, state)
  }

  async standsBy(): Promise<boolean> {
    return (await ask(this.address, 'GET', '/ready', 400)).body.includes('STANDBY')
  }

  async isReady(): Promise<boolean> {
    return (await ask(this.address, 'GET', '/ready', 400)).status === 200
  }
}

const agents = new Map<string, Agent>()

async function ask(
  host: string,
  method: string,
  path: string,
  timeoutMs: number,
  body?: object,
  headers: Record<string, string> = {},
  port = shopPort,
): Promise<{ status: number; body: string }> {
  const agent = agents.get(host) ?? new Agent({ keepAlive: true })
  agents.set(host, agent)
  return new Promise(resolve => {
    const none = (): void => resolve({ status: 0, body: '' })
    const signal = AbortSignal.timeout(timeoutMs)
    const sent = request({
      host,
      port,
      method,
      path,
      agent,
      signal,
      headers: { ...headers, 'content-type': 'application/json' },
    })

    sent.on('error', none)
    sent.on('response', answer => text(answer).then(body => resolve({ status: answer.statusCode ?? 0, body }), none))
    sent.end(body === undefined ? '' : JSON.stringify(body))
  })
}

const database = await PostgresServer.create()
const machines = [new Machine('shop-a', 1, database), new Machine('shop-b', 2, database)] as const

/** As a load balancer does: looks four times a second, and cuts the connections to who is not ready any more. */
let selling: Machine | null = null
const customers = new Map<Socket, Machine>()

const door = createServer(near => {
  if (selling === null) return void near.destroy()

  const far = connect(shopPort, selling.address)
  customers.set(near, selling)
  for (const [from, to] of [
    [near, far],
    [far, near],
  ] as const) {
    from.on('error', () => {})
    from.on('close', () => to.destroy())
    from.pipe(to)
  }

  near.on('close', () => customers.delete(near))
}).listen(0, '127.0.0.1')

let isOver = false

/** Times at which both said at once that they sell. */
let bothReady = 0

async function balance(): Promise<void> {
  while (!isOver) {
    const ready = await Promise.all(machines.map(machine => machine.isReady()))
    if (ready.every(Boolean)) bothReady++
    const next = machines.find((_, at) => ready[at]) ?? null

    if (next !== selling) {
      selling = next
      for (const [socket, machine] of customers) {
        if (machine !== next) socket.destroy()
      }
    }

    await sleep(100)
  }
}

const acknowledged = new Map<string, number>()
let lastAtMs = 0
let longestMs = 0

async function shop(client: number): Promise<void> {
  const { port } = door.address() as { port: number }
  for (let count = 0; !isOver; count++) {
    const key = `${client}-${count}`
    const order = { name: `P${randomInt(products)}`, quantity: 1, type: 'buy' }
    for (;;) {
      const answer = await ask('127.0.0.1', 'POST', '/orders', 2000, order, { 'idempotency-key': key }, port)
      if (answer.status === 200) {
        const now = performance.now()
        acknowledged.set(key, JSON.parse(answer.body).data.number)
        longestMs = Math.max(longestMs, now - lastAtMs)
        lastAtMs = now
        break
      }
      if (isOver) break

      await sleep(20)
    }
  }
}

const faults: Record<string, { begin(machine: Machine): void; end(machine: Machine): void }> = {
  killed: { begin: machine => machine.kill(), end: machine => machine.start() },
  'cut off': { begin: machine => machine.link('down'), end: machine => machine.link('up') },
  'without its database': {
    begin: ({ line }) => {
      line.isCut = true
    },
    end: ({ line }) => {
      line.isCut = false
    },
  },
  paused: { begin: machine => machine.signal('SIGSTOP'), end: machine => machine.signal('SIGCONT') },
}

const gapsMs: Record<string, number[]> = {}

try {
  for (const machine of machines) {
    machine.start()
    await waitFor('it has started', async () => (await machine.isReady()) || machine.standsBy())
  }

  const watching = balance()
  await waitFor('one sells', () => selling !== null)
  const token = run('cat', join(folder, 'shop-a/admin-token')).trim()
  const headers = { authorization: `Bearer ${token}` }

  for (let at = 0; at < products; at++) {
    await ask(machines[0].address, 'PUT', `/products/P${at}`, 5000, { price: 1 }, headers)
    await ask(machines[0].address, 'POST', `/products/P${at}/stock`, 5000, { quantity: 1_000_000 }, headers)
  }

  const shopping = Array.from({ length: clients }, (_, client) => shop(client))
  await waitFor('the first orders', () => acknowledged.size > 100)
  for (let round = 0; round < rounds; round++) {
    for (const [name, { begin, end }] of Object.entries(faults).slice(0, kinds)) {
      const machine = await waitFor('one sells', () => selling)
      const before = acknowledged.size
      longestMs = 0
      const beganAtMs = performance.now()
      begin(machine)

      const next = await waitFor('the other one sells', () => selling !== machine && selling)
      const readyMs = Math.round(performance.now() - beganAtMs)
      const taken = acknowledged.size
      await waitFor('orders go on', () => acknowledged.size > taken + 500)
      end(machine)
      gapsMs[name] = [...(gapsMs[name] ?? []), Math.round(longestMs)]
      process.stderr.write(
        `${name}: ${machine.name} to ${next.name} after ${readyMs} ms, ${Math.round(longestMs)} ms without an order, ${acknowledged.size - before} orders\n`,
      )

      // It is back, and stands by.
      await waitFor('the other is back', () => machine.standsBy())
    }
  }

  isOver = true
  await Promise.all([watching, ...shopping])
  const rows = database.sql(`SELECT key, number FROM orders WHERE type = 'buy'`).split('\n')
  const stored = new Map(
    rows
      .map(row => row.split('|') as [string, string])
      .map(([key, number]) => [key.replace(/^.*:/, ''), Number(number)]),
  )
  const lost = [...acknowledged].filter(([key, number]) => stored.get(key) !== number).length
  const doubled = rows.length - stored.size
  console.log(JSON.stringify({ acknowledged: acknowledged.size, lost, doubled, bothReady, gapsMs }))
} catch (error) {
  for (const { name } of machines) {
    process.stderr.write(spawnSync('tail', ['-n', '15', join(folder, `${name}.log`)]).stdout)
  }
  throw error
} finally {
  isOver = true
  for (const machine of machines) {
    machine.kill()
    machine.line.close()
  }

  door.close()
  database.destroy()
  rmSync(folder, { recursive: true, maxRetries: 5 })
}

process.exit()
