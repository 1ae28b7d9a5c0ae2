import { LineCursor, LineSplitter, maxLogLineBytes } from '@bazaar/contract'
import { readDatabaseUrl } from '../config.ts'
import { PostgresSession } from '../postgres-log/session.ts'
import { statements } from '../postgres-log/statements.ts'
import { ensureTables, SqlViewManager } from '../postgres-log/views.ts'

/**
 * `BAZAAR_DATABASE=postgres://… node fill-database.js` reads the lines of a log from standard input and stores them in an empty
 * database. If the program ends before its input does, the database stays empty.
 */

const batchBytes = 1 << 20

/** The timeout of one SQL statement. It is long because COMMIT waits until the whole log has reached the standby database. */
const batchTimeoutMs = 120_000

async function run(session: PostgresSession): Promise<void> {
  await ensureTables(session)
  await new SqlViewManager(message => console.error(`bazaar: ${message}`)).ensureViews(session)
  await session.run('BEGIN; LOCK TABLE bazaar_log IN EXCLUSIVE MODE')
  if ((await session.query(statements.selectLine, [1])).rows.length > 0)
    throw new Error('the database has a shop already')

  let lastIndex = 0
  let lastTerm = 0
  let gathered: Buffer[] = []
  let bytes = 0

  const write = async (): Promise<void> => {
    const lines = Buffer.concat(gathered)
    const cursor = new LineCursor(lines)
    const first = lastIndex + 1
    while (cursor.next() && cursor.verify()) [lastIndex, lastTerm] = [cursor.index, cursor.term]

    if (lastIndex >= first) {
      await session.query(statements.bulkInsert, [first, lines.toString('latin1', 0, lines.length - 1)], batchTimeoutMs)
    }

    gathered = []
    bytes = 0
  }

  const splitter = new LineSplitter(maxLogLineBytes)
  for await (const chunk of process.stdin) {
    const lines = splitter.pushBytes(chunk as Buffer)
    if (lines.length > 0) gathered.push(Buffer.from(lines))
    bytes += lines.length
    if (bytes >= batchBytes) await write()
  }

  await write()
  // Stores the last term of the log, because the next leader's term must be higher.
  await session.query(statements.claimLeadership, [0, lastTerm, '', ''])
  const stored = 'all orders are stored, but no standby of the database has confirmed it'
  await session.run('COMMIT', batchTimeoutMs).catch(({ message }: Error) => {
    throw new StoredError(`${stored}: ${message}. Look after the standby, then start the shop`)
  })
}

/** Thrown when the orders were committed, but the database's standby server has not confirmed them. */
class StoredError extends Error {}

let session: PostgresSession | null = null

try {
  session = await PostgresSession.open(readDatabaseUrl(), 'bazaar restore')
  await run(session)
} catch (error) {
  console.error(`bazaar: ${(error as Error).message}${error instanceof StoredError ? '' : '; nothing was restored'}`)
  process.exitCode = 1
} finally {
  session?.end(new Error('done'))
  process.stdin.destroy()
}
