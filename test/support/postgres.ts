import { spawnSync } from 'node:child_process'
import { chownSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  findAvailablePort,
  findPostgresBinDirectory,
  PostgresServer,
} from '../../packages/lab/src/bench/comparison/postgres-server.ts'

/** Why tests that need PostgreSQL are skipped; false where they are not. */
export const postgresSkipReason = findPostgresBinDirectory() === null && 'no PostgreSQL'

/**
 * Makes the language in this folder, for servers that are started from now on. Returns the setting that has them speak it, and none
 * where the system cannot make it.
 */
export function createGermanLocale(folder: string): Readonly<Record<string, string>> {
  const locale = 'de_DE.UTF-8'
  const { status } = spawnSync('localedef', ['-i', 'de_DE', '-f', 'UTF-8', join(folder, locale)])
  if (status !== 0) return {}
  process.env.LOCPATH = folder

  return { lc_messages: locale }
}

/** A server that may have a standby, or be one. */
export class ReplicatedPostgresServer extends PostgresServer {
  static override async create(): Promise<ReplicatedPostgresServer> {
    const server = new ReplicatedPostgresServer(await findAvailablePort())
    server.initialize()
    return server
  }

  /** The address of its shop, wherever that has moved meanwhile. */
  getMultiHostUrl(other: PostgresServer): string {
    return this.url.replace(/@[^/]*/, `$&,127.0.0.1:${other.port}`)
  }

  promote(): void {
    this.run('pg_ctl', '-D', this.dataDirectory, '-w', 'promote')
  }

  /** Uses up transaction numbers until the server warns with every write that they will end. */
  exhaustTransactionIds(): void {
    const next = 2 ** 31 - 30_000_000
    const transactionsInFile = 2 ** 20
    const name = Math.floor(next / transactionsInFile).toString(16)
    const file = join(this.dataDirectory, 'pg_xact', name.toUpperCase().padStart(4, '0'))
    this.run('pg_ctl', '-D', this.dataDirectory, '-m', 'fast', '-w', 'stop')
    writeFileSync(file, Buffer.alloc(transactionsInFile / 4))

    const { uid, gid } = statSync(this.dataDirectory)
    chownSync(file, uid, gid)
    this.run('pg_resetwal', '-f', '-x', `${next}`, '-D', this.dataDirectory)
    this.start()
  }
}
