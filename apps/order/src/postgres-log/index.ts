/**
 * The entry point of the PostgreSQL backend. `main.ts` imports it dynamically, and only if the shop has a database.
 *
 * The bundler wraps every module that a dynamic import reaches in a lazy initializer. If this file imported
 * `buildReplica`, all the code that handles orders would be wrapped too. So the caller builds the replica, and passes
 * it in.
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
  /** The caller must pass it each response of the frontend to `GET /secrets`, and add it to the log's `duties`. */
  readonly secretsDuty: SecretsDuty
}

/**
 * Opens record storage and command forwarding for a replica whose log came from `openPostgresLog`. `executeLocally`
 * must run commands on that replica, without forwarding them.
 */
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
