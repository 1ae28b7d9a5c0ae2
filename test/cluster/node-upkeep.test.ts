import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { createThreeNodes, startThreeNodes, withQuorum } from '../support/store/topologies.ts'
import { createTempDirectory } from '../support/temp-directory.ts'
import { bearer, TestShop } from '../support/test-shop.ts'
import { waitFor } from '../support/wait.ts'

// The tests share one cluster, and run in order.

const productFile = join(createTempDirectory(), 'products.csv')
const listPrice = (price: number) => writeFileSync(productFile, `name,price,quantity\nLP,${price},100\n`)

listPrice(24)
const { servers } = await startThreeNodes(t, { args: ['--products', productFile], environment: { ADMIN_TOKEN: '' } })
const [a, b, c] = servers

const hasSecondOrder = (log: string) => readFileSync(log, 'latin1').includes('"number":2,')
const getTokenPath = (node: TestShop) => join(node.dataDirectory, 'admin-token')
const waitForOutput = (node: TestShop, pattern: RegExp) => waitFor(`${pattern}`, () => pattern.test(node.output))
const waitForStatus = (node: TestShop, pattern: RegExp) =>
  waitFor(`${pattern}`, async () => pattern.test((await node.run('status')).stdout))

async function waitUntilLinked(): Promise<void> {
  for (const node of servers) await waitForOutput(node, /^ready /m)
  await waitFor('all processes', async () => (await a.run('status')).stdout.match(/-\d +up /g)?.length === 9)
}

async function waitUntilOnlyAccepted(token: string, oldToken: string): Promise<void> {
  for (const node of servers) {
    const getStatus = async (text: string) => (await node.request('GET', '/tokens', undefined, bearer(text))).status
    await waitFor('the new token', async () => (await getStatus(token)) === 200 && (await getStatus(oldToken)) === 401)
  }
}

t.test("status names a node with another owner's token, and one renewal reaches every node", async t => {
  await waitUntilLinked()
  const oldToken = a.adminToken
  writeFileSync(getTokenPath(c), 'a-token-that-only-node-c-has')
  await waitForStatus(a, /^node c has a different owner's token than this node; .* token renew admin /m)

  const { status, stdout } = await a.run('token', 'renew', 'admin')
  t.equal(status, 0)
  await waitUntilOnlyAccepted(stdout.trim(), oldToken)
  t.notMatch(await a.runOrThrow('status'), 'different')
})

t.test('a renewal and an alert name a node that is down, which rejoins with a copy of the token', async t => {
  const oldToken = a.adminToken
  await c.cutPower()

  const { status, stdout, stderr } = await a.run('token', 'renew', 'admin')
  t.equal(status, 1)
  t.strictSame(stderr.match(/^ {2}node \w/gm), ['  node c'])
  await waitFor('the alert', async () => (await a.request('GET', '/alerts')).text.includes('Check that node c is'))

  cpSync(getTokenPath(a), getTokenPath(c))
  listPrice(30)
  await c.upInForeground()
  await waitUntilLinked()
  await waitUntilOnlyAccepted(stdout.trim(), oldToken)
})

t.test("a node with an outdated product file keeps node c's new price when it restarts", async t => {
  listPrice(24)
  await b.cutPower()
  await b.upInForeground()
  await waitUntilLinked()

  t.equal((await withQuorum(() => b.requestOrThrow('GET', '/products/LP'))).price, 30)
  t.match(b.output, 'by another node: "LP" 30, not 24')
  await waitForStatus(a, /^node c has a different --products file than this node; /m)
})

t.test("the guide's commands to resize and archive keep the last order and the owner's token", async t => {
  const { number } = await withQuorum(() => b.requestOrThrow('POST', '/orders', { name: 'LP', quantity: 2 }))
  await a.runDocCommands('docs/operations/cluster.md', '## Change the number', {
    '--replicas 5': '--replicas 3 --since 2020-01-01',
  })

  const single = new TestShop(t)
  single.dataDirectory = join(a.directory, globSync('resized-*[0-9]', { cwd: a.directory })[0])
  await single.up()
  t.equal(single.adminToken, a.adminToken)
  t.hasStrict(await single.getOrder(number), { name: 'LP', quantity: 2 })
})

t.test("the guide's commands to go back to a backup skip the numbers that the cluster has issued since", async t => {
  await a.runOrThrow('backup', 'earlier.copy')
  await withQuorum(() => a.requestOrThrow('POST', '/orders', { name: 'LP', quantity: 1 }))
  await waitFor('the order on node a', () => globSync(`${a.dataDirectory}/order-?/log.jsonl`).some(hasSecondOrder))
  await Promise.all(servers.map(node => node.cutPower()))

  const replacements = { BACKUP: 'earlier.copy' }
  const output = await a.runDocCommands('docs/operations/cluster.md', '## Go back to a backup', replacements)
  t.match(output, /gets number 1101, .*the backup lacks 1 of them/s)

  const [rewound = ''] = globSync(`${a.directory}/rewound-*`)
  for (const node of servers) {
    rmSync(node.dataDirectory, { recursive: true })
    cpSync(rewound, node.dataDirectory, { recursive: true })
  }
  await Promise.all(servers.map(node => node.upInForeground()))
  await waitUntilLinked()
  t.hasStrict(await withQuorum(() => c.requestOrThrow('POST', '/orders', { name: 'LP', quantity: 1 })), {
    number: 1101,
  })
})

t.test("the first node that starts after a power failure doesn't advise copying its directory", async t => {
  await Promise.all(servers.map(node => node.cutPower()))
  await a.upInForeground()
  await waitForOutput(a, /^ {2}stop: /m)

  t.match(a.output, /^ {2}the shop opens once a majority of nodes are running/m)
  t.notMatch(a.output, 'give each node a copy')

  const [newNode] = await createThreeNodes(t, {})
  await newNode.upInForeground()
  await t.resolves(waitForOutput(newNode, /give each node a copy/), 'a node of a new cluster still does')
})

t.test("with two empty nodes, up and status point to the cluster's guide", async t => {
  await Promise.all([b.cutPower(), c.cutPower()])
  for (const node of [b, c]) {
    rmSync(node.dataDirectory, { recursive: true })
    mkdirSync(node.dataDirectory)
    cpSync(getTokenPath(a), getTokenPath(node))
    await node.upInForeground()
  }

  const advice = /^ *too few voting replicas .* see "After losing two nodes' disks" in docs\/operations\/cluster.md$/m
  await waitForStatus(a, advice)
  for (const node of [b, c]) {
    await waitForOutput(node, advice)
    t.notMatch(node.output, ' recover ')
    t.notMatch(node.output, /cluster\.md\n +to move an existing shop/)
  }
})
