import { AssertionError } from 'node:assert'
import { existsSync, readFileSync, statSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { getProcessNames, systemClock, unencryptedDatabaseWarning } from '@bazaar/contract'
import { ConfigError } from '@bazaar/service'
import { trackAnnouncedFormat } from '../../log/announced-format.ts'
import type { LogOpener, ReplicatedLogOptions } from '../../log/replicated-log.ts'
import { CreatedAtIndexBuilder } from '../database/created-at-index.ts'
import { describePermanentError, isPermanentDatabaseError } from '../database/errors.ts'
import { PostgresSession } from '../database/session.ts'
import { checkShopPresence } from '../database/shop-presence.ts'
import { ensureTables, SqlViewManager } from '../database/views.ts'
import { LostEntryTracker } from '../lost-entries/lost-entries.ts'
import { formatApplicationName } from '../sql/session-name.ts'
import { fetchMissingEntries, openLogCache } from './log-cache.ts'
import { PostgresLog } from './postgres-log.ts'
import { joinServerList } from './server-list.ts'
import { SessionFormats } from './session-formats.ts'

/** Opens a log that is stored in a database, which replicas on any number of servers can share. */
export function openPostgresLog(options: ReplicatedLogOptions): LogOpener<PostgresLog> {
  const { name, replicaCount, dataDirectory, databaseUrl, info, warn, onFatalError } = options
  const hostId = getHostId(dataDirectory)
  const members = getProcessNames('order', replicaCount)
  const getDirectory = (member: string): string => join(dataDirectory, member)
  const getCachePath = (member: string): string => join(dataDirectory, member, 'copy.jsonl')
  const hasCachedEntries = (member: string): boolean =>
    (statSync(getCachePath(member), { throwIfNoEntry: false })?.size ?? 0) > 0

  return async stateMachine => {
    const getAnnouncedFormat = trackAnnouncedFormat(stateMachine, systemClock, options.canUpgradeFormat)
    await mkdir(getDirectory(name), { recursive: true, mode: 0o700 })
    const cache = await openLogCache(getCachePath(name), stateMachine)

    let hasWarnedOfExposure = false
    const openSession = async (): Promise<PostgresSession> => {
      const mayBeNew = cache.lastIndex === 0 && !members.some(hasCachedEntries)
      const session = await PostgresSession.open(databaseUrl, formatApplicationName(name, getAnnouncedFormat()))
      if (!hasWarnedOfExposure && session.isExposed) {
        hasWarnedOfExposure = true
        warn(unencryptedDatabaseWarning)
      }

      await checkShopPresence(session, { mayBeNew })
      await ensureTables(session)
      await joinServerList(session, hostId)
      return session
    }

    const peerCachePaths = members.filter(member => member !== name).map(getCachePath)
    const views = new SqlViewManager(warn)
    const indexBuilder = new CreatedAtIndexBuilder(openSession, warn)

    try {
      const session = await openSession()
      await fetchMissingEntries(session, { cache, stateMachine, hostId, peerCachePaths })
      await views.ensureViews(session)

      // The index is built in a second session. Opening it while the first is still open also detects a connection
      // pooler that shares sessions, which the shop can't use: the call throws if it gets the same connection again.
      const indexSession = await openSession().finally(() => session.end(new Error('done')))
      void indexBuilder.attempt(indexSession)
    } catch (error) {
      if (error instanceof ConfigError || error instanceof AssertionError) throw error
      if (isPermanentDatabaseError(error)) throw new ConfigError(describePermanentError(error as Error))
      // The replica starts anyway, and `PostgresSessionManager` retries until the database responds.
      warn(`the database is unavailable: ${(error as Error).message}`)
    }

    const lostEntries = new LostEntryTracker(getDirectory(name), members.map(getDirectory), stateMachine)
    return new PostgresLog({
      name,
      hostId,
      openSession,
      formats: new SessionFormats(name, systemClock, getAnnouncedFormat),
      cache,
      stateMachine,
      lostEntries,
      views,
      indexBuilder,
      info,
      warn,
      onFatalError,
    })
  }
}

/** Identifies this server and data directory. It includes the boot ID, because cloned servers may share a hostname. */
function getHostId(dataDirectory: string): string {
  const hostId = `${hostname()}:${dataDirectory}`
  const bootIdPath = '/proc/sys/kernel/random/boot_id'
  if (!existsSync(bootIdPath)) return hostId

  const shortBootId = readFileSync(bootIdPath, 'latin1').slice(0, 8)
  return `${hostId} (${shortBootId})`
}
