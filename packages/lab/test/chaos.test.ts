import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Cluster, SupervisorStatus } from '@bazaar/cluster'
import { BazaarError, type LogEntry } from '@bazaar/contract'
import { checkLinearizability, checkMonotonicReads, type LookupOperation, type ShopCall } from '@bazaar/lab'
import t, { type Test } from 'tap'
import { runChaosClient } from '../src/chaos/chaos-client.ts'
import {
  type AcknowledgedOrder,
  ChaosHistory,
  type ChaosRequestKind,
  computeFailoverTimes,
  computeMaxLookupLatencies,
  computeStallTimes,
} from '../src/chaos/chaos-history.ts'
import { parseChaosOptions } from '../src/chaos/chaos-options.ts'
import { buildChaosReport } from '../src/chaos/chaos-report.ts'
import {
  canInjectSyscallErrors,
  createFaultInjector,
  type FaultKind,
  type FaultTarget,
  faultKinds,
  faultTargets,
  generateFaultPlan,
  type InjectedFault,
  injectSyscallErrors,
} from '../src/chaos/fault-injector.ts'
import { auditLog, hashReplicaLogs, readReplicaLog } from '../src/chaos/log-audit.ts'
import type { ChaosResult } from '../src/chaos/run-chaos.ts'
import type { CheckoutClient } from '../src/workload/checkout-client.ts'
import { createSeededRandom } from '../src/workload/seeded-random.ts'
import { findConvergenceBlocker } from '../src/workload/test-cluster.ts'
import { FakeCheckoutClient } from './fake-checkout-client.ts'
import { defaultProducts } from './fake-shop.ts'

const chaosText = (result: ChaosResult) => buildChaosReport(result).text
const chaosJson = (result: ChaosResult) => buildChaosReport(result).json
const chaosPassed = (result: ChaosResult) => buildChaosReport(result).failures.length === 0

const given = { seconds: '30', clients: '5', fault: 'kill,pause', target: 'leader,follower' }

const no = () => false

t.test('chaos options are read, and mistakes are named', async t => {
  const options = parseChaosOptions({ ...given, seed: '4' }, no)
  t.strictSame(options.faults, ['kill', 'pause'])
  t.strictSame([options.seed, options.seconds, options.failovers], [4, 30, null])
  t.ok(
    new Set([1, 2, 3].map(() => parseChaosOptions(given, no).seed)).size > 1,
    'without a seed, each run has a new one',
  )

  const all = { seconds: '30', clients: '5', target: 'leader' }
  t.strictSame(parseChaosOptions(all, no).faults, ['kill', 'down', 'pause', 'both'])
  t.strictSame(parseChaosOptions(all, () => true).faults, faultKinds)

  const failover = parseChaosOptions({ failover: '100' }, no)
  t.strictSame([failover.faults, failover.targets, failover.failovers], [['kill'], ['leader'], 100])
  const mistakes: [Partial<typeof given> & { failover?: string; json?: string }, RegExp][] = [
    [{ json: '/none/a.json' }, /--json cannot be written: ENOENT/],
    [{ fault: 'kill,melt' }, /--fault must be one of kill, down, pause, both, eio, enospc, got "melt"/],
    [{ target: 'boss' }, /--target must be one of leader, follower, .* got "boss"/],
    [{ seconds: '0' }, /--seconds must be a number 1\.\.86400, got "0"/],
    [{ fault: 'kill,eio' }, /--fault eio needs strace/],
    [{ failover: '0' }, /--failover must be an integer/],
    [{ failover: '9' }, /--failover cannot be used with --seconds/],
  ]

  for (const [mistake, message] of mistakes) {
    t.throws(() => parseChaosOptions({ ...given, ...mistake }, no), { name: 'CommandLineError', message })
  }
})

