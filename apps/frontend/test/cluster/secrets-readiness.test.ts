import { BazaarError, remoteLeaderName } from '@bazaar/contract'
import t from 'tap'
import { ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { ClusterMonitor } from '../../src/cluster/monitor.ts'

/** A server of a shop in PostgreSQL whose only problem is that it can't unlock the secrets. */
function createLockedServer(servers = [{ isThisServer: true }]) {
  const clock = new ManualClock()
  const replica = { name: 'order-1', term: 1, lastIndex: 1, confirmed: 1 }
  const client = { status: async () => replica, execute: async () => [], servers: async () => servers }
  const monitor = new ClusterMonitor({
    replicas: new Map([['order-1', client]]),
    catalogs: new Map([['catalog-1', { status: async () => ({ ready: true, appliedIndex: 1 }) }]]),
    cache: { isOpen: true },
    shared: { findSecretsError: async () => new BazaarError('NO_QUORUM', 'locked') },
    getFrontendStatus: () => ({}),
    leader: { partitionError: null, find: async () => 'order-1', watch: (_name: string, call: unknown) => call },
    clock,
  } as never)

  const getProblemAs = async (role: 'leader' | 'follower') => {
    Object.assign(replica, { role, leader: role === 'leader' ? 'order-1' : remoteLeaderName })
    return (await monitor.confirmReadinessError())?.message ?? null
  }

  return { clock, getProblemAs }
}

t.test('a server without the secrets that takes over is ready only once it has kept the leader', async t => {
  const { clock, getProblemAs } = createLockedServer()
  t.equal(await getProblemAs('follower'), 'locked')

  await clock.advance(19_999)
  t.equal(await getProblemAs('leader'), 'locked')
  await clock.advance(1)
  t.equal(await getProblemAs('leader'), null)
  t.equal(await getProblemAs('follower'), 'locked')
})

t.test('a server without the secrets that leads from its start waits for the other servers too', async t => {
  const { clock, getProblemAs } = createLockedServer([{ isThisServer: true }, { isThisServer: false }])
  await clock.advance(60_000)
  t.equal(await getProblemAs('leader'), 'locked')

  await clock.advance(19_999)
  t.equal(await getProblemAs('leader'), 'locked')
  await clock.advance(1)
  t.equal(await getProblemAs('leader'), null)
})

t.test('a lone server without the secrets is ready at once', async t => {
  t.equal(await createLockedServer().getProblemAs('leader'), null)
})
