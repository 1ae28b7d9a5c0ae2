import { randomUUID } from 'node:crypto'
import { maxRecordBodyBytes, recordPaths } from '@bazaar/contract'
import { maxEditedCells } from '@bazaar/contract/api/limits'
import Type from 'typebox'
import type { PublicApp } from '../../http/public-app.ts'
import { retryOnConflict } from '../../tasks/retry-on-conflict.ts'
import type { ClusterRouteDeps } from './deps.ts'

const EditedCells = Type.Object({
  editedCells: Type.Array(Type.String({ pattern: '^[a-z0-9]{9}$' }), { minItems: 1, maxItems: maxEditedCells }),
})

/**
 * What an import knows about the shop's own spreadsheets: the ID that tells them from those of another shop with the
 * same SKUs, and the cells that earlier imports have found edited.
 */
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

  const readEditedCells = async (): Promise<{ keys: string[]; version: number }> => {
    await records.refresh()
    const version = records.get(recordPaths.editedCells)?.version ?? 0
    const body = await records.readBody(recordPaths.editedCells)
    return { keys: body?.bytes.toString().split('\n') ?? [], version }
  }

  const addEditedCells = async (added: readonly string[]): Promise<void> => {
    const { keys, version } = await readEditedCells()
    const newest = [...new Set([...keys, ...added].reverse())].slice(0, maxEditedCells).reverse()
    await records.write([{ path: recordPaths.editedCells, body: Buffer.from(newest.join('\n')), ifVersion: version }])
  }

  app.get('/page/export-id', options, async () => ({
    data: { exportId: await readId(), editedCells: (await readEditedCells()).keys },
  }))

  app.post(
    '/page/edited-cells',
    { config: { requires: 'stock' }, bodyLimit: 2 * maxRecordBodyBytes, schema: { hide: true, body: EditedCells } },
    async ({ body }) => {
      await shared.waitUntilLoaded()
      await retryOnConflict(records, () => addEditedCells(body.editedCells))
      return { data: {} }
    },
  )

  app.post('/page/export-id', options, async () => ({
    data: { exportId: await retryOnConflict(records, async () => (await readId()) ?? createId()) },
  }))
}
