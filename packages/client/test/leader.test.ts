import {
  BazaarError,
  backoffDelayMs,
  ConnectionError,
  pollDelayMs,
  type ReplicaStatus,
  remoteLeaderName,
  sleep,
} from '@bazaar/contract'
import t from 'tap'
import { ManualClock } from '../../contract/test/manual-clock.ts'
import {
  discoverLeader,
  fetchReadIndex,
  findHighestTermLeader,
  findQuorumLeader,
  LeaderTracker,
} from '../src/services/leader.ts'
import type { ReplicaClients } from '../src/services/order-client.ts'
import { fetchStatuses, sleepWhileRunning } from '../src/transport/slow-peers.ts'

const never = new Promise<never>(() => {})

const buildStatus = (name: string, term: number, leader: string | null): ReplicaStatus => ({
  name,
  term,
  leader,
  role: leader === name ? 'leader' : 'follower',
  ...{ lastIndex: 48, commitIndex: 45, appliedIndex: 41, orders: 17, format: 3, diskFull: false, rssMiB: 60 },
  units: { held: 0, expired: 0, returned: 0 },
})

/** Creates mock replicas from a status function for each name. */
function mockReplicas(statusByName: Record<string, () => Promise<ReplicaStatus>>): ReplicaClients<'status'> {
  return new Map(Object.entries(statusByName).map(([name, status]) => [name, { status }]))
}

t.test('the backoff delay doubles up to its maximum', async t => {
  const delays = [1, 2, 3, 4, 5, 2000].map(failures => backoffDelayMs(failures, { initialMs: 5, maxMs: 30 }))
  t.strictSame(delays, [5, 10, 20, 30, 30, 30])
})

t.test('the poll delay is a share of the time waited so far', async t => {
  const bounds = { initialMs: 5, maxMs: 100, share: 1 / 20 }
  t.strictSame(
    [0, 100, 1000, 9000].map(waitedMs => pollDelayMs(waitedMs, bounds)),
    [5, 5, 50, 100],
  )
})

t.test('the leader is the highest-term leader, if a majority follows it', async t => {
  const [a, b, c] = [buildStatus('a', 2, 'a'), buildStatus('b', 2, 'a'), buildStatus('c', 2, null)]
  t.equal(findQuorumLeader([a, b], 3), a)
  t.equal(findQuorumLeader([a, c], 3), null, 'it needs one follower besides itself')
  t.equal(findQuorumLeader([b, c], 3), null, 'the leader itself must respond')
  t.equal(findQuorumLeader([a, b, buildStatus('c', 3, null)], 3), a, "a partitioned candidate doesn't hide the leader")
  t.equal(
    findQuorumLeader([a, buildStatus('b', 3, 'b'), buildStatus('c', 3, 'b')], 3)?.name,
    'b',
    'a deposed leader is outvoted',
  )
  t.equal(
    findQuorumLeader([a, b, buildStatus('c', 3, 'c')], 3),
    null,
    "the old leader isn't trusted while the new one lacks a majority",
  )
  t.equal(findQuorumLeader([a, buildStatus('b', 1, 'a')], 3), null, "a follower from an older term doesn't count")
  t.equal(findQuorumLeader([a, b], 4), null, 'half is not a majority')
  t.equal(findQuorumLeader([], 3), null)
  t.equal(findQuorumLeader([a], 1), a)
})

t.test('the highest-term leader needs no followers, but must claim to lead', async t => {
  t.equal(findHighestTermLeader([buildStatus('c', 3, 'c'), buildStatus('a', 2, 'a')])?.name, 'c')
  t.equal(findHighestTermLeader([buildStatus('b', 2, 'a'), buildStatus('c', 2, null)]), null)
})

t.test('with PostgreSQL, the database confirms the leader instead of a majority', async t => {
  const [a, b] = [buildStatus('a', 2, 'a'), buildStatus('b', 2, 'a')]
  t.equal(findQuorumLeader([{ ...a, confirmed: true }], 3)?.name, 'a')
  t.equal(findQuorumLeader([{ ...a, confirmed: false }, b, buildStatus('c', 2, 'a')], 3), null)
})

