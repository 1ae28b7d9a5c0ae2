import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { crc32 } from 'node:zlib'
import { type Clock, encodeLogEvent, systemClock } from '@bazaar/contract'
import type { Message } from '@bazaar/raft'
import { DurableJSONFile } from '@bazaar/service'
import type { Adapter } from 'lowdb'
import t from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../test/support/wait.ts'
import { type Disk, type DiskFile, realDisk } from '../../src/log/disk.ts'
import { createLogEntry } from '../../src/log/log-file.ts'
import { checkpointIntervalMs, maxQueuedMessages, RaftLog } from '../../src/raft-log/raft-log.ts'
import { recoverReplica, StateFile, type StoredReplicaState } from '../../src/raft-log/recovery.ts'
import { Ticker } from '../../src/raft-log/ticker.ts'
import { type Transport, UnixTransport } from '../../src/raft-log/transport.ts'
import { VoteHistory } from '../../src/raft-log/vote-history.ts'
import { appendUnlessFull, createFaultyFile, diskFullError } from '../faulty-file.ts'
import { type Harness, type Member, runReplicatedLogSuite } from '../replicated-log-suite.ts'

const members = [1, 2, 3]

interface RaftMember extends Member {
  readonly log: RaftLog
  readonly warnings: string[]
  readonly failures: Error[]
  stop(): Promise<void>
}

/** A disk that wraps each file it opens, in order to inject faults. */
function createFaultyDisk(wrapFile: (realFile: DiskFile) => DiskFile): Disk {
  return { ...realDisk, open: async path => wrapFile(await realDisk.open(path)) }
}

type StateAdapter = Adapter<StoredReplicaState | null>

async function startMember(
  dataDirectory: string,
  id: number,
  disk = realDisk,
  wrapStateAdapter = (adapter: StateAdapter): StateAdapter => adapter,
  replicaCount = members.length,
  customTransport?: Transport,
  clock: Clock = systemClock,
): Promise<RaftMember> {
  const directory = join(dataDirectory, `order-${id}`)
  mkdirSync(directory, { recursive: true })
  const applied: string[] = []
  const warnings: string[] = []
  const failures: Error[] = []
  const { logFile, stateFile } = await recoverReplica({
    disk,
    logPath: join(directory, 'log.jsonl'),
    ringPath: join(directory, 'log.ring'),
    stateAdapter: wrapStateAdapter(new DurableJSONFile<StoredReplicaState | null>(join(directory, 'state.json'))),
    replicaCount,
    stateMachine: {
      apply: line => void applied.push(line.text),
      reset: () => void applied.splice(0),
    },
    getTimestamp: () => 'now',
    warn: message => warnings.push(message),
  })

  const getSocketPath = (member: number): string => join(dataDirectory, `${member}.sock`)
  const transport = customTransport ?? new UnixTransport({ id, members, clock, getSocketPath })
  const log = new RaftLog({
    id,
    members,
    getMemberName: member => `order-${member}`,
    logFile,
    stateFile,
    transport,
    clock,
    random: Math.random,
    onFatalError: error => failures.push(error),
  })

  log.onCommitted = lines => {
    while (lines.next()) applied.push(lines.text)
  }
  await log.start()

  const stop = (): Promise<void> => log.stop()
  return { log, applied, warnings, failures, stop, crash: stop }
}

/** A new member only starts voting a moment after it has caught up. Until then, it doesn't count toward a majority. */
const hasVote = ({ log }: RaftMember): boolean => log.status.role !== 'learner'

async function startHarness(): Promise<Harness> {
  const dataDirectory = createTempDirectory()
  const running = new Set<RaftMember>()
  return {
    isDatabaseBacked: false,
    async start(id) {
      const member = await startMember(dataDirectory, id)
      running.add(member)
      return member
    },
    async waitForBootstrap() {
      await waitFor('votes for all', () => [...running].every(hasVote))
    },
    wipe: async id => rmSync(join(dataDirectory, `order-${id}`), { recursive: true }),
    async close() {
      for (const member of running) await member.stop()
    },
  }
}

t.test('Raft on local files is a replicated log', t => runReplicatedLogSuite(t, startHarness))

const makePayload = (key: string): string => encodeLogEvent({ type: 'stock', name: 'Tux', quantity: 1, key })

