import assert from 'node:assert/strict'
import { encodeLogEvent } from '@bazaar/contract'
import * as fc from 'fast-check'
import { realDisk } from '../src/log/disk.ts'
import { createLogEntry, LogFile } from '../src/log/log-file.ts'
import { WriteAheadRing } from '../src/log/write-ahead-ring.ts'
import { MemoryFile } from './memory-file.ts'

/** The ring holds five lines, and the cache two, so every run wraps around the one and reads past the other. */
const ringBytes = 512
const tailCache = { minLines: 2, initialBytes: 64 }

const types = [
  ...Array<'write'>(6).fill('write'),
  'append',
  'truncate',
  'checkpoint',
  'begin a checkpoint',
  'change the disk',
  'crash',
  'lose power',
  'lose power during a flush',
  'lose power during a truncation',
] as const

/** `count` is a number of lines, and the bits of `luck` decide everything else. */
const step = fc.record({
  type: fc.constantFrom(...types),
  count: fc.integer({ min: 1, max: 4 }),
  luck: fc.noBias(fc.nat()),
})

export const logSteps = fc.array(step, { minLength: 30, maxLength: 50 })

interface Step {
  type: (typeof types)[number]
  count: number
  luck: number
}

async function recover(file: MemoryFile, ringFile: MemoryFile, syncedBytes: number) {
  const disk = { ...realDisk, open: async () => ringFile, getFreeBytes: async () => 2 ** 30 }
  const log = new LogFile(file, await WriteAheadRing.open(disk, 'log.ring', ringBytes), tailCache)
  const lines: string[] = []
  await log.recover(syncedBytes, line => lines.push(line.text))

  assert.equal(
    file
      .afterPowerFailure(0)
      .read(0, 2 ** 30)
      .toString(),
    lines.join(''),
    'the file is whole and synced',
  )
  assert.deepEqual([log.syncedBytes, log.syncedIndex], [file.size, lines.length])
  return { log, file, ringFile, lines }
}

/** Runs the steps on a log and on its model: an array of lines, of which the first `durableCount` must survive. */
export async function checkLogFile(steps: readonly Step[]): Promise<void> {
  let { log, file, ringFile, lines } = await recover(new MemoryFile(), new MemoryFile(), 0)
  let durableCount = 0
  let nextKey = 1000

  function append({ count, luck }: Step): void {
    const term = Math.max(1, log.lastTerm + (luck % 5 === 0 ? 1 : 0))
    const entries = Array.from({ length: count }, (_, offset) => {
      const payload = encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key: `k${nextKey++}` })
      return createLogEntry(lines.length + offset + 1, term, payload)
    })
    log.append(entries)
    lines.push(...entries.map(({ bytes }) => bytes.toString()))
  }

  async function flush(): Promise<void> {
    if (file.isFull) return assert.throws(() => log.flush(), { code: 'ENOSPC' })

    assert.equal(await log.flush(), lines.length)
    durableCount = lines.length
  }

  function truncate({ count }: Step): Promise<void> {
    const keptCount = Math.max(0, lines.length - count)
    durableCount = Math.min(durableCount, keptCount)
    return log.truncate(keptCount + 1)
  }

  async function recoverCopy(copy: (file: MemoryFile) => MemoryFile) {
    const recovered = await recover(copy(file), copy(ringFile), log.syncedBytes)
    assert.deepEqual(recovered.lines, lines.slice(0, Math.max(durableCount, recovered.lines.length)))
    return recovered
  }

  async function restart(copy: (file: MemoryFile) => MemoryFile): Promise<void> {
    ;({ log, file, ringFile, lines } = await recoverCopy(copy))
    durableCount = lines.length
  }

  const losePower = ({ luck }: Step) => restart(file => file.afterPowerFailure(luck))

  const actions: Record<Step['type'], (step: Step) => unknown> = {
    append,
    write(step) {
      append(step)
      return flush()
    },
    async truncate(step) {
      await truncate(step)
      lines = lines.slice(0, Math.max(0, lines.length - step.count))
    },
    async checkpoint() {
      await log.checkpoint()
      assert.equal(log.syncedBytes, file.size)
    },
    'begin a checkpoint': () => void log.checkpoint(),
    'change the disk'({ luck }) {
      file.isFull = luck % 5 === 0
      ringFile.isFull = luck % 3 === 0
      file.isSlow = luck % 2 === 0
      ringFile.isSlow = file.isSlow
    },
    crash: () => restart(file => file.afterCrash()),
    'lose power': losePower,
    'lose power during a flush'(step) {
      for (const each of [file, ringFile]) Object.assign(each, { isSlow: true, isFull: false })
      append(step)
      void log.flush()
      return losePower(step)
    },
    'lose power during a truncation'(step) {
      void truncate(step)
      return losePower(step)
    },
  }

  for (const step of steps) {
    await actions[step.type](step)

    const from = step.luck % (lines.length + 1)
    const terms = lines.map(line => JSON.parse(line).term)
    assert.equal(log.lastIndex, lines.length)
    assert.equal(log.read(from + 1, lines.length).toString(), lines.slice(from).join(''))
    assert.equal(log.syncedBytes, lines.slice(0, log.syncedIndex).join('').length)
    assert.equal(log.getTerm(from), terms[from - 1] ?? 0)
    assert.deepEqual(
      log.termRuns,
      [...new Set(terms)].map(term => ({ from: terms.indexOf(term) + 1, term })),
    )

    // Recovery takes a turn of the event loop, which would end a checkpoint before the next step overlaps it.
    if (step.type !== 'begin a checkpoint') await recoverCopy(file => file.afterPowerFailure(0))
  }
}
