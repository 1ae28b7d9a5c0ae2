import { join } from 'node:path'
import { socketPath, systemClock } from '@bazaar/contract'
import type { LogPlace, OpenLog } from '../log/replicated-log.ts'
import { RaftLog } from './raft-log.ts'
import { openReplicaFiles } from './recovery.ts'
import { UnixTransport } from './transport.ts'

/** Opens a log that the replicas agree on with Raft. Each replica keeps its copy in its own files. */
export function openRaftLog({ id, replicas, data, isOnMachines, warn, fatal }: LogPlace): OpenLog {
  return async fold => {
    const nameOf = (member: number): string => `order-${member}`
    const members = Array.from({ length: replicas }, (_, place) => place + 1)
    const transport = new UnixTransport({
      id,
      members,
      clock: systemClock,
      socketOf: member => socketPath(data, `${nameOf(member)}.peer`),
    })

    await transport.claim()
    const { logFile, stateFile } = await openReplicaFiles(join(data, nameOf(id)), {
      replicas,
      fold,
      timestamp: () => new Date().toISOString().replaceAll(':', ''),
      warn,
    })

    const { random } = Math
    // Replicas refuse to vote until they notice that the leader is dead. Across machines that takes longer, so a candidate
    // repeats its request up to 40 times (0.8 s).
    const hintRetries = isOnMachines ? 40 : undefined
    return new RaftLog({
      id,
      members,
      nameOf,
      logFile,
      stateFile,
      transport,
      clock: systemClock,
      random,
      hintRetries,
      fatal,
    })
  }
}
