import t from 'tap'
import { IdempotencyKeyIndex } from '../../src/domain/state/idempotency-key-index.ts'

t.test('the index finds recent keys and evicts older ones', async t => {
  const capacity = 700
  const index = new IdempotencyKeyIndex({ minEntries: capacity, maxEntries: capacity }, 1)
  const getKey = (entry: number): string | null => (entry % 10 === 0 ? null : `key-${entry}`)

  for (let entry = 1; entry <= 5000; entry++) {
    const newKey = getKey(entry)
    if (newKey !== null) index.add(entry, 0, newKey)
    if (entry % 500 !== 0) continue

    for (let probe = 1; probe <= entry; probe++) {
      const key = getKey(probe)
      if (key === null) continue
      const match = index.find(key, candidate => (getKey(candidate) === key ? candidate : null))
      if (probe > entry - capacity && match !== probe) t.fail(`key ${probe} of ${entry} is forgotten`)
      if (probe < entry - 2 * capacity && match !== null) t.fail(`key ${probe} of ${entry} is still there`)
    }
  }

  t.equal(
    index.find('key-4999', () => null),
    null,
    'a matching hash alone is not a match',
  )
})

t.test('a key is kept for at least a day, and not much longer', async t => {
  const secondsPerDay = 24 * 60 * 60
  const minEntries = 1000
  const maxEntries = 50_000
  const startTime = 1_700_000_000_000
  const index = new IdempotencyKeyIndex({ minEntries, maxEntries: 10_000_000 }, 1)
  const smallIndex = new IdempotencyKeyIndex({ minEntries, maxEntries }, 1)
  const find = (keyIndex: IdempotencyKeyIndex, entry: number): number | null =>
    keyIndex.find(`key-${entry}`, candidate => (candidate === entry ? entry : null))

  const add = (entry: number, timestamp: number): void => {
    for (const keyIndex of [index, smallIndex]) keyIndex.add(entry, timestamp, `key-${entry}`)
  }

  const seconds = 300_000
  for (let entry = 1; entry <= seconds; entry++) {
    // A new leader's clock may be behind, and not every entry has a time.
    const lagSeconds = entry % 7 === 0 ? 100 : 0
    add(entry, entry % 10 === 0 ? 0 : startTime + 1000 * (entry - lagSeconds))
    if (entry % 50_000 !== 0) continue

    for (let probe = 1; probe <= entry; probe += 97) {
      const age = entry - probe
      const match = find(index, probe)
      if (age < secondsPerDay && match !== probe) t.fail(`key ${probe} is forgotten after ${age} s`)
      if (age > secondsPerDay + 2 * minEntries && match !== null) t.fail(`key ${probe} is still there after ${age} s`)
      const smallIndexMatch = find(smallIndex, probe)
      if (age < maxEntries && smallIndexMatch !== probe) t.fail(`key ${probe} is forgotten below the size limit`)
      if (age > maxEntries + 2 * minEntries && smallIndexMatch !== null)
        t.fail(`key ${probe} is kept beyond the size limit`)
    }
  }

  const weekLater = startTime + 1000 * (seconds + 7 * secondsPerDay)
  const lastIndex = seconds + 200_000
  for (let entry = seconds + 1; entry <= lastIndex; entry++)
    add(entry, entry <= seconds + minEntries / 2 ? weekLater : 0)
  t.strictSame(
    [1, seconds - 2 * minEntries, seconds + 1, lastIndex].map(entry => find(index, entry)),
    [null, null, seconds + 1, lastIndex],
    'after a quiet week',
  )
})

t.test('under a large limit, keys are evicted 131,072 log entries at a time', async t => {
  const segment = 131_072
  const index = new IdempotencyKeyIndex({ minEntries: segment + 1, maxEntries: segment + 1 }, 1)
  const add = (entry: number) => index.add(entry, 0, `key-${entry}`)
  const entries = [1, segment, segment + 1]
  const listKept = () => entries.filter(entry => index.find(`key-${entry}`, found => found) === entry)

  for (const entry of [...entries, 2 * segment + 1]) add(entry)
  t.strictSame(listKept(), entries)

  add(3 * segment + 1)
  t.strictSame(listKept(), [segment + 1])
})
