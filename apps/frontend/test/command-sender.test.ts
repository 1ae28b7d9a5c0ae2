import { LeaderTracker, type ReplicaClients } from '@bazaar/client'
import {
  BazaarError,
  type Clock,
  type Command,
  type CommandSuccess,
  holdSecondsMax,
  keyLengthMax,
  linesMax,
  maxCommandsPerRequest,
  maxRpcMessageBytes,
  nameLengthMax,
  quantityMax,
  systemClock,
} from '@bazaar/contract'
import tap, { type Test } from 'tap'
import { waitFor } from '../../../test/support/wait.ts'
import { BatchWindow } from '../src/orders/batch-window.ts'
import { CommandSender, maxCommandBatchSize, type OrderLimits } from '../src/orders/command-sender.ts'
import { maxPendingOrderQueries, OrderQueries } from '../src/orders/queries.ts'
import { FakeCluster } from './fixtures/fake-cluster.ts'

let keys = 0
const order = (number: number) => ({ number, withKey: false })
const buy = (quantity = 1, name = 'Tux'): Command => ({ type: 'buy', key: `key-${keys++}`, name, quantity })

async function store(t: Test, limits: Partial<OrderLimits> = {}) {
  const cluster = await FakeCluster.start()
  const replicas = cluster.createReplicaClients()
  const leader = new LeaderTracker(replicas, systemClock)
  const answers: (CommandSuccess | null)[] = []
  const onAnswer = (_command: Command, accepted: CommandSuccess | null) => answers.push(accepted)
  const parts = { replicas, leader, clock: systemClock, limits: { attemptTimeoutMs: 60, ...limits } }
  t.teardown(async () => {
    await Promise.all([...replicas.values()].map(replica => replica.close()))
    await cluster.stop()
  })

  return {
    cluster,
    leader,
    answers,
    orders: new CommandSender({ ...parts, onResult: onAnswer }),
    queries: new OrderQueries(parts),
  }
}

/** Makes the leader wait before it answers, until `release`. */
function heldBack(cluster: FakeCluster): { release: () => void } {
  let release = () => {}
  const held = new Promise<void>(resolve => {
    release = resolve
  })
  cluster.beforeResponse = () => held

  return { release }
}

tap.test('orders that arrive while a request is under way travel together in the next', async t => {
  const { cluster, orders, answers } = await store(t, { attemptTimeoutMs: 5000 })
  const { release } = heldBack(cluster)
  const all = Array.from({ length: 20 }, () => orders.submit(buy()))
  await waitFor('the first request', () => cluster.batches.length === 1)
  release()

  const numbers = (await Promise.all(all)).map(({ order }) => order?.number)
  t.same(
    numbers,
    Array.from({ length: 20 }, (_, at) => at + 1),
  )
  t.same(
    cluster.batches.map(batch => batch.length),
    [1, 19],
  )
  t.equal(answers.length, 20)
  t.equal(orders.pendingCount, 0)
})

tap.test('of a crowd of orders only so many travel together', async t => {
  const { cluster, orders } = await store(t, { attemptTimeoutMs: 5000 })
  const { release } = heldBack(cluster)
  const all = Array.from({ length: maxCommandBatchSize + 2 }, () => orders.submit(buy()))
  await waitFor('the first request', () => cluster.batches.length === 1)
  release()
  await Promise.allSettled(all)
  t.same(
    cluster.batches.map(batch => batch.length),
    [1, maxCommandBatchSize, 1],
  )
})

tap.test('no more lines travel together than fit a request, however long their names are', async t => {
  const { cluster, orders } = await store(t, { attemptTimeoutMs: 5000 })

  const basket = (lines: number): Command => {
    const names = Array.from({ length: lines }, (_, at) => `${'🦊'.repeat(nameLengthMax - 3)}${100 + at}`)
    const asked = names.map(name => ({ name, quantity: quantityMax, price: 999_999.99 }))
    return { type: 'order', key: `${keys++}${'"'.repeat(keyLengthMax - 8)}`, lines: asked, hold: holdSecondsMax }
  }

  const { release } = heldBack(cluster)
  const first = orders.submit(buy())
  await waitFor('the first request', () => cluster.batches.length === 1)
  const baskets = Array.from({ length: 50 }, () => orders.submit(basket(linesMax)))
  const small = Array.from({ length: 2 * maxCommandsPerRequest }, () => orders.submit(basket(2)))
  release()
  t.match(await Promise.allSettled([first, ...baskets]), [
    { status: 'fulfilled' },
    ...Array(50).fill({ status: 'rejected' }),
  ])

  await Promise.allSettled(small)
  t.same(
    cluster.batches.slice(0, 3).map(({ length }) => length),
    [1, 20, 20],
  )

  for (const batch of cluster.batches) {
    const { length } = Buffer.from(JSON.stringify({ id: 1, call: batch }))
    if (length > maxRpcMessageBytes) t.fail(`${batch.length} commands take ${length} bytes`)
  }
})