t.test('one seed makes one plan, within its bounds', async t => {
  const plan = (seed: number) => {
    const planned = generateFaultPlan(faultKinds, faultTargets, createSeededRandom(seed))
    return Array.from({ length: 500 }, () => planned.next().value)
  }

  const [one, again, other] = [1, 1, 2].map(seed => JSON.stringify(plan(seed)))
  t.equal(one, again)
  t.not(one, other)

  const holdMaxMs = { kill: 0, down: 2000, pause: 5000, both: 1000, eio: 0, enospc: 2000 }
  const outside = plan(3).filter(({ fault, holdMs, afterMs }) => {
    const holdMinMs = Math.min(100, holdMaxMs[fault])
    return afterMs < 50 || afterMs > 1000 || holdMs < holdMinMs || holdMs > holdMaxMs[fault]
  })
  t.strictSame(outside, [])
  t.equal(new Set(plan(3).map(({ fault, target }) => `${fault} ${target}`)).size, 36, 'every fault with every target')
})

const leaderKill = {
  fault: 'kill',
  target: 'leader',
  processNames: ['order-3'],
  leaderKilled: true,
  startedAt: 0,
  endedAt: 400,
} as const

const names = ['order-1', 'order-2', 'order-3', 'catalog-1', 'frontend-1']

/** A cluster that only notes what is done to it; `order-3` leads. */
function noteCluster(t: Test): { cluster: Cluster; done: string[]; fail: typeof injectSyscallErrors } {
  const done: string[] = []

  const note = (what: string) => async (name: string) => {
    done.push(`${what} ${name}`)
    return name
  }

  const processes = names.map(name => ({ name, state: 'up', rssMiB: 50 }))
  const cluster = {
    data: '/data',
    getPid: (name: string) => names.indexOf(name) + 100 * done.filter(what => what === `EIO ${name}`).length,
    leader: async () => 'order-3',
    status: async () => ({ processes }) as unknown as SupervisorStatus,
    kill: async (name: string, options?: { keepDown?: boolean }) =>
      note(options?.keepDown ? 'keep down' : 'kill')(name),
    pause: note('pause'),
    resume: note('resume'),
    start: note('start'),
  } as unknown as Cluster

  const fail: typeof injectSyscallErrors = async (pid, calls, error, paths) => {
    const name = names[pid as number] as string
    done.push(`${error} ${name}`)
    t.same(paths, [`/data/${name}/log.jsonl`, `/data/${name}/log.ring`])
    t.ok(calls.length > 0)

    return async () => void done.push(`end ${name}`)
  }

  return { cluster, done, fail }
}

t.test('the injector finds its targets and brings them back', async t => {
  const { cluster, done, fail } = noteCluster(t)
  const injector = createFaultInjector(cluster, names, createSeededRandom(1), fail)

  const inject = async (fault: FaultKind, target: FaultTarget, holdMs: number) => {
    const faults: InjectedFault[] = []
    await injector({ fault, target, holdMs }, faults)
    return faults[0] as InjectedFault
  }

  const killed = await inject('kill', 'leader', 0)
  t.match(killed, { processNames: ['order-3'], leaderKilled: true })
  t.ok(killed.endedAt > killed.startedAt)
  t.match(await inject('down', 'catalog', 1), { processNames: ['catalog-1'], leaderKilled: false })
  t.match(await inject('pause', 'leader', 1), { processNames: ['order-3'], leaderKilled: false })
  t.strictSame(done, ['kill order-3', 'keep down catalog-1', 'start catalog-1', 'pause order-3', 'resume order-3'])

  for (let turn = 0; turn < 20; turn += 1) {
    const { processNames: follower } = await inject('kill', 'follower', 0)
    t.match(follower[0], /^order-[12]$/)
  }

  done.length = 0
  t.match(await inject('enospc', 'leader', 1), { processNames: ['order-1', 'order-2', 'order-3'], leaderKilled: false })
  t.strictSame(done, [...[1, 2, 3].map(id => `ENOSPC order-${id}`), ...[1, 2, 3].map(id => `end order-${id}`)])

  done.length = 0
  t.match(
    await inject('eio', 'catalog', 0),
    { processNames: ['order-3'], target: 'leader' },
    'only replicas must not lose what they synced',
  )
  t.strictSame(done, ['EIO order-3', 'end order-3'])

  const rolled: string[] = []
  for (let turn = 0; turn < 6; turn += 1) rolled.push((await inject('kill', 'rolling', 0)).processNames[0] as string)
  t.strictSame(rolled, [...names, 'order-1'])

  const both = await inject('both', 'frontend', 1)
  t.equal(both.processNames[0], 'frontend-1')
  t.equal(both.processNames.length, 2)
  t.not(both.processNames[1], 'frontend-1', 'the one paused beside is another')
  t.match(await inject('both', 'leader', 1), { leaderKilled: true })
})

