import { EventEmitter } from 'node:events'
import type { ServerResponse } from 'node:http'
import tap from 'tap'
import { ListDownloadTracker } from '../../src/products/list-download-tracker.ts'

class FakeResponse extends EventEmitter {
  closed = false

  destroy(): void {
    if (this.closed) return
    this.closed = true
    this.emit('close')
  }
}

const createResponse = () => new FakeResponse() as unknown as ServerResponse

tap.test('downloads of old lists are aborted to make room for new ones', async t => {
  const tracker = new ListDownloadTracker()
  const aborted: number[] = []

  const download = (list: Buffer, number: number) =>
    tracker.scheduleSend(
      list,
      createResponse().once('close', () => aborted.push(number)),
    )

  // The limit of 48 MiB fits two of these.
  const [first, second, third] = [20, 20, 20].map(size => Buffer.alloc(size * 1024 * 1024)) as [Buffer, Buffer, Buffer]
  for (const [number, list] of [first, first, second].entries()) await download(list, number)
  t.strictSame(aborted, [])

  await download(third, 3)
  t.strictSame(aborted, [0, 1])
  await download(second, 4)
  t.strictSame(aborted, [0, 1], 'a list that is already being sent uses no extra memory')
})

tap.test('a list that has been sent to everyone no longer counts toward the memory limit', async t => {
  const tracker = new ListDownloadTracker()
  // The limit of 48 MiB fits two of these.
  const createList = () => Buffer.alloc(20 * 1024 * 1024)
  const slowReader = createResponse()
  await tracker.scheduleSend(createList(), slowReader)

  for (let count = 0; count < 3; count++) {
    const fastReader = createResponse()
    await tracker.scheduleSend(createList(), fastReader)
    fastReader.destroy()
  }

  t.equal(slowReader.closed, false)
})

tap.test('a list counts toward the memory limit until its last download ends', async t => {
  const tracker = new ListDownloadTracker()
  const list = Buffer.alloc(30 * 1024 * 1024)
  const [fastReader, slowReader] = [createResponse(), createResponse()]
  await tracker.scheduleSend(list, fastReader)
  await tracker.scheduleSend(list, slowReader)
  fastReader.destroy()

  await tracker.scheduleSend(Buffer.alloc(30 * 1024 * 1024), createResponse())
  t.equal(slowReader.closed, true)
})

tap.test('an IP address can download a limited number of large lists and any number of small ones', async t => {
  const tracker = new ListDownloadTracker()
  const responses = Array.from({ length: 8 }, createResponse)
  for (const response of responses) tracker.startDownload('a', response)
  tracker.startDownload('a', createResponse())
  await tracker.scheduleSend(Buffer.alloc(1024 * 1024), createResponse())
  t.throws(() => tracker.startDownload('a', createResponse()), { reason: 'OVERLOADED' })
  t.doesNotThrow(() => tracker.startDownload('b', createResponse()))

  for (const response of responses.slice(0, 2)) response.destroy()
  t.doesNotThrow(() => tracker.startDownload('a', createResponse()))
})

tap.test('a client that disconnects before its list is ready uses no memory', async t => {
  const tracker = new ListDownloadTracker()
  const createList = () => Buffer.alloc(20 * 1024 * 1024)
  const reader = createResponse()
  await tracker.scheduleSend(createList(), reader)

  for (let count = 0; count < 3; count++) {
    const disconnected = createResponse()
    disconnected.destroy()
    await tracker.scheduleSend(createList(), disconnected)
  }

  t.equal(reader.closed, false)
})

tap.test('concurrent downloads of a large list start one per event loop turn', async t => {
  const tracker = new ListDownloadTracker()
  const list = Buffer.alloc(1024 * 1024)
  let served = 0
  const all = Promise.all(
    Array.from({ length: 5 }, () => tracker.scheduleSend(list, createResponse()).then(() => served++)),
  )

  for (let turn = 1, before = 0; served < 5; turn++, before = served) {
    await new Promise(done => setImmediate(done))
    t.ok(served - before <= 1, `${served} after ${turn} turns`)
  }

  await all
})

tap.test(
  "an admin tab's small update neither lifts the limit nor aborts a download, but a large one counts",
  async t => {
    const tracker = new ListDownloadTracker()
    const reader = createResponse()
    await tracker.scheduleSend(Buffer.alloc(48 * 1024 * 1024), reader)
    for (let count = 0; count < 8; count++) tracker.startDownload('a', createResponse())

    await tracker.scheduleUpdate(Buffer.from('{"index":9,"data":[]}'), createResponse())
    t.throws(() => tracker.startDownload('a', createResponse()), { reason: 'OVERLOADED' })
    t.equal(reader.closed, false)

    await tracker.scheduleUpdate(Buffer.alloc(1024 * 1024), createResponse())
    t.equal(reader.closed, true)
  },
)

tap.test("an admin tab's download is never aborted, and is refused only because of other tabs", async t => {
  const tracker = new ListDownloadTracker()
  const createList = () => Buffer.alloc(20 * 1024 * 1024)
  const [firstTab, secondTab, guest] = [createResponse(), createResponse(), createResponse()]
  await tracker.scheduleUpdate(createList(), firstTab)
  await tracker.scheduleSend(createList(), guest)

  await Promise.all([
    tracker.scheduleUpdate(createList(), secondTab),
    t.rejects(tracker.scheduleUpdate(createList(), createResponse()), { reason: 'OVERLOADED' }),
  ])
  await tracker.scheduleSend(createList(), createResponse())
  t.strictSame([firstTab.closed, secondTab.closed, guest.closed], [false, false, true])

  firstTab.destroy()
  secondTab.destroy()
  await t.resolves(tracker.scheduleUpdate(Buffer.alloc(49 * 1024 * 1024), createResponse()))
})
