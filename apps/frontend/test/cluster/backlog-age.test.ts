import t, { type Test } from 'tap'
import { flushPromises, ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { BacklogAge, backlogTimeoutMs, backlogWaitMs, type FindOldest } from '../../src/cluster/backlog-age.ts'

const { signal } = new AbortController()

function createAge(t: Test, findOldest: FindOldest) {
  t.capture(Date, 'now', () => 100_000)
  const replicas = [{ role: 'down' }, { role: 'leader', commitIndex: 9 }, { role: 'follower', commitIndex: 7 }]
  const status = { leader: 'order-2' as string | null, replicas }
  const clock = new ManualClock()
  const age = new BacklogAge('items', findOldest, {
    cluster: { status: async () => status },
    clock,
    warn() {},
  } as never)
  return { age, status, clock }
}

t.test('the age is in seconds, and 0 if nothing waits or the clock was set back', async t => {
  const times = [97_500, null, 200_000]
  const { age } = createAge(t, async endIndex => (endIndex === 9 ? (times.shift() ?? null) : 0))
  age.start(signal)
  t.strictSame([await age.read(), await age.read(), await age.read()], [2.5, 0, 0])
})

t.test('there is no age before the start, without a leader, or after a failed read', async t => {
  let isReadable = true
  const { age, status } = createAge(t, async () => (isReadable ? 40_000 : Promise.reject(new Error('EIO'))))
  t.strictSame(await age.read(), [])

  age.start(signal)
  t.equal(await age.read(), 60)
  isReadable = false
  t.strictSame(await age.read(), [])

  isReadable = true
  status.leader = null
  t.strictSame(await age.read(), [])
})

t.test("a read that hangs doesn't hold up the scrape, and is given up", async t => {
  const signals: AbortSignal[] = []
  const { age, clock } = createAge(t, async (_, signal) => (signals.push(signal) > 1 ? new Promise(() => {}) : 40_000))
  const scrape = async () => {
    const reading = age.read()
    await flushPromises()
    await clock.advance(backlogWaitMs)
    return reading
  }

  age.start(signal)
  t.strictSame([await scrape(), await scrape()], [60, 60])
  await clock.advance(backlogTimeoutMs)
  t.equal(signals[1].aborted, true)
  t.strictSame(await scrape(), [])
})
