import { appendFileSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import * as fc from 'fast-check'
import t from 'tap'
import { mulberry32 } from '../../../../packages/lab/test/random.ts'
import { getModelRuns } from '../../../../test/support/model-runs.ts'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { type DiskFile, realDisk } from '../../src/log/disk.ts'
import { createLogEntry, LogFile, minCachedLines } from '../../src/log/log-file.ts'
import { LogSyncer } from '../../src/log/log-syncer.ts'
import { maxBytesPerBatch, maxLinesPerBatch } from '../../src/log/replicated-log.ts'
import { LogTailBuffer } from '../../src/log/tail-buffer.ts'
import { WriteAheadRing } from '../../src/log/write-ahead-ring.ts'
import { appendUnlessFull, createFaultyFile, diskFullError } from '../fixtures/faulty-file.ts'
import { checkLogFile, logSteps } from '../fixtures/log-file-model.ts'
import { MemoryFile } from '../fixtures/memory-file.ts'

const directory = createTempDirectory()
let fileCount = 0

const makeEntry = (index: number, term = 1) => {
  const payload = encodeLogEvent({ type: 'stock', name: 'Tux', quantity: index, key: `k${index}` })
  return createLogEntry(index, term, payload)
}

const makeEntries = (from: number, to: number, term = 1) =>
  Array.from({ length: to - from + 1 }, (_, offset) => makeEntry(from + offset, term))
const toLine = ({ bytes, start, end }: ReturnType<typeof makeEntry>) =>
  Buffer.from(bytes).toString('latin1', start, end)
const readText = (log: LogFile, from: number, to: number) => log.read(from, to).toString('latin1')

async function openLog(path = join(directory, `${++fileCount}.jsonl`), syncedBytes = 0) {
  const log = new LogFile(await realDisk.open(path))
  const lines: string[] = []
  await log.recover(syncedBytes, line => lines.push(line.text))
  return { log, lines, path }
}

t.test('the log matches an array of lines, and no crash or power failure loses a flushed one', async t => {
  await t.resolves(fc.assert(fc.asyncProperty(logSteps, checkLogFile), getModelRuns(60)))
})

t.test('flushed entries survive a restart and can be read from memory and from the file', async t => {
  const { log, path } = await openLog()
  const count = 3 * minCachedLines + 10
  log.append(makeEntries(1, count, 1))
  t.equal(log.syncedBytes, 0)
  t.equal(await log.flush(), count)

  log.append(makeEntries(count + 1, count + 5, 2))
  await log.flush()
  t.equal(log.syncedBytes, statSync(path).size)

  log.close()

  const reopened = await openLog(path, statSync(path).size)
  t.equal(reopened.lines.length, count + 5)
  t.strictSame(reopened.log.termRuns, [
    { from: 1, term: 1 },
    { from: count + 1, term: 2 },
  ])

  reopened.log.append([makeEntry(count + 6, 2)])
  t.equal(
    readText(reopened.log, count + 4, count + 6),
    makeEntries(count + 4, count + 6, 2)
      .map(toLine)
      .join(''),
  )
  t.equal(readText(reopened.log, 7, 9), makeEntries(7, 9).map(toLine).join(''))
  reopened.log.close()
})

t.test('an unsynced tail is truncated at its first bad line, even if valid lines follow', async t => {
  for (const [damage, applyDamage] of [
    ['a torn line', (path: string) => truncateSync(path, statSync(path).size - 20)],
    [
      'a page of zeros before good lines',
      (path: string) => {
        const bytes = readFileSync(path)
        const start = makeEntries(1, 7).reduce((sum, { start, end }) => sum + end - start, 0)
        writeFileSync(path, bytes.fill(0, start, start + 50))
      },
    ],
    ['garbage without a newline', (path: string) => appendFileSync(path, 'x'.repeat(10_000))],
    ['half a line', (path: string) => appendFileSync(path, '{"index":11,"te')],
  ] as const) {
    const { log, path } = await openLog()
    log.append(makeEntries(1, 7))
    await log.flush()
    const { syncedBytes } = log
    log.append(makeEntries(8, 10))
    await log.flush()
    log.close()
    applyDamage(path)

    const reopened = await openLog(path, syncedBytes)
    t.ok(reopened.log.lastIndex >= 7, `${damage}: the synced part is kept`)
    t.equal(statSync(path).size, reopened.log.getOffset(reopened.log.lastIndex + 1), `${damage}: the rest is gone`)

    reopened.log.append([makeEntry(reopened.log.lastIndex + 1)])
    await reopened.log.flush()
    reopened.log.close()
    const reopenedTwice = await openLog(path, 0)
    t.equal(reopenedTwice.log.lastIndex, reopened.log.lastIndex, `${damage}: the log continues from there`)
    reopenedTwice.log.close()
  }
})

t.test(
  'a bad line that was or may have been synced is corruption, unless the ring has everything from there on',
  async t => {
    const path = join(directory, `${++fileCount}.jsonl`)
    const open = async () => new LogFile(await realDisk.open(path), await WriteAheadRing.open(realDisk, `${path}.ring`))
    const log = await open()
    await log.recover(0, () => {})

    for (let index = 1; index <= 50; index++) {
      log.append([makeEntry(index)])
      await log.flush()
    }

    const bytesInRing = readFileSync(path)
    // This write is too large for the ring.
    log.append(makeEntries(51, 600))
    await log.flush()
    await log.checkpoint()
    log.close()

    const fullLog = readFileSync(path)

    const withFlippedBit = (bytes: Buffer) => {
      const copy = Buffer.from(bytes)
      copy[1_000] = (copy[1_000] as number) ^ 1
      return copy
    }

    const ring = readFileSync(`${path}.ring`)
    for (const [syncedBytes, message] of [
      [null, /its synced length is unknown/],
      [bytesInRing.length, /even though \d+ bytes were synced/],
    ] as const) {
      writeFileSync(path, withFlippedBit(fullLog))
      await t.rejects(
        (await open()).recover(syncedBytes, () => {}),
        { name: 'LogCorruptionError', message },
      )
      t.ok(readFileSync(path).equals(withFlippedBit(fullLog)), 'nothing is cut off')

      writeFileSync(path, withFlippedBit(bytesInRing))
      const reopened = await open()
      const indexes: number[] = []
      await reopened.recover(syncedBytes, line => indexes.push(line.index))
      t.ok(readFileSync(path).equals(bytesInRing), 'the ring restored everything')
      t.strictSame([indexes.length, indexes.at(-1)], [50, 50], 'each line is reported once')

      reopened.close()
      writeFileSync(`${path}.ring`, ring)
    }

    writeFileSync(path, withFlippedBit(bytesInRing))
    const file = await realDisk.open(path)
    const realSync = file.syncInBackground.bind(file)
    file.truncate = () => t.fail('the file was truncated, so a crash now would leave it shorter than its synced length')
    file.syncInBackground = () => {
      t.ok(readFileSync(path).equals(bytesInRing), 'the damaged bytes are overwritten')
      return realSync()
    }

    const repaired = new LogFile(file, await WriteAheadRing.open(realDisk, `${path}.ring`))
    await repaired.recover(bytesInRing.length, () => {})
    repaired.close()
    writeFileSync(`${path}.ring`, ring)
    writeFileSync(path, bytesInRing.subarray(0, 1_000))
    await t.rejects(
      (await open()).recover(bytesInRing.length, () => {}),
      { name: 'LogCorruptionError' },
      'a log shorter than its synced length may be missing more than the ring has',
    )
  },
)

t.test('corruption in the synced part is not mistaken for a torn tail', async t => {
  const { log, path } = await openLog()
  log.append(makeEntries(1, 100))
  await log.flush()
  const { syncedBytes } = log
  log.close()

  const intact = readFileSync(path)
  const flipped = Buffer.from(intact)
  flipped[intact.length >> 1] = (flipped[intact.length >> 1] as number) ^ 4
  writeFileSync(path, flipped)
  await t.rejects(openLog(path, syncedBytes), { name: 'LogCorruptionError' }, 'a flipped bit')

  writeFileSync(path, intact.subarray(0, intact.length - 1))
  await t.rejects(openLog(path, syncedBytes), { name: 'LogCorruptionError' }, 'a log shorter than what was synced')
})

t.test('a line that gets corrupted while the process is running is not served', async t => {
  const { log, path } = await openLog()
  log.append(makeEntries(1, 10 * minCachedLines))
  await log.flush()
  const bytes = readFileSync(path)
  bytes[log.getOffset(2) + 30] = 0
  writeFileSync(path, bytes)
  t.throws(() => log.read(1, 5), { name: 'LogCorruptionError' })
  t.equal(readText(log, 3, 3), toLine(makeEntry(3)))

  bytes.write(toLine(makeEntry(7)), log.getOffset(3))
  writeFileSync(path, bytes)
  t.throws(() => log.read(3, 3), { name: 'LogCorruptionError' }, 'nor is a valid line at the wrong position')
  log.close()
})

t.test('the tail buffer matches a plain buffer after any sequence of appends, discards, and truncations', async t => {
  const random = mulberry32(2)
  const randomBelow = (limit: number) => Math.floor(random() * limit)
  for (let round = 0; round < 50; round++) {
    const initialOffset = randomBelow(200)
    const tail = new LogTailBuffer(initialOffset, 64)
    let model = Buffer.alloc(initialOffset)
    let discardedUpTo = initialOffset

    for (let step = 0; step < 200; step++) {
      const operation = randomBelow(8)
      if (operation < 4) {
        const added = Buffer.from(Array.from({ length: randomBelow(200) }, () => randomBelow(256)))
        const start = randomBelow(added.length + 1)
        tail.append(added, start, added.length)
        model = Buffer.concat([model, added.subarray(start)])
      } else if (operation < 6) {
        discardedUpTo = Math.max(discardedUpTo, Math.min(model.length, discardedUpTo + randomBelow(300)))
        tail.discardBefore(discardedUpTo)
      } else if (randomBelow(3) === 0) {
        // This sometimes truncates before the start of the buffer.
        model = model.subarray(0, Math.max(0, model.length - randomBelow(400)))
        tail.truncate(model.length)
        discardedUpTo = Math.min(discardedUpTo, model.length)
      }

      if (tail.start > discardedUpTo || tail.start < discardedUpTo - 64) {
        if (tail.start !== initialOffset) t.fail(`starts at ${tail.start}, but was discarded up to ${discardedUpTo}`)
      }

      const start = tail.start + randomBelow(model.length - tail.start + 1)
      const end = start + randomBelow(model.length - start + 1)
      if (!tail.read(start, end).equals(model.subarray(start, end))) {
        t.fail(`round ${round}, step ${step}: bytes differ`)
      }
    }
  }

  t.pass('50 rounds of 200 steps')
})

/** Opens a log with a ring so small that a few dozen lines wrap around it. */
async function openLogWithRing(
  path: string,
  syncedBytes = 0,
  wrapRingFile = (file: DiskFile): DiskFile => file,
  ringBytes = 4096,
) {
  const disk = { ...realDisk, open: async (name: string) => wrapRingFile(await realDisk.open(name)) }
  const log = new LogFile(await realDisk.open(path), await WriteAheadRing.open(disk, `${path}.ring`, ringBytes))
  const lines: string[] = []
  await log.recover(syncedBytes, line => lines.push(line.text))

  return { log, lines }
}

/** Simulates a power failure, which loses the lines that are only durable in the ring. */
const loseTail = (path: string, { syncedBytes }: LogFile) => truncateSync(path, syncedBytes)
const createLogPath = () => join(directory, `${++fileCount}.jsonl`)
const toLines = (...batches: ReturnType<typeof makeEntries>[]) => batches.flat().map(toLine)

t.test('a flush is durable as a whole, even if only its first or last batch is small enough for the ring', async t => {
  const noops = Array.from({ length: 400 }, (_, offset) => createLogEntry(offset + 1, 1, null))
  for (const [first, count] of [
    [makeEntries(1, 400), 50],
    [noops, 400],
  ] as const) {
    const path = createLogPath()
    const { log } = await openLogWithRing(path, 0, undefined, 1 << 18)
    const all = [...first, ...makeEntries(401, 400 + count)]
    log.append(all)
    t.equal(await log.flush(), all.length)

    const { syncedBytes } = log
    log.close()
    loseTail(path, log)
    const reopened = await openLogWithRing(path, syncedBytes, undefined, 1 << 18)
    t.strictSame(reopened.lines, toLines(all))
    reopened.log.close()
  }
})

t.test('a truncated tail is not restored from the ring after new lines of the same length', async t => {
  for (const cause of ['truncated by a leader', 'truncated at startup'] as const) {
    const path = createLogPath()
    const first = await openLogWithRing(path)
    let { log } = first
    log.append(makeEntries(1, 3, 1))
    log.append(makeEntries(4, 5, 5))
    await log.flush()

    if (cause === 'truncated by a leader') {
      await log.truncate(4)
    } else {
      // The ring lost line 4 too, and the lines after it were never acknowledged.
      const ring = readFileSync(`${path}.ring`)
      ring[log.getOffset(4) + 20] = 0
      log.close()
      writeFileSync(`${path}.ring`, ring)
      loseTail(path, log)

      const reopened = await openLogWithRing(path)
      log = reopened.log
      t.equal(log.lastIndex, 3)
    }

    // Raft allows this: the older term's entry comes from a leader that had no entry of term 5 (figure 8).
    log.append([makeEntry(4, 4)])
    await log.flush()
    const { syncedBytes } = log
    log.close()
    loseTail(path, log)

    const final = await openLogWithRing(path, syncedBytes)
    t.strictSame(final.lines, toLines(makeEntries(1, 3, 1), [makeEntry(4, 4)]), cause)
    final.log.close()
  }
})

t.test('the log file itself is synced if there is no space to create or write the ring', async t => {
  const brace = '{'.charCodeAt(0)
  let isFull = true

  const withLimitedSpace = (file: DiskFile) => {
    const write: DiskFile['write'] = (offset, bytes) => {
      if (isFull && bytes.includes(brace)) throw diskFullError()
      file.write(offset, bytes)
    }

    return createFaultyFile(file, { append: appendUnlessFull(file, () => isFull), write })
  }

  const path = createLogPath()
  t.equal(await WriteAheadRing.open({ ...realDisk, getFreeBytes: async () => 4096 }, `${path}.ring`, 4096), null)
  const withoutRing = await openLogWithRing(path, 0, withLimitedSpace)
  withoutRing.log.append(makeEntries(1, 3))
  await withoutRing.log.flush()
  t.equal(withoutRing.log.syncedBytes, statSync(path).size)
  t.equal(statSync(`${path}.ring`).size, 0)

  withoutRing.log.close()
  isFull = false
  const { log } = await openLogWithRing(path, 0, withLimitedSpace)
  isFull = true
  log.append(makeEntries(4, 5))
  t.equal(await log.flush(), 5)
  t.equal(log.syncedBytes, statSync(path).size)

  isFull = false
  const { syncedBytes } = log
  log.append(makeEntries(6, 7))
  t.equal(await log.flush(), 7)
  t.equal(log.syncedBytes, syncedBytes, 'the ring is used again once there is space')
  log.close()
})

t.test(
  'a ring that cannot even be overwritten on a full disk is disabled, and nothing is restored from it',
  async t => {
    const path = createLogPath()
    let isFull = false

    const copyOnWrite = (file: DiskFile) => {
      const write: DiskFile['write'] = (offset, bytes) => {
        if (isFull) throw diskFullError()
        file.write(offset, bytes)
      }

      return createFaultyFile(file, { write })
    }

    const { log } = await openLogWithRing(path, 0, copyOnWrite)
    log.append(makeEntries(1, 3, 1))
    log.append(makeEntries(4, 5, 5))
    await log.flush()
    isFull = true
    await log.truncate(4)
    log.append([makeEntry(4, 4)])
    t.equal(await log.flush(), 4)
    t.hasStrict(log, { syncedBytes: statSync(path).size, isCheckpointDue: false })

    log.close()
    const reopened = await openLogWithRing(path, 0, copyOnWrite)
    t.strictSame(reopened.lines, toLines(makeEntries(1, 3, 1), [makeEntry(4, 4)]))

    reopened.log.append([makeEntry(5, 4)])
    t.equal(await reopened.log.flush(), 5)
    t.equal(reopened.log.syncedBytes, statSync(path).size)

    reopened.log.close()
    isFull = false
    t.equal(statSync(`${path}.ring`).size, 0, 'the ring was recreated, but could not be cleared')

    const final = await openLogWithRing(path)
    t.strictSame(final.lines, toLines(makeEntries(1, 3, 1), makeEntries(4, 5, 4)))
    t.equal(statSync(`${path}.ring`).size, 4096)
    final.log.close()
  },
)

t.test('only one sync runs at a time, and callers that arrive in the meantime share the next one', async t => {
  const path = createLogPath()
  const realFile = await realDisk.open(path)
  let runningSyncs = 0
  let syncCount = 0

  const syncInThread = async () => {
    syncCount++
    runningSyncs++
    t.equal(runningSyncs, 1, 'no other sync is running')
    await realFile.syncInBackground()
    runningSyncs--
  }

  const sync = () => syncInThread()
  const log = new LogFile(
    createFaultyFile(realFile, { sync, syncInBackground: syncInThread }),
    await WriteAheadRing.open(realDisk, `${path}.ring`, 4096),
  )
  await log.recover(0, () => {})
  syncCount = 0
  log.append(makeEntries(1, 3))
  await log.flush()
  t.equal(syncCount, 0, 'the ring was enough')

  const checkpoints = [log.checkpoint()]
  log.append(makeEntries(4, 500))
  const flushed = log.flush()
  checkpoints.push(log.checkpoint(), log.checkpoint())
  await Promise.all(checkpoints)
  t.equal(await flushed, 500)
  t.equal(syncCount, 2)
  t.hasStrict(log, { syncedBytes: statSync(path).size, syncedIndex: 500 })
  log.close()
})

t.test('a sync covers neither what is written nor what is truncated while it runs', async t => {
  let written = { bytes: 10, index: 1 }
  const syncer = new LogSyncer({ syncInBackground: async () => {} }, () => written)
  const first = syncer.syncInBackground()
  written = { bytes: 30, index: 3 }
  await first
  t.strictSame(syncer.syncedPosition, { bytes: 10, index: 1 })

  const second = syncer.syncInBackground()
  syncer.markTruncated({ bytes: 20, index: 2 })
  await second
  t.strictSame(syncer.syncedPosition, { bytes: 20, index: 2 })
})

t.test('recovery stops at a valid line that skips an index or goes back a term', async t => {
  const valid = encodeLogLine(1, 2, null)
  for (const stray of [encodeLogLine(3, 2, null), encodeLogLine(1, 2, null), encodeLogLine(2, 1, null)]) {
    const file = new MemoryFile(Buffer.from(valid + stray))
    await new LogFile(file).recover(0, () => {})
    t.equal(file.size, valid.length)
    t.throws(() => new LogFile(new MemoryFile()).appendLines(Buffer.from(valid + stray), () => {}), /after index 1/)
  }

  t.throws(() => new LogFile(new MemoryFile()).append([makeEntry(2)]), /no gaps/)
})

t.test('a torn tail is cut off only if the synced length is from the last term of the log', async t => {
  const recover = (term: number) =>
    new LogFile(new MemoryFile(Buffer.from(`${encodeLogLine(1, 2, null)}{"ind`))).recover(0, () => {}, term)
  await t.resolves(recover(2))
  await t.rejects(recover(1), /synced length is unknown/)
})

t.test('recovery writes the unsynced tail again before it syncs, in case an earlier sync failed', async t => {
  const line = encodeLogLine(1, 1, null)
  for (const syncedBytes of [null, line.length]) {
    const calls: string[] = []
    const file = createFaultyFile(new MemoryFile(Buffer.from(line + encodeLogLine(2, 1, null))), {
      rewrite: offset => void calls.push(`rewrite ${offset}`),
      syncInBackground: async () => void calls.push('sync'),
    })
    await new LogFile(file).recover(syncedBytes, () => {})
    t.strictSame(calls, [`rewrite ${syncedBytes ?? 0}`, 'sync'])
  }
})

t.test('a failed sync never passes for a full disk, which would be retried', async t => {
  const fail = () => {
    throw diskFullError()
  }
  const failLater = async () => fail()

  for (const sync of [fail, failLater]) {
    for (const action of [
      (log: LogFile) => log.flush(),
      (log: LogFile) => log.checkpoint(),
      (log: LogFile) => log.truncate(1),
      (log: LogFile) => log.recover(0, () => {}),
    ]) {
      const file = new MemoryFile(Buffer.from('{"ind'))
      const log = new LogFile(createFaultyFile(file, { sync, syncInBackground: failLater }))
      log.append([makeEntry(1)])
      await t.rejects(async () => action(log), { message: /^fdatasync of the log failed/, code: undefined })
      t.equal(log.syncedBytes, 0)
    }
  }
})

t.test('a checkpoint is due once the ring is more than half full, unless one is running', async t => {
  const { log } = await openLogWithRing(createLogPath(), 0, undefined, 4 * toLine(makeEntry(1)).length)
  for (const index of [1, 2, 3]) {
    log.append([makeEntry(index)])
    await log.flush()
    t.strictSame([log.isCheckpointDue, log.syncedBytes], [index === 3, 0])
  }

  const checkpoint = log.checkpoint()
  t.equal(log.isCheckpointDue, false)
  await checkpoint

  log.append(makeEntries(4, 7))
  await log.flush()
  t.equal(log.syncedIndex, 3, 'the checkpoint has freed the whole ring')
  log.close()
})

t.test('offsets and batches are right in a long log, also after a truncation at the edge of a block', async t => {
  const log = new LogFile(new MemoryFile())
  const appendUpTo = (last: number, size: number) => {
    const bytes = Buffer.alloc(size)
    while (log.lastIndex < last) log.append([{ index: log.lastIndex + 1, term: 1, bytes, start: 0, end: size }])
  }

  appendUpTo(65_540, 2)
  t.strictSame([65_536, 65_537, 65_540].map(log.getOffset, log), [131_070, 131_072, 131_078])
  t.equal(log.getBatchEnd(2, 65_540), maxLinesPerBatch + 1)
  await log.truncate(65_538)
  t.equal(log.getOffset(65_537), 131_072)

  await log.truncate(65_536)
  appendUpTo(65_539, maxBytesPerBatch / 2)
  appendUpTo(65_541, maxBytesPerBatch + 1)
  t.equal(log.getOffset(65_537), 131_070 + maxBytesPerBatch / 2)
  t.equal(log.getBatchEnd(65_536, 65_539), 65_537)
  t.equal(log.getBatchEnd(65_540, 65_541), 65_540, 'one line always fits')
})
