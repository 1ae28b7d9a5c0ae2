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
import { assertShape } from '../assert-shape.ts'
import { isSoak, skipUnlessSoak } from '../soak.ts'
import { waitFor } from '../wait.ts'
import { getOrderQuantity, LoadGenerator } from './load-generator.ts'
import {
  type ClusterNode,
  clusterNodes,
  dropPackets,
  enableDelayProxies,
  healNetwork,
  routerIp,
  workDirectory,
} from './network.ts'

// test/cluster/three-nodes.test.ts runs this file in its own namespaces. The scenarios share one shop and run in order.

const [a, b, c] = clusterNodes
let customers: LoadGenerator

const getOtherNodes = (node: ClusterNode): ClusterNode[] => clusterNodes.filter(candidate => candidate !== node)
const readAdminToken = (node: ClusterNode) => readFileSync(join(node.dataDirectory, 'admin-token'), 'utf8').trim()
const getAdminHeaders = () => ({ authorization: `Bearer ${readAdminToken(a)}` })
const fetchStatus = (node: ClusterNode) => connectCluster(node.dataDirectory).status()

t.teardown(() => Promise.all(clusterNodes.map(node => node.kill())))

t.on('bailout', () => {
  for (const { name, output } of clusterNodes) console.error(`output of node ${name}:\n${output}`)
})

/** Each scenario builds on the previous one, so the first failure ends the run. */
const scenario = (title: string, body: (t: Test) => Promise<void>) => t.test(title, { bail: true }, body)
const soakScenario: typeof scenario = (title, body) => t.test(title, { bail: true, skip: skipUnlessSoak }, body)

/** Waits until every node is connected and ready and every replica can vote. Returns the leader's node. */
function waitUntilHealthy(): Promise<ClusterNode> {
  const isHealthy = ({ processes }: SupervisorStatus) =>
    processes.every(({ state, role }) => state === 'up' && role !== 'learner')

  return waitFor('the cluster is healthy', async () => {
    await sleep(100)
    for (const node of clusterNodes) {
      if (!(await node.isReady()) || !isHealthy(await fetchStatus(node))) return null
    }

    const { leader } = await fetchStatus(a)
    return clusterNodes.find(({ number }) => leader === `order-${number}`) ?? null
  })
}

/** Forces elections until the node is the leader. */
async function makeLeader(node: ClusterNode): Promise<void> {
  const cluster = connectCluster(node.dataDirectory)

  for (let leader = await waitUntilHealthy(); leader !== node; leader = await waitUntilHealthy()) {
    // The replica with the highest number normally wins an election, but it can't if it lacks the latest entries.
    // So keep the third replica down while more orders are placed.
    const rival = getOtherNodes(node).find(candidate => candidate !== leader) as ClusterNode
    const rivalReplica = `order-${rival.number}`
    await cluster.kill(rivalReplica, { keepDown: true })
    await customers.waitForOrdersAt([node])

    await cluster.kill(`order-${leader.number}`, { keepDown: true })
    await cluster.start(rivalReplica)
    await customers.waitForOrdersAt([node])
    await cluster.start(`order-${leader.number}`)
  }
}

scenario('nodes start in any order, and both sides report a configuration mismatch', async t => {
  c.start()
  a.start('--currency', 'EUR')
  await a.waitForOutput(/node c has --currency \(none\), but this node has EUR/)
  await c.waitForOutput(/node a has --currency EUR, but this node has \(none\)/)
  await c.waitForOutput(/^waiting http.*\n {2}this node is cut off from order-1 and order-2/m)
  t.match((await c.run('status')).text, /^node a has --currency EUR.*\nnode b is not responding at 10.8.2.2:7000$/m)

  await a.kill()
  for (const node of [a, b]) node.start()
  for (const node of clusterNodes) await node.waitForOutput(/^ready http/m)
  t.strictSame(clusterNodes.map(readAdminToken), Array(3).fill(readAdminToken(a)), 'all nodes share one admin token')

  customers = new LoadGenerator(readAdminToken(a))
  await customers.waitForOrdersAt(clusterNodes)
})

scenario('each node reports the metrics of its own processes only', async t => {
  const fetchProcessNames = async ({ url }: ClusterNode): Promise<string[]> => {
    const requester = new Requester(url, 1)
    const options = { headers: getAdminHeaders(), timeoutMs: 60_000 }
    const metrics = await requester.text('/metrics', options).finally(() => requester.close())
    return [...new Set(metrics.match(/(?<=process=")[^"]+/g))].sort()
  }

  t.strictSame(
    await Promise.all(clusterNodes.map(fetchProcessNames)),
    [1, 2, 3].map(number => [`catalog-${number}`, `frontend-${number}`, `order-${number}`]),
  )
})

