import { randomUUID } from 'node:crypto'
import { maxProductsPerRequest, type Product } from '@bazaar/contract'
import { formatVariantTitle, isAutomaticTitle, isOutdatedTitle } from '@bazaar/contract/store/listing-rules'
import type { CommandSender } from '../../../orders/command-sender.ts'
import type { OrderQueries } from '../../../orders/queries.ts'
import { getChangedProduct } from '../../../products/product-commands.ts'
import type { CatalogMirror } from './catalog-mirror.ts'
import type { ListingDirectory } from './directory.ts'
import type { ListingIndex } from './listing-index.ts'
import type { StoredListing } from './stored-listing.ts'

/** How many characters of former titles a listing keeps, so that its record still fits into a log entry. */
const maxFormerTitlesLength = 4000

export interface TitleChange {
  readonly name: string
  readonly from: string
  readonly to: string
}

interface VariantTitleDeps {
  readonly directory: Pick<ListingDirectory, 'index'>
  readonly mirror: Pick<CatalogMirror, 'catchUp' | 'findActive'>
  readonly commands: Pick<CommandSender, 'submit'>
}

/** Lists the variants whose listing title or values differ from the saved ones. Call this before saving. */
export function findTitleChanges(
  { directory: { index }, mirror }: Omit<VariantTitleDeps, 'commands'>,
  listings: readonly StoredListing[],
): TitleChange[] {
  const findTitle = (name: string) => mirror.findActive(name)?.title

  return listings.flatMap(listing =>
    listing.variants.flatMap(({ name, values }) => {
      // Without options, a listing takes its title from its SKU, and not the other way around.
      if (values.length === 0) return []

      const to = formatVariantTitle(listing.title, values)
      const from = findAutomaticTitle(index, name)
      if (from !== null) return from === to ? [] : { name, from, to }

      // A SKU that rejoins a listing may still have the title that it left with.
      const title = findTitle(name) ?? name
      const isOutdated = index.get(listing.id)?.version && isOutdatedTitle(title, to, listing)
      return isOutdated && usesAutomaticTitles(listing, findTitle) ? { name, from: title, to } : []
    }),
  )
}

/** Returns the `formerTitles` of a listing that is being saved. The oldest titles come first. */
export function listFormerTitles(
  mirror: VariantTitleDeps['mirror'],
  before: StoredListing,
  { title, variants }: StoredListing,
): string[] | undefined {
  const inactive = variants.filter(({ name }) => mirror.findActive(name) === undefined)
  if (inactive.length === 0) return undefined

  const newTitles = new Map(inactive.map(({ name, values }) => [name, formatVariantTitle(title, values)]))
  const replaced = before.variants.flatMap(({ name, values }) => {
    const former = formatVariantTitle(before.title, values)
    return values.length === 0 || (newTitles.get(name) ?? former) === former ? [] : former
  })

  let length = 0
  const titles = [...new Set([...(before.formerTitles ?? []), ...replaced])].filter(former => {
    length += former.length
    return length <= maxFormerTitlesLength
  })
  return titles.length > 0 ? titles : undefined
}

/** A renaming skips inactive SKUs, so one that is restored may have missed it. Returns the product afterward. */
export async function retitleRestoredSku(
  { commands, queries }: Pick<VariantTitleDeps, 'commands'> & { queries: Pick<OrderQueries, 'execute'> },
  index: ListingIndex,
  product: Product,
): Promise<Product> {
  const { name, title = name } = product
  const listing = index.findBySku(name)
  const to = findAutomaticTitle(index, name)
  if (listing === undefined || to === null || isAutomaticTitle(title, to)) return product

  const retitle = async () => getChangedProduct(await commands.submit(createTitleCommand(name, to)))
  if (listing.formerTitles?.some(former => isAutomaticTitle(title, former))) return retitle()

  // A listing has no former titles for a SKU that was outside it, or for a renaming under 2.0.
  if (!isOutdatedTitle(title, to, listing)) return product

  // Unlike the catalog's copy, the order service has the titles of the inactive variants too.
  const names = listing.variants.map(variant => variant.name)
  const titles = await queries.execute({ titlesOf: names })
  return usesAutomaticTitles(listing, sku => titles[names.indexOf(sku)] ?? undefined) ? retitle() : product
}

/** False if the seller writes the titles, as in `Hoodie - Small` and `Hoodie - Large` for the sizes S and L. */
function usesAutomaticTitles({ variants }: StoredListing, findTitle: (name: string) => string | undefined): boolean {
  const endsWithValues = ({ name, values }: StoredListing['variants'][number]) =>
    (findTitle(name) ?? name).endsWith(formatVariantTitle('', values))
  return variants.length === 1 || variants.some(endsWithValues)
}

function createTitleCommand(name: string, title: string) {
  return { type: 'put', key: randomUUID(), name, title: title === name ? null : title } as const
}

/** Retitles the SKUs that have no title of the seller's own, so that orders name what the customer chose. */
export async function applyTitleChanges(
  { directory, mirror, commands }: VariantTitleDeps,
  changes: readonly TitleChange[],
): Promise<void> {
  for (let start = 0; start < changes.length; start += maxProductsPerRequest) {
    await mirror.catchUp()

    const batch = changes.slice(start, start + maxProductsPerRequest).filter(({ name, from, to }) => {
      // The listing's write may have failed, or a later one may have replaced it.
      if (findAutomaticTitle(directory.index, name) !== to) return false

      // Writing to an inactive SKU would put it on sale.
      const product = mirror.findActive(name)
      return product !== undefined && isAutomaticTitle(product.title ?? name, from)
    })

    await Promise.all(batch.map(({ name, to }) => commands.submit(createTitleCommand(name, to))))
  }
}

/** The SKU's listing title and values as one title. Null if it has no values. */
function findAutomaticTitle(index: ListingIndex, name: string): string | null {
  const listing = index.findBySku(name)
  const values = listing?.variants.find(variant => variant.name === name)?.values ?? []
  return listing === undefined || values.length === 0 ? null : formatVariantTitle(listing.title, values)
}