t.test('a fault is noted before it is injected, and over when all whom it befell answer again', async t => {
  const { cluster, done, fail } = noteCluster(t)
  const up = { state: 'up', rssMiB: 50 }
  const asked: object[] = []

  const status = async () => {
    const state =
      [
        { state: 'starting', rssMiB: null },
        { state: 'up', rssMiB: null },
      ][asked.length] ?? up
    asked.push(state)

    return { processes: names.map(name => ({ name, ...state })) } as unknown as SupervisorStatus
  }

  const faults: InjectedFault[] = []

  const kill: Cluster['kill'] = name => {
    done.push(...faults.map(({ processNames, endedAt }) => `${processNames} ${endedAt}`))
    return cluster.kill(name)
  }

  const injector = createFaultInjector({ ...cluster, status, kill }, names, createSeededRandom(1), fail)
  const inject = (fault: FaultKind) => injector({ fault, target: 'leader', holdMs: 1 }, faults)
  await inject('kill')
  t.strictSame(done, ['order-3 Infinity', 'kill order-3'])
  t.equal(asked.length, 3, 'up is not enough, it has to answer')

  await inject('both')
  t.equal(asked.length, 5)
})

const answer = (invoked: number, returned: number) => ({ invoked, returned })

t.test('a stall is the longest wait between a fault and the next one', async t => {
  const answers = [answer(90, 95), answer(95, 105), answer(105, 180), answer(180, 190), answer(190, 420)]
  const faults = [
    { startedAt: 100, endedAt: 150 },
    { startedAt: 200, endedAt: 300 },
  ]
  t.strictSame(computeStallTimes(faults, answers, 500), [75, 220])
  t.strictSame(
    computeStallTimes([{ startedAt: 100, endedAt: 150 }], [], 900),
    [800],
    'no answer at all stalls to the end',
  )
  t.strictSame(
    computeStallTimes([{ startedAt: 0, endedAt: 10 }], [answer(1, 5), answer(5, 1200), answer(1200, 9000)], 9000),
    [1195],
  )
  t.strictSame(
    computeStallTimes([{ startedAt: 0, endedAt: 10 }], [answer(5, 500), answer(500, 1400)], 9000),
    [900],
    'felt afterwards',
  )
})

t.test('a fault is blamed for the slowest look-up that it touched', async t => {
  const lookups = [answer(0, 50), answer(90, 120), answer(400, 900), answer(1300, 9000)]
  t.strictSame(computeMaxLookupLatencies([{ startedAt: 100, endedAt: 200 }], lookups), [500])
  t.strictSame(computeMaxLookupLatencies([{ startedAt: 10_000, endedAt: 10_100 }], lookups), [null])
})

t.test('a failover ends with an order that was asked for after the kill', async t => {
  const kill = { startedAt: 100, leaderKilled: true }
  const answers = [answer(90, 104), answer(95, 160), answer(161, 170), answer(104, 165)]
  t.strictSame(computeFailoverTimes([kill], answers), [65])
  t.strictSame(computeFailoverTimes([{ startedAt: 100, leaderKilled: false }], answers), [])
  t.strictSame(computeFailoverTimes([{ startedAt: 200, leaderKilled: true }], answers), [null])
})