async function startCluster(disks: Partial<Record<number, Disk>> = {}) {
  const dataDirectory = createTempDirectory()
  const running = new Map<number, RaftMember>()
  for (const id of members) running.set(id, await startMember(dataDirectory, id, disks[id]))
  t.teardown(async () => {
    for (const member of running.values()) await member.stop()
  })
  await waitFor('votes for all', () => [...running.values()].every(hasVote))

  const waitForLeader = () =>
    waitFor('a leader', () => [...running.values()].find(({ log }) => log.leadership.isLeader) ?? null)
  const getLogPath = (id: number): string => join(dataDirectory, `order-${id}`, 'log.jsonl')

  const restart = async (id: number, whileStopped: () => void): Promise<RaftMember> => {
    await running.get(id)?.stop()
    whileStopped()
    const member = await startMember(dataDirectory, id)
    running.set(id, member)

    return member
  }

  const waitForIdenticalLogs = () =>
    waitFor('identical files', () => {
      const hashes = members.map(id =>
        createHash('sha256')
          .update(readFileSync(getLogPath(id)))
          .digest('hex'),
      )

      return new Set(hashes).size === 1
    })

  /** Retries until some leader commits the proposal. */
  const propose = async (payloads: string[]): Promise<void> => {
    let index: number | null = null
    while (index === null) {
      const { log } = await waitForLeader()
      index = await log.propose(payloads).catch(() => null)
    }
  }

  const waitForVote = (id: number) => waitFor('the member to vote again', () => hasVote(running.get(id) as RaftMember))
  return { dataDirectory, running, waitForLeader, getLogPath, restart, waitForIdenticalLogs, propose, waitForVote }
}

t.test(
  'a replica sets a corrupt log aside, does not vote until it has caught up, and ends up with an identical log',
  async t => {
    const { getLogPath, restart, waitForIdenticalLogs, propose, waitForVote } = await startCluster()
    await propose(Array.from({ length: 500 }, (_, i) => makePayload(`k${i}`)))
    await waitForIdenticalLogs()

    for (const id of members) {
      const member = await restart(id, () => {
        const bytes = readFileSync(getLogPath(id))
        const middle = bytes.length >> 1
        bytes[middle] = (bytes[middle] as number) ^ 1
        writeFileSync(getLogPath(id), bytes)
      })
      t.match(member.warnings, [/is corrupt at byte .* set aside as .*corrupt-now/])

      await propose([makePayload(`after ${id}`)])
      await waitForIdenticalLogs()
      await waitForVote(id)
    }
  },
)

t.test('a replica records each vote it casts, and the reason for each rejection', async t => {
  const { running, waitForLeader, propose, waitForIdenticalLogs } = await startCluster()
  await propose([makePayload('before')])
  await waitForIdenticalLogs()
  const first = await waitForLeader()
  const [id] = [...running].find(([, member]) => member === first) as [number, RaftMember]
  running.delete(id)
  await first.stop()

  const second = await waitForLeader()
  const [voter] = [...running.values()].filter(member => member !== second)
  const { term } = second.log.leadership
  const vote = voter?.log.voteHistory.votes.find(record => record.term === term && !record.isFirstRound)
  t.match(vote, { candidate: second.log.leadership.leader, granted: true, why: undefined })

  const history = new VoteHistory(member => `order-${member}`)
  const request = { type: 'preVoteRequest', from: 3, to: 2, term: 5, lastIndex: 7, lastTerm: 4 } as const
  const response = { type: 'preVoteResponse', from: 2, to: 3, term: 4, granted: false, lastIndex: 8 } as const
  history.record(request, [response], { isCandidateUpToDate: () => false })
  t.match(history.votes, [{ term: 5, candidate: 'order-3', isFirstRound: true, granted: false, why: 'lacks entries' }])
})

t.test('a replica that lost its log warns at every start until its peers restore it', async t => {
  const { running, getLogPath, restart, propose, waitForIdenticalLogs, waitForVote } = await startCluster()
  await propose([makePayload('a')])
  await waitForIdenticalLogs()
  for (const id of [2, 3]) await running.get(id)?.stop()
  t.match((await restart(1, () => rmSync(getLogPath(1)))).warnings, [
    /^log\.jsonl is missing: starting with an empty log/,
  ])
  t.match((await restart(1, () => {})).warnings, [/^the log was lost before this start: starting with an empty log/])

  for (const id of [2, 3]) await restart(id, () => {})
  await waitForIdenticalLogs()
  await waitForVote(1)
  t.strictSame((await restart(1, () => {})).warnings, [])
})

