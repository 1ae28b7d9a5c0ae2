import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { type Clock, systemClock } from '@bazaar/contract'
import { DurableJSONFile } from '@bazaar/service'
import type { Adapter } from 'lowdb'
import { type Disk, type DiskFile, realDisk } from '../src/log/disk.ts'
import { RaftLog } from '../src/raft-log/raft-log.ts'
import { recoverReplica, type StoredReplicaState } from '../src/raft-log/recovery.ts'
import { type Transport, UnixTransport } from '../src/raft-log/transport.ts'
import type { Member } from './replicated-log-suite.ts'

export const members = [1, 2, 3]

export interface RaftMember extends Member {
  readonly log: RaftLog
  readonly warnings: string[]
  readonly failures: Error[]
  stop(): Promise<void>
}

/** A disk that wraps each file it opens, in order to inject faults. */
export function createFaultyDisk(wrapFile: (realFile: DiskFile) => DiskFile): Disk {
  return { ...realDisk, open: async path => wrapFile(await realDisk.open(path)) }
}

export type StateAdapter = Adapter<StoredReplicaState | null>

export async function startMember(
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
export const hasVote = ({ log }: RaftMember): boolean => log.status.role !== 'learner'