const log: LogEntry[] = [
  { index: 1, term: 1, type: 'noop' },
  { index: 2, term: 1, type: 'product', name: 'Tux', price: 5, quantity: 10, key: 'seed' },
  { index: 3, term: 1, type: 'buy', number: 1, name: 'Tux', quantity: 3, price: 5, key: 'a' },
  { index: 4, term: 2, type: 'stock', name: 'Tux', quantity: 4, key: 's' },
  { index: 5, term: 2, type: 'sell', number: 2, name: 'Tux', quantity: 1, price: 5, key: 'b' },
]

const acknowledged = (number: number, type: 'buy' | 'sell', quantity: number, key: string): AcknowledgedOrder => {
  const lines = [{ name: 'Tux', quantity, price: 5, returned: 0 }]
  const plain = { name: 'Tux', type, quantity, price: 5 }
  const order = {
    number,
    ...plain,
    state: 'placed',
    createdAt: null,
    expiresAt: null,
    lines,
    total: 5 * quantity,
  } as const

  return { invoked: 0, returned: 1, key, order: { ...order, lines } }
}

const first = acknowledged(1, 'buy', 3, 'a')
const second = acknowledged(2, 'sell', 1, 'b')

t.test('the audit finds nothing in a good log and adds its stock up', async t => {
  const none = { lost: 0, wrong: 0, duplicated: 0 }
  const repriced = { index: 6, term: 2, type: 'product', name: 'Tux', price: 7, quantity: 50, key: 'd' } as const
  for (const entries of [log, [...log, repriced]]) {
    t.strictSame(auditLog(entries, [first, second]), { ...none, stock: new Map([['Tux', 12]]), examples: [] })
  }
})

t.test('the audit finds what is lost, wrong, doubled, missing or below zero', async t => {
  const find = (entries: LogEntry[], acks: AcknowledgedOrder[]) => {
    const { lost, wrong, duplicated, examples } = auditLog(entries, acks)
    return { counts: [lost, wrong, duplicated], text: examples.join('\n') }
  }

  const third = { index: 6, term: 2, type: 'buy', number: 3, name: 'Tux', quantity: 1, price: 5, key: 'c' } as const
  t.match(find(log, [acknowledged(3, 'buy', 1, 'c')]), { counts: [1, 0, 0], text: 'lost: order 3, key c' })
  t.match(find(log, [acknowledged(1, 'buy', 2, 'a')]), { counts: [0, 1, 0] })
  t.match(find(log, [acknowledged(1, 'buy', 3, 'x')]), { counts: [0, 1, 0] }, 'somebody else has that number')
  t.match(find([...log, { ...third, key: 'a' }], []), { counts: [0, 0, 1], text: 'duplicated: key a at index 6' })
  t.match(find(log, [first, { ...first, key: 'z' }]), { counts: [0, 1, 1] }, 'one number, two keys')
  t.match(find([...log, { ...third, number: 4 }], []), { counts: [0, 1, 0], text: 'wrong: order 4 follows order 2' })
  t.match(find([...log, { ...third, number: 2 }], []), { counts: [0, 1, 0] }, 'a number given twice')
  t.match(find([...log, { ...third, quantity: 13 }], []), { counts: [0, 1, 0], text: 'wrong: Tux has -1 units' })
})

t.test('logs are hashed as sha256sum does and read line by line', async t => {
  const data = t.testdir()
  const text = log.map(entry => `${JSON.stringify(entry)}\n`).join('')
  for (const replica of ['order-1', 'order-2']) {
    mkdirSync(join(data, replica))
    writeFileSync(join(data, replica, 'log.jsonl'), text)
  }

  const hash = createHash('sha256').update(text).digest('hex')
  t.strictSame(await hashReplicaLogs(data, ['order-1', 'order-2']), [hash, hash])
  t.strictSame(await readReplicaLog(data, 'order-1'), log)

  writeFileSync(join(data, 'order-2', 'log.jsonl'), `${text}{"index":`)
  await t.rejects(readReplicaLog(data, 'order-2'), /log\.jsonl: line 6: /)
})