t.test('a replica stands in for a leader on another server, once the database has confirmed it', async t => {
  const standIn = buildStatus('a', 2, remoteLeaderName)
  t.equal(findQuorumLeader([{ ...standIn, confirmed: true }], 3)?.name, 'a')
  t.equal(findQuorumLeader([{ ...standIn, confirmed: false }], 3), null)
})

/** Two replicas follow a leader on another server. `a` stands in, and can be frozen. */
async function setUpStandIns() {
  const clock = new ManualClock()
  const a = { isFrozen: false }
  const replicas = mockReplicas({
    a: async () => (a.isFrozen ? never : buildStatus('a', 1, remoteLeaderName)),
    b: async () => buildStatus('b', 1, remoteLeaderName),
  })
  const tracker = new LeaderTracker(replicas, clock)
  await tracker.find(1000)
  return { clock, a, tracker }
}

t.test('a call waits for a stand-in whose leader is slow, but not for a frozen one', async t => {
  const { clock, a, tracker } = await setUpStandIns()
  const slowResponse = sleep(clock, 3000).then(() => 'placed')
  const slowCall = tracker.watch('a', slowResponse)
  await clock.advance(3000)
  t.strictSame([await slowCall, tracker.name], ['placed', 'a'])

  a.isFrozen = true
  const abandonedAtMs = tracker.watch('a', never).catch(() => clock.now())
  await clock.advance(2000)
  t.equal(await abandonedAtMs, 4250)
  t.equal(await tracker.find(6000), 'b')
})

t.test("one call's failure doesn't abandon the other calls to its stand-in", async t => {
  const { clock, a, tracker } = await setUpStandIns()
  const response = sleep(clock, 200).then(() => 'sold out')
  const call = tracker.watch('a', response)

  a.isFrozen = true
  tracker.reportFailure('a')
  t.equal(await tracker.find(1000), 'b')
  await clock.advance(200)
  t.equal(await call, 'sold out')
})

t.test('the leader is found again after a restored database has set the term back', async t => {
  const clock = new ManualClock()
  let term = 7
  const getStatus = (name: string) => async () => buildStatus(name, term, 'a')
  const tracker = new LeaderTracker(mockReplicas({ a: getStatus('a'), b: getStatus('b') }), clock)
  t.equal(await tracker.find(1000), 'a')

  term = 3
  tracker.reportFailure('a')
  const search = tracker.find(1000)
  await clock.advance(2000)
  t.equal(await search, 'a')
})

t.test('discoverLeader returns as soon as a majority agrees', async t => {
  const [a, b] = [buildStatus('a', 2, 'a'), buildStatus('b', 2, 'a')]
  const replicas = mockReplicas({ a: async () => a, b: async () => b, c: () => never })
  const clock = new ManualClock()
  const stop = new AbortController()
  t.equal(await discoverLeader(replicas, clock, stop.signal), a)

  const failing = mockReplicas({ a: async () => a, b: () => Promise.reject(new ConnectionError('killed')) })
  const search = discoverLeader(failing, clock, stop.signal)
  await clock.advance(1000)
  stop.abort()
  t.equal(await search, null)
})

t.test('fetchStatuses skips a replica that is silent or responds with an error, but rethrows a bug', async t => {
  const clock = new ManualClock()
  const failing = (error: Error) =>
    mockReplicas({ a: async () => buildStatus('a', 1, 'a'), b: () => Promise.reject(error), c: () => never })
  const statuses = fetchStatuses(failing(new BazaarError('INTERNAL', 'a bug')), clock, 100)
  await clock.advance(100)
  t.strictSame([...(await statuses).keys()], ['a'])
  await t.rejects(fetchStatuses(failing(new TypeError('not a function')), clock, 100), TypeError)
})

t.test('time in which the process was not running does not count', async t => {
  const clock = new ManualClock()
  const throttledClock = {
    now: () => clock.now(),
    setTimer: (callback, delayMs) => clock.setTimer(callback, 10 * delayMs),
    clearTimer: timer => clock.clearTimer(timer),
  }
  const awake = sleepWhileRunning(throttledClock, 300).then(() => clock.now())
  await clock.advance(5000)
  t.equal(await awake, 3000)
})

