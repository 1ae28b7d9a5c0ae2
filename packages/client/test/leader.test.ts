import {
  BazaarError,
  backoffDelayMs,
  ConnectionError,
  type OrderStatus,
  pollDelayMs,
  remoteLeaderName,
} from '@bazaar/contract'
import t from 'tap'
import { FakeClock } from '../../contract/test/fake-clock.ts'
import { discoverLeader, fetchStatuses, findHighestTermLeader, findQuorumLeader, LeaderTracker } from '../src/leader.ts'
import type { ReplicaClients } from '../src/order-client.ts'

const never = new Promise<never>(() => {})

const status = (name: string, term: number, leader: string | null): OrderStatus => ({
  name,
  term,
  leader,
  role: leader === name ? 'leader' : 'follower',
  ...{ lastIndex: 0, commitIndex: 0, appliedIndex: 0, orders: 0, format: 1, diskFull: false, rssMiB: 0 },
  units: { held: 0, expired: 0, returned: 0 },
})

/** Replicas that tell what `tell` has for each name, now. */
function replicasOf(tell: Record<string, () => Promise<OrderStatus>>): ReplicaClients<'status'> {
  return new Map(Object.entries(tell).map(([name, status]) => [name, { status }]))
}

t.test('a pause is twice as long as the one before, up to the longest', async t => {
  const pauses = [1, 2, 3, 4, 5, 2000].map(failures => backoffDelayMs(failures, { initialMs: 5, maxMs: 30 }))
  t.strictSame(pauses, [5, 10, 20, 30, 30, 30])
})

t.test('between two polls passes a share of the time that was waited', async t => {
  const bounds = { initialMs: 5, maxMs: 100, share: 1 / 20 }
  t.strictSame(
    [0, 100, 1000, 9000].map(waitedMs => pollDelayMs(waitedMs, bounds)),
    [5, 5, 50, 100],
  )
})

t.test('the leader is who a majority follows in the highest term that has one', async t => {
  const [a, b, c] = [status('a', 2, 'a'), status('b', 2, 'a'), status('c', 2, null)]
  t.equal(findQuorumLeader([a, b], 3), a)
  t.equal(findQuorumLeader([a, c], 3), null, 'one and itself are needed')
  t.equal(findQuorumLeader([b, c], 3), null, 'the leader itself has to answer')
  t.equal(findQuorumLeader([a, b, status('c', 3, null)], 3), a, 'a candidate that is cut off hides nobody')
  t.equal(findQuorumLeader([a, status('b', 3, 'b'), status('c', 3, 'b')], 3)?.name, 'b', 'a deposed leader is outvoted')
  t.equal(
    findQuorumLeader([a, b, status('c', 3, 'c')], 3),
    null,
    'nor is it believed before the new one has a majority',
  )
  t.equal(findQuorumLeader([], 3), null)
  t.equal(findQuorumLeader([a], 1), a)
  t.equal(findHighestTermLeader([status('c', 3, 'c'), a])?.name, 'c')
  t.equal(findHighestTermLeader([b, c]), null)
})

t.test('where a database has the orders, its word decides and not a majority', async t => {
  const [a, b] = [status('a', 2, 'a'), status('b', 2, 'a')]
  t.equal(findQuorumLeader([{ ...a, confirmed: true }], 3)?.name, 'a')
  t.equal(findQuorumLeader([{ ...a, confirmed: false }, b, status('c', 2, 'a')], 3), null)
})

t.test('who stands by for another machine is told soon, and finds its own leader once it has one', async t => {
  const clock = new FakeClock()
  let leader: string = remoteLeaderName
  const leads = new LeaderTracker(replicasOf({ a: async () => status('a', 1, leader), b: () => never }), clock)
  const found = leads.find(10_000)
  await clock.advance(200)
  t.strictSame([await found, leads.isRemote], [null, true])

  leader = 'a'
  const foundNow = leads.find(10_000)
  await clock.advance(100)
  t.strictSame([await foundNow, leads.isRemote], ['a', false])
})

t.test('whoever asks for the leader waits for a majority and no longer', async t => {
  const [a, b] = [status('a', 2, 'a'), status('b', 2, 'a')]
  const replicas = replicasOf({ a: async () => a, b: async () => b, c: () => never })
  t.strictSame(await discoverLeader(replicas, 100), { leader: a, statuses: [a, b] })

  const failing = replicasOf({ a: async () => a, b: () => Promise.reject(new ConnectionError('killed')) })
  t.strictSame(await discoverLeader(failing, 100), { leader: null, statuses: [a] })
})

t.test('who refuses has no status; a mistake of ours is not taken for a refusal', async t => {
  const failing = (error: Error) => replicasOf({ a: async () => status('a', 1, 'a'), b: () => Promise.reject(error) })
  t.strictSame([...(await fetchStatuses(failing(new BazaarError('INTERNAL', 'a bug')), 100)).keys()], ['a'])
  await t.rejects(fetchStatuses(failing(new TypeError('not a function')), 100), TypeError)
})

t.test('while nobody leads, the replicas are asked ever less often, and a silent one holds nobody up', async t => {
  const clock = new FakeClock()
  let leader: string | null = null
  let asked = 0

  const tell = async () => {
    // Without a pause this would go on for ever.
    if (asked++ > 1000) throw new Error('asked without a pause')
    return status('order-2', 1, leader)
  }

  const found = new LeaderTracker(replicasOf({ 'order-1': () => never, 'order-2': tell }), clock).find(10_000)
  await clock.advance(4000)
  t.ok(asked > 60 && asked < 200, `${asked} times`)

  leader = 'order-2'
  await clock.advance(200)
  t.equal(await found, 'order-2')
})

t.test('a leader that woke up in an old term is not believed; a cut-off candidate hides nobody', async t => {
  const clock = new FakeClock()
  let term = 5
  const candidate: OrderStatus = { ...status('order-1', 9, null), role: 'candidate' }
  const replicas = replicasOf({
    'order-1': async () => candidate,
    'order-2': async () => status('order-2', term, 'order-2'),
  })
  const leader = new LeaderTracker(replicas, clock)

  const find = async (withinMs: number) => {
    const found = leader.find(clock.now() + withinMs)
    // The last pause may end after the deadline.
    await clock.advance(withinMs + 100)
    return found
  }

  t.equal(await find(1000), 'order-2')
  leader.reportFailure('order-2', new ConnectionError('closed'))
  term = 4
  t.equal(await find(1000), null)

  term = 6
  t.equal(await find(1000), 'order-2')
})

t.test('only who is taken for the leader fails as one, and a hint at itself or at a stranger is none', async t => {
  const names = ['order-1', 'order-2', 'order-3']
  const replicas = replicasOf(Object.fromEntries(names.map(name => [name, async () => status(name, 1, 'order-3')])))
  const leader = new LeaderTracker(replicas, new FakeClock())
  const hint = (name: string) => new BazaarError('NOT_LEADER', 'somebody else leads', name)
  t.equal(await leader.find(1000), 'order-3')

  leader.reportFailure('order-1', hint('order-2'))
  t.equal(leader.name, 'order-3', 'another was asked before')
  for (const useless of ['order-3', 'order-9']) {
    leader.reportFailure('order-3', hint(useless))
    t.equal(leader.name, null, useless)
    t.equal(await leader.find(1000), 'order-3')
  }

  leader.reportFailure('order-3', hint('order-2'))
  t.equal(leader.name, 'order-2', 'a useful one is followed at once')
})
