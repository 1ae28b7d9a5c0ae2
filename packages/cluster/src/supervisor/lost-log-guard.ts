import { statSync } from 'node:fs'
import { replicaLogPath } from '../base/data-directory.ts'
import { bazaarCommand } from '../systemd/shell.ts'
import type { ManagedProcess } from './managed-process.ts'

const lostLogProblem =
  'no replica has the order log anymore, so the shop stays closed; stop it, ' +
  `and put their directories back or run: ${bazaarCommand} restore BACKUP --data NEW_DIRECTORY`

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
      return isLost ? lostLogProblem : null
    }
  }
}
