import t from 'tap'
import { flushPromises, ManualClock } from '../../../../packages/contract/test/manual-clock.ts'
import { Limitation } from '../../src/log/limitation.ts'
import { BodySpace, failedWriteMemoryMs, measureIntervalMs } from '../../src/records/body-space.ts'

const { none, largeBodies, allBodies } = Limitation

function setUp() {
  const clock = new ManualClock()
  const disk = { freeBytes: 2 ** 30, totalBytes: 16 * 2 ** 30 }
  return { clock, disk, space: new BodySpace({ getDiskSpace: async () => disk }, clock) }
}

t.test('a shortage begins when bodies stop fitting, and ends only with room to spare', async t => {
  const { clock, disk, space } = setUp()
  const shortages: Limitation[] = []

  for (const freeMiB of [131, 129, 65, 50, 65, 70, 131, 140]) {
    disk.freeBytes = freeMiB * 2 ** 20
    await clock.advance(measureIntervalMs)
    space.getShortage()
    await flushPromises()
    shortages.push(space.getShortage())
  }

  t.strictSame(shortages, [none, largeBodies, largeBodies, allBodies, allBodies, largeBodies, largeBodies, none])
})

t.test('a failed write is a shortage until one succeeds, or for a while', async t => {
  const { clock, space } = setUp()
  space.noteWrite(false)
  t.equal(space.getShortage(), allBodies)
  space.noteWrite(true)
  t.equal(space.getShortage(), none)

  space.noteWrite(false)
  await clock.advance(failedWriteMemoryMs)
  t.equal(space.getShortage(), none)
})