tap.test('clients that order again at once travel together, also when they began apart', async t => {
  const { cluster, orders } = await store(t, { attemptTimeoutMs: 5000 })
  const { release } = heldBack(cluster)

  const client = async () => {
    for (let ordered = 0; ordered < 20; ordered++) await orders.submit(buy())
  }

  const first = client()
  await waitFor('the first request', () => cluster.batches.length === 1)
  const others = [client(), client(), client(), client()]
  release()
  await Promise.all([first, ...others])
  t.same(
    cluster.batches.map(batch => batch.length),
    [1, ...Array(19).fill(5), 4],
  )
})

tap.test('an order waits for clients that were answered, but not long, not often, and never for itself', async t => {
  const timers: { callback: () => void; delayMs: number }[] = []
  let ended = 0
  const clock: Clock = {
    now: () => 0,
    setTimer: (callback, delayMs) => timers.push({ callback, delayMs }),
    clearTimer: () => timers.pop(),
  }
  const gathering = new BatchWindow(clock, () => ended++)
  gathering.open(1, 0)
  t.notOk(gathering.shouldWait(1), 'a single client')

  gathering.open(1, 64)
  gathering.open(65, 0)
  t.same(timers, [], 'a large batch')

  gathering.open(2, 1)
  t.same(
    [0, 1, 2, 3].map(waiting => gathering.shouldWait(waiting)),
    [true, true, true, false],
  )
  t.same(timers, [], 'all are there')

  const timesFor = [2, 20, 21, 64].map(answered => {
    gathering.open(answered, 0)
    const [timer] = timers
    gathering.shouldWait(answered)
    return timer?.delayMs
  })
  t.same(timesFor, [2, 2, 21 * 0.1, 6.4], 'ms')
  t.notOk(gathering.shouldWait(1), 'and it is over')

  gathering.open(2, 0)
  gathering.open(3, 0)
  t.equal(timers.length, 1, 'one wait at a time')

  gathering.shouldWait(2)

  const batchesUntilTheNext = () => {
    for (let batches = 1; ; batches++) {
      gathering.open(2, 0)
      if (gathering.shouldWait(1)) return batches
    }
  }

  const leave = () => timers.pop()?.callback()
  const batches = Array.from({ length: 9 }, () => {
    const count = batchesUntilTheNext()
    leave()
    t.notOk(gathering.shouldWait(0), 'the time is up')
    return count
  })
  t.same(batches, [1, 2, 3, 5, 9, 17, 33, 65, 65], 'clients that stay away are waited for ever more rarely')
  t.equal(ended, 9)

  for (const expected of [65, 1, 1]) {
    t.equal(batchesUntilTheNext(), expected, 'until they come back')
    t.notOk(gathering.shouldWait(2))
  }

  gathering.open(2, 0)
  leave()
  t.equal(batchesUntilTheNext(), 2, 'and then as at first')
})

tap.test('each order of a batch gets its own answer', async t => {
  const { cluster, orders } = await store(t, { attemptTimeoutMs: 5000 })
  const { release } = heldBack(cluster)
  const first = orders.submit(buy())
  await waitFor('the first request', () => cluster.batches.length === 1)

  const reused = buy()
  const settled = Promise.allSettled([
    orders.submit(buy(1000)),
    orders.submit(reused),
    orders.submit(buy(1, 'Yeti')),
    orders.submit({ ...reused, quantity: 2 } as Command),
    orders.submit(reused),
  ])

  release()
  await first
  t.match(await settled, [
    { status: 'rejected', reason: { reason: 'OUT_OF_STOCK', message: 'Tux: 1000 asked, 99 in stock' } },
    { status: 'fulfilled', value: { order: { number: 2 } } },
    { status: 'rejected', reason: { reason: 'PRODUCT_NOT_FOUND' } },
    { status: 'rejected', reason: { reason: 'KEY_REUSED' } },
    { status: 'fulfilled', value: { order: { number: 2 } } },
  ])
})

