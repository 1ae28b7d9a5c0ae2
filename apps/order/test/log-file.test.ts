import { appendFileSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent } from '@bazaar/contract'
import t from 'tap'
import { mulberry32 } from '../../../packages/lab/test/random.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { type DiskFile, realDisk } from '../src/log/disk.ts'
import { createLogEntry, LogFile, minCachedLines } from '../src/log/log-file.ts'
import { LogSyncer } from '../src/log/log-syncer.ts'
import { LogTailBuffer } from '../src/log/tail-buffer.ts'
import { WriteAheadRing } from '../src/log/write-ahead-ring.ts'
import { appendUnlessFull, createFaultyFile, diskFullError } from './faulty-file.ts'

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
  t.same(reopened.log.termRuns, [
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

t.test('an overwritten tail is gone from memory and file', async t => {
  const { log, path } = await openLog()
  log.append(makeEntries(1, 10, 1))
  await log.flush()
  log.append(makeEntries(11, 12, 1))
  await log.truncate(6)
  t.equal(log.lastIndex, 5)

  log.append(makeEntries(6, 8, 3))
  t.equal(await log.flush(), 8)
  t.equal(readFileSync(path, 'latin1'), [...makeEntries(1, 5, 1), ...makeEntries(6, 8, 3)].map(toLine).join(''))
  t.same(log.termRuns, [
    { from: 1, term: 1 },
    { from: 6, term: 3 },
  ])

  await log.truncate(1)
  t.same([log.lastIndex, log.termRuns, statSync(path).size], [0, [], 0])
  log.append([makeEntry(1, 4)])
  t.equal(readText(log, 1, 1), toLine(makeEntry(1, 4)))
  log.close()
})

t.test(
  'the log matches a plain array of lines after any sequence of appends, flushes, truncations, and reads',
  async t => {
    const path = createLogPath()
    const realFile = await realDisk.open(path)
    let isFull = false
    const log = new LogFile(createFaultyFile(realFile, { append: appendUnlessFull(realFile, () => isFull) }))
    const random = mulberry32(1)
    const randomBelow = (limit: number) => Math.floor(random() * limit)
    let lines: string[] = []
    let term = 1

    for (let step = 0; step < 600; step++) {
      const operation = randomBelow(10)
      if (operation < 5) {
        const added = makeEntries(
          lines.length + 1,
          lines.length + 1 + randomBelow(randomBelow(4) === 0 ? 900 : 20),
          term,
        )
        log.append(added)
        lines.push(...added.map(toLine))
      } else if (operation < 7) {
        isFull = randomBelow(4) === 0
        const hasUnwrittenLines = realFile.size < log.getOffset(log.lastIndex + 1)
        if (isFull && hasUnwrittenLines) t.throws(() => log.flush(), { code: 'ENOSPC' })
        else t.equal(await log.flush(), lines.length)

        isFull = false
      } else if (operation === 7 && randomBelow(4) === 0) {
        // Usually truncate near the end, as after an election, but sometimes before the part that is in memory.
        const keptCount =
          randomBelow(3) === 0 ? randomBelow(lines.length + 1) : Math.max(0, lines.length - randomBelow(30))
        await log.truncate(keptCount + 1)
        lines = lines.slice(0, keptCount)
        term++
      } else if (lines.length > 0) {
        const from =
          1 + (randomBelow(2) === 0 ? randomBelow(lines.length) : Math.max(0, lines.length - 1 - randomBelow(3000)))
        const to = Math.min(lines.length, from + randomBelow(500))
        if (readText(log, from, to) !== lines.slice(from - 1, to).join(''))
          t.fail(`step ${step}: ${from} to ${to} differ`)
      }
    }

    await log.flush()
    t.ok(lines.length > 3000, `${lines.length} lines`)
    t.equal(readFileSync(path, 'latin1'), lines.join(''))
    log.close()
  },
)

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

t.test('a full disk loses nothing: the flush fails, the entries stay readable, the next flush writes them', async t => {
  const path = join(directory, 'full.jsonl')
  const realFile = await realDisk.open(path)
  let isFull = false
  const file = createFaultyFile(realFile, { append: appendUnlessFull(realFile, () => isFull) })
  const log = new LogFile(file)
  log.append(makeEntries(1, 3))
  await log.flush()
  isFull = true
  log.append(makeEntries(4, 6))
  t.throws(() => log.flush(), { code: 'ENOSPC' })
  t.equal(readText(log, 2, 5), makeEntries(2, 5).map(toLine).join(''))

  await log.truncate(6)
  isFull = false
  t.equal(await log.flush(), 5)

  log.close()
  t.equal((await openLog(path)).log.lastIndex, 5)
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

t.test('lines lost in a power failure are restored from the ring, however often it has wrapped around', async t => {
  const path = createLogPath()
  let { log } = await openLogWithRing(path)
  t.equal(statSync(`${path}.ring`).size, 4096)

  let nextIndex = 1
  for (let round = 0; round < 200; round++) {
    for (let batch = 0; batch < 1 + (round % 7); batch++) {
      const lastIndex = nextIndex + (round % 4)
      log.append(makeEntries(nextIndex, lastIndex))
      t.equal(await log.flush(), lastIndex)

      nextIndex = lastIndex + 1
      if (log.isCheckpointDue) await log.checkpoint()
    }

    if (round % 10 > 0) continue

    const { syncedBytes } = log
    log.close()
    loseTail(path, log)
    const reopened = await openLogWithRing(path, syncedBytes)
    t.same(reopened.lines, toLines(makeEntries(1, nextIndex - 1)), `round ${round}`)
    t.equal(readFileSync(path, 'latin1'), reopened.lines.join(''), 'the file is complete again')
    t.equal(reopened.log.syncedBytes, statSync(path).size)
    log = reopened.log
  }

  log.close()
})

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
    t.same(reopened.lines, toLines(all))
    reopened.log.close()
  }
})

t.test('a checkpoint syncs the log file, but does not count entries truncated in the meantime', async t => {
  const path = createLogPath()
  const { log } = await openLogWithRing(path)
  log.append(makeEntries(1, 5))
  await log.flush()
  t.match(log, { syncedBytes: 0, syncedIndex: 0 })

  const checkpoint = log.checkpoint()
  await log.truncate(4)
  await checkpoint
  t.match(log, { syncedBytes: log.getOffset(4), syncedIndex: 3 })
  log.close()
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
    t.same(final.lines, toLines(makeEntries(1, 3, 1), [makeEntry(4, 4)]), cause)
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
    t.match(log, { syncedBytes: statSync(path).size, isCheckpointDue: false })

    log.close()
    const reopened = await openLogWithRing(path, 0, copyOnWrite)
    t.same(reopened.lines, toLines(makeEntries(1, 3, 1), [makeEntry(4, 4)]))

    reopened.log.append([makeEntry(5, 4)])
    t.equal(await reopened.log.flush(), 5)
    t.equal(reopened.log.syncedBytes, statSync(path).size)

    reopened.log.close()
    isFull = false
    t.equal(statSync(`${path}.ring`).size, 0, 'the ring was recreated, but could not be cleared')

    const final = await openLogWithRing(path)
    t.same(final.lines, toLines(makeEntries(1, 3, 1), makeEntries(4, 5, 4)))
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
  t.match(log, { syncedBytes: statSync(path).size, syncedIndex: 500 })
  log.close()
})

t.test('a sync covers neither what is written nor what is truncated while it runs', async t => {
  let written = { bytes: 10, index: 1 }
  const syncer = new LogSyncer({ syncInBackground: async () => {} }, () => written)
  const first = syncer.syncInBackground()
  written = { bytes: 30, index: 3 }
  await first
  t.same(syncer.syncedPosition, { bytes: 10, index: 1 })

  const second = syncer.syncInBackground()
  syncer.markTruncated({ bytes: 20, index: 2 })
  await second
  t.same(syncer.syncedPosition, { bytes: 20, index: 2 })
})