t.test('a replica refuses to start with a different number of replicas', async t => {
  const { dataDirectory, running, propose } = await startCluster()
  await propose([makePayload('a')])
  await running.get(1)?.stop()
  await t.rejects(
    startMember(dataDirectory, 1, realDisk, adapter => adapter, 5),
    { message: /belongs to a shop with 3 replicas/ },
  )

  // `crc` covers the same fields as in older releases, so that they can read the file after a rollback.
  const path = join(dataDirectory, 'order-1', 'state.json')
  const { replicas, replicasCrc, crc, ...state } = JSON.parse(readFileSync(path, 'utf8'))
  const { term, vote, voting, syncedBytes, commitIndex } = state
  t.strictSame([Object.keys(state).length, replicas, typeof replicasCrc], [5, 3, 'string'])

  const checked = JSON.stringify({ term, vote, voting, syncedBytes, commitIndex })
  t.equal(crc, crc32(checked).toString(16).padStart(8, '0'))
  writeFileSync(path, JSON.stringify({ ...state, crc }))
  const restarted = await startMember(dataDirectory, 1)
  t.strictSame(restarted.warnings, [], "this release can read an older release's file")
  await restarted.stop()
})

t.test('a replica whose state file is missing or corrupt keeps its log but stops voting', async t => {
  const { dataDirectory, restart, propose, waitForIdenticalLogs, waitForVote } = await startCluster()
  await propose([makePayload('a')])
  await waitForIdenticalLogs()

  for (const damage of [(path: string) => rmSync(path), (path: string) => writeFileSync(path, '{"term":0,"vote":2}')]) {
    const member = await restart(1, () => damage(join(dataDirectory, 'order-1', 'state.json')))
    t.match(member.warnings, [/state.json is missing or damaged/])
    await propose([makePayload('b')])
    await waitForIdenticalLogs()
    await waitForVote(1)
  }

  t.notOk(readdirSync(join(dataDirectory, 'order-1')).some(name => name.includes('corrupt')))
})

t.test('a state file that is older than the log is treated as missing', async t => {
  const { dataDirectory, running, getLogPath, restart, propose, waitForIdenticalLogs, waitForVote } =
    await startCluster()
  await propose([makePayload('a')])
  await waitForIdenticalLogs()
  const file = join(dataDirectory, 'order-1', 'state.json')
  const oldState = readFileSync(file)
  const { term } = JSON.parse(oldState.toString())
  await waitFor('a newer term', async () => {
    for (const id of [2, 3]) await restart(id, () => {})
    return (running.get(1) as RaftMember).log.leadership.term > term
  })
  await propose(Array.from({ length: 100 }, (_, i) => makePayload(`k${i}`)))
  await waitForIdenticalLogs()

  const member = await restart(1, () => writeFileSync(file, oldState))
  t.match(member.warnings, [/^state\.json is older than log\.jsonl; this replica will not vote/])
  await propose([makePayload('b')])
  await waitForIdenticalLogs()
  await waitForVote(1)

  const corrupted = await restart(1, () => {
    writeFileSync(file, oldState)
    rmSync(join(dataDirectory, 'order-1', 'log.ring'))
    const bytes = readFileSync(getLogPath(1))
    bytes[bytes.length - 10] = 0
    writeFileSync(getLogPath(1), bytes)
  })
  t.match(corrupted.warnings, [/its synced length is unknown: set aside/])

  await waitForIdenticalLogs()
  await waitForVote(1)
})

t.test('a bad line together with a missing state file truncates nothing and starts no new shop', async t => {
  const { dataDirectory, running, getLogPath, restart, propose, waitForIdenticalLogs, waitForVote } =
    await startCluster()
  await propose(Array.from({ length: 100 }, (_, i) => makePayload(`k${i}`)))
  await waitForIdenticalLogs()

  const damage = (id: number) => {
    rmSync(join(dataDirectory, `order-${id}`, 'state.json'))
    rmSync(join(dataDirectory, `order-${id}`, 'log.ring'))
    const bytes = readFileSync(getLogPath(id))
    bytes[10] = (bytes[10] as number) ^ 1
    writeFileSync(getLogPath(id), bytes)

    return bytes
  }

  const readSetAsideLog = (id: number) => readFileSync(`${getLogPath(id)}.corrupt-now`)
  let damagedBytes = Buffer.alloc(0)
  const member = await restart(1, () => {
    damagedBytes = damage(1)
  })
  t.match(member.warnings, [
    /state.json is missing/,
    /is corrupt at byte 0, and its synced length is unknown: set aside/,
  ])
  t.equal(member.warnings.length, 2)
  t.ok(readSetAsideLog(1).equals(damagedBytes), 'the log is set aside as it was')

  await waitForIdenticalLogs()
  await waitForVote(1)

  for (const id of members) await running.get(id)?.stop()
  const lost = await Promise.all(members.map(id => restart(id, () => damage(id))))

  // A member's vote becomes null once it has heard from the others. If they were to start a new shop, it'd be then.
  const readState = (id: number) => JSON.parse(readFileSync(join(dataDirectory, `order-${id}`, 'state.json'), 'utf8'))
  await waitFor('all members to hear from each other', () => members.every(id => readState(id).vote === null))
  const restarted = await Promise.all(members.map(id => restart(id, () => {})))

  for (const [group, warning] of [
    [lost, /set aside as .*corrupt-now/],
    [restarted, /^the log was lost before this start/],
  ] as const) {
    for (const { log, warnings } of group) {
      t.strictSame([log.status.role, log.status.lastIndex], ['learner', 0])
      t.match(warnings.at(-1), warning)
    }
  }
})

