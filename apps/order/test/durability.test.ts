import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine } from '@bazaar/contract'
import type { Message } from '@bazaar/raft'
import t, { type Test } from 'tap'
import { FakeClock } from '../../../packages/contract/test/fake-clock.ts'
import { SyncTracker } from '../../../test/support/sync-tracker.ts'
import { realDisk } from '../src/log/disk.ts'
import { createLogEntry, LogFile, maxRingWriteBytes } from '../src/log/log-file.ts'
import { LostEntryTracker } from '../src/postgres-log/lost-entries.ts'
import { PendingRequests } from '../src/raft-log/pending-requests.ts'
import { RaftLog } from '../src/raft-log/raft-log.ts'
import { openReplicaFiles } from '../src/raft-log/recovery.ts'
import { openBodyDirectory } from '../src/records/body-directory.ts'

const stateMachine = { apply() {}, reset() {} }
const makeEntry = (index: number, key: string) =>
  createLogEntry(index, 1, encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key }))

function openReplica(disk: SyncTracker, overrides = {}) {
  const options = { replicaCount: 3, stateMachine, getTimestamp: () => 'now', warn() {}, ...overrides }
  return openReplicaFiles(join(disk.root, 'order-1'), options)
}

async function setUpReplica(t: Test) {
  const disk = new SyncTracker()
  const files = await openReplica(disk)
  t.teardown(() => files.logFile.close())
  return { disk, ...files }
}

t.test("a new replica's files are synced before it starts, and only their owner can read them", async t => {
  const { disk } = await setUpReplica(t)
  t.same(disk.findRisks(), [])
  for (const name of ['.', 'log.jsonl', 'log.ring', 'state.json']) {
    t.equal(statSync(join(disk.root, 'order-1', name)).mode & 0o077, 0, name)
  }
})

t.test('a log without a ring is synced before a flush returns', async t => {
  const disk = new SyncTracker()
  const log = new LogFile(await realDisk.open(join(disk.root, 'log.jsonl')))
  log.append([makeEntry(1, 'confirmed')])
  await log.flush()
  t.match(disk.readDurable('log.jsonl'), /confirmed/)
  log.close()
})

t.test('a flush syncs small entries in the ring and large ones in the log, as a checkpoint does', async t => {
  const { disk, logFile } = await setUpReplica(t)
  logFile.append([makeEntry(1, 'small')])
  await logFile.flush()
  t.ok(disk.readDurable('order-1/log.ring')?.includes('small'))

  await logFile.checkpoint()
  t.same(disk.findRisks(), [])

  logFile.append([makeEntry(2, 'x'.repeat(maxRingWriteBytes))])
  await logFile.flush()
  t.same(disk.findRisks(), [])
})

t.test('a truncation is synced in the log and in the ring before it returns', async t => {
  const { disk, logFile } = await setUpReplica(t)
  logFile.append([makeEntry(1, 'kept'), makeEntry(2, 'dropped')])
  await logFile.flush()
  await logFile.truncate(2)
  t.same(disk.findRisks(), [])
  t.equal(disk.readDurable('order-1/log.ring')?.includes('dropped'), false)
})

t.test('opening a replica syncs the log that a restore has copied', async t => {
  const disk = new SyncTracker()
  mkdirSync(join(disk.root, 'order-1'))
  writeFileSync(join(disk.root, 'order-1/log.jsonl'), encodeLogLine(1, 1, null))

  const { logFile } = await openReplica(disk)
  t.equal(logFile.lastIndex, 1)
  t.same(disk.findRisks(), [])
  logFile.close()
})

t.test('a replica that lost its log syncs that it may not vote, and ignores its ring', async t => {
  const { disk, logFile, logPath, stateFile } = await setUpReplica(t)
  await stateFile.save({ term: 1, voting: true })
  logFile.append([makeEntry(1, 'lost')])
  await logFile.flush()
  rmSync(logPath)

  const reopened = await openReplica(disk)
  t.equal(reopened.logFile.lastIndex, 0)
  t.match(disk.readDurable('order-1/state.json'), /"voting":false/)
  t.same(disk.findRisks(), [])
  reopened.logFile.close()
})

const damageCases = [
  { name: 'a damaged vote', file: 'state.json', from: '"vote":2', to: '"vote":3', lastIndex: 2 },
  { name: "a state that isn't JSON", file: 'state.json', from: '{', to: '', lastIndex: 2 },
  { name: 'a damaged entry', file: 'log.jsonl', from: 'second', to: 'sec0nd', lastIndex: 0 },
]

for (const { name, file, from, to, lastIndex } of damageCases) {
  t.test(`a replica with ${name} syncs that it may not vote`, async t => {
    const { disk, logFile, stateFile } = await setUpReplica(t)
    logFile.append([makeEntry(1, 'x'.repeat(maxRingWriteBytes)), makeEntry(2, 'second')])
    await logFile.flush()
    await stateFile.save({ term: 1, vote: 2, voting: true, syncedBytes: logFile.syncedBytes })
    const path = join(disk.root, 'order-1', file)
    writeFileSync(path, readFileSync(path, 'utf8').replace(from, to), { flush: true })

    const reopened = await openReplica(disk)
    t.equal(reopened.logFile.lastIndex, lastIndex)
    t.match(disk.readDurable('order-1/state.json'), /"voting":false/)
    t.equal(disk.readDurable('order-1/log.jsonl.corrupt-now') !== null, lastIndex === 0, 'a dropped log is kept')
    reopened.logFile.close()
  })
}

