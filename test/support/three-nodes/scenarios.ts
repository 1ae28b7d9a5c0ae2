import { once } from 'node:events'
import { cpSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { Requester } from '@bazaar/client'
import { connectCluster, type SupervisorStatus } from '@bazaar/cluster'
import type { LogEntry } from '@bazaar/contract'
import { checkLinearizability } from '@bazaar/lab'
import t, { type Test } from 'tap'
import { waitFor } from '../wait.ts'
import { LoadGenerator } from './load-generator.ts'
import {
  type ClusterNode,
  clusterNodes,
  dropPackets,
  enableDelayProxies,
  healNetwork,
  routerIp,
  workDirectory,
} from './network.ts'

const isSoak = process.env.BAZAAR_SOAK === '1'
const soakOnly = { skip: !isSoak && 'takes long: BAZAAR_SOAK=1' }
const [a, b, c] = clusterNodes
const without = (machine: ClusterNode): ClusterNode[] => clusterNodes.filter(each => each !== machine)
const tokenOf = ({ dataDirectory }: ClusterNode): string =>
  readFileSync(join(dataDirectory, 'admin-token'), 'utf8').trim()
const asOwner = () => ({ authorization: `Bearer ${tokenOf(a)}` })
const tux = { name: 'Tux', quantity: 1 }
const statusAt = ({ dataDirectory }: ClusterNode) => connectCluster(dataDirectory).status()
let customers: LoadGenerator

t.teardown(() => Promise.all(clusterNodes.map(machine => machine.kill())))

t.on('bailout', () => {
  for (const { name, output } of clusterNodes) console.error(`machine ${name} said:\n${output}`)
})

const story = (name: string, tell: (t: Test) => Promise<void>, options = {}) =>
  t.test(name, { bail: true, ...options }, tell)

/** Waits until all machines are linked and ready, and all replicas have a vote. Returns the machine that leads. */
function whole(): Promise<ClusterNode> {
  const isWhole = ({ processes }: SupervisorStatus) =>
    processes.every(({ state, role }) => state === 'up' && role !== 'learner')
  return waitFor('the shop is whole', async () => {
    await sleep(100)
    for (const machine of clusterNodes) {
      if (!(await machine.isReady()) || !isWhole(await statusAt(machine))) return null
    }

    const { leader } = await statusAt(a)
    return clusterNodes.find(({ number }) => leader === `order-${number}`) ?? null
  })
}

/** Kills leaders until this machine leads. The others are held down in turn, because the highest number wins elections. */
async function letLead(machine: ClusterNode): Promise<void> {
  for (let leader = await whole(); leader !== machine; leader = await whole()) {
    const third = without(machine).find(each => each !== leader) as ClusterNode
    // A replica that lacks the latest entries cannot win.
    const behind = `order-${third.number}`
    const cluster = connectCluster(machine.dataDirectory)
    await cluster.kill(behind, { keepDown: true })
    await customers.waitForOrdersAt([machine])
    await cluster.kill(`order-${leader.number}`, { keepDown: true })
    await cluster.start(behind)
    await customers.waitForOrdersAt([machine])
    await cluster.start(`order-${leader.number}`)
  }
}

story('machines start in any order, and a difference between them is told on both sides', async t => {
  c.start()
  a.start('--currency', 'EUR')
  await a.waitForOutput(/machine c has --currency \(none\), but this machine has EUR/)
  await c.waitForOutput(/machine a has --currency EUR, but this machine has \(none\)/)
  await c.waitForOutput(/^waiting http.*\n {2}this machine is cut off from order-1 and order-2/m)
  t.match((await c.run('status')).text, /^machine a has --currency EUR.*\nmachine b does not answer at 10.8.2.2:7000$/m)

  await a.kill()
  for (const machine of [a, b]) machine.start()
  for (const machine of clusterNodes) await machine.waitForOutput(/^ready http/m)
  t.strictSame(clusterNodes.map(tokenOf), Array(3).fill(tokenOf(a)), 'the owner has one token')

  const store = await b.request('PUT', '/store', { key: 'sk_test_123456789', currency: 'EUR' }, asOwner())
  t.match(store, { status: 400, text: /--machines has no store/ })
  customers = new LoadGenerator(tokenOf(a))
  await customers.waitForOrdersAt(clusterNodes)
})

story('the metrics of all machines together have each process once', async t => {
  const texts = clusterNodes.map(async ({ url }) => {
    const requester = new Requester(url, 1)
    return requester.text('/metrics', { headers: asOwner() }).finally(() => requester.close())
  })
  const processes = (await Promise.all(texts)).map(text => [...new Set(text.match(/(?<=process=")[^"]+/g))].sort())
  t.strictSame(
    processes,
    [1, 2, 3].map(number => [`catalog-${number}`, `frontend-${number}`, `order-${number}`]),
  )
})

story('status and kill reach every machine', async t => {
  const leader = await whole()
  const [other] = without(leader) as [ClusterNode]
  const [status, killed, unknown] = [
    await other.run('status'),
    await other.run('kill', 'leader'),
    await a.run('kill', 'order-4'),
  ]
  t.match(status.text, new RegExp(`^${leader.name} +order-${leader.number} +up +leader`, 'm'))
  t.equal(status.text.match(/^[abc] +\w+-\d +up /gm)?.length, 9)
  t.strictSame(killed, { status: 0, text: `order-${leader.number} killed\n` })
  t.match(unknown, { status: 2, text: /one of leader, .*frontend-3/ })
})

story('a hook that is added on each machine gets every order, also when the machine that sends is killed', async t => {
  const ids = new Map<number, Set<unknown>>()
  const receiver = createServer(async (request, response) => {
    const message = (await json(request).catch(() => null)) as { data: { number: number } } | null
    if (message) ids.set(message.data.number, new Set(ids.get(message.data.number)).add(request.headers['webhook-id']))
    response.end()
  })
  await once(receiver.listen(8000, routerIp), 'listening')
  t.teardown(() => receiver.close().closeAllConnections())

  const url = `http://${routerIp}:8000/`
  const leader = await whole()
  const onEach = (...words: string[]) =>
    Promise.all(clusterNodes.map(async machine => (await machine.run(...words)).status))
  t.same(await onEach('hooks', 'add', url, '--yes'), [0, 0, 0])

  const first = Math.max(...customers.confirmed.values()) + 1
  await waitFor('the leader sends', () => ids.has(first))
  await leader.kill()
  await customers.waitForOrdersAt(without(leader))

  const numbers = [...customers.confirmed.values()].filter(number => number >= first)
  for (const number of numbers) await waitFor(`order ${number} arrives`, () => ids.has(number))
  t.ok(
    [...ids.values()].every(({ size }) => size === 1),
    'a change that comes twice has one id',
  )
  t.same(await onEach('hooks', 'remove', url), [0, 0, 0])
  leader.start()
})

interface Fault {
  begin(machine: ClusterNode): unknown
  end(machine: ClusterNode): unknown
  /** What customers at the machine get meanwhile. */
  customersGet: 'no answer' | 'a refusal' | 'their orders'
}

const cut = (begin: Fault['begin']): Fault => ({ begin, end: healNetwork, customersGet: 'a refusal' })

const slow = (delayMs: number, customersGet: Fault['customersGet']): Fault => ({
  begin: machine => Object.assign(machine, { delayMs }),
  end: machine => Object.assign(machine, { delayMs: 0 }),
  customersGet,
})

const faults = {
  killed: { begin: machine => machine.kill(), end: machine => machine.start(), customersGet: 'no answer' },
  frozen: {
    begin: machine => machine.signal('STOP'),
    end: machine => machine.signal('CONT'),
    customersGet: 'no answer',
  },
  'cut off': cut(machine => Promise.all([dropPackets(machine, null), dropPackets(null, machine)])),
  mute: cut(machine => dropPackets(machine, null)),
  deaf: cut(machine => dropPackets(null, machine)),
  'slow by 20 ms each way': slow(20, 'their orders'),
  'slow by 80 ms each way': slow(80, 'their orders'),
  'slow by 200 ms each way': slow(200, 'a refusal'),
} satisfies Record<string, Fault>

type FaultName = keyof typeof faults

async function isRefusedAtOnce(t: Test, machine: ClusterNode): Promise<void> {
  const refusal = { status: 503, text: /this machine is cut off/ }
  await waitFor('/ready says it', async () => refusal.text.test((await machine.request('GET', '/ready')).text))

  // `ask` gives up long before the 10 s for which a front-end waits for a leader.
  t.match(await machine.request('POST', '/orders', { name: 'nothing', quantity: 1 }), refusal, 'an order is refused')
  t.match(await machine.request('GET', '/orders/1'), refusal, 'and a question about an order')
  const asCron = { ...asOwner(), accept: 'application/json' }
  t.match(
    await machine.request('GET', '/events?orders', undefined, asCron),
    { status: 503 },
    'nobody is told that there is no news',
  )
  await waitFor(
    'the old stock is not shown',
    async () => (await machine.request('GET', '/products/Tux')).status === 503,
  )
}

/** Causes a fault and ends it. Prints the longest time for which customers at one of the other machines got no order. */
async function suffer(t: Test, name: FaultName, machine: ClusterNode): Promise<void> {
  const { begin, end, customersGet } = faults[name]
  const role = (await whole()) === machine ? 'leader' : 'follower'
  await customers.waitForOrdersAt(clusterNodes)
  await machine.request('GET', '/products/Tux')

  const beganAt = performance.now()
  await begin(machine)
  if (customersGet === 'a refusal') await isRefusedAtOnce(t, machine)
  const refusedMs = customersGet === 'a refusal' ? `, refuses after ${Math.round(performance.now() - beganAt)} ms` : ''

  // The fault lasts until every time-out has passed, and the machine has something to catch up with.
  if (isSoak) await sleep(3000)
  await customers.waitForOrdersAt(customersGet === 'their orders' ? clusterNodes : without(machine))
  const duringMs = customers.getLongestGapMs(without(machine), beganAt)
  const endedAt = performance.now()
  await end(machine)
  await whole()
  await customers.waitForOrdersAt(clusterNodes)

  const afterMs = customers.getLongestGapMs(without(machine), endedAt)
  t.pass(`${machine.name} (${role}) ${name}: longest pause ${duringMs} ms, at its return ${afterMs} ms${refusedMs}`)
}

/** In a soak, each machine suffers each fault as leader and as follower. Otherwise the leader suffers the `usual` faults. */
async function sufferAll(t: Test, usual: FaultName[], more: FaultName[]): Promise<void> {
  if (!isSoak) for (const name of usual) await suffer(t, name, await whole())
  for (const name of isSoak ? [...usual, ...more] : []) {
    for (const machine of clusterNodes) {
      await letLead(machine)
      await suffer(t, name, clusterNodes[machine.number % clusterNodes.length] as ClusterNode)
      await letLead(machine)
      await suffer(t, name, machine)
    }
  }
}

story('the shop sells while a machine is killed or cut off', t =>
  sufferAll(t, ['killed', 'cut off'], ['deaf', 'mute', 'frozen']),
)

story(
  'a machine that reaches a follower but not the leader sends its customers away',
  async t => {
    const leader = await whole()
    const [lonely, between] = without(leader) as [ClusterNode, ClusterNode]
    await dropPackets(lonely, leader)
    await isRefusedAtOnce(t, lonely)
    await customers.waitForOrdersAt([leader, between])
    await healNetwork()
  },
  soakOnly,
)

story('a machine is replaced by one with an empty folder, but not by one with the folder of another', async t => {
  await whole()
  await b.kill()
  await waitFor('a misses b', async () => (await statusAt(a)).machines?.[1]?.trouble ?? null)
  t.match(await a.run('restart'), { status: 1, text: /nothing is restarted while machine b / })
  t.match(await b.run('recover', '--accept-loss'), { status: 2, text: /the others may have newer orders/ })

  rmSync(b.dataDirectory, { recursive: true })
  cpSync(join(a.dataDirectory, 'machine.json'), join(b.dataDirectory, 'machine.json'))
  b.start()
  await b.waitForOutput(/belongs to machine 1 of 3/)
  rmSync(b.dataDirectory, { recursive: true })

  const since = performance.now()
  b.start()
  await whole()
  await customers.waitForOrdersAt(clusterNodes)
  t.pass(`b has caught up; longest pause ${customers.getLongestGapMs([a, c], since)} ms`)
})

story('upgrades that begin at once take one machine after the other', async t => {
  const pidsOf = ({ processes }: SupervisorStatus) => processes.map(({ pid }) => pid)
  const before = pidsOf(await statusAt(c))
  let isOver = false
  const upgrades = Promise.all([a.run('upgrade'), b.run('upgrade')]).finally(() => {
    isOver = true
  })
  const since = performance.now()
  let downMax = 0

  for (; !isOver; await sleep(50)) {
    const down = (await statusAt(c)).processes.filter(({ state }) => state === 'starting')
    downMax = Math.max(downMax, new Set(down.map(({ machine }) => machine)).size)
  }

  t.match(await upgrades, [
    { status: 0, text: /^order-1 restarted\ncatalog-1 restarted\nfrontend-1 restarted\nupgraded/ },
    { status: 0, text: /^order-2 restarted\ncatalog-2 restarted\nfrontend-2 restarted\nupgraded/ },
  ])
  t.equal(downMax, 1)

  const isNew = pidsOf(await statusAt(c)).map((pid, at) => pid !== before[at])
  t.strictSame(isNew, [...Array(6).fill(true), ...Array(3).fill(false)])
  t.pass(`longest pause at c ${customers.getLongestGapMs([c], since)} ms`)
})

story(
  'restart takes all machines, and two machines open a shop that has run before',
  async t => {
    t.equal((await b.run('restart')).text.match(/ restarted$/gm)?.length, 9)
    for (const machine of clusterNodes) t.equal((await machine.run('down')).status, 0)
    for (const machine of [b, a]) machine.start()
    await customers.waitForOrdersAt([a, b])
    c.start()
    await whole()
  },
  soakOnly,
)

story('the shop sells while a machine is slow', async t => {
  const said = clusterNodes.map(({ output }) => output.length)
  enableDelayProxies()
  const isLinkedAgain = ({ output }: ClusterNode, at: number) =>
    (output.slice(said[at]).match(/is linked/g) ?? []).length >= 2
  await waitFor('the links go through the proxies', () => clusterNodes.every(isLinkedAgain))
  await sufferAll(t, ['slow by 80 ms each way'], ['slow by 20 ms each way', 'slow by 200 ms each way'])
})

story(
  'each confirmed order is there once, the stock is exact, the logs are identical, and the history is linearizable',
  async t => {
    await customers.stop()
    const text = await waitFor('the logs are identical', () => {
      const [first = '', ...others] = clusterNodes.map(({ logPath }) => readFileSync(logPath, 'latin1'))
      return others.every(other => other === first) && first
    })
    const log: LogEntry[] = text
      .trimEnd()
      .split('\n')
      .map(line => JSON.parse(line))
    const orders = log.flatMap(entry => (entry.type === 'order' ? [entry] : []))
    t.strictSame(new Map(orders.map(({ key, number }) => [key, number])), customers.confirmed)
    t.equal(orders.length, customers.confirmed.size, `${orders.length} orders`)
    t.strictSame(checkLinearizability(log, customers.calls), { ok: true })

    const sold = [...customers.confirmed.keys()].reduce((sum, key) => sum + 1 + (Number(key.split('-')[1]) % 3), 0)
    for (const machine of clusterNodes) {
      const isExact = async () =>
        (await machine.request('GET', '/products/Tux')).text.includes(`"quantity":${1_000_000 - sold}`)
      t.ok(await waitFor(`${machine.name} shows the stock`, isExact))
    }
  },
)

story(
  'a copy opens on three machines, but its folder does not open on one machine any more',
  async t => {
    const [copy, restored] = [join(workDirectory, 'shop.copy'), join(workDirectory, 'restored')]
    t.match(await b.run('backup', copy), { status: 0, text: `${customers.confirmed.size} orders` })
    for (const machine of clusterNodes) await machine.run('down')
    t.match(await a.run('up'), { status: 1, text: /belongs to machine 1 of 3/ })
    t.match(await a.run('restore', copy, '--data', restored), { status: 0 })

    for (const machine of [a, b]) rmSync(machine.dataDirectory, { recursive: true })
    for (const machine of [a, b]) cpSync(restored, machine.dataDirectory, { recursive: true })
    for (const machine of clusterNodes) machine.start()
    await c.waitForOutput(/machine a has the orders of another shop/)
    await a.waitForOutput(/machine c has the orders of another shop/)
    await a.waitForOutput(/^ready /m)
    await c.kill()
    rmSync(c.dataDirectory, { recursive: true })
    c.start()
    await whole()
    t.match(await c.request('GET', `/orders/${customers.confirmed.size}`, undefined, asOwner()), { status: 200 })
    t.match(await c.request('POST', '/orders', tux), { status: 200 })
  },
  soakOnly,
)
