import { join } from 'node:path'
import { getProcessName, systemClock } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { CommitConflictError } from '@bazaar/raft'
import { ConfigError } from '@bazaar/service'
import { trackAnnouncedFormat } from '../log/announced-format.ts'
import type { LogOpener, ReplicatedLogOptions } from '../log/replicated-log.ts'
import { RaftLog } from './raft-log.ts'
import { openReplicaFiles } from './recovery.ts'
import { UnixTransport } from './transport.ts'

/**
 * When the leader dies, each replica denies its vote until it has noticed that for itself. Noticing takes longer when
 * the replicas are on different cluster nodes, so there a candidate repeats its request up to this many times (0.8 s).
 */
const multiNodeMaxFastRetries = 40

const getMemberName = (id: number): string => getProcessName('order', id)

/** Opens a log that is replicated with Raft. Each replica stores the log in its own files. */
export function openRaftLog(options: ReplicatedLogOptions): LogOpener {
  const { id, replicaCount, dataDirectory, isMultiNode, info, warn, onFatalError } = options

  return async stateMachine => {
    const members = Array.from({ length: replicaCount }, (_, index) => index + 1)
    const transport = new UnixTransport({
      id,
      members,
      clock: systemClock,
      getSocketPath: member => socketPath(dataDirectory, `${getMemberName(member)}.peer`),
    })

    await transport.acquireLock()
    const directory = join(dataDirectory, getMemberName(id))
    const { logFile, stateFile } = await openReplicaFiles(directory, {
      replicaCount,
      stateMachine,
      getTimestamp: () => new Date().toISOString().replaceAll(':', ''),
      warn,
    })

    return new RaftLog({
      id,
      members,
      getMemberName,
      logFile,
      stateFile,
      transport,
      clock: systemClock,
      random: Math.random,
      getAnnouncedFormat: trackAnnouncedFormat(stateMachine, systemClock, options.canUpgradeFormat),
      maxFastRetries: isMultiNode ? multiNodeMaxFastRetries : undefined,
      info,
      onFatalError: error => onFatalError(error instanceof CommitConflictError ? explainConflict(directory) : error),
    })
  }
}

/** The replica doesn't drop its log by itself, because that log may be the only one with some confirmed orders. */
function explainConflict(directory: string): ConfigError {
  return new ConfigError(
    `${directory} has a different order log than the leader, so one of the two is from before a restore or recovery; ` +
      'if it is this one, stop the shop, move that directory out of the data directory, and start the shop again',
  )
}