t.test('a cluster is settled when all are up and at one index', async t => {
  const at = (name: string, index: number | null, state = 'up') => {
    const indexes = { lastIndex: index, commitIndex: index, appliedIndex: index }
    return {
      name,
      state,
      ...(name.startsWith('catalog') ? { lastIndex: null, commitIndex: null, appliedIndex: index } : indexes),
    }
  }

  const status = (...processes: object[]) => ({ leader: 'order-1', processes }) as unknown as SupervisorStatus
  t.equal(
    findConvergenceBlocker(status(at('order-1', 5), at('order-2', 5), at('catalog-1', 5), at('frontend-1', null))),
    null,
  )
  t.equal(findConvergenceBlocker(status(at('order-1', 5), at('order-2', 4))), 'order-2 is at 4/4/4 of 5')
  t.equal(findConvergenceBlocker(status(at('order-1', 5), at('catalog-1', 4))), 'catalog-1 is at 4 of 5')
  t.equal(findConvergenceBlocker(status(at('order-1', 5), at('order-2', 5, 'paused'))), 'order-2 is paused')
  t.equal(findConvergenceBlocker(status(at('order-1', null))), 'nobody leads')
})

t.test('a client tries again with its key, and a failure counts unless the front-end was down', async t => {
  const checkout = new FakeCheckoutClient(defaultProducts)
  const record = new ChaosHistory()

  const run = (turns: number) => {
    let begun = 0
    return runChaosClient({
      checkout,
      name: `client-${turns}`,
      random: createSeededRandom(5),
      products: ['Tux', 'Whale'],
      shouldSendLookups: true,
      record,
      shouldStop: () => begun++ >= turns,
    })
  }

  await run(60)
  t.strictSame([record.failed, record.retried], [0, 0])
  t.equal(record.acknowledged.length, checkout.orderCount)
  t.ok(record.lookups.length > 5 && record.calls.some(({ request }) => 'withKey' in request))

  checkout.remainingFailures = 2
  await run(8)
  t.strictSame([record.failed, record.retried], [2, 0])
  t.match(record.failures[0], /: Error: connection reset after \d+ ms$/)

  record.faults.push({ ...leaderKill, processNames: ['frontend-1'], endedAt: Number.POSITIVE_INFINITY })
  checkout.remainingFailures = 3
  await run(9)
  t.strictSame([record.failed, record.retried], [2, 3])
  t.equal(record.acknowledged.length, checkout.orderCount, 'nothing was ordered twice')
})

t.test('a look-up that does not find a product that is there is a failure', async t => {
  const checkout = new FakeCheckoutClient(defaultProducts)
  const record = new ChaosHistory()
  let lookedUp = 0
  const { lookUp } = checkout
  checkout.lookUp = name =>
    lookedUp++ === 0 ? Promise.reject(new BazaarError('PRODUCT_NOT_FOUND', 'gone')) : lookUp.call(checkout, name)
  await runChaosClient({
    checkout,
    name: 'client',
    random: createSeededRandom(5),
    products: ['Tux'],
    shouldSendLookups: true,
    record,
    shouldStop: () => lookedUp > 0,
  })
  t.strictSame([record.failed, record.lookups.length], [1, 1])
  t.match(record.failures, [/^look-up "Tux": .*gone after/])
})