t.test('a crash before a bad log is set aside changes nothing', async t => {
  const { dataDirectory, running, getLogPath, restart, propose, waitForIdenticalLogs, waitForVote } =
    await startCluster()
  await propose(Array.from({ length: 100 }, (_, i) => makePayload(`k${i}`)))
  await waitForIdenticalLogs()
  await running.get(1)?.stop()

  const directory = join(dataDirectory, 'order-1')

  const flipBit = (offset: number) => {
    const bytes = readFileSync(getLogPath(1))
    bytes[offset] = (bytes[offset] as number) ^ 1
    writeFileSync(getLogPath(1), bytes)
    return bytes
  }

  const rename = () => Promise.reject(new Error('crash'))
  for (const loseState of [() => rmSync(join(directory, 'state.json')), () => {}]) {
    loseState()
    rmSync(join(directory, 'log.ring'))
    const damagedBytes = flipBit(2_000)
    await t.rejects(startMember(dataDirectory, 1, { ...realDisk, rename }), { message: 'crash' })
    t.ok(readFileSync(getLogPath(1)).equals(damagedBytes))
    t.match((await restart(1, () => {})).warnings.at(-1), /set aside/)
    t.ok(readFileSync(`${getLogPath(1)}.corrupt-now`).equals(damagedBytes))

    await waitForIdenticalLogs()
    await waitForVote(1)
    await running.get(1)?.stop()
  }
})

t.test('a log that gets corrupted while its replica knows no term does not start a new shop either', async t => {
  const dataDirectory = createTempDirectory()
  const startAlone = async () => startMember(dataDirectory, 1, realDisk, undefined, 3)
  const directory = join(dataDirectory, 'order-1')
  mkdirSync(directory, { recursive: true })

  const line = createLogEntry(1, 4, makePayload('a'))
  writeFileSync(join(directory, 'log.jsonl'), Buffer.from(line.bytes).subarray(line.start, line.end))
  await (await startAlone()).stop()
  const readState = () => JSON.parse(readFileSync(join(directory, 'state.json'), 'utf8'))
  t.match(
    readState(),
    { term: 0, vote: null, voting: false },
    'the state was lost, and no peer has supplied a term yet',
  )

  const bytes = readFileSync(join(directory, 'log.jsonl'))
  bytes[10] = (bytes[10] as number) ^ 1
  writeFileSync(join(directory, 'log.jsonl'), bytes)
  rmSync(join(directory, 'log.ring'))

  const member = await startAlone()
  t.match(member.warnings, [/set aside/])
  await member.stop()
  t.match(readState(), { term: 1, vote: 0, voting: false })
})

t.test('a failed fsync is fatal: the replica acknowledges nothing and reports a fatal error', async t => {
  let isBroken = false
  const failSync = () => Promise.reject(Object.assign(new Error('i/o error'), { code: 'EIO' }))
  const disk = createFaultyDisk(realFile =>
    createFaultyFile(realFile, { sync: () => (isBroken ? failSync() : realFile.sync()) }),
  )
  const { waitForLeader, propose } = await startCluster({ 1: disk, 2: disk, 3: disk })
  await propose([makePayload('a')])

  const { log, failures } = await waitForLeader()
  isBroken = true
  await t.rejects(log.propose([makePayload('b')]))

  const [failure] = await waitFor('the leader to fail', () => (failures.length > 0 ? failures : null))
  t.match(failure, /fdatasync of the log failed: i\/o error/)
})

