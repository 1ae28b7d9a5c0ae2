import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { startControlServer } from '../src/control/control-server.ts'
import { createNodeControl, listDrift, shareAdminToken } from '../src/nodes/node-drift.ts'

const token = 'n'.repeat(43)
const localControl = { status: async () => ({}) }

function createNode(settings = {}) {
  const dataDir = createTempDirectory()
  const readToken = () => readFileSync(join(dataDir, 'admin-token'), 'utf8')
  return { ...createNodeControl(localControl, dataDir, settings), readToken }
}

/** Shares the token from node a, whose data directory has a socket for each node that isn't null. */
async function share(t: Test, nodes: Record<string, object | null>): Promise<string[]> {
  const dataDir = createTempDirectory()
  const machines = Object.entries(nodes).map(([name, node]) => ({ name, trouble: node ? null : 'is not responding' }))
  const supervisor = { status: async () => ({ pid: 1, machine: 'a', machines }) }

  for (const [index, control] of [supervisor, ...Object.values(nodes)].entries()) {
    if (control === null) continue
    const server = await startControlServer(dataDir, index === 0 ? 'supervisor' : `supervisor-${index}`)
    server.serve(control)
    t.teardown(server.close)
  }

  return (await shareAdminToken(dataDir, token)).map(line => line.replace(dataDir, 'DATA'))
}

t.test('a renewal reaches the nodes that it can, and says what to do about each of the others', async t => {
  const b = createNode()
  const fullDisk = { setAdminToken: () => Promise.reject(new Error('ENOSPC')) }
  const nodes = { a: {}, b, c: null, e: createNode({ adminToken: 'own' }), f: fullDisk }

  t.strictSame(await share(t, nodes), [
    'node c is not responding; copy DATA/admin-token from this node into its data directory',
    'node e uses ADMIN_TOKEN; set it to the new token, and restart that node',
    "node f can't save the token (ENOSPC); copy DATA/admin-token from this node into its data directory",
  ])
  t.equal(b.readToken(), `${token}\n`)
})

t.test('a renewal that another one overtakes on some node fails', async t => {
  const node = createNode()
  const setAdminToken = (first: string) => Promise.all([first, 'o'.repeat(43)].map(node.setAdminToken))

  t.strictSame(await share(t, { a: createNode(), b: { ...node, setAdminToken }, c: createNode() }), [
    'node b got another new token at the same time; renew the token again',
  ])
})

t.test('a node rejects a malformed token', async t => {
  await t.rejects(createNode().setAdminToken('undefined'), { reason: 'TOKEN_UNUSABLE' })
})

t.test('a stopped node says that it has reached no other', async t => {
  const dataDir = createTempDirectory()
  t.strictSame(await shareAdminToken(dataDir, token), [
    `this node isn't running; for each other node, copy ${dataDir}/admin-token from this node into its data directory`,
  ])
})

t.test('product files differ only if both their bytes and their products do', async t => {
  const getDigests = async (productFileDigest: string, price: number) =>
    (await createNode({ productFileDigest, products: [{ name: 'LP', price, quantity: 1 }] }).status()).digests
  const local = await getDigests('one', 24)

  t.strictSame(listDrift(local, await getDigests('two', 30)), ['products'])
  t.strictSame(listDrift(local, await getDigests('one', 30)), [], 'a sale has ended')
  t.strictSame(listDrift(local, await getDigests('two', 24)), [], 'only the line endings differ')
  t.strictSame(listDrift(local, (await createNode().status()).digests), [], 'the peer has no file')
  t.strictSame(listDrift(local, { token: local.token, products: 'other' }), [], 'the peer runs version 1.11')
})