/** Notes what a client is told; one answer of twenty is lost. */
function moody(checkout: FakeCheckoutClient) {
  const told: string[] = []
  const numbersAhead: number[] = []
  let asked = 0

  const execute: CheckoutClient['execute'] = async command => {
    const outcome = await checkout.execute(command).catch((error: BazaarError) => error)
    // It was carried out, and the client does not hear of it.
    if (asked++ % 20 === 3) throw new Error('reset')

    told.push(outcome instanceof BazaarError ? outcome.reason : outcome.state)
    if (outcome instanceof BazaarError) throw outcome
    return outcome
  }

  const findOrder: CheckoutClient['findOrder'] = async number => {
    numbersAhead.push(number - checkout.orderCount)
    if (asked++ % 20 === 3) throw new Error('reset')
    return checkout.findOrder(number)
  }

  const shop: CheckoutClient = {
    execute,
    findOrder,
    lookUp: name => checkout.lookUp(name),
    products: () => checkout.products(),
    supportsCarts: () => checkout.supportsCarts(),
    hasReservations: () => checkout.hasReservations(),
    close() {},
  }

  return { shop, told, numbersAhead }
}

t.test('what a client asked and was told, of whom and when, is on its record', async t => {
  const products = defaultProducts.map(product => ({ ...product, quantity: 12 }))
  const checkout = new FakeCheckoutClient(products)
  const { shop, told, numbersAhead } = moody(checkout)
  const record = new ChaosHistory()
  record.faults.push({ ...leaderKill, processNames: ['frontend-1'], endedAt: Number.POSITIVE_INFINITY })

  const run = async (looksUp: boolean) => {
    let begun = 0
    const names = products.map(({ name }) => name)
    const isOver = () => begun++ >= 300
    const client = {
      checkout: shop,
      name: `${looksUp}`,
      random: createSeededRandom(5),
      products: names,
      shouldSendLookups: looksUp,
    }
    await runChaosClient({ ...client, record, shouldStop: isOver })
  }

  await run(true)
  const lookedUp = record.lookups.length
  await run(false)
  t.ok(lookedUp > 0 && record.lookups.length === lookedUp, 'who only orders looks nothing up')
  t.ok(Math.max(...numbersAhead) > 1, 'what is not there yet is asked for, too')

  const outcomes = record.calls.flatMap(({ request, outcome }) =>
    'type' in request && outcome !== null ? outcome : [],
  )
  t.strictSame(
    outcomes.map(outcome => ('refused' in outcome ? outcome.refused : 'order' in outcome && outcome.order?.state)),
    told,
  )

  for (const seen of ['held', 'placed', 'cancelled', 'OUT_OF_STOCK', 'WRONG_STATE']) t.ok(told.includes(seen), seen)
  t.ok(record.retried > 10 && record.calls.some(({ returned }) => returned === null), 'answers were lost')
  t.ok(record.calls.every(({ frontend }) => frontend === 'frontend-1, start 2'))

  const firstAsked = (key: string) =>
    Math.min(
      ...record.calls.flatMap(({ request, invoked }) => ('type' in request && request.key === key ? invoked : [])),
    )
  t.ok(
    record.acknowledged.every(({ key, invoked }) => {
      const first = firstAsked(key)
      return invoked <= first && !record.calls.some(call => call.invoked >= invoked && call.invoked < first)
    }),
    'an order may be seen from its first attempt on',
  )
  t.equal(record.acknowledged.length, checkout.orderCount, 'nothing was ordered twice')

  const { log } = checkout
  t.same(checkLinearizability(log, record.calls), { ok: true })
  t.match(auditLog(log, record.acknowledged), { lost: 0, wrong: 0, duplicated: 0 })

  const isLate = (entry: LogEntry) => entry.type === 'order' && entry.change?.state === 'placed' && entry.held === 0
  t.ok(log.some(isLate), 'some paid after their hold had expired')
  const wrong = record.calls.findLastIndex(
    ({ outcome }) => outcome !== null && 'order' in outcome && outcome.order !== null,
  )
  const lied = record.calls.with(wrong, { ...(record.calls[wrong] as ShopCall), outcome: { order: null } })
  t.match(checkLinearizability(log, lied), { ok: false }, 'an answer that is not true')
  t.same(checkMonotonicReads(log, record.lookups, record.calls), { ok: true })

  const last = record.lookups.at(-1) as LookupOperation
  const gone = { ...last, invoked: performance.now(), returned: performance.now(), product: null }
  t.match(
    checkMonotonicReads(log, [...record.lookups, gone], record.calls),
    { ok: false },
    'nothing, after it was seen',
  )
})

