import t from 'tap'
import { IdempotencyKeyIndex } from '../src/domain/idempotency-key-index.ts'

t.test('the key index finds the last keys, and forgets older ones', async t => {
  const kept = 700
  const index = new IdempotencyKeyIndex({ minEntries: kept, maxEntries: kept }, 1)
  const keyAt = (at: number): string | null => (at % 10 === 0 ? null : `key-${at}`)

  for (let at = 1; at <= 5000; at++) {
    const added = keyAt(at)
    if (added !== null) index.add(at, 0, added)
    if (at % 500 !== 0) continue

    for (let asked = 1; asked <= at; asked++) {
      const key = keyAt(asked)
      if (key === null) continue
      const found = index.find(key, candidate => (keyAt(candidate) === key ? candidate : null))
      if (asked > at - kept && found !== asked) t.fail(`key ${asked} of ${at} is forgotten`)
      if (asked < at - 2 * kept && found !== null) t.fail(`key ${asked} of ${at} is still there`)
    }
  }

  t.equal(
    index.find('key-4999', () => null),
    null,
    'a hash alone is no proof',
  )
})

t.test('a key is remembered for a day at least, and not much longer', async t => {
  const secondsOfDay = 24 * 60 * 60
  const entriesMin = 1000
  const entriesMax = 50_000
  const first = 1_700_000_000_000
  const index = new IdempotencyKeyIndex({ minEntries: entriesMin, maxEntries: 10_000_000 }, 1)
  const few = new IdempotencyKeyIndex({ minEntries: entriesMin, maxEntries: entriesMax }, 1)
  const find = (each: IdempotencyKeyIndex, at: number): number | null =>
    each.find(`key-${at}`, found => (found === at ? at : null))

  const add = (at: number, stamp: number): void => {
    for (const each of [index, few]) each.add(at, stamp, `key-${at}`)
  }

  const seconds = 300_000
  for (let at = 1; at <= seconds; at++) {
    // A new leader's clock may be behind, and not every entry has a time.
    add(at, at % 10 === 0 ? 0 : first + 1000 * (at - (at % 7 === 0 ? 100 : 0)))
    if (at % 50_000 !== 0) continue
    for (let asked = 1; asked <= at; asked += 97) {
      const age = at - asked
      const found = find(index, asked)
      if (age < secondsOfDay && found !== asked) t.fail(`key ${asked} is forgotten after ${age} s`)
      if (age > secondsOfDay + 2 * entriesMin && found !== null) t.fail(`key ${asked} is still there after ${age} s`)
      const foundOfFew = find(few, asked)
      if (age < entriesMax && foundOfFew !== asked) t.fail(`key ${asked}, of which 50,000 are kept`)
      if (age > entriesMax + 2 * entriesMin && foundOfFew !== null) t.fail(`key ${asked}, of which 50,000 may be kept`)
    }
  }

  const weekLater = first + 1000 * (seconds + 7 * secondsOfDay)
  const lastIndex = seconds + 200_000
  for (let at = seconds + 1; at <= lastIndex; at++) add(at, at <= seconds + entriesMin / 2 ? weekLater : 0)
  t.same(
    [1, seconds - 2 * entriesMin, seconds + 1, lastIndex].map(at => find(index, at)),
    [null, null, seconds + 1, lastIndex],
    'after a quiet week',
  )
})
