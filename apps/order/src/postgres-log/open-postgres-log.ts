import { existsSync, readFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { ConfigError } from '@bazaar/service'
import type { LogOpener, ReplicatedLogOptions } from '../log/replicated-log.ts'
import { describePermanentError, isPermanentDatabaseError } from './errors.ts'
import { fetchMissingEntries, openLogCache } from './log-cache.ts'
import { LostEntryTracker } from './lost-entries.ts'
import { PostgresLog } from './postgres-log.ts'
import { PostgresSession } from './session.ts'
import { formatApplicationName } from './statements.ts'
import { ensureCreatedAtIndex, ensureTables, SqlViewManager } from './views.ts'

/** An ID for this machine and data folder. It includes the boot ID, because cloned machines may have the same host name. */
function placeOf(data: string): string {
  const boot = '/proc/sys/kernel/random/boot_id'
  const started = existsSync(boot) ? ` (${readFileSync(boot, 'latin1').slice(0, 8)})` : ''
  return `${hostname()}:${data}${started}`
}

/** Opens the log that replicas on any number of machines share in a database. */
export function openPostgresLog({
  name,
  replicaCount,
  dataDirectory,
  databaseUrl,
  warn,
  onFatalError,
}: ReplicatedLogOptions): LogOpener {
  return async fold => {
    const folder = join(dataDirectory, name)
    await mkdir(folder, { recursive: true, mode: 0o700 })
    const copyOf = (member: string): string => join(dataDirectory, member, 'copy.jsonl')
    const copy = await openLogCache(copyOf(name), fold)

    const openSession = async (): Promise<PostgresSession> => {
      const session = await PostgresSession.open(databaseUrl, formatApplicationName(name))
      await ensureTables(session)
      return session
    }

    const place = placeOf(dataDirectory)
    const views = new SqlViewManager(warn)
    const members = Array.from({ length: replicaCount }, (_, at) => `order-${at + 1}`)
    const otherCopies = members.filter(member => member !== name).map(copyOf)

    try {
      const session = await openSession()
      await fetchMissingEntries(session, {
        cache: copy,
        stateMachine: fold,
        hostId: place,
        peerCachePaths: otherCopies,
      })
      await views.ensureViews(session)

      // Opening a second session also tests for a connection pooler that shares sessions, which the shop cannot use:
      // the call throws if it gets the first session's server connection again.
      const second = await openSession().finally(() => session.end(new Error('done')))
      ensureCreatedAtIndex(second).catch(({ message }: Error) =>
        warn(`the index that sorts orders by time is not made yet: ${message}`),
      )
    } catch (error) {
      if (error instanceof ConfigError) throw error
      if (isPermanentDatabaseError(error)) throw new ConfigError(describePermanentError(error as Error))
      // The replica starts all the same, and `SessionKeeper` tries again until the database answers.
      warn(`the database cannot be used now: ${(error as Error).message}`)
    }

    const folders = members.map(member => join(dataDirectory, member))
    const lost = new LostEntryTracker(folder, folders, fold)
    return new PostgresLog({
      name,
      hostId: place,
      openSession,
      cache: copy,
      stateMachine: fold,
      lostEntries: lost,
      views,
      warn,
      onFatalError,
    })
  }
}