const good: ChaosResult = {
  record: {
    ...new ChaosHistory(),
    requests: 1200,
    retried: 3,
    acknowledged: [first, second],
    faults: [
      { ...leaderKill, processNames: ['order-3'] },
      { ...leaderKill, processNames: ['order-2'], fault: 'pause', leaderKilled: false },
    ],
  },
  stallsMs: [61.4, 212],
  slowestLookupsMs: [1.5, null],
  failoversMs: [58.2],
  readBack: { orders: 2, mismatches: 0, unread: 0, examples: [] },
  audit: { lost: 0, wrong: 0, duplicated: 0, stock: new Map([['Tux', 12]]), examples: [] },
  stock: { expected: 12, actual: 12, wrong: 0 },
  sha256: ['ab'.repeat(32), 'ab'.repeat(32), 'ab'.repeat(32)],
  orders: { ok: true },
  lookups: { ok: true },
  elapsedMs: 30_000,
  options: parseChaosOptions({ ...given, seed: '7' }, no),
}

t.test('only a closed door and a full disk excuse a failure, and only their own kind', async t => {
  const record = new ChaosHistory()

  const excuses = (kind: ChaosRequestKind, error: Error, invoked: number): boolean => {
    const { retried, failed } = record
    record.recordFailure(kind, 'Tux', error, invoked)
    t.equal(record.retried + record.failed, retried + failed + 1)
    return record.retried > retried
  }

  const [reset, refused] = [new Error('reset'), new BazaarError('OVERLOADED', 'the disk is full')]
  record.faults.push({ ...leaderKill, processNames: ['order-3'], endedAt: 400 })
  t.notOk(excuses('order', reset, 100), 'a replica')

  record.faults.push({ ...leaderKill, fault: 'pause', processNames: ['frontend-1'], endedAt: 400 })
  t.notOk(excuses('order', reset, 100), 'a pause breaks no connection')
  record.faults.push({ ...leaderKill, processNames: ['frontend-1'], endedAt: 400 })
  t.ok(excuses('order', reset, 100))
  t.ok(excuses('order', reset, 600), 'a moment later')
  t.notOk(excuses('order', reset, 1000), 'long after')
  t.notOk(excuses('order', refused, 100), 'an answer came through the door')
  t.equal(record.getFrontendInstanceId(), 'frontend-1, start 2')

  record.faults.push({ ...leaderKill, fault: 'enospc', processNames: ['order-1'], endedAt: 2000 })
  t.ok(excuses('order', refused, 1500))
  t.notOk(excuses('query', refused, 1500), 'reads go on')
  t.notOk(excuses('order', reset, 1500), 'and no connection breaks')
  t.notOk(excuses('order', new BazaarError('INTERNAL', 'oops'), 1500))
})

const strace = canInjectSyscallErrors()

t.test('system calls of a running process fail and succeed again', { skip: !strace && 'no strace' }, async t => {
  const path = join(t.testdir(), 'file')
  const script = `const fs = require('node:fs')
    const file = fs.openSync(${JSON.stringify(path)}, 'a')
    process.stdin.on('data', () => {
      try { fs.fdatasyncSync(file); console.log('synced') } catch (error) { console.log(error.code) }
    })
    console.log('open')`

  const child = spawn(process.execPath, ['-e', script], { stdio: ['pipe', 'pipe', 'inherit'] })
  t.teardown(() => child.kill())
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()

  const sync = async () => {
    child.stdin.write('x')
    return (await lines.next()).value
  }

  t.equal((await lines.next()).value, 'open')
  const failSync = (pid: number) => injectSyscallErrors(pid, ['fdatasync'], 'EIO', [`${path}.other`, path])
  const end = await failSync(child.pid as number)
  t.equal(await sync(), 'EIO')

  await end()
  t.equal(await sync(), 'synced')
  await t.rejects(failSync(2 ** 22 - 1), /strace cannot attach to process 4194303: /)
})