t.test('a checkpoint that failed on a full disk is saved later', async t => {
  const dataDirectory = createTempDirectory()
  const rejectedCommitIndexes = new Map<number, number>()
  let isFull = false

  const failWhileFull = (adapter: StateAdapter, id: number): StateAdapter => ({
    read: () => adapter.read(),
    async write(state) {
      if (isFull) {
        rejectedCommitIndexes.set(id, state?.commitIndex ?? 0)
        throw diskFullError()
      }
      await adapter.write(state)
    },
  })

  const running = await Promise.all(
    members.map(id => startMember(dataDirectory, id, realDisk, adapter => failWhileFull(adapter, id))),
  )
  const { log } = await waitFor('a leader', () => running.find(({ log }) => log.leadership.isLeader) ?? null)
  const readState = (id: number) => JSON.parse(readFileSync(join(dataDirectory, `order-${id}`, 'state.json'), 'utf8'))

  // A vote that can't be saved would block its member, so wait for the votes before filling the disk.
  const { term } = log.leadership
  const isSettled = (id: number) => readState(id).voting && readState(id).term === term
  await waitFor('every vote to be saved', () => members.every(isSettled))
  isFull = true

  const index = await log.propose([makePayload('a')])
  const wasRejected = (id: number) => (rejectedCommitIndexes.get(id) ?? 0) >= index
  await waitFor('every checkpoint to fail', () => members.every(wasRejected))
  isFull = false
  for (const member of running) await member.stop()

  for (const id of members) {
    t.ok(readState(id).commitIndex >= index, `order-${id}`)
  }

  await t.rejects(
    log.readBarrier(),
    { reason: 'NOT_LEADER' } as unknown as Error,
    'nothing is confirmed after stopping',
  )
})

/** A transport that records the messages sent. */
function createRecordingTransport(): { sent: Message[]; transport: Transport } {
  const sent: Message[] = []
  const transport: Transport = {
    send: message => void sent.push(message),
    onMessage: () => {},
    onConnected: () => {},
    onDisconnected: () => {},
    start: async () => {},
    stop: async () => {},
    releaseLock: async () => {},
  }

  return { sent, transport }
}

/** Starts a follower whose syncs, state file, and checkpoints the test controls. The test also plays the leader. */
async function startControlledFollower() {
  const dataDirectory = createTempDirectory()
  const { sent, transport } = createRecordingTransport()
  const syncs: (() => void)[] = []
  const controls = {
    isSlow: false,
    isBroken: false,
    syncCount: 0,
    now: systemClock.now,
    beforeSave: async (_state: StoredReplicaState | null) => {},
    checkpoint: () => {},
  }

  const disk = createFaultyDisk(realFile =>
    createFaultyFile(realFile, {
      sync() {
        controls.syncCount++
        if (controls.isBroken) throw new Error('EIO')
        return controls.isSlow ? new Promise(resolve => syncs.push(resolve)) : realFile.sync()
      },
    }),
  )

  const wrapStateAdapter = (adapter: StateAdapter): StateAdapter => ({
    read: () => adapter.read(),
    async write(written) {
      await controls.beforeSave(written)
      await adapter.write(written)
    },
  })

  const setTimer: Clock['setTimer'] = (callback, delayMs) => {
    if (delayMs !== checkpointIntervalMs) return systemClock.setTimer(callback, delayMs)
    controls.checkpoint = callback
    return null
  }

  const member = await startMember(dataDirectory, 1, disk, wrapStateAdapter, members.length, transport, {
    now: () => controls.now(),
    setTimer,
    clearTimer: systemClock.clearTimer,
  })

  for (const from of [2, 3]) {
    transport.onMessage({ type: 'preVoteResponse', from, to: 1, term: 1, granted: false, lastIndex: 2 })
  }

  const append = (from: number, term: number, first = 1, commitIndex = 0): void => {
    const entries = [first, first + 1].map(index => createLogEntry(index, term, null))
    const fields = {
      prevIndex: first - 1,
      prevTerm: first === 1 ? 0 : term,
      count: 2,
      entries,
      commitIndex,
      round: 1,
    }

    transport.onMessage({ type: 'appendRequest', from, to: 1, term, ...fields })
  }

  const waitForSyncs = (count: number) => waitFor(`sync ${count}`, () => syncs.length >= count)
  const acknowledged = () =>
    sent.flatMap(message => (message.type === 'appendResponse' && message.accepted ? [message.matchIndex] : []))
  return { dataDirectory, member, controls, append, syncs, waitForSyncs, acknowledged }
}

for (const timing of ['before the truncation', 'after the truncation']) {
  t.test(`a sync of overwritten entries that ends ${timing} does not acknowledge their replacements`, async t => {
    const { member, controls, append, syncs, waitForSyncs, acknowledged } = await startControlledFollower()
    controls.isSlow = true
    append(2, 1)
    await waitForSyncs(1)
    controls.beforeSave = async () => {
      if (timing === 'before the truncation') syncs[0]?.()
    }
    append(3, 2)

    // The second sync erases the first two entries from the ring.
    await waitForSyncs(2)
    syncs[1]?.()
    await waitFor('the new term', () => member.log.leadership.term === 2)
    syncs[0]?.()
    await waitForSyncs(3)
    t.strictSame(acknowledged(), [])

    syncs[2]?.()
    await waitFor('the entries to be acknowledged', () => acknowledged().length > 0)
    t.strictSame(acknowledged(), [2])

    controls.isSlow = false
    await member.stop()
  })
}