scenario('status and kill work across nodes', async t => {
  const leader = await waitUntilHealthy()
  const [follower] = getOtherNodes(leader) as [ClusterNode]

  const status = await follower.run('status')
  t.match(status.text, new RegExp(`^${leader.name} +order-${leader.number} +up +leader`, 'm'))
  t.equal(status.text.match(/^[abc] +\w+-\d +up /gm)?.length, 9)

  t.strictSame(await follower.run('kill', 'leader'), { status: 0, text: `order-${leader.number} killed\n` })
  assertShape(t, await a.run('kill', 'order-4'), { status: 2, text: /one of leader, .*frontend-3/ })
})

scenario('a webhook added on every node receives every order, even if the sending node is killed', async t => {
  const webhookIdsByOrder = new Map<number, Set<unknown>>()
  const receiver = createServer(async (request, response) => {
    const event = (await json(request).catch(() => null)) as { data: { number: number } } | null
    if (event) {
      const ids = webhookIdsByOrder.get(event.data.number) ?? new Set()
      ids.add(request.headers['webhook-id'])
      webhookIdsByOrder.set(event.data.number, ids)
    }

    response.end()
  })
  await once(receiver.listen(8000, routerIp), 'listening')
  t.teardown(() => receiver.close().closeAllConnections())

  const url = `http://${routerIp}:8000/`
  const leader = await waitUntilHealthy()

  // A node may learn of another's change before its own command runs, and then rejects that command.
  const runOnEveryNode = async (args: string[], lateMessage: RegExp) => {
    const results = await Promise.all(clusterNodes.map(node => node.run(...args)))
    const failures = results.filter(({ status }) => status !== 0)
    t.ok(failures.length < results.length, `${args[1]} succeeds`)
    for (const { text } of failures) t.match(text, lateMessage)
  }
  await runOnEveryNode(['hooks', 'add', url, '--yes'], /already exists/)

  const firstNumber = Math.max(...customers.confirmed.values()) + 1
  await waitFor('the leader delivers a webhook', () => webhookIdsByOrder.has(firstNumber))
  await leader.kill()
  await customers.waitForOrdersAt(getOtherNodes(leader))

  const numbers = [...customers.confirmed.values()].filter(number => number >= firstNumber)
  for (const number of numbers) await waitFor(`order ${number} is delivered`, () => webhookIdsByOrder.has(number))
  t.ok(
    [...webhookIdsByOrder.values()].every(({ size }) => size === 1),
    'a redelivered event keeps its ID',
  )

  await runOnEveryNode(['hooks', 'remove', url], /no webhook/)
  leader.start()
})

interface Fault {
  begin(node: ClusterNode): unknown
  end(node: ClusterNode): unknown
  /** What the node's clients get during the fault. */
  clientsGet: 'no response' | 'a rejection' | 'their orders'
}

const createPartition = (begin: Fault['begin']): Fault => ({ begin, end: healNetwork, clientsGet: 'a rejection' })

const createDelay = (delayMs: number, clientsGet: Fault['clientsGet']): Fault => ({
  begin: node => Object.assign(node, { delayMs }),
  end: node => Object.assign(node, { delayMs: 0 }),
  clientsGet,
})

const faults = {
  killed: { begin: node => node.kill(), end: node => node.start(), clientsGet: 'no response' },
  frozen: { begin: node => node.signal('STOP'), end: node => node.signal('CONT'), clientsGet: 'no response' },
  'cut off': createPartition(node => Promise.all([dropPackets(node, null), dropPackets(null, node)])),
  'unable to send': createPartition(node => dropPackets(node, null)),
  'unable to receive': createPartition(node => dropPackets(null, node)),
  'delayed by 20 ms each way': createDelay(20, 'their orders'),
  'delayed by 80 ms each way': createDelay(80, 'their orders'),
  'delayed by 200 ms each way': createDelay(200, 'their orders'),
  'delayed by 400 ms each way': createDelay(400, 'a rejection'),
}

type FaultName = keyof typeof faults

/** Checks that a partitioned node rejects requests instead of leaving them waiting or serving stale data. */
async function assertRejectsRequests(t: Test, node: ClusterNode): Promise<void> {
  const rejection = { status: 503, text: /this node is cut off/ }
  await waitFor('/ready reports the partition', async () =>
    rejection.text.test((await node.request('GET', '/ready')).text),
  )

  assertShape(
    t,
    await node.request('POST', '/orders', { name: 'nothing', quantity: 1 }),
    rejection,
    'an order is rejected',
  )
  assertShape(t, await node.request('GET', '/orders/1'), rejection, 'an order lookup is rejected')

  const pollingHeaders = { ...getAdminHeaders(), accept: 'application/json' }
  const events = await node.request('GET', '/events?orders', undefined, pollingHeaders)
  t.hasStrict(events, { status: 503 }, 'polling for events fails instead of returning an empty list')

  await waitFor(
    'stale stock is no longer served',
    async () => (await node.request('GET', '/products/Tux')).status === 503,
  )
}

