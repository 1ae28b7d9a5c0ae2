import assert from 'node:assert/strict'
import t from 'tap'
import { rankPrimaries } from '../../src/postgres-log/database/primary-ranking.ts'

const shared = { term: 3, index: 10, confirmedIndex: 9, claimedTerm: 3, heartbeatCount: 50 }

/** Returns the winner between a primary that waits for a standby, and a standby that was promoted. */
function pick(old, promoted = {}) {
  const servers = [
    { name: 'old', ...shared, timeline: 1, isWaitingForStandby: true, ...old },
    { name: 'promoted', ...shared, timeline: 2, isWaitingForStandby: false, ...promoted },
  ]
  const [winner] = rankPrimaries(servers)
  assert.equal(rankPrimaries(servers.toReversed())[0], winner, "the order of the URL's hosts doesn't matter")
  return winner.name
}

t.test('a promoted standby wins if it lacks only the last write', async t => {
  t.equal(pick({ index: 14, confirmedIndex: 10 }), 'promoted', 'a batch of entries')
  t.equal(pick({ index: 11, confirmedIndex: 10, heartbeatCount: 51 }), 'promoted')

  const claim = { claimedTerm: 4, heartbeatCount: 0 }
  t.equal(pick({ ...claim, term: 4, index: 11, confirmedIndex: 10 }, claim), 'promoted', "a term's first entry")
})

t.test('the old primary wins if it has confirmed something that the promoted standby lacks', async t => {
  t.equal(pick({ index: 12, confirmedIndex: 11 }), 'old', 'an entry')
  t.equal(pick({ index: 11, confirmedIndex: 10, heartbeatCount: 52 }), 'old', 'a heartbeat')
  t.equal(pick({ term: 4, index: 11, confirmedIndex: 10, claimedTerm: 4, heartbeatCount: 0 }), 'old', 'a claim')
  t.equal(pick({ index: 11, confirmedIndex: 10, claimedTerm: 4, heartbeatCount: 57 }), 'old', 'before a stuck claim')
  t.equal(pick({ isWaitingForStandby: false, heartbeatCount: 57 }), 'old', 'in a quiet shop, with equal logs')
})

t.test('without a stalled primary, the later term wins, and then the longer log', async t => {
  const healthy = { isWaitingForStandby: false, index: 11, confirmedIndex: 10 }
  t.equal(pick(healthy), 'old')
  t.equal(pick({ ...healthy, index: 20, confirmedIndex: 19 }, { term: 4, index: 11, claimedTerm: 4 }), 'promoted')
})