t.test(
  'a restart applies only committed entries, and distrusts an outdated state or another replica count',
  async t => {
    const { disk, logFile, stateFile } = await setUpReplica(t)
    logFile.append([1, 2, 3].map(index => createLogEntry(index, 2, null)))
    await logFile.flush()

    for (const { term, voting, expected } of [
      { term: 2, voting: true, expected: [1, 2] },
      { term: 1, voting: false, expected: [] },
    ]) {
      await stateFile.save({ term, voting: true, commitIndex: 2 })
      const applied: number[] = []
      const stateMachine = {
        apply: ({ index }: { index: number }) => applied.push(index),
        reset: () => applied.splice(0),
      }
      const reopened = await openReplica(disk, { stateMachine })
      t.same([applied, reopened.stateFile.state.voting], [expected, voting])
      reopened.logFile.close()
    }

    await t.rejects(openReplica(disk, { replicaCount: 5 }), /a shop with 3 replicas/)
  },
)

t.test('a vote is synced before it is sent', async t => {
  const disk = new SyncTracker()
  const files = await openReplica(disk)
  await files.stateFile.save({ term: 1, voting: true })

  const stateAtVote = Promise.withResolvers<string | null>()
  const transport = {
    send({ type }: Message) {
      if (type === 'voteResponse') stateAtVote.resolve(disk.readDurable('order-1/state.json'))
    },
    onMessage(_message: Message) {},
    onConnected() {},
    onDisconnected() {},
    async start() {},
    async stop() {},
    async releaseLock() {},
  }
  const membership = { id: 1, members: [1, 2, 3], getMemberName: String }
  const deps = { transport, clock: new FakeClock(), random: () => 0.5, onFatalError: stateAtVote.reject }
  const log = new RaftLog({ ...membership, ...files, ...deps })
  await log.start()

  transport.onMessage({ type: 'voteRequest', term: 5, from: 2, to: 1, lastIndex: 0, lastTerm: 0 })
  t.match(await stateAtVote.promise, /"term":5,"vote":2/)
  await log.stop()
})

t.test('a proposal waits for its last entry, and a read also for its confirmation', async t => {
  const pending = new PendingRequests()
  const settled: string[] = []
  const track = (name: string) => ({ resolve: () => settled.push(name), reject: () => settled.push(`no ${name}`) })
  pending.addProposal(track('first'), 1, 2)
  pending.addProposal(track('second'), 3, 3)
  pending.confirmRead(pending.addRead(track('read')), 2)
  pending.addRead(track('unconfirmed read'))

  pending.resolveUpTo(1)
  t.same(settled, [])
  pending.resolveUpTo(2)
  pending.rejectAll(new Error('deposed'))
  pending.resolveUpTo(3)
  t.same(settled, ['first', 'read', 'no second', 'no unconfirmed read'])
})

t.test("a record's body and its directory are synced before the write returns", async t => {
  const disk = new SyncTracker()
  const bodies = await openBodyDirectory(join(disk.root, 'bodies'))
  await bodies.write('1-1', Buffer.from('image'))
  t.equal(disk.readDurable('bodies/1-1'), 'image')
  t.same(disk.findRisks(), [])
  t.equal(statSync(join(disk.root, 'bodies/1-1')).mode & 0o777, 0o600)
})

t.test('after a crash during the first body, the partial file is deleted and the directory is synced', async t => {
  const disk = new SyncTracker()
  const path = join(disk.root, 'bodies')
  mkdirSync(path)
  writeFileSync(join(path, '1-1.1.partial'), 'ima')

  const bodies = await openBodyDirectory(path)
  await bodies.write('1-2', Buffer.from('image'))
  t.same(disk.findRisks(), [])
  t.same(readdirSync(path), ['1-2'])
})

t.test('entries that the database lost are synced in a file, and their order numbers are not reused', async t => {
  const disk = new SyncTracker()
  const cache = new LogFile(await realDisk.open(join(disk.root, 'copy.jsonl')))
  t.teardown(() => cache.close())
  cache.append([1, 2, 3, 4].map(index => createLogEntry(index, 1, null)))
  const end = { lastOrder: 4, position: 4, format: 6 }
  const tracker = new LostEntryTracker(disk.root, [disk.root], { ...stateMachine, end })
  t.same(await tracker.getRecoveryPayloads(), [])

  const queryValue = async (_: unknown, [index]: [number]) => encodeLogLine(index, index < 4 ? 1 : 2, null).trim()
  await tracker.quarantine({ queryValue } as never, cache)
  const lostName = readdirSync(disk.root).find(name => name.startsWith('lost-')) ?? ''
  t.equal(readFileSync(join(disk.root, lostName), 'utf8'), encodeLogLine(4, 1, null))
  t.same(disk.findRisks(), [])
  t.equal(cache.lastIndex, 3)

  Object.assign(end, { lastOrder: 3, position: 3 })
  const restored = JSON.parse(`{${(await tracker.getRecoveryPayloads()).at(-1)}}`)
  t.ok(restored.lastOrder > 4 && restored.position > 4)
})
