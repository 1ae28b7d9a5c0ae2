import { AbandonedCallError, LeaderTracker, type ReplicaClients } from '@bazaar/client'
import {
  BazaarError,
  type Clock,
  type Command,
  type CommandSuccess,
  ConnectionError,
  maxCommandsPerRequest,
  maxHoldSeconds,
  maxKeyLength,
  maxLines,
  maxNameLength,
  maxQuantity,
  maxRpcMessageBytes,
  systemClock,
} from '@bazaar/contract'
import tap, { type Test } from 'tap'
import { ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { BatchWindow } from '../../src/orders/batch-window.ts'
import { CommandSender, maxCommandBatchSize, type OrderLimits } from '../../src/orders/command-sender.ts'
import { maxPendingOrderQueries, OrderQueries } from '../../src/orders/queries.ts'
import { FakeCluster } from '../fixtures/fake-cluster.ts'

let keyCount = 0
const findOrder = (number: number) => ({ number, withKey: false })
const buy = (quantity = 1, name = 'Tux'): Command => ({ type: 'buy', key: `key-${keyCount++}`, name, quantity })

async function setUpSender(t: Test, limits: Partial<OrderLimits> = {}) {
  const cluster = await FakeCluster.start()
  const replicas = cluster.createReplicaClients()
  const leader = new LeaderTracker(replicas, systemClock)
  const results: (CommandSuccess | null)[] = []
  const onResult = (_command: Command, success: CommandSuccess | null) => results.push(success)
  const deps = { replicas, leader, clock: systemClock, limits }
  t.teardown(async () => {
    await Promise.all([...replicas.values()].map(replica => replica.close()))
    await cluster.stop()
  })

  return {
    cluster,
    leader,
    results,
    orders: new CommandSender({ ...deps, onResult }),
    queries: new OrderQueries(deps),
  }
}

/** Makes the leader delay its responses until `release` is called. */
function holdResponses(cluster: FakeCluster): { release: () => void } {
  let release = () => {}
  const held = new Promise<void>(resolve => {
    release = resolve
  })
  cluster.beforeResponse = () => held

  return { release }
}

tap.test('orders that arrive during a request are batched into the next one', async t => {
  const { cluster, orders, results } = await setUpSender(t)
  const { release } = holdResponses(cluster)
  const all = Array.from({ length: 20 }, () => orders.submit(buy()))
  await waitFor('the first request', () => cluster.batches.length === 1)
  release()

  const numbers = (await Promise.all(all)).map(({ order }) => order?.number)
  t.strictSame(
    numbers,
    Array.from({ length: 20 }, (_, index) => index + 1),
  )
  t.strictSame(
    cluster.batches.map(batch => batch.length),
    [1, 19],
  )
  t.equal(results.length, 20)
  t.equal(orders.pendingCount, 0)
})

tap.test('the number of orders in a batch is limited', async t => {
  const { cluster, orders } = await setUpSender(t)
  const { release } = holdResponses(cluster)
  const all = Array.from({ length: maxCommandBatchSize + 2 }, () => orders.submit(buy()))
  await waitFor('the first request', () => cluster.batches.length === 1)
  release()
  await Promise.allSettled(all)
  t.strictSame(
    cluster.batches.map(batch => batch.length),
    [1, maxCommandBatchSize, 1],
  )
})

tap.test('a batch always fits in a request, even with the longest product names', async t => {
  const { cluster, orders } = await setUpSender(t)

  const cart = (lines: number): Command => {
    const names = Array.from({ length: lines }, (_, index) => `${'🦊'.repeat(maxNameLength - 3)}${100 + index}`)
    const lineItems = names.map(name => ({ name, quantity: maxQuantity, price: 999_999.99 }))
    return {
      type: 'order',
      key: `${keyCount++}${'"'.repeat(maxKeyLength - 8)}`,
      lines: lineItems,
      hold: maxHoldSeconds,
    }
  }

  const { release } = holdResponses(cluster)
  const first = orders.submit(buy())
  await waitFor('the first request', () => cluster.batches.length === 1)
  const carts = Array.from({ length: 50 }, () => orders.submit(cart(maxLines)))
  const small = Array.from({ length: 2 * maxCommandsPerRequest }, () => orders.submit(cart(2)))
  release()
  assertShape(t, await Promise.allSettled([first, ...carts]), [
    { status: 'fulfilled' },
    ...Array(50).fill({ status: 'rejected' }),
  ])

  await Promise.allSettled(small)

  // A request has at most 2,048 lines, which is 20 carts of 100.
  t.strictSame(
    cluster.batches.slice(0, 3).map(({ length }) => length),
    [1, 20, 20],
  )

  for (const batch of cluster.batches) {
    const { length } = Buffer.from(JSON.stringify({ id: 1, call: batch }))
    if (length > maxRpcMessageBytes) t.fail(`${batch.length} commands take ${length} bytes`)
  }
})

tap.test('clients that reorder immediately end up in the same batch', async t => {
  const { cluster, orders } = await setUpSender(t)
  const { release } = holdResponses(cluster)

  const client = async () => {
    for (let ordered = 0; ordered < 20; ordered++) await orders.submit(buy())
  }

  const first = client()
  await waitFor('the first request', () => cluster.batches.length === 1)
  const others = [client(), client(), client(), client()]
  release()
  await Promise.all([first, ...others])
  t.strictSame(
    cluster.batches.map(batch => batch.length),
    [1, ...Array(19).fill(5), 4],
  )
})

/** Creates a batch window whose timers fire only when the test calls `expireWindow`. */
function setUpBatchWindow() {
  const timers: { callback: () => void; delayMs: number }[] = []
  const timeouts = { count: 0 }
  const clock: Clock = {
    now: () => 0,
    setTimer: (callback, delayMs) => timers.push({ callback, delayMs }),
    clearTimer: () => timers.pop(),
  }
  const batchWindow = new BatchWindow(clock, () => timeouts.count++)

  return { batchWindow, timers, timeouts, expireWindow: () => timers.pop()?.callback() }
}

tap.test("a single client's batch doesn't wait, and neither does one of more than 64 commands", async t => {
  const { batchWindow, timers } = setUpBatchWindow()
  batchWindow.open(1, 0)
  t.notOk(batchWindow.shouldWait(1))

  batchWindow.open(1, 64)
  batchWindow.open(65, 0)
  t.strictSame(timers, [])
})

tap.test('a batch waits until the returning clients have joined the queued ones', async t => {
  const { batchWindow, timers } = setUpBatchWindow()
  batchWindow.open(2, 1)
  batchWindow.open(5, 0)
  t.equal(timers.length, 1, 'only one window is open at a time')

  t.strictSame(
    [0, 1, 2, 3].map(queuedCount => batchWindow.shouldWait(queuedCount)),
    [true, true, true, false],
  )
  t.strictSame(timers, [], 'all expected commands have arrived')
  t.notOk(batchWindow.shouldWait(1), 'and the window is closed')
})

tap.test('a batch waits 0.1 ms for each expected command, but at least 2 ms', async t => {
  const { batchWindow, timers } = setUpBatchWindow()
  const delaysMs = [2, 20, 21, 64].map(completedCount => {
    batchWindow.open(completedCount, 0)
    const [timer] = timers
    batchWindow.shouldWait(completedCount)
    return timer?.delayMs
  })

  t.strictSame(delaysMs, [2, 2, 21 * 0.1, 64 * 0.1])
})

tap.test("while clients don't return in time, more and more batches are sent without waiting", async t => {
  const { batchWindow, timeouts, expireWindow } = setUpBatchWindow()
  const countSkippedWindows = () => {
    for (let count = 0; ; count++) {
      batchWindow.open(2, 0)
      if (batchWindow.shouldWait(1)) return count
    }
  }

  for (const expected of [0, 1, 2, 4, 8, 16, 32, 64, 64]) {
    t.equal(countSkippedWindows(), expected)
    expireWindow()
    t.notOk(batchWindow.shouldWait(0), 'the time is up')
  }
  t.equal(timeouts.count, 9)

  for (const expected of [64, 0, 0]) {
    t.equal(countSkippedWindows(), expected, 'until they come back')
    t.notOk(batchWindow.shouldWait(2))
  }

  batchWindow.open(2, 0)
  expireWindow()
  t.equal(countSkippedWindows(), 1, 'and then the backoff resets')
})

tap.test('each order in a batch gets its own result', async t => {
  const { cluster, orders } = await setUpSender(t)
  const { release } = holdResponses(cluster)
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
  assertShape(t, await settled, [
    { status: 'rejected', reason: { reason: 'OUT_OF_STOCK', message: 'Tux: 1000 requested, 99 in stock' } },
    { status: 'fulfilled', value: { order: { number: 2 } } },
    { status: 'rejected', reason: { reason: 'PRODUCT_NOT_FOUND' } },
    { status: 'rejected', reason: { reason: 'KEY_REUSED' } },
    { status: 'fulfilled', value: { order: { number: 2 } } },
  ])
})

tap.test('an order reaches the new leader when the old one has stepped down', async t => {
  const { cluster, orders, leader } = await setUpSender(t)
  await orders.submit(buy())
  t.equal(leader.name, 'order-3')

  cluster.leader = 'order-1'
  cluster.term++
  t.equal((await orders.submit(buy())).order?.number, 2)
  t.equal(leader.name, 'order-1')
})

tap.test('an order reaches a leader that was elected again, with its new term', async t => {
  const { cluster, orders } = await setUpSender(t)
  await orders.submit(buy())

  cluster.term += 2
  t.equal((await orders.submit(buy())).order?.number, 2)
})

tap.test('followers that name each other as the leader cause no endless loop', async t => {
  const { cluster, orders } = await setUpSender(t, { orderDeadlineMs: 300 })
  await orders.submit(buy())
  cluster.leader = null
  cluster.getLeaderHint = name => (name === 'order-1' ? 'order-2' : 'order-1')
  await t.rejects(orders.submit(buy()), { name: 'BazaarError', reason: 'NO_QUORUM' })
})

tap.test('when the leader is killed, the order is retried on its successor and placed exactly once', async t => {
  const { cluster, orders } = await setUpSender(t, { orderDeadlineMs: 20_000 })
  await orders.submit(buy())
  const { release } = holdResponses(cluster)
  const waiting = [orders.submit(buy()), orders.submit(buy())]
  await waitFor('the second request', () => cluster.batches.length === 2)
  cluster.peer('order-3').kill()
  cluster.leader = null
  setTimeout(() => {
    cluster.leader = 'order-2'
    cluster.term++
  }, 40)

  release()
  t.strictSame(
    (await Promise.all(waiting)).map(({ order }) => order?.number),
    [2, 3],
  )
  t.equal(cluster.orders, 3)
})

tap.test('a paused leader delays orders only until it has a successor', async t => {
  const { cluster, orders } = await setUpSender(t)
  await orders.submit(buy())
  cluster.peer('order-3').isPaused = true
  const first = orders.submit(buy())
  const second = orders.submit(buy())
  setTimeout(() => {
    cluster.leader = 'order-1'
    cluster.term++
  }, 100)

  const numbers = (await Promise.all([first, second])).map(({ order }) => order?.number)
  t.strictSame(numbers.sort(), [2, 3], 'in whichever order they reach the next leader')
})

tap.test('retrying an order does not delay other orders', async t => {
  const { cluster, orders } = await setUpSender(t)
  const retried = buy()
  const { promise: held, resolve: release } = Promise.withResolvers<void>()
  let attempts = 0
  cluster.beforeResponse = async ([command]) => {
    if (command?.key !== retried.key) return
    if (attempts++ === 0) throw new BazaarError('NO_QUORUM', 'no followers')
    await held
  }

  const first = orders.submit(retried)
  await waitFor('the retry', () => attempts === 2)
  t.equal((await orders.submit(buy())).order?.number, 1)

  release()
  t.equal((await first).order?.number, 2)
})

tap.test('an order that may have been placed is retried after OVERLOADED until it gets a result', async t => {
  const { cluster, orders } = await setUpSender(t)
  await orders.submit(buy())
  const rejection = new BazaarError('OVERLOADED', 'the disk is full')
  cluster.beforeResponse = () => Promise.reject(rejection)
  await t.rejects(orders.submit(buy()), rejection, 'an order that was never sent is rejected immediately')

  let attempts = 0
  cluster.beforeResponse = async () => {
    attempts++
    if (attempts === 1) throw new BazaarError('NOT_LEADER', 'stepped down after storing the order')
    if (attempts < 4) throw rejection
  }
  t.equal((await orders.submit(buy())).order?.number, 2)
  t.equal(attempts, 4)
})

tap.test('without a majority, orders are rejected at their deadline, until the replicas are back', async t => {
  const { cluster, orders, queries } = await setUpSender(t, { orderDeadlineMs: 150 })
  for (const name of ['order-1', 'order-2', 'order-3']) cluster.peer(name).kill()

  const results = await Promise.allSettled([orders.submit(buy()), orders.submit(buy()), queries.execute(findOrder(1))])
  assertShape(
    t,
    results,
    Array(3).fill({ status: 'rejected', reason: { reason: 'NO_QUORUM', message: /within 0\.15 s/ } }),
  )
  t.equal(orders.pendingCount, 0)

  for (const name of ['order-1', 'order-2', 'order-3']) await cluster.peer(name).start()
  const command = buy()
  await waitFor('an order to meet its short deadline', () =>
    orders.submit(command).catch(error => {
      if (error.reason !== 'NO_QUORUM') throw error
    }),
  )
  t.equal(cluster.orders, 1, 'the rejected orders are not placed later')
})

tap.test('an order is retried after NO_QUORUM or INTERNAL', async t => {
  const { cluster, orders } = await setUpSender(t)
  const rejections = ['NO_QUORUM', 'INTERNAL', 'NO_QUORUM'] as const
  let attempts = 0
  cluster.beforeResponse = async () => {
    const rejection = rejections[attempts++]
    if (rejection !== undefined) throw new BazaarError(rejection, 'not now')
  }
  t.equal((await orders.submit(buy())).order?.number, 1)
  t.equal(attempts, 4)
})

tap.test('an order is retried on the new leader when the old one was deposed', async t => {
  const calledReplicas: string[] = []

  const replica = (name: string, term: number, result: unknown) => ({
    // Each call ends a term.
    status: async () => {
      const currentTerm = calledReplicas.length + 1
      return { name, role: term === currentTerm ? 'leader' : 'follower', leader: null, term: currentTerm }
    },
    execute: async () => {
      calledReplicas.push(name)
      return [result]
    },
  })

  const replicas = new Map([
    ['order-1', replica('order-1', 1, new BazaarError('NOT_LEADER', 'deposed', 'order-2').toBody())],
    ['order-2', replica('order-2', 2, { index: 7 })],
  ]) as unknown as ReplicaClients<'execute' | 'status'>
  const leader = new LeaderTracker(replicas, systemClock)
  const orders = new CommandSender({ replicas, leader, clock: systemClock, onResult: () => {} })
  t.hasStrict(await orders.submit(buy()), { index: 7 })
  t.strictSame(calledReplicas, ['order-1', 'order-2'])
})

tap.test('OVERLOADED is passed to the client, whether from the leader or from the queue', async t => {
  const { cluster, orders } = await setUpSender(t, { maxPendingOrders: 2 })
  const { release } = holdResponses(cluster)
  const waiting = [orders.submit(buy()), orders.submit(buy())]
  await t.rejects(orders.submit(buy()), {
    name: 'BazaarError',
    reason: 'OVERLOADED',
    message: /2 orders are already waiting/,
  })

  release()
  await Promise.all(waiting)
  cluster.beforeResponse = async () => {
    throw new BazaarError('OVERLOADED', 'too much')
  }
  await t.rejects(orders.submit(buy()), { name: 'BazaarError', reason: 'OVERLOADED', message: 'too much' })

  cluster.beforeResponse = async () => {}
  t.equal((await orders.submit(buy())).order?.number, 3, 'the leader takes orders again')
})

tap.test('an OVERLOADED error from a query is passed to the client', async t => {
  const { leader } = await setUpSender(t)
  const failing = { query: () => Promise.reject(new BazaarError('OVERLOADED', 'too much')) }
  const replicas = new Map([['order-3', failing]]) as unknown as ReplicaClients<'query'>
  const queries = new OrderQueries({ replicas, leader, clock: systemClock })
  await t.rejects(queries.execute(findOrder(1)), { reason: 'OVERLOADED', message: 'too much' })
})

tap.test('the number of pending queries is bounded', async t => {
  const { leader } = await setUpSender(t)
  const { promise: held, resolve: release } = Promise.withResolvers<null>()
  const replicas = new Map([['order-3', { query: () => held }]]) as unknown as ReplicaClients<'query'>
  const queries = new OrderQueries({ replicas, leader, clock: systemClock })
  const pendingQueries = Array.from({ length: maxPendingOrderQueries }, () => queries.execute(findOrder(1)))
  await t.rejects(queries.execute(findOrder(1)), {
    reason: 'OVERLOADED',
    message: `${maxPendingOrderQueries} order queries are already waiting`,
  })

  release(null)
  await Promise.all(pendingQueries)
  t.equal(await queries.execute(findOrder(1)), null)
})

tap.test('orders are read from the leader, and only the leader can report one as missing', async t => {
  const { cluster, orders, queries } = await setUpSender(t)
  await orders.submit(buy())
  t.hasStrict(await queries.execute(findOrder(1)), { number: 1, name: 'Tux' })
  t.equal(await queries.execute(findOrder(2)), null)

  cluster.peer('order-3').kill()
  const pendingQuery = queries.execute(findOrder(1))
  setTimeout(() => {
    cluster.leader = 'order-2'
    cluster.term++
  }, 20)
  t.hasStrict(await pendingQuery, { number: 1 })
  t.equal(await queries.execute(findOrder(2)), null)
})

tap.test('a rejection reaches the client only if no earlier attempt can take effect', async t => {
  const soldOut = new BazaarError('OUT_OF_STOCK', 'sold out').toBody()
  const changed = new BazaarError('CHANGED', 'changed').toBody()
  const refused = new ConnectionError('refused', { cause: { code: 'ECONNREFUSED' } })
  const lost = new ConnectionError('the connection was closed')
  const deposed = new BazaarError('NOT_LEADER', 'stepped down')
  const abandoned = new AbandonedCallError('NOT_LEADER', 'no longer the leader')
  const unknownField = new BazaarError('INVALID', 'unknown field')
  const forwarded = new BazaarError('NO_QUORUM', "the leader's server didn't respond")
  const upgrading = new BazaarError('UPGRADING', 'the leader runs an older release')

  // The first attempt is sent in term 5.
  const cases: [first: Error, nextTerm: number, second: object, reason: string][] = [
    [refused, 6, upgrading, 'UPGRADING'],
    [lost, 6, upgrading, 'NO_QUORUM'],
    [deposed, 6, upgrading, 'NO_QUORUM'],
    [forwarded, 5, soldOut, 'NO_QUORUM'],
    [forwarded, 6, soldOut, 'OUT_OF_STOCK'],
    [refused, 5, soldOut, 'OUT_OF_STOCK'],
    [deposed, 5, soldOut, 'OUT_OF_STOCK'],
    [lost, 6, soldOut, 'OUT_OF_STOCK'],
    [lost, 5, soldOut, 'NO_QUORUM'],
    [abandoned, 6, soldOut, 'OUT_OF_STOCK'],
    [abandoned, 5, soldOut, 'NO_QUORUM'],
    [lost, 5, changed, 'CHANGED'],
    [refused, 6, unknownField, 'UPGRADING'],
    [lost, 6, unknownField, 'NO_QUORUM'],
  ]

  for (const [first, nextTerm, second, reason] of cases) {
    const terms = [5, nextTerm]
    const responses = [first, second]
    const execute = async () => {
      const response = responses.shift()
      if (response instanceof Error) throw response
      return [response]
    }
    const leader = {
      partitionError: null,
      term: null as number | null | undefined,
      async find() {
        this.term = terms.shift()
        return 'order-1'
      },
      watch: (_name: string, response: unknown) => response,
      reportFailure() {},
    }
    const replicas = new Map([['order-1', { execute }]])
    const orders = new CommandSender({ replicas, leader, clock: systemClock, onResult() {} } as never)
    await t.rejects(orders.submit({ type: 'skip', key: 'key', number: 1 }), { reason }, `${first.message}: ${reason}`)
  }
})

const requestKinds = {
  'an order': deps => new CommandSender({ ...deps, onResult() {} }).submit(buy()),
  'a query': deps => new OrderQueries(deps).execute(findOrder(1)),
}

for (const [kind, send] of Object.entries(requestKinds)) {
  tap.test(`${kind} that times out blames a missing majority only with Raft`, async t => {
    const getCause = async (status: object, error?: Error) => {
      const clock = new ManualClock()
      const replica = {
        status: async () => ({ name: 'order-1', role: 'follower', leader: null, term: 3, ...status }),
        execute: () => Promise.reject(error),
        query: () => Promise.reject(error),
      }
      const replicas = new Map([['order-1', replica]])
      const cause = send({ replicas, leader: new LeaderTracker(replicas, clock), clock }).catch(
        ({ message }) => message,
      )
      await clock.advance(11_000)
      return cause
    }

    t.equal(await getCause({}), 'no majority of order replicas responded within 10 s')
    t.equal(await getCause({ confirmed: false }), 'no leader responded within 10 s')
    t.equal(await getCause({ confirmed: false, trouble: 'the database is read-only' }), 'the database is read-only')

    const noConnection = new BazaarError('NO_QUORUM', 'the database has no free connections')
    t.equal(await getCause({ confirmed: false, leader: 'elsewhere' }, noConnection), noConnection.message)
  })
}
