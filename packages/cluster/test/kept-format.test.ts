import { once } from 'node:events'
import { createServer } from 'node:http'
import { socketPath } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { fetchKeptFormat } from '../src/control/kept-format.ts'

type Respond = (path: string) => object

/** Node `a` runs `order-1` and rolls back to a release that reads format 6. A null replica doesn't respond. */
async function rollBack(t: Test, replicas: readonly (Respond | null)[], timeoutMs?: number): Promise<number> {
  const data = createTempDirectory()
  const processes = replicas.map((_, index) => ({ name: `order-${index + 1}`, machine: 'abc'[index], state: 'up' }))

  for (const [index, respond] of replicas.entries()) {
    if (respond === null) continue

    const server = createServer(({ url = '' }, response) => response.end(JSON.stringify(respond(url))))
    await once(server.listen(socketPath(data, `order-${index + 1}`)), 'listening')
    t.teardown(() => server.close())
  }

  return fetchKeptFormat({ data, machine: 'a', processes } as never, 6, timeoutMs)
}

function createReplica(assumed: Record<string, number>): Respond {
  return path => (path === '/formats' ? assumed : { role: 'follower', format: 6 })
}

const informed = createReplica({ 'order-1': 6, 'order-2': 7, 'order-3': 7 })

t.test("a rollback is refused while another node's replica may not know of it", async t => {
  for (const replica of [null, createReplica({ 'order-1': 7, 'order-2': 6, 'order-3': 7 })]) {
    await t.rejects(rollBack(t, [informed, informed, replica], 0), { message: /order-3 may still raise/ })
  }
})

t.test("a replica that can't start is rolled back once the other nodes keep the format too", async t => {
  const keepers = [2, 3].map(id => createReplica({ 'order-1': 7, [`order-${id}`]: 6 }))
  t.equal(await rollBack(t, [null, ...keepers]), 6)
})

t.test('a rollback notices a format that the leader accepted just before it heard', async t => {
  let statusCount = 0
  const leader: Respond = path => {
    if (path === '/formats') return informed(path)

    const isApplied = ++statusCount > 3
    return { role: 'leader', lastIndex: 10, appliedIndex: isApplied ? 10 : 9, format: isApplied ? 7 : 6 }
  }
  t.equal(await rollBack(t, [informed, leader, informed]), 7)
})
