import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { FrontendClient, OrderClient } from '@bazaar/client'
import type { BazaarError, Order } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import t from 'tap'
import { waitForConvergence } from '../../packages/lab/src/workload/test-cluster.ts'
import {
  assertConsistent,
  buy,
  buyMany,
  checkout,
  cluster,
  isSameOrder,
  replicaNames,
  shop,
  timeoutMs,
} from '../support/shared-cluster.ts'

t.test('when 20 clients compete for 100 units, exactly 100 orders succeed', async t => {
  await shop.putProduct('Ticket', { price: 5 }, { token: cluster.adminToken })
  await shop.adjustStock('Ticket', { quantity: 100 }, { token: cluster.adminToken })

  const outcomes: string[] = []
  const buyEightTickets = async () => {
    const client = new FrontendClient(cluster.url, 1)
    for (let attempt = 0; attempt < 8; attempt += 1) {
      const order = client.placeOrder({ name: 'Ticket', quantity: 1 }, { timeoutMs })
      const outcome = await order.then(() => 'bought').catch((error: BazaarError) => `${error.code} ${error.reason}`)
      outcomes.push(outcome)
    }

    await client.close()
  }
  await Promise.all(Array.from({ length: 20 }, buyEightTickets))

  const count = (expected: string) => outcomes.filter(outcome => outcome === expected).length
  t.equal(count('bought'), 100)
  t.equal(count('409 OUT_OF_STOCK'), 60)
  t.equal((await shop.getProduct('Ticket'))?.quantity, 0)
})

t.test("a client can't block the shop's own commands by using their idempotency keys", async t => {
  const lines = readFileSync(join(cluster.data, 'order-1/log.jsonl'), 'utf8').split('\n').slice(0, 14)
  const internalKeys: string[] = lines.map(line => JSON.parse(line).key).filter(key => key !== undefined)
  t.equal(internalKeys.length, 13, 'one key for each of the 12 products, and one that marks them as created')

  for (const key of internalKeys) {
    await t.rejects(
      shop.placeOrder({ name: 'Tux', quantity: 1 }, { key }),
      { message: /^Idempotency-Key must be/ },
      key,
    )
  }
})

t.test('only the leader serves order lookups, because orders can change, and followers point to it', async t => {
  const order = await buy('Tux')
  await waitForConvergence(cluster, checkout)
  const leader = await cluster.leader()

  for (const name of replicaNames) {
    const replica = new OrderClient(socketPath(cluster.data, name))
    t.teardown(() => replica.close())
    const queryOrder = (number: number) => replica.query({ number, withKey: false }) as Promise<Order | null>

    if (name === leader) {
      t.ok(isSameOrder(order, await queryOrder(order.number)), name)
      t.equal(await queryOrder(order.number + 1), null)
    } else {
      await t.rejects(queryOrder(order.number), { name: 'BazaarError', reason: 'NOT_LEADER', leader })
    }

    for (const number of [0, 1.5, 2 ** 53])
      await t.rejects(queryOrder(number), { name: 'BazaarError', reason: 'INVALID' })
  }
})

t.test('every order survives two leader crashes in a row', async t => {
  const earlierOrders = await buyMany('Tux', 20)
  const firstLeader = await cluster.kill('leader', { keepDown: true })
  const laterOrders = await buyMany('Tux', 20)
  await cluster.start(firstLeader)

  // No order is placed between the first leader's return and the second leader's crash.
  const secondLeader = await cluster.kill('leader')
  t.not(firstLeader, secondLeader)
  await assertConsistent(t, [...earlierOrders, ...laterOrders])
})
