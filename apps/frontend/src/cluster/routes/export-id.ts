import { randomUUID } from 'node:crypto'
import { recordPaths } from '@bazaar/contract'
import type { PublicApp } from '../../http/public-app.ts'
import { retryOnConflict } from '../../tasks/retry-on-conflict.ts'
import type { ClusterRouteDeps } from './deps.ts'

/** The ID by which an import tells the shop's own spreadsheets from those of another shop with the same SKUs. */
export function addExportIdRoutes(app: PublicApp, { shared }: Pick<ClusterRouteDeps, 'shared'>): void {
  const { records } = shared
  const options = { config: { requires: 'read' }, schema: { hide: true } } as const

  // The ID never changes, so this server asks the leader only if it knows of none.
  const readId = async (): Promise<string | null> => {
    await shared.waitUntilLoaded()
    if (records.get(recordPaths.exportId) === undefined) await records.refresh()
    return records.get(recordPaths.exportId)?.value ?? null
  }

  const createId = async (): Promise<string> => {
    const value = randomUUID()
    await records.write([{ path: recordPaths.exportId, value, ifVersion: 0 }])
    return value
  }

  app.get('/page/export-id', options, async () => ({ data: { exportId: await readId() } }))

  app.post('/page/export-id', options, async () => ({
    data: { exportId: await retryOnConflict(records, async () => (await readId()) ?? createId()) },
  }))
}