tap.test('the hint of a replica that does not lead is followed', async t => {
  const { cluster, orders, leader } = await store(t)
  await orders.submit(buy())
  t.equal(leader.name, 'order-3')

  cluster.leader = 'order-1'
  cluster.term++
  t.equal((await orders.submit(buy())).order?.number, 2)
  t.equal(leader.name, 'order-1')
})

tap.test('a hint that leads nowhere does not make a loop', async t => {
  const { cluster, orders } = await store(t, { orderDeadlineMs: 300 })
  await orders.submit(buy())
  cluster.leader = null
  cluster.getLeaderHint = name => (name === 'order-1' ? 'order-2' : 'order-1')
  await t.rejects(orders.submit(buy()), { name: 'BazaarError', reason: 'NO_QUORUM' })
})

tap.test('when the leader is killed, the order goes to its successor with the same key, and once', async t => {
  const attemptTimeoutMs = 5_000
  const { cluster, orders } = await store(t, { attemptTimeoutMs })
  await orders.submit(buy())
  const { release } = heldBack(cluster)
  const waiting = [orders.submit(buy()), orders.submit(buy())]
  await waitFor('the second request', () => cluster.batches.length === 2)
  cluster.peer('order-3').kill()
  cluster.leader = null
  setTimeout(() => {
    cluster.leader = 'order-2'
    cluster.term++
  }, 40)

  const before = performance.now()
  release()
  t.same(
    (await Promise.all(waiting)).map(({ order }) => order?.number),
    [2, 3],
  )
  t.ok(performance.now() - before < attemptTimeoutMs, 'its connection was closed: nobody waits for the attempt to end')
  t.equal(cluster.orders, 3)
})

tap.test('a paused leader keeps its connections open, but holds nobody up for longer than an attempt', async t => {
  const { cluster, orders } = await store(t)
  await orders.submit(buy())
  cluster.peer('order-3').isPaused = true
  const first = orders.submit(buy())
  const second = orders.submit(buy())
  setTimeout(() => {
    cluster.leader = 'order-1'
    cluster.term++
  }, 100)

  const numbers = (await Promise.all([first, second])).map(({ order }) => order?.number)
  t.same(numbers.sort(), [2, 3], 'in whichever order they reach the next leader')
})

tap.test('an order that is sent again holds no other up', async t => {
  const { cluster, orders } = await store(t, { attemptTimeoutMs: 5000 })
  const repeated = buy()
  const { promise: held, resolve: release } = Promise.withResolvers<void>()
  let asked = 0
  cluster.beforeResponse = async ([command]) => {
    if (command?.key !== repeated.key) return
    if (asked++ === 0) throw new BazaarError('NO_QUORUM', 'nobody follows')
    await held
  }

  const first = orders.submit(repeated)
  await waitFor('to be asked again', () => asked === 2)
  t.equal((await orders.submit(buy())).order?.number, 1)

  release()
  t.equal((await first).order?.number, 2)
})

tap.test('an order that may be under way is not refused for want of room, but sent until it is answered', async t => {
  const { cluster, orders } = await store(t)
  await orders.submit(buy())
  const refusal = new BazaarError('OVERLOADED', 'the disk is full')
  cluster.beforeResponse = () => Promise.reject(refusal)
  await t.rejects(orders.submit(buy()), refusal, 'one that was never sent is refused at once')

  let asked = 0
  cluster.beforeResponse = async () => {
    asked++
    if (asked === 1) await new Promise(() => undefined)
    if (asked < 4) throw refusal
  }
  t.equal((await orders.submit(buy())).order?.number, 2)
  t.equal(asked, 4)
})