t.test('a stopping replica waits for all appended entries, including those appended during its last sync', async t => {
  const { dataDirectory, member, controls, append, syncs, waitForSyncs } = await startControlledFollower()
  controls.isSlow = true
  append(2, 1)
  await waitForSyncs(1)
  append(2, 1, 3)

  const stopped = member.stop()
  controls.isSlow = false
  syncs[0]?.()
  await stopped
  t.match(readFileSync(join(dataDirectory, 'order-1', 'log.jsonl'), 'latin1'), /"index":4,/)
})

t.test('a replica that is catching up syncs only periodically', async t => {
  const { dataDirectory, member, controls, append, acknowledged } = await startControlledFollower()
  let nowMs = systemClock.now()
  controls.now = () => nowMs

  const countSyncs = (action: () => void): number => {
    const before = controls.syncCount
    action()
    return controls.syncCount - before
  }

  const appendAll = (from: number, to: number) => {
    for (let first = from; first < to; first += 2) append(2, 1, first, 100)
  }

  append(2, 1, 1, 2)
  await waitFor('a vote', () => hasVote(member))

  // The barrier is rejected only after the vote is saved, so this waits for the save.
  await member.log.readBarrier().catch(() => {})
  t.equal(
    countSyncs(() => appendAll(3, 60)),
    1,
    'the first batch is synced once',
  )

  await waitFor('the sync to finish', () => acknowledged().length > 1)
  t.strictSame(acknowledged(), [2, 4])
  const before = controls.syncCount
  nowMs += 20
  await waitFor('the others to be acknowledged', () => acknowledged().at(-1) === 60)
  t.equal(controls.syncCount - before, 1, 'one more sync covers everything that arrived within 20 ms')
  t.equal(
    countSyncs(() => appendAll(61, 98)),
    0,
  )
  t.equal(
    countSyncs(() => append(2, 1, 99, 100)),
    1,
    'it syncs immediately once it has caught up',
  )

  await waitFor('the sync to finish', () => acknowledged().at(-1) === 100)
  nowMs += 20
  append(2, 1, 101, 200)
  t.equal(
    countSyncs(() => append(2, 1, 103, 200)),
    0,
  )

  await member.stop()
  t.match(
    readFileSync(join(dataDirectory, 'order-1', 'log.jsonl'), 'latin1'),
    /"index":104,/,
    'entries waiting for a sync are written on stop',
  )
})

t.test('a disk failure during a deferred flush is fatal, unless the replica is already stopping', async t => {
  const startWithDeferredFlush = async () => {
    const follower = await startControlledFollower()
    let nowMs = systemClock.now()
    follower.controls.now = () => nowMs
    follower.append(2, 1, 1, 100)
    await waitFor('the first entries', () => follower.acknowledged().length > 0)
    follower.append(2, 1, 3, 100)
    t.strictSame(follower.acknowledged(), [2])

    follower.controls.isBroken = true

    const pass = (ms: number) => {
      nowMs += ms
    }

    return { ...follower, pass }
  }

  const running = await startWithDeferredFlush()
  running.pass(20)
  await waitFor('the fatal error', () => running.member.failures.length > 0)
  t.match(running.member.failures, [{ message: /^fdatasync of the log failed: EIO$/ }])

  const stopping = await startWithDeferredFlush()
  await stopping.member.stop()
  t.strictSame(stopping.member.failures, [], 'unacknowledged entries may be lost')
})

t.test('a checkpoint during a truncation does not save the old length of the log', async t => {
  const { member, controls, append, acknowledged } = await startControlledFollower()
  const savedLengths: number[] = []
  controls.beforeSave = async state => {
    savedLengths.push(state?.syncedBytes ?? 0)
    // Trigger a checkpoint while the truncation is saving the lower length.
    if (savedLengths.at(-2) !== 0 && savedLengths.at(-1) === 0) controls.checkpoint()
  }
  append(2, 1)
  await waitFor('the first entries', () => acknowledged().length === 1)
  controls.checkpoint()
  await waitFor('a checkpoint', () => (savedLengths.at(-1) ?? 0) > 0)
  append(3, 2)
  await waitFor('the next entries', () => acknowledged().length === 2)
  t.equal(savedLengths.at(-1), 0)
  await member.stop()
})

