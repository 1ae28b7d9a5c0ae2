import { readdirSync, readFileSync, statfsSync, writeFileSync } from 'node:fs'
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { S3Client } from '@aws-sdk/client-s3'
import { BazaarError, encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { DestinationError } from '../src/destinations/destination.ts'
import { parseS3Settings } from '../src/destinations/destination-settings.ts'
import { DirectoryDestination } from '../src/destinations/directory-destination.ts'
import { openDestination } from '../src/destinations/open-destination.ts'
import { type BackupOutput, BackupWriter } from '../src/format/backup-file.ts'
import { BackupLog } from '../src/format/backup-log.ts'
import { UnusableBackupError } from '../src/format/errors.ts'
import { guardFreeSpace } from '../src/worker/disk-guard.ts'
import { describeBackupProblem } from '../src/worker/problems.ts'
import { storeBackup } from '../src/worker/store-backup.ts'

const shopId = '0123456789ab'
const nameBackup = (sequence: number, id = shopId) => `bazaar-${id}-00000${sequence}-20200101T0${sequence}0000Z.jsonl`

const existingNames = [
  ...[1, 2, 3, 4].map(sequence => nameBackup(sequence)),
  nameBackup(2, 'ffffffffffff'),
  'notes.txt',
]

const series = {
  shopId,
  startedAt: Date.parse('2021-03-01T23:59:59.900Z'),
  lastSequence: 0,
  verifiedNames: existingNames,
  unverifiedTimes: [],
}

function setUp(t: Test) {
  const directory = t.testdir(Object.fromEntries(existingNames.map(name => [name, 'earlier'])))
  return { directory, destination: new DirectoryDestination(directory), list: () => readdirSync(directory).sort() }
}

/** Adds a backup on each of eight later dates. With one more, only the first of the four on 2020-01-01 is kept. */
function addLaterDates(directory: string) {
  const names = [12, 11, 10, 9, 8, 7, 6, 5].map(day => {
    const digits = String(day).padStart(2, '0')
    return `bazaar-${shopId}-0000${digits}-202001${digits}T030000Z.jsonl`
  })
  for (const name of names) writeFileSync(join(directory, name), 'earlier')
  return { names, series: { ...series, verifiedNames: [...existingNames, ...names] } }
}

async function produce(output: BackupOutput) {
  const order = encodeLogEvent({ type: 'buy', number: 1, name: 'Tux', quantity: 1, price: 5, at: 1, key: 'a' })
  const writer = new BackupWriter(output)
  const log = new BackupLog()

  await writer.writeLines(log.consume(Buffer.from(encodeLogLine(1, 1, order))))
  await writer.writeTrailer(log, { access: { isClosed: true, hasStore: false } })
  return { warnings: [] }
}

t.test("a verified backup replaces the shop's expired ones and the remains of a killed upload", async t => {
  const { directory, destination, list } = setUp(t)
  writeFileSync(join(directory, `${nameBackup(5)}.0a.incomplete`), 'half')
  const later = addLaterDates(directory)

  const { backups, cleanupProblem } = await storeBackup(destination, later.series, produce)
  const names = backups.map(({ name }) => name)
  assertShape(t, names, [/-000013-20210301T235959Z/, ...later.names, nameBackup(1)])
  t.strictSame(list(), [...names, nameBackup(2, 'ffffffffffff'), 'notes.txt'].sort())
  t.equal(cleanupProblem, null)
})

t.test('only the backups of the last nine dates keep their changes', async t => {
  const { directory, destination, list } = setUp(t)
  const later = addLaterDates(directory)
  const nameFolder = (sequence: number, id = shopId) => nameBackup(sequence, id).replace('.jsonl', '.changes')
  const recent = later.names.map(name => name.replace('.jsonl', '.changes'))
  const kept = [...recent, nameFolder(2, 'ffffffffffff'), 'photos.changes']

  // The first folder's backup is already gone.
  for (const name of [nameFolder(0), nameFolder(1), nameFolder(2), ...kept]) {
    await destination.openFolder(name).put('file', Readable.from([Buffer.from('changes')]))
  }

  await storeBackup(destination, later.series, produce)
  t.strictSame(
    list().filter(name => name.endsWith('.changes')),
    kept.sort(),
  )
})

t.test('the number follows the highest one that the shop remembers or the destination has', async t => {
  const { destination } = setUp(t)
  const store = async (lastSequence: number) =>
    (await storeBackup(destination, { ...series, lastSequence }, produce)).backups[0]?.name

  t.equal(await store(2), 'bazaar-0123456789ab-000005-20210301T235959Z.jsonl')
  t.equal(await store(41), 'bazaar-0123456789ab-000042-20210301T235959Z.jsonl')
})

for (const [part, from, to] of [
  ['log', 'Tux', 'Tex'],
  ['trailer', '"isClosed":true', '"isClosed":null'],
] as const) {
  t.test(`a backup that comes back with a damaged ${part} is deleted, and all others stay`, async t => {
    const { directory, destination, list } = setUp(t)
    destination.get = async function* (name) {
      yield Buffer.from(readFileSync(join(directory, name), 'utf8').replace(from, to))
    }

    await t.rejects(storeBackup(destination, series, produce), { name: 'UnusableBackupError' })
    t.strictSame(list(), existingNames.toSorted())
  })
}

t.test('an unverified backup counts only once it has been read back', async t => {
  const { directory, destination, list } = setUp(t)
  const unverifiedTimes = [1000, 2500, 3000]
  const { get } = destination
  const refuse = () => {
    throw new DestinationError('unreachable', 'no response')
  }

  destination.get = refuse
  for (const startedAt of unverifiedTimes) await t.rejects(storeBackup(destination, { ...series, startedAt }, produce))
  const [damaged = '', intact, unreadable] = list().filter(name => name.includes('-1970'))
  writeFileSync(join(directory, damaged), 'half')

  destination.get = name => (name === unreadable ? refuse() : get.call(destination, name))
  const result = await storeBackup(destination, { ...series, unverifiedTimes }, produce)
  assertShape(
    t,
    result.backups.map(({ name }) => name),
    [/-000008-/, intact, ...[4, 3, 2, 1].map(sequence => nameBackup(sequence))],
  )
  t.strictSame([result.unverifiedTimes, result.foreignBackups], [[3000], []])
  t.strictSame(
    list().filter(name => name.includes('-1970')),
    [intact, unreadable],
  )
})

t.test('backups that a copy of the shop wrote are kept and reported', async t => {
  const { destination, list } = setUp(t)
  const result = await storeBackup(destination, { ...series, verifiedNames: [nameBackup(1)] }, produce)

  t.strictSame(
    result.foreignBackups.map(({ name }) => name),
    [nameBackup(4), nameBackup(3), nameBackup(2)],
  )
  t.equal(result.backups.length, 2)
  t.equal(list().length, existingNames.length + 1)
})

t.test('a backup that fails midway leaves the destination as it was', async t => {
  const { destination, list } = setUp(t)
  const failMidway = async (output: BackupOutput) => {
    await output('first part')
    throw new Error('the replicas are gone')
  }

  await t.rejects(storeBackup(destination, series, failMidway), /the replicas are gone/)
  t.strictSame(list(), existingNames.toSorted())
  t.match(
    (await storeBackup(destination, series, produce)).backups[0]?.name,
    /-000005-/,
    'the next one takes its number',
  )
})

t.test('a destination that forbids deleting keeps the new backup, and the problem is reported', async t => {
  const { directory, destination } = setUp(t)
  destination.delete = () => Promise.reject(new DestinationError('no-permission', 'no permission to delete'))

  const { backups, cleanupProblem } = await storeBackup(destination, addLaterDates(directory).series, produce)
  t.equal(backups.length, 13)
  t.hasStrict(cleanupProblem, { cause: 'cleanup-failed', message: 'no permission to delete' })
})

t.test("a backup stops before it takes the disk's last free space", async t => {
  const directory = createTempDirectory()
  const { blocks, bsize } = statfsSync(directory)
  const asLargeAsTheDisk = { length: blocks * bsize } as Uint8Array

  const output = guardFreeSpace(directory, async () => t.fail('nothing is written') as never)
  await t.rejects(output(asLargeAsTheDisk), { problem: 'full' })
})

t.test('a disk that fills up during a backup is noticed within 1 MiB, and takes a backup once it is freed', async t => {
  const mebibyte = 2 ** 20
  // In blocks of 1 MiB. A disk of this size keeps 50 of them free, and a write needs one more than its own size.
  const disk = { bsize: 256 * mebibyte, frsize: mebibyte, blocks: 1000, bavail: 52 }
  const { restore } = t.capture(fs, 'statfs', async () => disk)
  syncBuiltinESMExports()
  t.teardown(() => {
    restore()
    syncBuiltinESMExports()
  })
  let writeCount = 0
  const openOutput = () => guardFreeSpace('/backups', async () => void writeCount++)
  const chunk = Buffer.alloc(mebibyte / 2)

  const output = openOutput()
  await output(chunk)
  disk.bavail = 51
  await output(chunk)
  await t.rejects(output(chunk), { problem: 'full' })
  t.equal(writeCount, 2)

  disk.bavail = 52
  await openOutput()(chunk)
  t.equal(writeCount, 3)
})

t.test('a result lists the newest 700 own and 100 foreign backups, with their times and sizes', async t => {
  const { destination } = setUp(t)
  const files = Array.from({ length: 802 }, (_, index) => ({
    name: `bazaar-${shopId}-${String(index + 10).padStart(6, '0')}-20200101T230000Z.jsonl`,
    bytes: 1000 + index,
  }))
  const [own, foreign] = [files.slice(0, 701), files.slice(701)]
  destination.list = async () => files
  destination.delete = () => Promise.reject(new DestinationError('no-permission', 'no permission to delete'))
  const result = await storeBackup(destination, { ...series, verifiedNames: own.map(({ name }) => name) }, produce)

  const listNewest = (stored: typeof files) =>
    stored
      .slice(1)
      .reverse()
      .map(({ name, bytes }) => ({ name, madeAt: '2020-01-01T23:00:00.000Z', size: bytes }))
  t.strictSame([result.backups, result.foreignBackups], [listNewest(own), listNewest(foreign)])
  t.strictSame(result.foundTimes, Array(files.length).fill(Date.parse('2020-01-01T23:00Z')))
})

t.test('the cause depends on the kind of error, and for some on whether the destination is a directory', async t => {
  const cases: [error: Error, inBucket: string, inDirectory?: string][] = [
    [new DestinationError('private-address', 'no'), 'private-address', 'not-writable'],
    [new DestinationError('unreachable', 'no'), 'unreachable', 'not-writable'],
    [new DestinationError('wrong-key', 'no'), 'credentials-rejected', 'not-writable'],
    [new DestinationError('missing-bucket', 'no'), 'bucket-missing', 'not-writable'],
    [new DestinationError('no-permission', 'no'), 'access-denied', 'not-writable'],
    [new DestinationError('wrong-region', 'no'), 'other', 'not-writable'],
    [new DestinationError('full', 'no'), 'disk-full'],
    [new UnusableBackupError('no; nothing was restored'), 'damaged'],
    [new BazaarError('NO_QUORUM', 'no'), 'shop-unavailable'],
    [new Error('no'), 'other'],
  ]
  for (const [error, inBucket, inDirectory = inBucket] of cases) {
    const problems = [false, true].map(isDirectory => describeBackupProblem(error, { isDirectory }))
    assertShape(
      t,
      problems,
      [
        { cause: inBucket, detail: 'no' },
        { cause: inDirectory, detail: 'no' },
      ],
      inBucket,
    )
  }
})

/** A bucket whose requests never leave the process. `respond` gets each command's name and input. */
function openBucket(t: Test, respond: (name: string, input: Record<string, never>) => object | undefined) {
  t.capture(
    S3Client.prototype,
    'send',
    async ({ constructor: { name }, input }) => respond(name.replace('Command', ''), input) ?? {},
  )
  const settings = {
    endpoint: 'http://127.0.0.1:1',
    bucket: 'shop',
    prefix: 'nightly',
    accessKeyId: 'id',
    secretAccessKey: 'secret',
  }
  return openDestination(parseS3Settings(settings))
}

t.test('a large upload to a bucket has every byte in equal parts, and is aborted if it fails', async t => {
  const content = Buffer.alloc(8 * 2 ** 20 + 5, 'abcdefg')
  const calls: string[] = []
  const parts: Buffer[] = []
  const bucket = await openBucket(t, (name, { Key, Body, PartNumber, MultipartUpload }) => {
    calls.push([name, Key, PartNumber, JSON.stringify(MultipartUpload)].filter(Boolean).join(' '))
    if (Body) parts.push(Buffer.from(Body))
    return { UploadId: 'upload', ETag: `tag${PartNumber}` }
  })

  await bucket.put('a', Readable.from([content.subarray(0, 3), content.subarray(3)]))
  t.ok(Buffer.concat(parts).equals(content))
  t.equal(parts[1]?.length, 5)
  t.strictSame(calls.splice(0), [
    'CreateMultipartUpload nightly/a',
    'UploadPart nightly/a 1',
    'UploadPart nightly/a 2',
    'CompleteMultipartUpload nightly/a {"Parts":[{"PartNumber":1,"ETag":"tag1"},{"PartNumber":2,"ETag":"tag2"}]}',
  ])

  async function* failMidway() {
    yield content
    throw new Error('the replicas are gone')
  }
  await t.rejects(bucket.put('b', failMidway()), /the replicas are gone/)
  await bucket.put('c', Readable.from([Buffer.from('small')]))
  t.strictSame(calls.slice(2), ['AbortMultipartUpload nightly/b', 'PutObject nightly/c'])
})

t.test("a bucket lists every page, keeps to its own files, and doesn't hide a failed deletion", async t => {
  const aborted: string[] = []
  const bucket = await openBucket(t, (name, { Key, Prefix, ContinuationToken }) => {
    if (name === 'DeleteObject')
      throw Object.assign(new Error('no'), { name: Key === 'nightly/gone' ? 'NoSuchKey' : 'AccessDenied' })
    if (name === 'AbortMultipartUpload') return void aborted.push(Key)
    if (name === 'ListMultipartUploads') return { Uploads: [{ Key: 'nightly/mine-1' }, { Key: 'nightly/other-1' }] }
    if (ContinuationToken === 'next') return { Contents: [{ Key: `${Prefix}b`, Size: 2 }] }
    return {
      Contents: [{ Key: Prefix }, { Key: `${Prefix}a`, Size: 1 }],
      IsTruncated: true,
      NextContinuationToken: 'next',
    }
  })

  t.strictSame(await bucket.list(), [
    { name: 'a', bytes: 1 },
    { name: 'b', bytes: 2 },
  ])
  await bucket.discardIncomplete('mine-')
  t.strictSame(aborted, ['nightly/mine-1'])
  await t.resolves(bucket.delete('gone'))
  await t.rejects(bucket.delete('kept'), { name: 'DestinationError' })
  await t.rejects(bucket.delete('../other'), { problem: 'invalid-settings' })
})

t.test("a bucket's listing may have 100 pages, and is an error if it has more", async t => {
  let pageCount = 100
  const bucket = await openBucket(t, (_name, { Prefix, ContinuationToken = '1' }) => {
    const page = Number(ContinuationToken)
    return {
      Contents: [{ Key: `${Prefix}${page}` }],
      IsTruncated: page < pageCount,
      NextContinuationToken: `${page + 1}`,
    }
  })
  t.equal((await bucket.list()).length, pageCount)

  pageCount++
  await t.rejects(bucket.list(), /has too many files/)
})