tap.test('without a majority an order is refused at its deadline, and nobody hangs', async t => {
  const { cluster, orders, queries } = await store(t, { orderDeadlineMs: 150 })
  for (const name of ['order-1', 'order-2', 'order-3']) cluster.peer(name).kill()
  const before = performance.now()
  const refused = await Promise.allSettled([orders.submit(buy()), orders.submit(buy()), queries.execute(order(1))])
  t.match(refused, Array(3).fill({ status: 'rejected', reason: { reason: 'NO_QUORUM' } }))
  t.ok(performance.now() - before < 1150)
  t.equal(orders.pendingCount, 0)
})

tap.test('a leader that says it has no majority, or a bug, is asked again', async t => {
  const { cluster, orders } = await store(t)
  const refusals = ['NO_QUORUM', 'INTERNAL', 'NO_QUORUM'] as const
  let asked = 0
  cluster.beforeResponse = async () => {
    const refusal = refusals[asked++]
    if (refusal !== undefined) throw new BazaarError(refusal, 'not now')
  }
  t.equal((await orders.submit(buy())).order?.number, 1)
  t.equal(asked, 4)
})

tap.test('an order of which the leader says that it was deposed goes to the next', async t => {
  const asked: string[] = []

  const replica = (name: string, role: string, result: unknown) => ({
    status: async () => ({ name, role, term: 1 }),
    execute: async () => {
      asked.push(name)
      return [result]
    },
  })

  const replicas = new Map([
    ['order-1', replica('order-1', 'leader', new BazaarError('NOT_LEADER', 'deposed', 'order-2').toBody())],
    ['order-2', replica('order-2', 'follower', { index: 7 })],
  ]) as unknown as ReplicaClients<'execute' | 'status'>
  const leader = new LeaderTracker(replicas, systemClock)
  const orders = new CommandSender({ replicas, leader, clock: systemClock, onResult: () => {} })
  t.match(await orders.submit(buy()), { index: 7 })
  t.same(asked, ['order-1', 'order-2'])
})

tap.test('OVERLOADED goes back to the client, from the leader and from the queue', async t => {
  const { cluster, orders } = await store(t, { maxPendingOrders: 2, attemptTimeoutMs: 5000 })
  const { release } = heldBack(cluster)
  const waiting = [orders.submit(buy()), orders.submit(buy())]
  await t.rejects(orders.submit(buy()), { name: 'BazaarError', reason: 'OVERLOADED', message: /2 orders are waiting/ })

  release()
  await Promise.all(waiting)
  cluster.beforeResponse = async () => {
    throw new BazaarError('OVERLOADED', 'too much')
  }
  await t.rejects(orders.submit(buy()), { name: 'BazaarError', reason: 'OVERLOADED', message: 'too much' })
})

tap.test('why the leader does not read an order is told', async t => {
  const { leader } = await store(t)
  const failing = { ask: () => Promise.reject(new BazaarError('OVERLOADED', 'too much')) }
  const replicas = new Map([['order-3', failing]]) as unknown as ReplicaClients<'query'>
  const queries = new OrderQueries({ replicas, leader, clock: systemClock })
  await t.rejects(queries.execute(order(1)), { reason: 'OVERLOADED', message: 'too much' })
})

tap.test('so many queries at a time, and no more', async t => {
  const { leader } = await store(t)
  const { promise: held, resolve: release } = Promise.withResolvers<null>()
  const replicas = new Map([['order-3', { query: () => held }]]) as unknown as ReplicaClients<'query'>
  const queries = new OrderQueries({ replicas, leader, clock: systemClock })
  const asked = Array.from({ length: maxPendingOrderQueries }, () => queries.execute(order(1)))
  await t.rejects(queries.execute(order(1)), {
    reason: 'OVERLOADED',
    message: `${maxPendingOrderQueries} order queries are waiting already`,
  })

  release(null)
  await Promise.all(asked)
  t.equal(await queries.execute(order(1)), null)
})

tap.test('an order is read from the leader, and that there is none only the leader may say', async t => {
  const { cluster, orders, queries } = await store(t)
  await orders.submit(buy())
  t.match(await queries.execute(order(1)), { number: 1, name: 'Tux' })
  t.equal(await queries.execute(order(2)), null)

  cluster.peer('order-3').kill()
  const asked = queries.execute(order(1))
  setTimeout(() => {
    cluster.leader = 'order-2'
    cluster.term++
  }, 20)
  t.match(await asked, { number: 1 })
  t.equal(await queries.execute(order(2)), null)
})