t.test('the state counts as saved only once its latest version is on disk', async t => {
  const writes: (() => void)[] = []
  const adapter = { read: async () => null, write: () => new Promise<void>(resolve => writes.push(resolve)) }
  const { file } = await StateFile.open(adapter, members.length)
  const waitForWrites = (count: number) => waitFor(`write ${count}`, () => writes.length >= count)
  const first = file.save({ term: 1 })
  await waitForWrites(1)

  const second = file.save({ term: 2 })
  writes[0]?.()
  await first
  t.notOk(file.isSaved)

  await waitForWrites(2)
  writes[1]?.()
  await second
  t.ok(file.isSaved)
})

t.test('messages that arrive while a vote is being saved are queued, up to a limit', async t => {
  const dataDirectory = createTempDirectory()
  const diskReady = Promise.withResolvers<void>()
  const { sent, transport } = createRecordingTransport()
  let saves = 0

  const slow = (adapter: StateAdapter): StateAdapter => ({
    read: () => adapter.read(),
    // The first write is the one that creates a new replica's state file.
    write: state => (++saves === 1 ? adapter.write(state) : diskReady.promise.then(() => adapter.write(state))),
  })

  const member = await startMember(dataDirectory, 1, realDisk, slow, members.length, transport)
  const from = { from: 2, to: 1, lastIndex: 0, lastTerm: 0 }
  transport.onMessage({ type: 'voteRequest', term: 5, ...from })
  transport.onMessage({ type: 'voteRequest', term: 5, ...from, from: 3 })
  for (let count = 0; count < 1000; count++) transport.onMessage({ type: 'preVoteRequest', term: 6, ...from })
  diskReady.resolve()

  const countResponses = () => sent.filter(({ type }) => type === 'preVoteResponse').length
  await waitFor('the rest to be answered', () => countResponses() > 0)
  t.ok(countResponses() <= maxQueuedMessages, `${countResponses()} answered`)
  await member.stop()
})

// A full disk, an exhausted quota, and a file size limit (`ulimit -f`).
for (const code of ['ENOSPC', 'EDQUOT', 'EFBIG']) {
  t.test(
    `on a full disk (${code}), reads still work and pending entries are committed once there is space`,
    async t => {
      let isFull = false
      const disk = createFaultyDisk(realFile =>
        createFaultyFile(realFile, { append: appendUnlessFull(realFile, () => isFull, code) }),
      )
      const { waitForLeader, propose, waitForIdenticalLogs, running } = await startCluster({
        1: disk,
        2: disk,
        3: disk,
      })
      await propose([makePayload('a')])

      const { log } = await waitForLeader()
      isFull = true
      const waiting = log.propose([makePayload('b')])
      await waitFor('the leader to see that the disk is full', () => !log.isWritable)
      await log.readBarrier()
      t.match(log.readLines(2, 2).toString('latin1'), /"key":"a"/, 'reads still work')

      isFull = false
      t.equal(await waiting, 3, 'the pending entry is committed once there is space')
      await waitFor('the leader to see that there is space', () => log.isWritable)
      await waitForIdenticalLogs()
      for (const { failures } of running.values()) t.same(failures, [])
    },
  )
}

t.test('a leader whose log cannot grow gives way, counts as stalled, and catches up once it can write', async t => {
  let fullName = ''
  const createDisk = (id: number) =>
    createFaultyDisk(file =>
      createFaultyFile(file, { append: appendUnlessFull(file, () => fullName === `order-${id}`) }),
    )
  const cluster = await startCluster(Object.fromEntries(members.map(id => [id, createDisk(id)])))
  await cluster.propose([makePayload('a')])

  const { log } = await cluster.waitForLeader()
  fullName = log.leadership.leader as string
  await cluster.propose([makePayload('b')])
  await waitFor('the leader to give way', () => log.isStalled)
  t.not((await cluster.waitForLeader()).log.leadership.leader, fullName)
  await cluster.propose([makePayload('c')])

  fullName = ''
  await cluster.waitForIdenticalLogs()
  await waitFor('the stall to end', () => !log.isStalled)
})

