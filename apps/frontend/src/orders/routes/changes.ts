import { ChangesQuery, type PositionMap, recordPaths } from '@bazaar/contract'
import type { PublicApp } from '../../http/public-app.ts'
import type { RecordCache } from '../../records/record-cache.ts'

interface Deps {
  records: RecordCache
  positions: PositionMap
}

/** The route from which the admin learns whether to reload. It's served from memory, because every tab polls it. */
export async function changeRoutes(app: PublicApp, { records, positions }: Deps): Promise<void> {
  const listBuyerPages = (after: number): number[] =>
    records
      .list(recordPaths.buyers)
      .filter(({ version }) => version > after)
      .map(({ path }) => Number(path.slice(recordPaths.buyers.length)))

  app.get(
    '/page/changes',
    { config: { requires: 'read' }, schema: { hide: true, querystring: ChangesQuery } },
    async ({ query: { after } }) => ({
      data: {
        index: records.index,
        history: records.get(recordPaths.testOrders)?.version ?? 0,
        restores: positions.steps.length,
        buyerPages: after === undefined ? [] : listBuyerPages(after),
      },
    }),
  )
}
