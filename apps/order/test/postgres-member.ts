import { openPostgresLog } from '../src/postgres-log/log/open-postgres-log.ts'
import type { Member } from './replicated-log-suite.ts'

export interface DatabaseMember extends Member {
  readonly warnings: string[]
  readonly failures: Error[]
}

/** The data directories of the servers that keep the log's format. */
export const keepingDirectories = new Set<string>()

export async function startMember(databaseUrl: string, dataDirectory: string, id: number): Promise<DatabaseMember> {
  const applied: string[] = []
  const warnings: string[] = []
  const failures: Error[] = []
  const open = openPostgresLog({
    name: `order-${id}`,
    id,
    replicaCount: 3,
    dataDirectory,
    databaseUrl,
    canUpgradeFormat: () => !keepingDirectories.has(dataDirectory),
    warn: message => warnings.push(message),
    onFatalError: error => failures.push(error),
  })

  const log = await open({
    end: { lastOrder: 0, position: 0, format: 1 },
    apply: line => void applied.push(line.text),
    reset: () => void applied.splice(0),
  })
  log.onCommitted = lines => {
    while (lines.next()) applied.push(lines.text)
  }
  await log.start()

  return { log, applied, warnings, failures, crash: () => log.stop() }
}
