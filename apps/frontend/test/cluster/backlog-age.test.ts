import { updateLocalWebhooks } from '@bazaar/data-directory'
import t, { type Test } from 'tap'
import { FakeClock, flushPromises } from '../../../../packages/contract/test/fake-clock.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { BacklogAge, backlogTimeoutMs, backlogWaitMs, type FindOldest } from '../../src/cluster/backlog-age.ts'
import { WebhookBacklog } from '../../src/features/webhooks/backlog.ts'

const { signal } = new AbortController()

function createAge(t: Test, findOldest: FindOldest) {
  t.capture(Date, 'now', () => 100_000)
  const replicas = [{ role: 'down' }, { role: 'leader', commitIndex: 9 }, { role: 'follower', commitIndex: 7 }]
  const status = { leader: 'order-2' as string | null, replicas }
  const clock = new FakeClock()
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

/** Entry N has the time N seconds and the position N + 100. Webhooks get 1, 2 and 4, but 1 is from an early release. */
async function createBacklog(...hooks: object[]) {
  const claim = { data: { packer: 'packing' } }
  const log = [undefined, undefined, claim, undefined, claim, claim].map((change, offset) => ({
    entry: { type: 'order', index: offset + 1, change },
    event: { updatedAt: offset === 0 ? null : new Date((offset + 1) * 1000).toISOString() },
  }))

  const readIndexes: number[] = []
  async function* readAfter(index: number) {
    for (const change of log.slice(index)) {
      readIndexes.push(change.entry.index)
      yield { changes: [change], lastIndex: change.entry.index }
    }
    throw new Error('a real log would wait here forever')
  }

  const dataDirectory = createTempDirectory()
  const setHooks = (...hooks: object[]) =>
    updateLocalWebhooks(dataDirectory, ({ webhooks }) => {
      const stored = hooks.map((hook, id) => ({ id: `${id}`, edition: 'a', url: `http://127.0.0.1:1/${id}`, ...hook }))
      webhooks.splice(0, webhooks.length, ...(stored as never[]))
    })
  await setHooks(...hooks)

  const positions = { toIndex: (position: number) => position - 100 }
  const backlog = new WebhookBacklog({ dataDirectory, orderEvents: { readAfter }, positions } as never)
  return { findOldest: () => backlog.findOldest(log.length, signal), setHooks, readIndexes }
}

t.test("the oldest unsent event is the slowest webhook's next one, whether or not it's failing", async t => {
  const find = async (...hooks: object[]) => (await createBacklog(...hooks)).findOldest()
  t.equal(await find(), null)
  t.equal(await find({ after: 104 }), null)
  t.equal(await find({ after: 104 }, { after: 102 }), 4000)
  t.equal(await find({ after: 100 }), 2000)
  t.equal(await find({ after: 102 }, { after: 101, stuck: { isStopped: false } }), 2000)
  t.equal(await find({ after: 102 }, { after: 101, stuck: { isStopped: true } }), 4000)
})

t.test('entries without an event are read once, and a webhook can be resumed at an earlier event', async t => {
  const { findOldest, setHooks, readIndexes } = await createBacklog({ after: 104 })
  t.strictSame([await findOldest(), await findOldest()], [null, null])
  t.strictSame(readIndexes, [5, 6])

  await setHooks({ after: 102 })
  t.strictSame([await findOldest(), await findOldest()], [4000, 4000])
})
