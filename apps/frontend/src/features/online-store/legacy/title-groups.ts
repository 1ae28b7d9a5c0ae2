import { BazaarError, maxListingVariants, recordPaths } from '@bazaar/contract'
import { compareOptionValues, isSizeValue } from '@bazaar/contract/store/size-order'
import type { RecordStore } from '../../../records/record-store.ts'
import type { CatalogMirror } from '../listings/catalog-mirror.ts'
import type { ListingDirectory } from '../listings/directory.ts'
import { chooseListingId } from '../listings/listing-ids.ts'
import { createUnsavedListing, type StoredListing } from '../listings/stored-listing.ts'
import { ListingTransaction } from '../listings/transaction.ts'
import { groupedState, ungroupedState } from '../storage/store-records.ts'

interface GroupingDeps {
  readonly records: RecordStore
  readonly mirror: CatalogMirror
  readonly directory: ListingDirectory
}

interface GroupMember {
  readonly name: string
  readonly value: string
}

/** Whether the store was imported from `store/`, which has no listings, and its groups aren't all saved yet. */
export function needsTitleGroups(records: RecordStore): boolean {
  return records.get(recordPaths.listingState)?.value === ungroupedState
}

/**
 * Saves the groups as listings. It may be interrupted, and may run on two servers at once.
 *
 * @throws BazaarError `CHANGED` if another server saved listings first
 */
export async function saveTitleGroups(deps: GroupingDeps): Promise<void> {
  const { records, mirror } = deps

  while (needsTitleGroups(records)) {
    // A catalog that is still starting may lack products, and those would never be grouped.
    const stateVersion = records.get(recordPaths.listingState)?.version ?? 0
    await mirror.catchUp(stateVersion)
    await saveNextGroups(deps, stateVersion)
  }
}

/** Saves as many groups as fit into one log entry. */
async function saveNextGroups({ records, mirror, directory }: GroupingDeps, ifVersion: number): Promise<void> {
  const { index } = directory
  const { products } = mirror
  const ungrouped = [...products.values()].filter(({ name, isActive }) => isActive && !index.findBySku(name)?.version)
  const isIdTaken = (id: string) => records.get(recordPaths.listings + id) !== undefined || products.has(id)

  const transaction = new ListingTransaction(index)
  for (const group of groupByTitle(ungrouped, isIdTaken)) {
    if (transaction.isFull) break

    try {
      transaction.save(directory.withSkuImages(group))
    } catch (error) {
      // A group that is too large for a listing would keep the store closed for good, so its products stay apart.
      if (!(error instanceof BazaarError && error.reason === 'BODY_TOO_LARGE')) throw error
    }
  }

  const value = transaction.isFull ? ungroupedState : groupedState
  await records.write([...transaction.toWrites(), { path: recordPaths.listingState, value, ifVersion }])
}

/**
 * Groups products as the storefront did before it had listings: `Tour shirt, M` and `Tour shirt, L` are two variants
 * of `Tour shirt`. This is only for stores from that time, because it also groups `Artist - First Album` with
 * `Artist - Second Album`.
 */
export function groupByTitle(
  products: Iterable<{ readonly name: string; readonly title: string | undefined }>,
  isIdTaken: (id: string) => boolean,
): StoredListing[] {
  const groups = new Map<string, GroupMember[]>()
  for (const { name, title: fullTitle = name } of products) {
    const [title, value] = /^(.+)(?: - |, )(.+)$/.exec(fullTitle)?.slice(1) ?? []
    if (title === undefined || value === undefined) continue

    groups.getOrInsert(title, []).push({ name, value: value.trim() })
  }

  const listings = new Map<string, StoredListing>()
  for (const [title, members] of groups) {
    members.sort((a, b) => compareOptionValues(a.value, b.value))

    // A single product that is left over has nothing to choose from, so it stays a listing of its own.
    for (let start = 0; start < members.length - 1; start += maxListingVariants) {
      const id = chooseListingId(title, candidate => listings.has(candidate) || isIdTaken(candidate))
      listings.set(id, toListing(id, title.trim() || title, members.slice(start, start + maxListingVariants)))
    }
  }

  return [...listings.values()]
}

function toListing(id: string, title: string, members: readonly GroupMember[]): StoredListing {
  const values = new Set<string>()

  // Two products may have the same title, but two variants can't have the same value.
  const variants = members.map(({ name, value }) => {
    let uniqueValue = value
    for (let number = 2; values.has(uniqueValue); number++) uniqueValue = `${value} (${number})`

    values.add(uniqueValue)
    return { name, values: [uniqueValue] }
  })

  const optionName = members.every(({ value }) => isSizeValue(value)) ? 'Size' : 'Option'
  return { ...createUnsavedListing(id, title, variants), options: [{ name: optionName, values: [...values] }] }
}
