import t from 'tap'
import { Impairment } from '../../src/log/leader-duty.ts'
import { LeaderWatch } from '../../src/postgres-log/log/leader-watch.ts'
import { getImpairmentLockOffset } from '../../src/postgres-log/sql/statements.ts'

const { none, noForwarding, noSecrets, noFrontend, noDiskSpace } = Impairment
const alive = {
  term: 4,
  name: 'order-1',
  hostId: 'there',
  heartbeatCount: 9,
  lastIndex: 50,
  isDisconnected: false,
  impairment: none,
  takesForwardedCommands: true,
}
const older = { ...alive, takesForwardedCommands: false }
const gone = { ...older, isDisconnected: true }

/** Shows the states to a follower at time 0, and returns the first half second at which it takes over. */
function findTakeoverMs(states, own = {}) {
  const watch = new LeaderWatch('here')
  for (const state of states) {
    if (state === 'outage') watch.onDisconnect()
    else watch.observe(state, 0)
  }

  const times = Array.from({ length: 20 }, (_, step) => 500 * step)
  const defaults = { impairment: none, findPossibleImpairment: () => own.impairment ?? none, knowsOfLoss: false }
  return times.find(ms => watch.shouldTakeOver(states.at(-1), ms, { ...defaults, ...own }))
}

t.test('a follower takes over at once when the session of a leader that it saw alive ends', async t => {
  t.equal(findTakeoverMs([alive, gone]), 0)
  t.equal(findTakeoverMs([alive, older, gone]), 0, "the leader's two locks may be released one after the other")
  t.equal(findTakeoverMs([{ ...gone, hostId: 'here' }]), 0, 'or when that leader was on its own server')
})

t.test('a follower otherwise waits for the lease', async t => {
  t.equal(findTakeoverMs([alive]), 2500, 'a frozen leader')
  t.equal(findTakeoverMs([older, gone]), 2500, 'an older release')
  t.equal(findTakeoverMs([alive, { ...gone, term: 5 }]), 2500, 'a leader that it never saw')
  t.equal(findTakeoverMs([alive, 'outage', gone]), 2500, 'after a database outage')
  t.equal(findTakeoverMs([alive, gone], { impairment: noDiskSpace }), 4500, 'twice, with a full disk')
  t.equal(findTakeoverMs([alive, gone], { impairment: noFrontend }), 4500, 'or with a silent frontend')
})

t.test("a follower without the secrets replaces only its own server's crashed leader at once", async t => {
  const own = { impairment: noSecrets }
  t.equal(findTakeoverMs([{ ...gone, hostId: 'here' }], own), 0)
  t.equal(findTakeoverMs([{ ...alive, hostId: 'here' }], own), 4500)
  t.equal(findTakeoverMs([alive, gone], own), 4500)
})

t.test('a follower that knows of lost orders deposes a leader on another server', async t => {
  t.equal(findTakeoverMs([alive], { knowsOfLoss: true }), 0)
  t.equal(findTakeoverMs([{ ...alive, hostId: 'here' }], { knowsOfLoss: true }), 2500)
})

t.test('only a server that is better off replaces a live leader that gives way, and a healthy one first', async t => {
  const findMs = (leaderImpairment, ownImpairment, hostId = 'there') => {
    const watch = new LeaderWatch('here')
    const own = { impairment: none, findPossibleImpairment: () => ownImpairment, knowsOfLoss: false }
    return Array.from({ length: 20 }, (_, step) => 500 * step).find(ms => {
      const leader = { ...alive, hostId, heartbeatCount: ms, impairment: leaderImpairment }
      watch.observe(leader, ms)
      return watch.shouldTakeOver(leader, ms, own)
    })
  }
  const findAll = leaderImpairment => [none, noForwarding, noFrontend].map(own => findMs(leaderImpairment, own))

  t.strictSame(findAll(none), [undefined, undefined, undefined])
  t.strictSame(findAll(noForwarding), [1000, undefined, undefined])
  t.strictSame(findAll(noSecrets), [1000, 4500, undefined])
  t.strictSame(findAll(noFrontend), [1000, 4500, undefined])
  t.strictSame(findAll(noDiskSpace), [0, 4500, 4500])

  const withWrongToken = [noForwarding, noSecrets, noFrontend].map(impairment => findMs(impairment, noSecrets))
  t.strictSame(withWrongToken, [undefined, undefined, 4500])

  const siblings = [noForwarding, noFrontend, noDiskSpace].map(impairment => findMs(impairment, none, 'here'))
  t.strictSame(siblings, [undefined, undefined, 0], "the leader's own server keeps it, unless one file is full")
})

t.test('a leader gives way with the locks that other releases look for', async t => {
  const keysInTerm1 = [noDiskSpace, noFrontend, noForwarding, noSecrets].map(each => getImpairmentLockOffset(each) - 1)
  t.strictSame(keysInTerm1, [-1, -268_435_457, -536_870_913, -805_306_369])
})
