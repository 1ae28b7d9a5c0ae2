/**
 * All that the rest of the app uses of the PostgreSQL backend. `main.ts` loads it only if the shop has a database.
 *
 * The bundler wraps every module that such an import reaches in a lazy initializer. This file therefore takes the
 * replica as an argument, because importing `buildReplica` would wrap the whole order path as well.
 */
import { systemClock } from '@bazaar/contract'
import type { ReplicatedLogOptions } from '../log/replicated-log.ts'
import type { RecordStorage } from '../records/record-storage.ts'
import type { RecordHost } from '../records/record-writer.ts'
import { type CommandForwarding, openCommandForwarding } from './forwarding/command-forwarding.ts'
import { ForwardingDuty } from './forwarding/forwarding-duty.ts'
import type { PostgresLog } from './log/postgres-log.ts'
import { openPostgresRecords } from './open-postgres-records.ts'
import { SecretsDuty } from './secrets-duty.ts'

export { openPostgresLog } from './log/open-postgres-log.ts'

/** What a replica needs besides its log when several servers can share the database. */
export interface PostgresServices {
  readonly records: RecordStorage
  /** Reaches a leader that is on another server. */
  readonly forwarding: CommandForwarding
  /** The caller feeds it the frontend's responses, and adds it to the log's duties. */
  readonly secretsDuty: SecretsDuty
}

/** Takes a replica that was built on `openPostgresLog`, and the function that runs commands on that replica. */
export function openPostgresServices(
  { databaseUrl, warn }: ReplicatedLogOptions,
  replica: RecordHost & { readonly log: PostgresLog },
  executeLocally: CommandForwarding['execute'],
): PostgresServices {
  const records = openPostgresRecords(databaseUrl, replica, warn)
  const forwarding = openCommandForwarding(databaseUrl, replica.log, executeLocally)
  replica.log.duties.push(new ForwardingDuty([forwarding.channel, records.channel], systemClock))

  return { records, forwarding, secretsDuty: new SecretsDuty() }
}
