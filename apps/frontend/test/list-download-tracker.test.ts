import { EventEmitter } from 'node:events'
import type { ServerResponse } from 'node:http'
import tap from 'tap'
import { ListDownloadTracker } from '../src/products/list-download-tracker.ts'

class Answer extends EventEmitter {
  closed = false

  destroy(): void {
    if (this.closed) return
    this.closed = true
    this.emit('close')
  }
}

const answer = () => new Answer() as unknown as ServerResponse

tap.test('readers of old lists make room for those of new ones', async t => {
  const lists = new ListDownloadTracker()
  const cutOff: number[] = []

  const read = (list: Buffer, name: number) =>
    lists.scheduleSend(
      list,
      answer().once('close', () => cutOff.push(name)),
    )

  const [first, second, third] = [20, 20, 20].map(size => Buffer.alloc(size * 1024 * 1024)) as [Buffer, Buffer, Buffer]
  for (const [name, list] of [first, first, second].entries()) await read(list, name)
  t.same(cutOff, [])

  await read(third, 3)
  t.same(cutOff, [0, 1])
  await read(second, 4)
  t.same(cutOff, [0, 1], 'a list that is on its way costs nothing')
})

tap.test('an address reads some long lists at a time, and as many short ones as it likes', async t => {
  const lists = new ListDownloadTracker()
  const answers = Array.from({ length: 8 }, answer)
  for (const each of answers) lists.startDownload('a', each)
  lists.startDownload('a', answer())
  await lists.scheduleSend(Buffer.alloc(1024 * 1024), answer())
  t.throws(() => lists.startDownload('a', answer()), { reason: 'OVERLOADED' })
  t.doesNotThrow(() => lists.startDownload('b', answer()))

  for (const each of answers.slice(0, 2)) each.destroy()
  t.doesNotThrow(() => lists.startDownload('a', answer()))
})

tap.test('who left before the list was made takes no room from those who read', async t => {
  const lists = new ListDownloadTracker()
  const list = () => Buffer.alloc(20 * 1024 * 1024)
  const reader = answer()
  await lists.scheduleSend(list(), reader)

  for (let left = 0; left < 3; left++) {
    const gone = answer()
    gone.destroy()
    await lists.scheduleSend(list(), gone)
  }

  t.equal(reader.closed, false)
})

tap.test('of many who ask for a long list together, one is served in each turn of the event loop', async t => {
  const lists = new ListDownloadTracker()
  const list = Buffer.alloc(1024 * 1024)
  let served = 0
  const all = Promise.all(Array.from({ length: 5 }, () => lists.scheduleSend(list, answer()).then(() => served++)))

  for (let turn = 1, before = 0; served < 5; turn++, before = served) {
    await new Promise(done => setImmediate(done))
    t.ok(served - before <= 1, `${served} after ${turn} turns`)
  }

  await all
})
