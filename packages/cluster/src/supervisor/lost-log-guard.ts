import { statSync } from 'node:fs'
import { findLostLogProblem, lostLogProblem } from '@bazaar/data-directory'
import { replicaLogPath } from '../base/data-directory.ts'
import { ClusterError } from '../base/errors.ts'
import { describeSetAsideLog } from '../base/set-aside-log.ts'
import { formatShopCommand } from '../systemd/shell.ts'
import type { ManagedProcess } from './managed-process.ts'

/** Throws if a stopped shop has lost every log, because it would open as a sample shop, and back that up. */
export function assertLogNotLost(dataDir: string, replicaCount: number): void {
  if (findLostLogProblem(dataDir) === null) return

  const advice = `put the replicas' directories back, or run: ${formatRestoreAdvice(dataDir, replicaCount)}`
  const alternative = 'to begin a new shop instead, use a new data directory'
  throw new ClusterError('WRONG_STATE', `${lostLogProblem}; ${advice}; ${alternative}`)
}

/** Holds back these replicas while none has the log, because together they would begin a new, empty shop. */
export function guardAgainstLostLog(dataDir: string, replicas: readonly ManagedProcess[]): void {
  let isLost = false

  const mayHaveLog = ({ name, state }: ManagedProcess): boolean => {
    try {
      return statSync(replicaLogPath(dataDir, name)).size > 0
    } catch (error) {
      // A running replica still has its deleted log open, and an empty replica can copy it from there.
      const hasOpenLog = !isLost && (state === 'up' || state === 'paused')
      return hasOpenLog || (error as NodeJS.ErrnoException).code !== 'ENOENT'
    }
  }

  for (const replica of replicas) {
    replica.findStartProblem = () => {
      isLost = !replicas.some(mayHaveLog)
      return isLost ? describeLostLog(dataDir, replicas.length) : null
    }
  }
}

/** Says that no replica has a log, and how to reopen a shop that runs under a supervisor. */
export function describeLostLog(dataDir: string, replicaCount: number): string {
  return `${lostLogProblem}; stop it, and put their directories back or run: ${formatRestoreAdvice(dataDir, replicaCount)}`
}

function formatRestoreAdvice(dataDir: string, replicaCount: number): string {
  // If the replicas' directories are gone, `restore` can't tell how many there were.
  const restore = formatShopCommand(dataDir, `restore BACKUP --replace --replicas ${replicaCount}`)

  const setAsideLog = describeSetAsideLog(dataDir)
  if (setAsideLog === null) return restore
  return `${restore}; if no backup is newer than ${setAsideLog}, run: ${formatShopCommand(dataDir, 'recover')}`
}
