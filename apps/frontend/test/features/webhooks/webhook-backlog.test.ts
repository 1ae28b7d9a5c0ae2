import { updateLocalWebhooks } from '@bazaar/data-directory'
import t from 'tap'
import { createTempDirectory } from '../../../../../test/support/temp-directory.ts'
import { WebhookBacklog } from '../../../src/features/webhooks/backlog.ts'

const { signal } = new AbortController()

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
