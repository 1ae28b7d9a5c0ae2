import type { Message } from '@bazaar/raft'
import t from 'tap'
import { PeerFormats } from '../../src/raft-log/peer-formats.ts'

t.test('what a replica remembers of a third one after a message', async t => {
  const vote = { type: 'voteResponse', granted: true }
  const cases: [title: string, message: object, expected: number][] = [
    ['the leader knows of an upgrade', { type: 'appendRequest', peersRead: { 3: 8 } }, 8],
    ['the leader knows of a rollback', { type: 'appendRequest', peersRead: { 3: 6 } }, 6],
    ['the leader runs an older release', { type: 'appendRequest' }, 1],
    ['a deposed leader is ignored', { type: 'appendRequest', term: 4, peersRead: { 3: 8 } }, 7],
    ['a voter knows of a rollback', { ...vote, peersRead: { 3: 6 } }, 6],
    ['a voter has missed a rollback', { ...vote, peersRead: { 3: 8 } }, 7],
    ['a voter runs an older release', vote, 1],
    ['a follower speaks only for itself', { type: 'appendResponse' }, 7],
  ]

  for (const [title, message, expected] of cases) {
    const formats = new PeerFormats([2, 3], { 2: 7, 3: 7 })
    formats.learn({ from: 2, to: 1, term: 5, reads: 9, ...message } as Message, 5)
    t.strictSame(formats.known, { 2: 9, 3: expected }, title)
  }
})
