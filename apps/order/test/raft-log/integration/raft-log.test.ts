import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { crc32 } from 'node:zlib'
import { type Clock, encodeLogEvent, systemClock } from '@bazaar/contract'
import t from 'tap'
import { assertShape } from '../../../../../test/support/assert-shape.ts'
import { createTempDirectory } from '../../../../../test/support/temp-directory.ts'
import { waitFor } from '../../../../../test/support/wait.ts'
import { type Disk, realDisk } from '../../../src/log/disk.ts'
import { createLogEntry } from '../../../src/log/log-file.ts'
import { UnixTransport } from '../../../src/raft-log/transport.ts'
import { VoteHistory } from '../../../src/raft-log/vote-history.ts'
import { appendUnlessFull, createFaultyFile, diskFullError } from '../../fixtures/faulty-file.ts'
import {
  createFaultyDisk,
  hasVote,
  members,
  type RaftMember,
  type StateAdapter,
  startMember,
} from '../../fixtures/raft-member.ts'
import { type Harness, runReplicatedLogSuite } from '../../fixtures/replicated-log-suite.ts'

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
      assertShape(t, member.warnings, [/is corrupt at byte .* set aside as .*corrupt-now/])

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
  t.hasStrict(vote, { candidate: second.log.leadership.leader, granted: true, why: undefined })

  const history = new VoteHistory(member => `order-${member}`)
  const request = { type: 'preVoteRequest', from: 3, to: 2, term: 5, lastIndex: 7, lastTerm: 4 } as const
  const response = { type: 'preVoteResponse', from: 2, to: 3, term: 4, granted: false, lastIndex: 8 } as const
  history.record(request, [response], { isCandidateUpToDate: () => false })
  t.hasStrict(history.votes, [
    { term: 5, candidate: 'order-3', isFirstRound: true, granted: false, why: 'lacks entries' },
  ])
})

t.test('a replica that lost its log warns at every start until its peers restore it', async t => {
  const { running, getLogPath, restart, propose, waitForIdenticalLogs, waitForVote } = await startCluster()
  await propose([makePayload('a')])
  await waitForIdenticalLogs()
  for (const id of [2, 3]) await running.get(id)?.stop()
  assertShape(t, (await restart(1, () => rmSync(getLogPath(1)))).warnings, [
    /^log\.jsonl is missing: starting with an empty log/,
  ])
  assertShape(t, (await restart(1, () => {})).warnings, [
    /^the log was lost before this start: starting with an empty log/,
  ])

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
  const { replicas, replicasCrc, peerFormats, peerFormatsCrc, crc, ...state } = JSON.parse(readFileSync(path, 'utf8'))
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
    assertShape(t, member.warnings, [/state.json is missing or damaged/])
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
  assertShape(t, member.warnings, [/^state\.json is older than log\.jsonl; this replica will not vote/])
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
  assertShape(t, corrupted.warnings, [/its synced length is unknown: set aside/])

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
  assertShape(t, member.warnings, [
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
  t.hasStrict(
    readState(),
    { term: 0, vote: null, voting: false },
    'the state was lost, and no peer has supplied a term yet',
  )

  const bytes = readFileSync(join(directory, 'log.jsonl'))
  bytes[10] = (bytes[10] as number) ^ 1
  writeFileSync(join(directory, 'log.jsonl'), bytes)
  rmSync(join(directory, 'log.ring'))

  const member = await startAlone()
  assertShape(t, member.warnings, [/set aside/])
  await member.stop()
  t.hasStrict(readState(), { term: 1, vote: 0, voting: false })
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
      for (const { failures } of running.values()) t.strictSame(failures, [])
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

t.test("a second process on a replica's directory exits before it touches anything", async t => {
  const dataDirectory = createTempDirectory()
  const main = fileURLToPath(new URL('../../../src/main.ts', import.meta.url))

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
  t.strictSame(await ended, [0, null])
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
