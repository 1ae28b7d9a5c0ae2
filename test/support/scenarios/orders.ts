import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { FrontendClient, OrderClient } from '@bazaar/client'
import { type Cluster, replicaLogPath, startCluster } from '@bazaar/cluster'
import {
  BazaarError,
  decodeLogLine,
  type LogEntry,
  type OrderChange,
  type OrderDetails,
  type OrderLogEvent,
  type Product,
  type ProductChange,
  type ProductSales,
  sumLineItems,
  toOrderRecord,
} from '@bazaar/contract'
import { addToken, socketPath } from '@bazaar/data-directory'
import type { Test } from 'tap'
import { hashReplicaLogs } from '../../../packages/lab/src/chaos/log-audit.ts'
import { type CheckoutCommand, createCheckoutClient } from '../../../packages/lab/src/workload/checkout-client.ts'
import { waitForCartSupport, waitForConvergence } from '../../../packages/lab/src/workload/test-cluster.ts'
import { waitFor } from '../wait.ts'
import { type CommandOutcome, runCheckoutScenarios } from './checkout.ts'

/**
 * What a shop lives through, on real processes, each time with the leader killed at the worst moment: while requests are
 * under way. One shop for all, with products of their own; its orders are in files, or in the database.
 */
export async function runOrderScenarios(t: Test, database = ''): Promise<void> {
  const data = mkdtempSync(join(tmpdir(), 'bazaar-orders-'))
  t.teardown(() => rmSync(data, { recursive: true }))
  const cluster = await startCluster({ data, database, restock: 0 })
  const checkout = createCheckoutClient(cluster.url, cluster.adminToken)
  const shop = new FrontendClient(cluster.url)
  t.teardown(() => Promise.all([shop.close(), checkout.close()]))
  t.teardown(() => cluster.stop())
  await waitForCartSupport(checkout)

  /** Has a command carried out for a customer who has a connection of his own. */
  async function outcomeOf(command: CheckoutCommand): Promise<CommandOutcome> {
    const customer = createCheckoutClient(cluster.url, cluster.adminToken)
    const outcome: CommandOutcome = await customer.execute(command).catch((error: unknown) => {
      if (error instanceof BazaarError) return { reason: error.reason, details: error.details }
      throw error
    })
    await customer.close()

    return outcome
  }

  /** Lines as `2 Tux`. */
  const order = (key: string, lines: readonly string[], hold?: number): Promise<CommandOutcome> => {
    const asked = lines.map(line => ({ name: line.slice(line.indexOf(' ') + 1), quantity: Number.parseInt(line, 10) }))
    return outcomeOf({ type: 'order', key, lines: asked, ...(hold !== undefined && { hold }) })
  }

  const change = (key: string, { number = 0 }: CommandOutcome, change: OrderChange): Promise<CommandOutcome> => {
    return outcomeOf({ type: 'change', key, number, change })
  }

  const pay = (key: string, order: CommandOutcome): Promise<CommandOutcome> => change(key, order, { state: 'placed' })

  async function stocked(name: string, quantity: number): Promise<void> {
    await shop.putProduct(name, 9.5, cluster.adminToken)
    await shop.addStock(name, quantity, cluster.adminToken)
  }

  const stockOf = async (name: string): Promise<number | undefined> => (await shop.product(name)).product?.quantity

  /** How many orders are held, placed, and so on by now. */
  async function statesOf(orders: readonly CommandOutcome[]): Promise<Record<string, number>> {
    const states: Record<string, number> = {}
    for (const { number = 0 } of orders) {
      const { state } = await checkout.findOrder(number)
      states[state] = (states[state] ?? 0) + 1
    }

    return states
  }

  /** Resolves with the names of the leader and its followers once three replicas are up. */
  function replicas(): Promise<{ leader: string; followers: string[] }> {
    return waitFor('three replicas with one leader', async () => {
      const { processes } = await cluster.status()
      const namesOf = (wanted: string) => processes.filter(({ role }) => role === wanted).map(({ name }) => name)
      const [leader, ...others] = namesOf('leader')
      const followers = namesOf('follower')

      return leader !== undefined && others.length === 0 && followers.length === 2 && { leader, followers }
    })
  }

  /** Sends requests, and kills the leader once it alone has written down what they change, before it can answer. */
  async function killedUnderWay<T>(send: () => Promise<T>): Promise<T> {
    let sent: Promise<T> | null = null
    let isAnswered = false
    for (;;) {
      const { leader, followers } = await replicas()
      const client = new OrderClient(socketPath(data, leader))
      const { lastIndex } = await client.status()
      for (const follower of followers) await cluster.pause(follower)
      sent ??= send().finally(() => {
        isAnswered = true
      })

      const outcome = await waitFor('the leader has written it down', async () => {
        const status = await client.status()
        if (isAnswered || status.lastIndex > lastIndex) return 'written'
        // On a busy machine another one may have been elected just before.
        return status.role !== 'leader' && 'deposed'
      })

      await client.close()
      if (outcome === 'written') await cluster.kill(leader)
      for (const follower of followers) await cluster.resume(follower)
      if (outcome === 'written') return sent
    }
  }

  /** With the answer of the public REST, for whoever has this token. */
  async function ask<Data>(method: string, path: string, body?: object, token = cluster.adminToken) {
    const headers = { authorization: `Bearer ${token}` }
    const answer = await fetch(`${cluster.url}${path}`, { method, headers, body: body ? JSON.stringify(body) : null })
    return (await answer.json()) as { data?: Data; next?: string | null; total?: number; refund?: number }
  }

  await t.test('a history says whose token placed and paid an order', async t => {
    await stocked('Samovar', 5)
    const [till, anna] = await Promise.all(['till', 'anna'].map(name => addToken(data, name, ['orders'])))
    const as = async (token: string, method: string, path: string, body?: object) =>
      (await ask<{ number: number } & { by?: string }[]>(method, path, body, token)).data
    await waitFor('the new tokens', async () => (await as(anna, 'GET', '/orders')) !== undefined)

    const held = await as(till, 'POST', '/orders', { name: 'Samovar', quantity: 1, hold: 900 })
    await as(anna, 'PATCH', `/orders/${held?.number}`, { state: 'placed' })
    const history = await as(till, 'GET', `/page/orders/${held?.number}/history`)
    t.match(history, [
      { state: 'placed', by: 'anna' },
      { state: 'held', by: 'till' },
    ])
  })

  await t.test('flash sale: 100 tickets, 2,000 buyers, 70 who pay', async t => {
    await stocked('Ticket', 100)
    await replicas()
    let answered = 0
    const buyers = Array.from({ length: 2000 }, async (_, at) => {
      const answer = await order(`buyer-${at}`, ['1 Ticket'], 600)
      answered++
      return answer
    })
    await waitFor('the first answer', () => answered > 0)
    await cluster.kill('leader')

    const answers = await Promise.all(buyers)
    const held = answers.filter(({ state }) => state === 'held')
    t.equal(held.length, 100)
    t.equal(answers.filter(({ reason }) => reason === 'OUT_OF_STOCK').length, 1900)

    const paying = held.slice(0, 70)
    const paid = await killedUnderWay(() => Promise.all(paying.map((order, at) => pay(`pays-${at}`, order))))
    t.ok(paid.every(({ state }) => state === 'placed'))

    // So that nobody waits for ten minutes.
    await Promise.all(held.slice(70).map((order, at) => change(`late-${at}`, order, { hold: 1 })))
    await waitFor('30 tickets are back', async () => (await stockOf('Ticket')) === 30)
    t.same(await statesOf(held), { placed: 70, expired: 30 })
  })

  await t.test('a payment message that comes twice, with the leader killed between, is carried out once', async t => {
    await stocked('Lamp', 10)
    const held = await order('lamp', ['2 Lamp'], 600)
    const first = await killedUnderWay(() => pay('lamp-paid', held))
    t.match(first, { state: 'placed', expiresAt: null })

    await replicas()
    const [second] = await Promise.all([pay('lamp-paid', held), cluster.kill('leader')])
    t.strictSame([second, await pay('lamp-paid', held)], [first, first])
    t.equal(await stockOf('Lamp'), 8)
  })

  await t.test('of two late payers the first gets the last one, and the second hears that there is none', async t => {
    await stocked('Kite 3', 2)
    const holds = [await order('kite-1', ['1 Kite 3'], 1), await order('kite-2', ['1 Kite 3'], 1)] as const
    await waitFor('both are expired', async () => (await stockOf('Kite 3')) === 2)
    t.equal((await order('kite-3', ['1 Kite 3'])).state, 'placed')
    t.equal((await killedUnderWay(() => pay('kite-paid-1', holds[0]))).state, 'placed')

    const short = [{ name: 'Kite 3', stock: 0 }]
    t.match(await pay('kite-paid-2', holds[1]), { reason: 'OUT_OF_STOCK', details: { short } })
    t.same([await statesOf(holds), await stockOf('Kite 3')], [{ placed: 1, expired: 1 }, 0])
  })

  await t.test('a basket with a gap takes nothing', async t => {
    await stocked('Tux 4', 5)
    await shop.putProduct('Kite 4', 12, cluster.adminToken)
    await replicas()
    const asked = Array.from({ length: 20 }, (_, at) => order(`gap-${at}`, ['1 Tux 4', '1 Kite 4']))
    await cluster.kill('leader')

    const refused = { reason: 'OUT_OF_STOCK', details: { short: [{ name: 'Kite 4', stock: 0 }] } }
    t.match(await Promise.all(asked), Array(20).fill(refused))
    t.equal(await stockOf('Tux 4'), 5)
  })

  await t.test('a tea that gets another title stays one tea, with its stock', async t => {
    const list = [{ name: 'TEA/1', title: 'Earl Grey', price: 4.5, quantity: 18 }]
    // Titles need a format of the log that all replicas have to say they read.
    await waitFor('the tea', async () => isDeepStrictEqual((await ask('PUT', '/products', list)).data, list))
    const sold = Promise.all(Array.from({ length: 17 }, (_, at) => order(`tea-${at}`, ['1 TEA/1'])))
    const renamed = list.map(tea => ({ ...tea, title: 'Earl Grey, loose' }))
    const answer = await killedUnderWay(() => ask<{ quantity: number }[]>('PUT', '/products', renamed))
    t.match(answer.data, [{ name: 'TEA/1', title: 'Earl Grey, loose' }])
    t.ok((await sold).every(({ state }) => state === 'placed'))

    const { data } = await ask<Product[]>('GET', '/products')
    t.match(
      data?.filter(({ title = '' }) => title.startsWith('Earl')),
      [{ quantity: 1, onShelf: 1 }],
    )
  })

  await t.test('the missing three: a history says who took them, when and why, and adds up', async t => {
    await stocked('Mug', 40)
    const anna = await addToken(data, 'anna-at-the-shelf', ['stock'])
    const damaged = { quantity: -3, reason: 'damaged' }
    const taken = () =>
      waitFor('the new token', async () => (await ask('POST', '/products/Mug/stock', damaged, anna)).data ?? null)
    t.match(await killedUnderWay(taken), { quantity: 37 })

    const { data: history } = await ask<ProductChange[]>('GET', '/products/Mug/history?limit=1')
    t.match(history, [{ by: 'anna-at-the-shelf', what: 'stocked', reason: 'damaged', change: -3, quantity: 37 }])
    t.ok(Math.abs(Date.parse(history?.[0]?.at ?? '') - Date.now()) < 60_000, 'the minute')

    for (const { name, quantity } of (await ask<Product[]>('GET', '/products')).data ?? []) {
      const { data: changes = [], next } = await ask<ProductChange[]>(
        'GET',
        `/products/${encodeURIComponent(name)}/history?limit=1000`,
      )

      // Of a flash sale only the newest.
      const before = next === null ? 0 : (changes.at(-1)?.quantity ?? 0) - (changes.at(-1)?.change ?? 0)
      t.equal(before + changes.reduce((sum, { change }) => sum + change, 0), quantity, name)
    }
  })

  await t.test('an accountant reads the sales of a day, whose sum is that of its orders', async t => {
    const today = new Date().toISOString().slice(0, 10)
    const days = `from=${today}&to=${new Date(Date.now() + 24 * 60 * 60 * 1000).toISOString().slice(0, 10)}`
    const sales = await ask<ProductSales[]>('GET', `/sales?${days}`)
    const { data: orders = [] } = await ask<OrderDetails[]>('GET', '/orders?limit=1000')
    const paid = orders.filter(({ paidAt }) => paidAt !== null)
    t.equal(
      sales.total,
      sumLineItems(
        paid.flatMap(({ lines }) => lines),
        ({ quantity }) => quantity,
      ),
    )
    t.equal(sales.data?.find(({ name }) => name === 'Ticket')?.sold, 70)

    const tea = paid.find(({ key }) => key === 'tea-1')
    await killedUnderWay(() => change('tea-back', tea ?? {}, { lines: [{ name: 'TEA/1', returned: 1 }] }))
    const later = await ask<ProductSales[]>('GET', `/sales?${days}`)
    t.match(later, { total: sales.total, refund: 4.5 })
    t.match(await ask('GET', '/sales?from=2020-01-01'), { data: [], total: 0 }, 'a day that is over')
  })

  const { setProduct } = checkout
  await runCheckoutScenarios(t, {
    cluster,
    shop,
    executeCommand: outcomeOf,
    setProduct,
    createStockedProduct: stocked,
    getStock: stockOf,
    killLeaderDuring: killedUnderWay,
  })

  await t.test('an ERP that slept gets every event about an order, each once, a broken return included', async t => {
    await stocked('Vase', 10)
    const awake = await readEvents(cluster, 0)
    const sold = await killedUnderWay(() => order('vase-1', ['2 Vase']))
    await waitFor('the sale', () => awake.events.some(({ data }) => data.key === 'vase-1'))
    awake.stop()

    const lines = [{ name: 'Vase', returned: 1 }]
    const broken = await killedUnderWay(() => change('vase-back', sold, { lines, restock: false }))
    t.match(broken, { state: 'placed', lines: [{ name: 'Vase', quantity: 2, returned: 1 }] })
    t.equal(await stockOf('Vase'), 8)

    await order('vase-2', ['1 Vase'])
    const later = await readEvents(cluster, awake.events.at(-1)?.id ?? 0)
    await waitFor('the last sale', () => later.events.some(({ data }) => data.key === 'vase-2'))
    later.stop()
    t.match(later.events, [{ data: broken }, { data: { key: 'vase-2' } }])

    await waitForConvergence(cluster, { hasReservations: async () => false })
    const names = ['order-1', 'order-2', 'order-3']
    t.equal(new Set(await hashReplicaLogs(data, names)).size, 1, 'three replicas have the same log')

    const log = readFileSync(replicaLogPath(data, 'order-1'), 'utf8').trimEnd().split('\n')
    const entries = log.map(line => decodeLogLine(line)).filter(entry => toOrderRecord(entry) !== null)
    t.strictSame(
      [...awake.events, ...later.events].map(({ id }) => id),
      entries.map(({ index }) => index),
      'every entry about an order, and once',
    )

    const latest = new Map<number, number>()
    for (const entry of entries as (LogEntry & OrderLogEvent)[]) {
      const { index, number, before } = entry
      if (before !== latest.get(number)) t.fail(`entry ${index} of order ${number} points to ${before}`)
      latest.set(number, index)
    }
  })
}

interface OrderEvent {
  id: number
  data: OrderDetails
}

/** Reads the events about orders from behind an index of the log on, until it is stopped. */
async function readEvents(cluster: Cluster, after: number) {
  const stopping = new AbortController()
  const headers = { authorization: `Bearer ${cluster.adminToken}`, 'last-event-id': String(after) }
  const answer = await fetch(`${cluster.url}/events?orders`, { headers, signal: stopping.signal })
  const events: OrderEvent[] = []
  let text = ''

  const read = async (): Promise<void> => {
    const decoder = new TextDecoder()
    for await (const chunk of answer.body as unknown as AsyncIterable<Uint8Array>) {
      const parts = `${text}${decoder.decode(chunk, { stream: true })}`.split('\n\n')
      text = parts.pop() as string
      for (const part of parts) {
        const event = /^id: (\d+)\nevent: order\ndata: (.+)$/.exec(part)
        if (event !== null) events.push({ id: Number(event[1]), data: JSON.parse(event[2] as string) })
      }
    }
  }

  read().catch(error => {
    if (!stopping.signal.aborted) throw error
  })
  return { events, stop: () => stopping.abort() }
}