t.test('replies count however late they are, and each replica is asked only once meanwhile', async t => {
  const clock = new ManualClock()
  let requestCount = 0
  const slowly = (name: string) => async () => {
    requestCount++
    await sleep(clock, 3000)
    return { ...buildStatus(name, 1, 'a'), lastIndex: 7, commitIndex: 7 }
  }
  const replicas = mockReplicas({ a: slowly('a'), b: slowly('b'), c: () => never })

  const leader = new LeaderTracker(replicas, clock).find(10_000)
  const readIndex = fetchReadIndex(replicas, clock, new AbortController().signal)
  await clock.advance(3000)
  t.strictSame([await leader, await readIndex, requestCount], ['a', 7, 4])
})

t.test('a slow call is waited for until another replica leads a newer term', async t => {
  const clock = new ManualClock()
  let statusOfB = buildStatus('b', 1, 'a')
  const replicas = mockReplicas({ a: async () => buildStatus('a', 1, 'a'), b: async () => statusOfB, c: () => never })
  const tracker = new LeaderTracker(replicas, clock)
  await tracker.find(1000)

  const slowResponse = sleep(clock, 4000).then(() => 'placed')
  const slowCall = tracker.watch('a', slowResponse)
  await clock.advance(2000)
  statusOfB = buildStatus('b', 2, null)
  await clock.advance(2000)
  t.equal(await slowCall, 'placed', 'an election without a winner changes nothing')

  const rejection = t.rejects(tracker.watch('a', never), { reason: 'NOT_LEADER' })
  statusOfB = buildStatus('b', 2, 'c')
  await clock.advance(300)
  await rejection
  t.equal(tracker.name, 'c', "a follower's word is enough for a newer term")
})

t.test('a slow call ends when the node is cut off', async t => {
  const clock = new ManualClock()
  const replicas = mockReplicas({ a: () => never, b: () => Promise.reject(new ConnectionError('refused')) })
  const tracker = new LeaderTracker(replicas, clock)
  const rejection = t.rejects(tracker.watch('a', never), { reason: 'NOT_LEADER' })
  tracker.partitionError = new BazaarError('NO_QUORUM', 'cut off')
  await clock.advance(300)
  await rejection
})

t.test("without a leader, polling slows down, and a silent replica doesn't block it", async t => {
  const clock = new ManualClock()
  let leader: string | null = null
  let pollCount = 0

  const getStatus = async () => {
    // Without a delay, the polling would never end.
    if (pollCount++ > 1000) throw new Error('asked without a pause')
    return buildStatus('order-2', 1, leader)
  }

  const search = new LeaderTracker(mockReplicas({ 'order-1': () => never, 'order-2': getStatus }), clock).find(10_000)
  await clock.advance(4000)
  t.ok(pollCount > 60 && pollCount < 200, `${pollCount} times`)

  leader = 'order-2'
  await clock.advance(200)
  t.equal(await search, 'order-2')
})

t.test("a leader from an old term isn't trusted, and a partitioned candidate doesn't hide the leader", async t => {
  const clock = new ManualClock()
  let term = 5
  const candidate: ReplicaStatus = { ...buildStatus('order-1', 9, null), role: 'candidate' }
  const replicas = mockReplicas({
    'order-1': async () => candidate,
    'order-2': async () => buildStatus('order-2', term, 'order-2'),
  })
  const tracker = new LeaderTracker(replicas, clock)

  const find = async (withinMs: number) => {
    const search = tracker.find(clock.now() + withinMs)
    // The last delay may end after the deadline.
    await clock.advance(withinMs + 100)
    return search
  }

  t.equal(await find(1000), 'order-2')
  tracker.reportFailure('order-2')
  term = 4
  t.equal(await find(1000), null)

  term = 6
  t.equal(await find(1000), 'order-2')
})

t.test("only the current leader's failure starts a search, which also finds the leader's term", async t => {
  let [leader, term] = ['order-3', 4]
  const names = ['order-1', 'order-2', 'order-3']
  const replicas = mockReplicas(
    Object.fromEntries(names.map(name => [name, async () => buildStatus(name, term, leader)])),
  )
  const tracker = new LeaderTracker(replicas, new ManualClock())
  const find = async () => [await tracker.find(1000), tracker.term]
  t.strictSame(await find(), ['order-3', 4])

  leader = 'order-2'
  term = 6
  tracker.reportFailure('order-1')
  t.strictSame(await find(), ['order-3', 4])

  tracker.reportFailure('order-3')
  t.strictSame(await find(), ['order-2', 6])
})
