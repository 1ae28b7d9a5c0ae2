import { existsSync, readFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { hostname } from 'node:os'
import { join } from 'node:path'
import { ConfigError } from '@bazaar/service'
import type { LogPlace, OpenLog } from '../log/replicated-log.ts'
import { fetchLog, openLocalCopy } from './local-copy.ts'
import { LostEntries } from './lost-entries.ts'
import { PostgresLog } from './postgres-log.ts'
import { Session } from './session.ts'
import { applicationName } from './statements.ts'
import { isRefusal, refusalIn } from './troubles.ts'
import { indexTimes, makeTables, Views } from './views.ts'

/** An ID for this machine and data folder. It includes the boot ID, because cloned machines may have the same host name. */
function placeOf(data: string): string {
  const boot = '/proc/sys/kernel/random/boot_id'
  const started = existsSync(boot) ? ` (${readFileSync(boot, 'latin1').slice(0, 8)})` : ''
  return `${hostname()}:${data}${started}`
}

/** Opens the log that replicas on any number of machines share in a database. */
export function openPostgresLog({ name, replicas, data, database, warn, fatal }: LogPlace): OpenLog {
  return async fold => {
    const folder = join(data, name)
    await mkdir(folder, { recursive: true, mode: 0o700 })
    const copyOf = (member: string): string => join(data, member, 'copy.jsonl')
    const copy = await openLocalCopy(copyOf(name), fold)

    const openSession = async (): Promise<Session> => {
      const session = await Session.open(database, applicationName(name))
      await makeTables(session)
      return session
    }

    const place = placeOf(data)
    const views = new Views(warn)
    const members = Array.from({ length: replicas }, (_, at) => `order-${at + 1}`)
    const otherCopies = members.filter(member => member !== name).map(copyOf)

    try {
      const session = await openSession()
      await fetchLog(session, { copy, fold, place, otherCopies })
      await views.renew(session)

      // Opening a second session also tests for a connection pooler that shares sessions, which the shop cannot use:
      // the call throws if it gets the first session's server connection again.
      const second = await openSession().finally(() => session.end(new Error('done')))
      indexTimes(second).catch(({ message }: Error) =>
        warn(`the index that sorts orders by time is not made yet: ${message}`),
      )
    } catch (error) {
      if (error instanceof ConfigError) throw error
      if (isRefusal(error)) throw new ConfigError(refusalIn(error as Error))
      // The replica starts all the same, and `SessionKeeper` tries again until the database answers.
      warn(`the database cannot be used now: ${(error as Error).message}`)
    }

    const folders = members.map(member => join(data, member))
    const lost = new LostEntries(folder, folders, fold)
    return new PostgresLog({ name, place, openSession, copy, fold, lost, views, warn, fatal })
  }
}