/** Injects a fault and heals it. Reports the longest time that any other node went without confirming an order. */
async function injectFault(t: Test, name: FaultName, node: ClusterNode): Promise<void> {
  const { begin, end, clientsGet } = faults[name]
  const otherNodes = getOtherNodes(node)
  const role = (await waitUntilHealthy()) === node ? 'leader' : 'follower'
  await customers.waitForOrdersAt(clusterNodes)

  // Put the product in the node's cache, so that the node has stale stock it could serve.
  await node.request('GET', '/products/Tux')

  const startedAt = performance.now()
  await begin(node)
  let rejectionNote = ''
  if (clientsGet === 'a rejection') {
    await assertRejectsRequests(t, node)
    rejectionNote = `, rejected requests after ${Math.round(performance.now() - startedAt)} ms`
  }

  // Keep the fault until the node has orders to catch up on and, in a soak, until every timeout has expired.
  if (isSoak) await sleep(3000)
  await customers.waitForOrdersAt(clientsGet === 'their orders' ? clusterNodes : otherNodes)
  const faultGapMs = customers.getLongestGapMs(otherNodes, startedAt)

  const endedAt = performance.now()
  await end(node)
  await waitUntilHealthy()
  await customers.waitForOrdersAt(clusterNodes)
  const recoveryGapMs = customers.getLongestGapMs(otherNodes, endedAt)

  const pauses = `longest pause ${faultGapMs} ms, ${recoveryGapMs} ms during recovery`
  t.pass(`${node.name} (${role}) ${name}: ${pauses}${rejectionNote}`)
}

/** Injects the default faults into the leader. A soak injects every fault into every node, as leader and follower. */
async function injectFaults(t: Test, defaultFaults: FaultName[], soakFaults: FaultName[]): Promise<void> {
  if (!isSoak) {
    for (const name of defaultFaults) await injectFault(t, name, await waitUntilHealthy())
    return
  }

  for (const name of [...defaultFaults, ...soakFaults]) {
    for (const node of clusterNodes) {
      const nextNode = clusterNodes[node.number % clusterNodes.length] as ClusterNode
      await makeLeader(node)
      await injectFault(t, name, nextNode)
      await makeLeader(node)
      await injectFault(t, name, node)
    }
  }
}

// The webhook scenario has already killed the leader's node under load, and restarted it.
scenario('the shop keeps taking orders while a node is cut off', t =>
  injectFaults(t, ['cut off'], ['killed', 'unable to receive', 'unable to send', 'frozen']),
)

soakScenario('a node that can reach a follower but not the leader rejects requests', async t => {
  const leader = await waitUntilHealthy()
  const [isolatedNode, connectedNode] = getOtherNodes(leader) as [ClusterNode, ClusterNode]

  await dropPackets(isolatedNode, leader)
  await assertRejectsRequests(t, isolatedNode)
  await customers.waitForOrdersAt([leader, connectedNode])
  await healNetwork()
})

