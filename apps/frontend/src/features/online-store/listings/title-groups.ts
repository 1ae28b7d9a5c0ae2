import { maxListingVariants } from '@bazaar/contract'
import { compareOptionValues, isSizeValue } from '@bazaar/contract/store/size-order'
import { chooseListingId } from './listing-ids.ts'
import { createUnsavedListing, type StoredListing } from './stored-listing.ts'

interface GroupMember {
  readonly name: string
  readonly value: string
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

    const members = groups.get(title) ?? []
    members.push({ name, value: value.trim() })
    groups.set(title, members)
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
