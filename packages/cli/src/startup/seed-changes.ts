import { CatalogClient } from '@bazaar/client'
import { type Cluster, getServiceName } from '@bazaar/cluster'
import { hasRemoteLeader, maxProducts, type SeedChanges } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { createSkippedMatcher, formatTruncatedList, quoteValue, type SkippedProduct } from '@bazaar/products'

/** Describes what the `--products` file changed at startup, with one line per kind of change. */
export async function describeSeedChanges(
  cluster: Cluster,
  skipped: readonly SkippedProduct[],
  isNode: boolean,
): Promise<string[]> {
  const changes = await fetchSeedChanges(cluster)
  if (changes === undefined) {
    const { processes } = await cluster.status()
    return processes.some(hasRemoteLeader) ? ['the file applies once this server has the leader'] : []
  }

  const { added, repriced, overruled, unlisted, refused: rejected = [] } = changes
  const wasSkipped = createSkippedMatcher(skipped)
  const sections: [label: string, items: string[]][] = [
    [`skipped (a shop can have at most ${maxProducts} products)`, rejected.map(quoteValue)],
    ['new', added.map(quoteValue)],
    ['new prices', repriced.map(({ name, from, to }) => `${quoteValue(name)} ${from} → ${to}`)],
    [
      isNode ? 'prices kept that were changed manually or by another node' : 'manually changed prices kept',
      overruled.map(({ name, price, listed }) => `${quoteValue(name)} ${price}, not ${listed}`),
    ],
    ['skipped, but still for sale', unlisted.filter(name => wasSkipped({ name })).map(quoteValue)],
    ['not in the file, but still for sale', unlisted.filter(name => !wasSkipped({ name })).map(quoteValue)],
  ]

  return sections
    .filter(([, items]) => items.length > 0)
    .map(([label, items]) => `${label}: ${formatTruncatedList(items)}`)
}

/** Every catalog imports the file, but only the fastest finds anything to change, so use the longest report. */
async function fetchSeedChanges({ data: dataDirectory, status }: Cluster): Promise<SeedChanges | undefined> {
  const { processes } = await status()
  const catalogs = processes.filter(({ name }) => getServiceName(name) === 'catalog')
  const results = await Promise.allSettled(
    catalogs.map(async ({ name }) => {
      const client = new CatalogClient(socketPath(dataDirectory, name))
      return client.listChanges().finally(() => client.close())
    }),
  )

  const reports = results.flatMap(result => (result.status === 'fulfilled' ? result.value : []))
  const countChanges = ({ added, repriced }: SeedChanges) => added.length + repriced.length
  return reports.toSorted((a, b) => countChanges(b) - countChanges(a))[0]
}
