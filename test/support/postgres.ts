import { spawnSync } from 'node:child_process'
import { chownSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { findPostgresBinDirectory, PostgresServer } from '../../packages/lab/src/bench/comparison/postgres-server.ts'
import { findFreePort } from '../../packages/lab/src/free-port.ts'

/** The `skip` option of a test that needs PostgreSQL: false if it's installed. */
export const postgresSkipReason = findPostgresBinDirectory() === null && 'no PostgreSQL'

/**
 * Builds the German locale in a directory, for servers that are started afterward. Returns the setting that makes a
 * server use it for messages, or no settings if the system can't build the locale.
 */
export function createGermanLocale(directory: string): Readonly<Record<string, string>> {
  const locale = 'de_DE.UTF-8'
  const { status } = spawnSync('localedef', ['-i', 'de_DE', '-f', 'UTF-8', join(directory, locale)])
  if (status !== 0) return {}

  process.env.LOCPATH = directory
  return { lc_messages: locale }
}

/** A PostgreSQL server that can be a primary or a standby. */
export class ReplicatedPostgresServer extends PostgresServer {
  static override async create(): Promise<ReplicatedPostgresServer> {
    const server = new ReplicatedPostgresServer(await findFreePort())
    server.initialize()
    return server
  }

  /** Returns a URL that lists both servers, so a client can find the database after a failover. */
  getMultiHostUrl(otherServer: PostgresServer): string {
    return this.url.replace(/@[^/]*/, `$&,127.0.0.1:${otherServer.port}`)
  }

  promote(): void {
    this.run('pg_ctl', '-D', this.dataDirectory, '-w', 'promote')
  }

  /** Returns a stopped server with a base backup of this one, for `recoverTo`. */
  async takeBaseBackup(): Promise<ReplicatedPostgresServer> {
    const copy = new ReplicatedPostgresServer(await findFreePort())
    const connectionString = `host=127.0.0.1 port=${this.port} user=bazaar`
    this.run('pg_basebackup', '-D', copy.dataDirectory, '-d', connectionString, '-c', 'fast', '--no-sync')
    return copy
  }

  /** Starts a base backup of `original`, which replays its log up to a restore point and then becomes a primary. */
  recoverTo(original: ReplicatedPostgresServer, restorePoint: string): void {
    this.configure({
      restore_command: `cp ${join(original.dataDirectory, 'pg_wal')}/%f %p`,
      recovery_target_name: restorePoint,
      recovery_target_action: 'promote',
    })
    writeFileSync(join(this.dataDirectory, 'recovery.signal'), '')
    this.start()
  }

  /** Advances the transaction ID until the server warns about wraparound on every write. */
  exhaustTransactionIds(): void {
    const nextId = 2 ** 31 - 30_000_000
    const transactionsPerSegment = 2 ** 20
    const segmentName = Math.floor(nextId / transactionsPerSegment).toString(16)
    const segmentPath = join(this.dataDirectory, 'pg_xact', segmentName.toUpperCase().padStart(4, '0'))
    this.run('pg_ctl', '-D', this.dataDirectory, '-m', 'fast', '-w', 'stop')

    // The server needs the commit log segment for the new ID, which has two bits per transaction.
    writeFileSync(segmentPath, Buffer.alloc(transactionsPerSegment / 4))
    const { uid, gid } = statSync(this.dataDirectory)
    chownSync(segmentPath, uid, gid)

    this.run('pg_resetwal', '-f', '-x', `${nextId}`, '-D', this.dataDirectory)
    this.start()
  }
}
