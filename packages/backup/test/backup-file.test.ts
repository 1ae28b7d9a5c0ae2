import { mkdirSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gunzipSync } from 'node:zlib'
import {
  BazaarError,
  encodeLogEvent,
  encodeLogLine,
  type RecordChange,
  recordPaths,
  systemClock,
} from '@bazaar/contract'
import {
  addToken,
  clearTokenChanges,
  hashBody,
  minBackupTokenLength,
  readTokenChanges,
  readTokens,
} from '@bazaar/data-directory'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { SyncTracker } from '../../../test/support/sync-tracker.ts'
import { createTempDirectory } from '../../../test/support/temp-directory.ts'
import { DirectoryDestination } from '../src/destinations/directory-destination.ts'
import { BackupWriter, readBackup } from '../src/format/backup-file.ts'
import { appendRecordChanges, BackupLog, buildPostRestoreEntries } from '../src/format/backup-log.ts'
import { copyBodies } from '../src/format/copy-bodies.ts'
import { LiveRecords } from '../src/format/live-records.ts'
import {
  decryptLocalSecrets,
  encryptSecrets,
  readBackupOwnerToken,
  restoreSecrets,
} from '../src/format/local-secrets.ts'
import { readStoreFiles, StagedStore } from '../src/format/store-files.ts'
import { writeBackup } from '../src/format/write-backup.ts'

delete process.env.ADMIN_TOKEN

const image = Buffer.from('a salted image')
const logo = { path: `${recordPaths.images}logo`, body: { id: '1-1', size: 1, hash: hashBody(image) } }
const orderEvent = encodeLogEvent({ type: 'buy', number: 7, name: 'Tux', quantity: 1, price: 5, at: 1, key: 'a' })
const orderLine = encodeLogLine(1, 1, orderEvent)

function createLog(changes: RecordChange[]) {
  const log = new BackupLog()
  const lines = Buffer.concat([log.consume(Buffer.from(orderLine)), appendRecordChanges(log, changes)])
  return { log, lines }
}

async function createBackup(body: Buffer | null = image, lostImages: string[] = []): Promise<string> {
  const chunks: unknown[] = []
  const writer = new BackupWriter(async bytes => void chunks.push(bytes))
  const { log, lines } = createLog([logo])
  if (body !== null) await writer.writeBody('1-1', body)
  await writer.writeLines(lines)
  await writer.writeStoreFile('settings.json', Buffer.from('{}'), { index: 2, term: 1 })
  await writer.writeTrailer(log, { lostImages })
  return chunks.join('')
}

async function restore(text: string) {
  const parts: string[] = []
  const add = async (...values: unknown[]) => {
    await new Promise(resolve => setImmediate(resolve))
    parts.push(values.join(': '))
  }
  const source = { name: 'backup', chunks: Readable.from([Buffer.from(text)]) }
  const trailer = await readBackup(source, new BackupLog(), { writeBody: add, writeLog: add, appendToStoreFile: add })
  return { parts, trailer }
}

function createReplica(changes: RecordChange[], body: Buffer | null = image, lostBodyIds: string[] = []) {
  const { log, lines } = createLog(changes)
  const index = log.lastIndex
  const updates = { index, isSnapshot: true, records: log.records.list(), deletedPaths: [], lostBodyIds }
  const status = { name: 'order-1', role: 'leader', leader: 'order-1', term: 1, lastIndex: index, commitIndex: index }

  return {
    status: async () => status,
    log: async () => [Buffer.from(lines + encodeLogLine(index + 1, 1, null))],
    records: { getUpdates: async () => updates, readSaltedBody: async () => body },
  }
}

t.test('a backup and its directory are synced before it counts as stored', async t => {
  const disk = new SyncTracker()
  await new DirectoryDestination(join(disk.root, 'backups')).put('one', Readable.from(['or', 'ders']))
  t.equal(disk.readDurable('backups/one'), 'orders')
  t.strictSame(disk.findRisks(), [])
  t.equal(statSync(join(disk.root, 'backups/one')).mode & 0o777, 0o600)
})

