import t from 'tap'
import { LeaderWatch } from '../src/postgres-log/log/leader-watch.ts'

const alive = {
  term: 4,
  name: 'order-1',
  hostId: 'there',
  heartbeatCount: 9,
  lastIndex: 50,
  isDisconnected: false,
  isGivingWay: false,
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
  return times.find(ms => watch.shouldTakeOver(states.at(-1), ms, { isDiskFull: false, knowsOfLoss: false, ...own }))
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
  t.equal(findTakeoverMs([alive, gone], { isDiskFull: true }), 4500, 'twice, with a full disk')
})

t.test('a follower that knows of lost orders deposes a leader on another server', async t => {
  t.equal(findTakeoverMs([alive], { knowsOfLoss: true }), 0)
  t.equal(findTakeoverMs([{ ...alive, hostId: 'here' }], { knowsOfLoss: true }), 2500)
})
