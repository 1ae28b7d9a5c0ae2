import t from 'tap'
import { choosePrimary } from '../../src/postgres-log/database/primary-ranking.ts'
import { type History, initialState, isBatch, listHistories, observe } from '../fixtures/failover-histories.ts'

/** Returns the chosen server's name, or `wait`. Test writes end as they would on the history's servers. */
function choose(history: History, servers = observe(history)): string {
  const choice = choosePrimary(servers)
  if (choice.kind === 'undecided') return 'wait'
  if (choice.kind === 'use') return choice.primary.name

  choice.primary.commits = choice.primary.name === 'old' && history.isStalled ? 'stalled' : 'working'
  return choose(history, servers)
}

const hasNewTerm = ({ laterWrites }: History) => laterWrites.some(isBatch)
const listMissing = ({ writes, received }: History) => writes.slice(received)

/** Each rule returns whether the outcome is allowed for the history. */
const rules: Record<string, (history: History, outcome: string) => boolean> = {
  "the order of the URL's hosts doesn't matter": (history, outcome) =>
    outcome === choose(history, observe(history).toReversed()),

  'a server is used if the other is down or read-only': history =>
    observe(history).every(server => choose(history, [server]) === server.name),

  'a promoted synchronous standby is used': (history, outcome) => !history.isSynchronous || outcome === 'promoted',

  "the shop doesn't wait once a term has begun on the new primary": (history, outcome) =>
    !hasNewTerm(history) || outcome !== 'wait',

  'the shop waits if both servers work and have the same log': (history, outcome) =>
    history.isStalled || history.laterWrites.length > 0 || listMissing(history).some(isBatch) || outcome === 'wait',

  'the shop waits only if both servers have every confirmed entry': ({ writes, received, confirmed }, outcome) =>
    outcome !== 'wait' || !writes.slice(received, confirmed).some(isBatch),

  'heartbeats and claims alone never send the shop back to the old primary': (history, outcome) =>
    outcome !== 'old' || listMissing(history).some(isBatch),

  "the old primary's confirmed entries are kept, except for a stalled one's last write": (history, outcome) => {
    const { writes, received, confirmed, isStalled } = history
    if (outcome !== 'promoted' || hasNewTerm(history) || !writes.slice(received, confirmed).some(isBatch)) return true

    return isStalled && listMissing(history).filter(write => write !== 'claim').length === 1
  },

  'a term that has begun on the new primary wins over all earlier terms': (history, outcome) =>
    outcome === 'promoted' || !hasNewTerm(history) || listMissing(history).includes('claim'),
}

t.test('every history of up to five writes and a promotion', async t => {
  const counterexamples = new Map()
  let count = 0
  for (const history of listHistories(5)) {
    count++
    const outcome = choose(history)
    for (const [name, allows] of Object.entries(rules)) {
      if (!counterexamples.has(name) && !allows(history, outcome)) counterexamples.set(name, { ...history, outcome })
    }
  }

  t.equal(count, 335_700)
  for (const name of Object.keys(rules)) t.equal(JSON.stringify(counterexamples.get(name)), undefined, name)
})

const ahead = { ...initialState, index: 12, indexBeforeLastBatch: 11, lastBatchId: 3 }

t.test('the real primary is remembered as later than a standby that was promoted by mistake', async t => {
  t.strictSame(choosePrimary([ahead, { ...initialState, timeline: 2 }]), { kind: 'use', primary: ahead, timeline: 3 })
})

t.test('of two promoted standbys, the one with the longer log replaces a stalled primary', async t => {
  const synchronous = { ...ahead, timeline: 2 }
  const { primary } = choosePrimary([{ ...ahead, commits: 'stalled' }, { ...initialState, timeline: 3 }, synchronous])
  t.equal(primary, synchronous)
})

t.test("two hosts that lead to the same server don't make the shop wait", async t => {
  const readLater = { ...initialState, heartbeatCount: 55 }
  t.equal(choosePrimary([initialState, readLater]).kind, 'use')
})

t.test("two promoted standbys with the same log can't be told apart, until a term is claimed on one", async t => {
  const first = { ...initialState, timeline: 2 }
  const second = { ...first, startedAt: 'Tuesday', heartbeatCount: 55 }
  t.strictSame(choosePrimary([first, second]), { kind: 'undecided' })

  const claimed = { ...first, claimedTerm: 4 }
  t.equal(choosePrimary([second, claimed]).primary, claimed)
})

t.test('a new shop starts on the later timeline, without a test write to its missing tables', async t => {
  const empty = { ...initialState, term: 0, index: 0, lastBatchId: 0, indexBeforeLastBatch: 0 }
  const promoted = { ...empty, timeline: 2 }
  t.strictSame(choosePrimary([empty, promoted]), { kind: 'use', primary: promoted, timeline: 2 })
})