t.test("a destination keeps to its directory, and leaves another shop's upload alone", async t => {
  const directory = t.testdir({ 'mine.incomplete': '', 'other.incomplete': '', nested: {} })
  const destination = new DirectoryDestination(directory)
  t.strictSame(await destination.list(), [])
  await destination.discardIncomplete('mine')
  t.strictSame(readdirSync(directory).sort(), ['nested', 'other.incomplete'])

  for (const name of ['', '..', 'nested/a']) await t.rejects(destination.delete(name), { problem: 'invalid-settings' })
  const unmounted = new DirectoryDestination(join(directory, 'disk/backups'))
  await t.rejects(unmounted.put('one', Readable.from([])), { problem: 'missing-bucket' })
})

t.test('every part of a backup comes back', async t => {
  const { parts, trailer } = await restore(await createBackup())
  t.strictSame(parts, [`1-1: ${image}`, `${createLog([logo]).lines}`, 'settings.json: {}'])
  t.hasStrict(trailer, { entries: 3, orders: 1, isSelfContained: true })
  await t.resolves(restore(await createBackup(null, [logo.path])), 'a body may be missing if the trailer says so')
})

t.test('each kind of damage to a backup is found by its own check', async t => {
  const text = await createBackup()
  const replaceOrder = (line: string) => restore(text.replace(orderLine, line))

  await t.rejects(restore(text.slice(0, -1)), /its end is missing/)
  await t.rejects(restore(text + orderLine), /extra data/)
  await t.rejects(restore(text.replace('"entries":3', '"entries":4')), /3 entries don't match the 4/)
  await t.rejects(replaceOrder(encodeLogLine(1, 1, null)), /checksum doesn't match/)
  await t.rejects(replaceOrder(orderLine.replace('Tux', 'Tex')), /line 1 is corrupt/)
  await t.rejects(replaceOrder(orderLine + orderLine), /line 2 is corrupt/)
  await t.rejects(replaceOrder(''), /line 1 is corrupt/)
  await t.rejects(replaceOrder(encodeLogLine(1, 1, '"type":"format","version":99')), /99/)
  await t.rejects(restore(text.replace('settings.json', 'pictures/a')), /line 3 is corrupt/)
  await t.rejects(restore(await createBackup(null)), /no intact copy/)
  await t.rejects(restore(await createBackup(Buffer.from('other'))), /no intact copy/)
  await t.rejects(restore('name,price\n'), /not a Bazaar backup/)
})

t.test('a restore never reuses an order number, and always tells an online store', async t => {
  const { log } = createLog([])
  t.throws(() => buildPostRestoreEntries(log, {}, 7), /must be above 7/)
  t.strictSame(buildPostRestoreEntries(log, {}, null), { lines: Buffer.alloc(0), nextOrder: 8, position: 0 })

  const { lines, nextOrder } = buildPostRestoreEntries(log, { madeAt: 1 }, null)
  log.consume(lines)
  t.ok(nextOrder > 8 && log.positionOffset > 0)
  t.equal(log.lastOrderNumber, nextOrder - 1)

  const store = createLog([{ path: recordPaths.storeSettings, value: '{}' }])
  t.match(buildPostRestoreEntries(store.log, {}, 8).lines.toString(), /"restored"/)
})

t.test(
  'a backup ends where its records do, stays closed, and has no sessions, weak keys, or deleted bodies',
  async t => {
    const withBody = (id: string, path: string, value?: string) => ({ path, value, body: { ...logo.body, id } })
    const replica = createReplica([
      withBody('1-1', recordPaths.storeSecrets),
      withBody('1-2', `${recordPaths.secretKeys}strong`, '{"isBackedUp":true}'),
      withBody('1-3', `${recordPaths.secretKeys}weak`, '{"isBackedUp":false}'),
      withBody('1-4', `${recordPaths.sessions}a`),
      withBody('1-5', 'deleted'),
      { path: 'deleted' },
      { path: recordPaths.orderAccess, value: 'token' },
    ])
    const chunks: unknown[] = []
    const replicas = new Map([['order-1', replica as never]])
    const { warnings } = await writeBackup(createTempDirectory(), replicas, async bytes => void chunks.push(bytes))

    const { parts, trailer } = await restore(chunks.join(''))
    t.strictSame(parts.slice(0, -1), [`1-1: ${image}`, `1-2: ${image}`])
    t.hasStrict(trailer, { entries: 2, access: { isClosed: true, hasStore: false } })
    assertShape(t, warnings, [/has no Stripe API key/])
  },
)

t.test('bodies come from a replica that is up to date, and only lost bodies are left out', async t => {
  const copy = (...replicas: unknown[]) => copyBodies(replicas as never, 2, { writeBody: async () => {} })
  const fail = () => Promise.reject(new BazaarError('NO_QUORUM', 'down'))
  const down = { records: { getUpdates: fail, readSaltedBody: fail } }
  const { index, lostPaths } = await copy(down, createReplica([], null), createReplica([logo]))
  t.strictSame([index, lostPaths], [2, []])

  const settings = { ...logo, path: recordPaths.storeSettings }
  await t.rejects(copy(createReplica([logo], null)), { reason: 'NO_QUORUM' })
  t.strictSame((await copy(createReplica([settings], null, ['1-1']))).lostPaths, [settings.path])
  await t.rejects(copy(createReplica([settings], null)), { reason: 'NO_QUORUM' })
})

t.test('a shop from before records can be backed up for its upgrade', async t => {
  const records = { getUpdates: () => Promise.reject(new BazaarError('ROUTE_NOT_FOUND', 'no such route')) }
  const replica = { records, status: async () => ({ appliedIndex: 5, leader: 'order-1' }) }

  const copied = await copyBodies([replica as never], 2, { writeBody: async () => {} })
  t.strictSame([copied.index, copied.records.list(), copied.lostPaths], [5, [], []])
})

t.test("secrets are backed up only with a long owner's token, and restored only with the same one", async t => {
  const ownerToken = 'x'.repeat(minBackupTokenLength)
  const secrets = { webhooks: [{ url: 'https://example.com/secret' } as never], store: { key: 'secret' } }
  const encrypt = (token: string) => encryptSecrets(secrets, t.testdir({ 'admin-token': `${token}\n` }))
  t.strictSame(await encrypt(ownerToken.slice(1)), { webhookHosts: ['example.com'] })

  const backup = await encrypt(ownerToken)
  const disk = new SyncTracker()
  mkdirSync(join(disk.root, 'store'))
  const restoreWith = (ownerToken: string) => restoreSecrets(backup, disk.root, { isStoreInstalled: true, ownerToken })
  assertShape(t, await restoreWith('wrong'), [/add the webhooks/, /enter your Stripe API key/, /old owner's token/])
  t.strictSame(await restoreWith(ownerToken), [])
  t.equal(disk.readDurable('hooks.json'), JSON.stringify(secrets.webhooks))
  t.equal(disk.readDurable('store/secrets.json'), JSON.stringify(secrets.store))
  t.notMatch((await restoreWith('wrong')).join(), /webhooks/, 'existing webhooks stay')
})

t.test("an older release's store is synced when it is restored, and its secrets never travel as a file", async t => {
  const disk = new SyncTracker()
  const store = new StagedStore(createTempDirectory())
  for (const name of ['secrets.json', '../settings.json']) await t.rejects(store.append(name, image), /unexpected file/)
  await store.append('pictures/0a', image)
  t.equal(await store.install(disk.root), false, 'a store needs its settings')

  await store.append('settings.json', Buffer.from('{}'))
  t.equal(await store.install(disk.root), true)
  t.strictSame(disk.findRisks(), [])
  t.equal(await store.install(disk.root), false, 'an existing store stays')

  writeFileSync(join(disk.root, 'store/secrets.json'), '{}')
  const names = await Array.fromAsync(readStoreFiles(disk.root), ({ name }) => name)
  t.strictSame(names.sort(), ['pictures/0a', 'settings.json'])
})

t.test('a record that is deleted during a backup stays out of it, also if a snapshot reports that', async t => {
  const records = new LiveRecords()
  records.applyUpdates({ isSnapshot: true, records: [{ path: 'a' }, { path: 'b' }, { path: 'c' }], deletedPaths: [] })
  records.applyUpdates({ isSnapshot: false, records: [], deletedPaths: ['a'] })
  t.strictSame(records.list(), [{ path: 'b' }, { path: 'c' }])
  records.applyUpdates({ isSnapshot: true, records: [{ path: 'c' }], deletedPaths: [] })
  t.strictSame(records.list(), [{ path: 'c' }])
})

async function backUp(dataDirectory: string, replicas: object[], options = {}) {
  const chunks: unknown[] = []
  const byName = new Map(replicas.map((replica, index) => [`order-${index + 1}`, replica as never]))
  const summary = await writeBackup(dataDirectory, byName, async bytes => void chunks.push(bytes), options)
  return { ...summary, ...(await restore(chunks.join(''))) }
}

t.test('another replica sends the rest of a damaged log, and a backup fails if none can', async t => {
  const lines = createLog([logo]).lines.toString()
  const withLog = (text: string) => ({
    ...createReplica([logo]),
    log: async (afterIndex: number) => [
      Buffer.from(
        text
          .split(/(?<=\n)/)
          .slice(afterIndex)
          .join(''),
      ),
    ],
  })
  const damaged = withLog(lines.replace('logo', 'lego'))

  const { parts } = await backUp(createTempDirectory(), [damaged, withLog(lines), damaged])
  t.equal(parts.at(-1), lines)
  await t.rejects(backUp(createTempDirectory(), [damaged]), /line 2 is corrupt/)
  await t.rejects(backUp(createTempDirectory(), [withLog(orderLine)]), /no replica could send the log after entry 1/)
})

t.test('a backup names the bodies that it lacks, and its guard can stop it', async t => {
  const { trailer, warnings } = await backUp(createTempDirectory(), [createReplica([logo], null, ['1-1'])])
  t.strictSame(trailer.lostImages, [logo.path])
  assertShape(t, warnings, [/damaged records left out of the backup: 1/])

  const seen: string[] = []
  const guard = {
    observe: ({ type }: { type: string }) => seen.push(type),
    assertSameShop({ hasStore }: { hasStore: boolean }) {
      throw new Error(`${seen} ${hasStore}`)
    },
  }
  const store = createReplica([{ path: recordPaths.storeSettings, value: '{}' }])
  await t.rejects(backUp(createTempDirectory(), [store], { guard }), { message: 'buy,records true' })
})

t.test('what is only in local files is backed up, unless the records have replaced it', async t => {
  const ownerToken = 'x'.repeat(minBackupTokenLength)
  const local = { id: 'a', url: 'https://example.com/a' }
  const directory = t.testdir({
    'admin-token': ownerToken,
    'orders-setting': 'token',
    'hooks.json': JSON.stringify([local, { id: 'b', url: 'https://example.com/b', isShared: true }]),
    store: { 'settings.json': '{}', 'secrets.json': '{"key":"secret"}' },
  })
  await addToken(directory, 'till', [])
  await clearTokenChanges(directory, await readTokenChanges(directory))

  const inFiles = await backUp(directory, [createReplica([])])
  const { access, secrets } = inFiles.trailer
  t.strictSame([inFiles.parts.at(-1), inFiles.warnings], ['settings.json: {}', []])
  t.hasStrict(access, { isClosed: true, hasStore: true })
  t.strictSame(
    JSON.parse(`${gunzipSync(Buffer.from(access?.tokens ?? '', 'base64'))}`).tokens,
    await readTokens(directory),
  )
  t.strictSame(await decryptLocalSecrets(secrets, ownerToken), { webhooks: [local], store: { key: 'secret' } })

  const imported = createReplica([
    { path: recordPaths.storeSettings, value: '{}' },
    { path: recordPaths.orderAccess, value: 'open' },
  ])
  const { trailer } = await backUp(directory, [imported])
  t.hasStrict(trailer, { entries: 2, access: { isClosed: false } })
  t.strictSame(await decryptLocalSecrets(trailer.secrets, ownerToken), { webhooks: [local], store: null })

  rmSync(join(directory, 'admin-token'))
  symlinkSync('orders-setting', join(directory, 'admin-token'))
  t.equal(await readBackupOwnerToken(directory), '', 'a link is not followed')
  assertShape(t, (await backUp(directory, [imported])).warnings, [/has no Stripe API key/])
})

t.test('a body that is replaced during a backup is followed to its successor, and none is copied twice', async t => {
  const kept = { path: 'kept', body: { ...logo.body, id: '1-2' }, version: 2 }
  const listings = [
    { index: 2, records: [{ ...logo, version: 1 }, kept] },
    { index: 3, records: [{ ...logo, body: { ...logo.body, id: '1-3' }, version: 3 }] },
  ]
  const records = {
    getUpdates: async (after: number) => ({
      ...listings[after === 0 ? 0 : 1],
      isSnapshot: after === 0,
      deletedPaths: [],
    }),
    readSaltedBody: async ({ id }: { id: string }) => (id === '1-1' ? null : image),
  }

  const ids: string[] = []
  const { index, lostPaths } = await copyBodies([{ records } as never], 2, { writeBody: async id => void ids.push(id) })
  t.strictSame([ids, index, lostPaths], [['1-2', '1-3'], 3, []])
})

t.test('large store files and many record changes are split without loss', async t => {
  const { log } = createLog(Array.from({ length: 201 }, (_, number) => ({ path: `note-${number}`, value: '' })))
  t.strictSame([log.records.list().length, log.lastIndex], [201, 4])

  const chunks: unknown[] = []
  const writer = new BackupWriter(async bytes => void chunks.push(bytes))
  const content = '0123456789'.repeat(20_000)
  await writer.writeLines(orderLine)
  await writer.writeStoreFile('pictures/0a', Buffer.from(content), { index: 1, term: 1 })
  await writer.writeTrailer(createLog([]).log, {})
  const { parts } = await restore(chunks.join(''))
  t.ok(parts.slice(1).join('').replaceAll('pictures/0a: ', '') === content)
})

t.test('a later entry about an earlier order neither counts as an order nor lowers the last number', async t => {
  const { log } = createLog([])
  for (const number of [8, 8, 7]) {
    const event = encodeLogEvent({ type: 'buy', number, name: 'Tux', quantity: 1, price: 5, at: number, key: 'a' })
    log.consume(Buffer.from(encodeLogLine(log.lastIndex + 1, 3, event)))
  }
  t.hasStrict(log, { orders: 2, lastOrderNumber: 8, lastOrderAt: 8, lastTerm: 3 })

  log.consume(buildPostRestoreEntries(log, {}, 20).lines)
  const { positionOffset } = log
  log.consume(buildPostRestoreEntries(log, {}, 30).lines)
  t.hasStrict(log, { orders: 2, lastOrderNumber: 29, lastTerm: 3 })
  t.ok(log.positionOffset > positionOffset, 'a second restore moves the event stream on again')
})

t.test(
  "a store that is upgraded during a backup fails it, and a destination's read error is no empty list",
  async t => {
    const directory = t.testdir({ store: { 'settings.json': '{}' } })
    const deleteStore = () => rmSync(join(directory, 'store'), { recursive: true })
    await t.rejects(Array.fromAsync(readStoreFiles(directory), deleteStore), { reason: 'UPGRADING' })

    symlinkSync('loop', join(directory, 'loop'))
    for (const path of [directory, join(directory, 'loop')])
      await t.rejects(new DirectoryDestination(path).list(), /ELOOP/)
  },
)

t.test('bodies are read ahead by 8 MiB, newest first, and the rest is written at the end', async t => {
  const ids = ['1-1', '1-2', '1-3']
  const steps: string[] = []
  const records = {
    getUpdates: async () => ({
      index: 9,
      isSnapshot: true,
      records: ids.map((id, version) => ({ path: id, version, body: { ...logo.body, id } })),
      deletedPaths: [],
    }),
    async readSaltedBody({ id }: { id: string }) {
      steps.push(`read ${id}`)
      return Buffer.alloc(4 * 2 ** 20)
    },
  }

  await copyBodies([{ records } as never], 9, { writeBody: async id => void steps.push(`write ${id}`) })
  t.strictSame(steps, ['read 1-3', 'read 1-2', 'write 1-3', 'write 1-2', 'read 1-1', 'write 1-1'])
})

t.test('a backup gives up on a body that is replaced in each of 100 rounds', async t => {
  let index = 0
  const records = {
    async getUpdates() {
      index++
      const body = { ...logo.body, id: `1-${index}` }
      return { index, isSnapshot: true, records: [{ ...logo, body }], deletedPaths: [] }
    },
    readSaltedBody: async () => null,
  }

  await t.rejects(copyBodies([{ records } as never], 1, { writeBody: async () => {} }), { reason: 'OVERLOADED' })
  t.equal(index, 100)
})

t.test('a backup gives up on the log after 10 attempts in a row that yield no entry', async t => {
  const [first, second] = createLog([logo])
    .lines.toString()
    .split(/(?<=\n)/)
  const fail = (count: number) => Array(count).fill('')
  const backUpFrom = (responses: string[]) => {
    const log = async () => [Buffer.from(responses.shift())]
    return backUp(createTempDirectory(), [{ ...createReplica([logo]), log }])
  }

  const { parts } = await backUpFrom([...fail(9), first, ...fail(9), second])
  t.equal(parts.at(-1), first + second, 'an entry starts the count again')
  await t.rejects(backUpFrom([first, ...fail(10), second]), /no replica could send the log after entry 1/)
})

t.test('a backup asks 40 times for records that are up to date', async t => {
  t.capture(systemClock, 'setTimer', callback => queueMicrotask(callback))
  const [lagging, current] = [createReplica([]).records, createReplica([logo]).records]
  const copyAfter = (laggingResponses: number) => {
    const getUpdates = () => (laggingResponses-- > 0 ? lagging : current).getUpdates()
    return copyBodies([{ records: { ...current, getUpdates } } as never], 2, { writeBody: async () => {} })
  }

  t.equal((await copyAfter(39)).index, 2)
  await t.rejects(copyAfter(40), { reason: 'NO_QUORUM', message: /no replica sent the shop's settings/ })
})

t.test("a backup that no leader can confirm names a full disk if that's the cause", async t => {
  const { timeout } = AbortSignal
  t.intercept(AbortSignal, 'timeout', { value: (ms: number) => (ms === 10_000 ? AbortSignal.abort() : timeout(ms)) })
  const directory = createTempDirectory()
  const backUp = (status: object) => {
    const replica = { status: async () => ({ role: 'follower', term: 1, leader: null, ...status }) }
    return writeBackup(directory, new Map([['order-1', replica as never]]), async () => {})
  }

  const message = `order-1 can't confirm the last orders: the disk of ${directory} is full; free up some space, and try again`
  await t.rejects(backUp({ diskFull: true }), { message })
  await t.rejects(backUp({ diskFull: true, trouble: 'the database is read-only' }), {
    message: /: the database is read/,
  })
  await t.rejects(backUp({ diskFull: false }), { message: 'no leader was elected within 10000 ms' })
})