t.test('ticks are counted on demand, and the replica only wakes up when one is due', async t => {
  let nowMs = 1000.3
  let timer: { atMs: number; callback: () => void } | null = null
  const clock: Clock = {
    now: () => nowMs,
    setTimer: (callback, delayMs) => {
      timer = { atMs: nowMs + delayMs, callback }
      return timer
    },
    clearTimer: () => {
      timer = null
    },
  }

  let wakeups = 0
  const ticker = new Ticker(clock, () => wakeups++)

  const advanceClock = (ms: number) => {
    nowMs += ms
    if (timer !== null && timer.atMs <= nowMs) {
      const { callback } = timer
      timer = null
      callback()
    }
  }

  const expectAfter = (ms: number, expected: { wakeups: number; ticks: number }, message: string) => {
    advanceClock(ms)
    t.same({ wakeups, ticks: ticker.takeElapsedTicks() }, expected, message)
  }

  ticker.scheduleAfter(3)
  expectAfter(29.6, { wakeups: 0, ticks: 2 }, 'another event comes first: two ticks have passed')
  ticker.scheduleAfter(15)
  expectAfter(0.9, { wakeups: 1, ticks: 1 }, 'a timer that is set is left alone')
  ticker.scheduleAfter(25)
  ticker.scheduleAfter(1)
  expectAfter(11, { wakeups: 2, ticks: 1 }, 'unless it would fire too late')
  ticker.scheduleAfter(1)
  ticker.scheduleAfter(25)
  expectAfter(100, { wakeups: 2, ticks: 10 }, 'or much too early')
  expectAfter(150, { wakeups: 3, ticks: 15 }, 'a scheduled wait counts in full')
  ticker.scheduleAfter(25)
  expectAfter(60_000, { wakeups: 4, ticks: 26 }, 'the time in which the process was frozen does not count')
  ticker.scheduleAfter(1)
  expectAfter(10, { wakeups: 5, ticks: 1 }, 'then counting resumes')
  for (const wakeups of [6, 7, 8]) {
    ticker.scheduleAfter(1)
    expectAfter(100, { wakeups, ticks: 2 }, 'on a server that is always slow, time passes slowly')
  }
  ticker.scheduleAfter(1)
  ticker.stop()
  advanceClock(100)
  t.equal(wakeups, 8)
})

t.test("a second process on a replica's directory exits before it touches anything", async t => {
  const dataDirectory = createTempDirectory()
  const main = fileURLToPath(new URL('../../src/main.ts', import.meta.url))

  const start = () => {
    const env = { BAZAAR_NAME: 'order-1', BAZAAR_DATA: dataDirectory, BAZAAR_REPLICAS: '1' }
    return spawn(process.execPath, [main], { env, stdio: ['ignore', 'pipe', 'pipe'] })
  }

  const first = start()
  const ended = once(first, 'exit')
  t.teardown(async () => {
    first.kill('SIGKILL')
    await ended
  })

  const log = join(dataDirectory, 'order-1', 'log.jsonl')
  await waitFor('the first process to write its log', () => existsSync(log) && readFileSync(log).length > 0)

  // The lock must hold even while the first process is paused and can't respond.
  first.kill('SIGSTOP')
  const before = { log: readFileSync(log), inProgress: join(dataDirectory, 'order-1', 'state.json.tmp') }
  writeFileSync(before.inProgress, 'written by the first process')
  const second = start()
  const [[status], ...output] = await Promise.all([once(second, 'exit'), text(second.stderr), text(second.stdout)])
  t.equal(status, 1)
  t.match(output.join(''), /order-1\.peer\.sock: another process is already listening/)
  t.ok(readFileSync(log).equals(before.log))
  t.equal(readFileSync(before.inProgress, 'utf8'), 'written by the first process')

  rmSync(before.inProgress)
  // The first process resumes, and releases the lock when it stops.
  first.kill('SIGCONT')
  first.kill('SIGTERM')
  t.same(await ended, [0, null])
  t.notOk(existsSync(join(dataDirectory, 'order-1.peer.sock')))
})

t.test('a silent leader is detected even if every timer fires late', async t => {
  const dataDirectory = createTempDirectory()
  const randomDelayMs = () => 45 + 30 * Math.random()
  const lateClock: Clock = {
    ...systemClock,
    setTimer: (call, delayMs) => systemClock.setTimer(call, delayMs + randomDelayMs()),
  }
  const getSocketPath = (member: number): string => join(dataDirectory, `${member}.sock`)
  const transports = members.map(id => new UnixTransport({ id, members, clock: systemClock, getSocketPath }))
  const running = await Promise.all(
    members.map((id, index) =>
      startMember(dataDirectory, id, realDisk, undefined, undefined, transports[index], lateClock),
    ),
  )
  t.teardown(async () => {
    for (const member of running) await member.stop()
  })

  const isLeader = ({ log }: RaftMember): boolean => log.leadership.isLeader
  await waitFor('a leader, and votes for all', () => running.some(isLeader) && running.every(hasVote))
  const leader = running.findIndex(isLeader)

  // Like a paused process, the leader goes silent but its connections stay open.
  for (const transport of transports.slice(leader, leader + 1)) transport.send = () => {}
  const others = running.toSpliced(leader, 1)
  await waitFor('another leader', () => others.some(isLeader))
})
