import { test } from 'tap'
import { Member } from '../src/member.ts'
import { defaultTuning } from './cluster.ts'

/** A member with three entries, of which two are committed. */
function createMember(): Member {
  return new Member({
    ...defaultTuning,
    id: 1,
    members: [1, 2, 3],
    hardState: { term: 1, vote: null, voting: true },
    lastIndex: 3,
    termRuns: [{ from: 1, term: 1 }],
    commitIndex: 2,
    createEntry: (index, term) => ({ index, term, bytes: new Uint8Array(), start: 0, end: 0 }),
  })
}

test('a committed entry is never truncated', async t => {
  const member = createMember()
  t.throws(() => member.truncate(2), /no entry up to the commit index 2 is truncated/)

  member.truncate(3)
  t.equal(member.log.lastIndex, 2)
})

test('the commit index only grows, and never passes the end of the log', async t => {
  const member = createMember()
  t.throws(() => member.commit(4), /nothing past the last index 3 is committed/)

  member.commit(1)
  t.equal(member.commitIndex, 2, 'a late message is ignored')
})