t.test('the report of a good run answers both questions well', async t => {
  t.ok(chaosPassed(good))
  t.matchSnapshot(chaosText(good))
  const fault = (fault: FaultKind, target: FaultTarget) => ({ ...leaderKill, processNames: ['order-3'], fault, target })
  const faults = [fault('pause', 'leader'), fault('enospc', 'leader'), fault('kill', 'leader'), fault('kill', 'leader')]
  const text = chaosText({
    ...good,
    record: { ...good.record, faults },
    stallsMs: [1, 2, 3, 4],
    slowestLookupsMs: [5, 6, 7, 8],
  })
  t.match(
    text,
    /^enospc +replicas +1 .*\nkill +leader +2 +3\.00 +4\.00 +4\.00 +7\.00 +8\.00\npause .*\nall +4 +2\.00 .* 8\.00$/m,
    'a line for each kind of fault, by its name',
  )
})

t.test('whatever goes wrong fails the run and is told', async t => {
  const bad: ChaosResult = {
    ...good,
    record: { ...good.record, failed: 1, failures: ['look-up of Tux: BazaarError: no quorum after 10001 ms'] },
    audit: { lost: 1, wrong: 0, duplicated: 0, stock: new Map([['Tux', 12]]), examples: ['lost: order 3, key c'] },
    stock: { expected: 12, actual: 11, wrong: 1 },
    sha256: ['ab'.repeat(32), 'cd'.repeat(32), 'ab'.repeat(32)],
    orders: { ok: false, explanation: 'Tux: order 3 was never there' },
  }
  t.matchSnapshot(chaosText(bad))

  const parts: Partial<ChaosResult>[] = [
    { record: bad.record },
    { audit: bad.audit },
    { stock: bad.stock },
    { stock: { expected: 12, actual: 12, wrong: 2 } },
    { sha256: bad.sha256 },
    { orders: bad.orders },
    { lookups: bad.orders },
    { failoversMs: [null] },
    { readBack: { orders: 2, mismatches: 1, unread: 0, examples: [] } },
    { readBack: { orders: 1, mismatches: 0, unread: 1, examples: [] } },
  ]

  for (const part of parts) {
    const [result, what] = [{ ...good, ...part }, Object.keys(part).join()]
    t.notOk(chaosPassed(result), what)
    t.match(chaosJson(result), { passed: false, lookupsNeverBack: part.lookups === undefined }, what)
  }

  t.match(
    chaosText({ ...good, failoversMs: [58.2, null] }),
    /After 1 kill of the .*\nfailover +after 1 kill of the leader no order was answered any more +FAILED\n.*\nFAILED/s,
  )
  t.match(chaosJson(bad), { failures: bad.record.failures })
  t.match(chaosJson(bad), { failed: 1, lost: 1, replicasIdentical: false, linearizable: false })
})

t.test('the JSON has what the contract names', async t => {
  t.match(JSON.parse(JSON.stringify(chaosJson(good))), {
    faults: { kill: 1, pause: 1 },
    requests: 1200,
    failed: 0,
    retried: 3,
    acknowledged: 2,
    lost: 0,
    wrong: 0,
    duplicated: 0,
    stock: { expected: 12, actual: 12, wrong: 0 },
    replicasIdentical: true,
    sha256: good.sha256,
    linearizable: true,
    stallMs: { p50: Number, p99: Number, max: Number },
    failoverMs: { count: 1, p50: Number },
    seed: 7,
    seconds: 30,
    passed: true,
  })
})
