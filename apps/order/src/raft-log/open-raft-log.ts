import { join } from 'node:path'
import { systemClock } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import type { LogOpener, ReplicatedLogOptions } from '../log/replicated-log.ts'
import { RaftLog } from './raft-log.ts'
import { openReplicaFiles } from './recovery.ts'
import { UnixTransport } from './transport.ts'

/** Opens a log that the replicas agree on with Raft. Each replica keeps its copy in its own files. */
export function openRaftLog({
  id,
  replicaCount,
  dataDirectory,
  isMultiNode,
  warn,
  onFatalError,
}: ReplicatedLogOptions): LogOpener {
  return async fold => {
    const nameOf = (member: number): string => `order-${member}`
    const members = Array.from({ length: replicaCount }, (_, place) => place + 1)
    const transport = new UnixTransport({
      id,
      members,
      clock: systemClock,
      getSocketPath: member => socketPath(dataDirectory, `${nameOf(member)}.peer`),
    })

    await transport.acquireLock()
    const { logFile, stateFile } = await openReplicaFiles(join(dataDirectory, nameOf(id)), {
      replicaCount,
      stateMachine: fold,
      getTimestamp: () => new Date().toISOString().replaceAll(':', ''),
      warn,
    })

    const { random } = Math
    // Replicas refuse to vote until they notice that the leader is dead. Across machines that takes longer, so a candidate
    // repeats its request up to 40 times (0.8 s).
    const hintRetries = isMultiNode ? 40 : undefined
    return new RaftLog({
      id,
      members,
      getMemberName: nameOf,
      logFile,
      stateFile,
      transport,
      clock: systemClock,
      random,
      hintRetries,
      onFatalError,
    })
  }
}