scenario("a replacement node can start with an empty data directory, but not with another node's", async t => {
  await waitUntilHealthy()
  await b.kill()
  await waitFor('a notices that b is gone', async () => (await fetchStatus(a)).machines?.[1]?.trouble ?? null)
  assertShape(t, await a.run('restart'), { status: 1, text: /can't restart while node b / })
  assertShape(t, await b.run('recover', '--accept-loss'), { status: 2, text: /other nodes may have newer orders/ })

  rmSync(b.dataDirectory, { recursive: true })
  cpSync(join(a.dataDirectory, 'machine.json'), join(b.dataDirectory, 'machine.json'))
  b.start()
  await b.waitForOutput(/belongs to machine 1 of 3/)
  rmSync(b.dataDirectory, { recursive: true })

  const since = performance.now()
  b.start()
  await waitUntilHealthy()
  await customers.waitForOrdersAt(clusterNodes)
  t.pass(`b has caught up; longest pause ${customers.getLongestGapMs([a, c], since)} ms`)
})

/** Returns the IDs of all processes. Each node reports its own, which doesn't depend on its links. */
async function fetchPids(): Promise<(number | null)[]> {
  const statuses = await Promise.all(clusterNodes.map(fetchStatus))
  return statuses.flatMap(({ machine, processes }) =>
    processes.filter(process => process.machine === machine).map(({ pid }) => pid),
  )
}

scenario('simultaneous upgrades restart one node at a time', async t => {
  const oldPids = await fetchPids()
  const since = performance.now()

  let isDone = false
  const upgrades = Promise.all([a.run('upgrade'), b.run('upgrade')]).finally(() => {
    isDone = true
  })

  let maxNodesRestarting = 0
  while (!isDone) {
    const starting = (await fetchStatus(c)).processes.filter(({ state }) => state === 'starting')
    const restartingNodes = new Set(starting.map(({ machine }) => machine))
    maxNodesRestarting = Math.max(maxNodesRestarting, restartingNodes.size)
    await sleep(50)
  }

  assertShape(t, await upgrades, [
    { status: 0, text: /^order-1 restarted\ncatalog-1 restarted\nfrontend-1 restarted\nupgraded/ },
    { status: 0, text: /^order-2 restarted\ncatalog-2 restarted\nfrontend-2 restarted\nupgraded/ },
  ])
  t.equal(maxNodesRestarting, 1)

  const wasRestarted = (await fetchPids()).map((pid, index) => pid !== oldPids[index])
  t.strictSame(wasRestarted, [...Array(6).fill(true), ...Array(3).fill(false)], 'only a and b were restarted')
  t.pass(`longest pause on c: ${customers.getLongestGapMs([c], since)} ms`)
})

soakScenario('restart covers every node, and two nodes are enough to reopen an existing shop', async t => {
  t.equal((await b.run('restart')).text.match(/ restarted$/gm)?.length, 9)
  for (const node of clusterNodes) t.equal((await node.run('down')).status, 0)

  for (const node of [b, a]) node.start()
  await customers.waitForOrdersAt([a, b])

  c.start()
  await waitUntilHealthy()
})

scenario('the shop keeps taking orders while a node has a slow network', async t => {
  const outputOffsets = clusterNodes.map(({ output }) => output.length)
  const hasReconnected = ({ output }: ClusterNode, index: number) => {
    const newLinks = output.slice(outputOffsets[index]).match(/is linked/g) ?? []
    return newLinks.length >= 2
  }

  enableDelayProxies()
  await waitFor('the nodes reconnect through the proxies', () => clusterNodes.every(hasReconnected))
  await injectFaults(
    t,
    ['delayed by 80 ms each way'],
    ['delayed by 20 ms each way', 'delayed by 200 ms each way', 'delayed by 400 ms each way'],
  )
})

scenario('the logs are identical and linearizable, each confirmed order appears once, and stock is exact', async t => {
  await customers.stop()
  const logText = await waitFor('the logs are identical', () => {
    const [firstLog = '', ...otherLogs] = clusterNodes.map(({ logPath }) => readFileSync(logPath, 'latin1'))
    return otherLogs.every(log => log === firstLog) ? firstLog : null
  })

  const lines = logText.trimEnd().split('\n')
  const entries: LogEntry[] = lines.map(line => JSON.parse(line))
  const orders = entries.filter(entry => entry.type === 'order')
  t.strictSame(new Map(orders.map(({ key, number }) => [key, number])), customers.confirmed)
  t.equal(orders.length, customers.confirmed.size, `${orders.length} orders`)
  t.strictSame(checkLinearizability(entries, customers.calls), { ok: true })

  const unitsSold = [...customers.confirmed.keys()].reduce((sum, key) => sum + getOrderQuantity(key), 0)
  for (const node of clusterNodes) {
    const hasExactStock = async () =>
      (await node.request('GET', '/products/Tux')).text.includes(`"quantity":${1_000_000 - unitsSold}`)
    t.ok(await waitFor(`${node.name} shows the remaining stock`, hasExactStock))
  }
})

soakScenario("a backup can be restored to three nodes, but a node's data directory can't run on its own", async t => {
  const backupFile = join(workDirectory, 'shop.copy')
  const restoredDirectory = join(workDirectory, 'restored')
  assertShape(t, await b.run('backup', backupFile), {
    status: 0,
    text: new RegExp(`${customers.confirmed.size} orders`),
  })

  for (const node of clusterNodes) await node.run('down')
  assertShape(t, await a.run('up'), { status: 1, text: /belongs to machine 1 of 3/ })
  t.hasStrict(await a.run('restore', backupFile, '--data', restoredDirectory), { status: 0 })

  // Nodes a and b get the restored shop, while c still has the original.
  for (const node of [a, b]) {
    rmSync(node.dataDirectory, { recursive: true })
    cpSync(restoredDirectory, node.dataDirectory, { recursive: true })
  }

  for (const node of clusterNodes) node.start()
  await c.waitForOutput(/node a has another shop's orders/)
  await a.waitForOutput(/node c has another shop's orders/)
  await a.waitForOutput(/^ready /m)

  await c.kill()
  rmSync(c.dataDirectory, { recursive: true })
  c.start()
  await waitUntilHealthy()
  t.hasStrict(await c.request('GET', `/orders/${customers.confirmed.size}`, undefined, getAdminHeaders()), {
    status: 200,
  })
  t.hasStrict(await c.request('POST', '/orders', { name: 'Tux', quantity: 1 }), { status: 200 })
})
