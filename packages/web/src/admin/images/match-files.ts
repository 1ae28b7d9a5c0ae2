import type { Listing } from '@bazaar/contract'
import { maxListingImages, slugify } from '@bazaar/contract/store/listing-rules'

/** How many suffixes a name may have, as in `shirt_back-2 (1).jpg`. */
const maxSuffixes = 3

const coverWords = 'front|main|cover|vorne|vorn|vorderseite'
const otherWords = 'back|side|top|bottom|left|right|inside|detail|alt|copy|hinten|r(?:ü|ue)ckseite|seite|innen|kopie'

/** A number in parentheses, a number or view after a separator, or any word after an underscore. */
const suffixPattern = new RegExp(
  `\\s*\\(\\d+\\)$|[\\s._-]+(?:\\d{1,3}|(?:${coverWords}|${otherWords})\\d*)$|_[\\p{L}\\p{N}]+$`,
  'iu',
)
const coverPattern = new RegExp(`^(?:${coverWords})`)
const naturalOrder = new Intl.Collator('en', { numeric: true })

type MatchableListing = Pick<Listing, 'id' | 'title' | 'variants' | 'images'>
type Target<L> = { readonly listing: L; readonly sku?: string }

/** `sku` is set if the file is named after one of several variants. */
type MatchedFile<F> = { readonly file: F; readonly sku?: string | undefined }

export interface FileMatches<F, L> {
  readonly matches: readonly { readonly listing: L; readonly files: readonly MatchedFile<F>[] }[]
  readonly skipped: readonly { readonly file: F; readonly reason: 'unmatched' | 'ambiguous' | 'full' }[]
}

/** Assigns files to listings by name. The whole name is tried first, so `poster-2.jpg` prefers the SKU `POSTER-2`. */
export function matchFiles<F extends { name: string }, L extends MatchableListing>(
  files: readonly F[],
  listings: readonly L[],
): FileMatches<F, L> {
  const findTargets = createFinder(listings)
  const skipped: FileMatches<F, L>['skipped'][number][] = []
  const found: (Target<L> & { file: F; sortKey: string })[] = []

  for (const file of files.toSorted((a, b) => naturalOrder.compare(a.name, b.name))) {
    const stem = file.name.normalize('NFC').replace(/\.[a-z][a-z0-9]{1,4}$/i, '')
    const base = listBaseNames(stem).find(name => findTargets(name).length > 0)
    const targets = base === undefined ? [] : findTargets(base)
    const [target] = targets

    if (base === undefined || target === undefined) skipped.push({ file, reason: 'unmatched' })
    else if (targets.some(({ listing }) => listing !== target.listing)) skipped.push({ file, reason: 'ambiguous' })
    else found.push({ ...target, file, sortKey: getSortKey(target, stem.slice(base.length)) })
  }

  const matches: FileMatches<F, L>['matches'][number][] = []
  for (const [listing, group] of Map.groupBy(found, ({ listing }) => listing)) {
    const sorted = group.toSorted((a, b) => naturalOrder.compare(a.sortKey, b.sortKey))
    const room = Math.max(0, maxListingImages - listing.images.length)

    if (room > 0) matches.push({ listing, files: sorted.slice(0, room).map(({ file, sku }) => ({ file, sku })) })
    for (const { file } of sorted.slice(room)) skipped.push({ file, reason: 'full' })
  }

  return { matches, skipped }
}

/** Returns a function that looks a name up: as an exact SKU or ID, and then loosely as a SKU, title, or ID. */
function createFinder<L extends MatchableListing>(listings: readonly L[]): (name: string) => readonly Target<L>[] {
  const skus = listings.flatMap(listing =>
    listing.variants.map(({ name, values }) => {
      const target: Target<L> = listing.variants.length > 1 ? { listing, sku: name } : { listing }
      return { name, title: [listing.title, ...values].join(' '), target }
    }),
  )
  const ids = listings.map(listing => ({ name: listing.id, target: { listing } }))
  const titles = listings.map(listing => ({ name: listing.title, target: { listing } }))
  const variantTitles = skus.map(({ title, target }) => ({ name: title, target }))

  const exactIndex = new Map<string, Target<L>>([...ids, ...skus].map(({ name, target }) => [name, target]))
  const looseIndexes = [skus, titles, ids, variantTitles].map(entries => {
    const keyed = entries.flatMap(({ name, target }) => listKeys(name).map(key => ({ key, target })))
    return Map.groupBy(keyed, ({ key }) => key)
  })

  return name => {
    const exact = exactIndex.get(name)
    if (exact !== undefined) return [exact]

    const key = toKey(name)
    const entries = looseIndexes.find(index => index.has(key))?.get(key) ?? []
    return entries.map(({ target }) => target)
  }
}

/** Returns the name, followed by the name without each further suffix. */
function listBaseNames(stem: string): string[] {
  const names = [stem]
  for (let name = stem; names.length <= maxSuffixes && suffixPattern.test(name); names.push(name)) {
    name = name.replace(suffixPattern, '')
  }

  return names
}

/** The listing's own files come before its variants'. Within each, no suffix comes first, then the front. */
function getSortKey({ listing, sku }: Target<MatchableListing>, suffix: string): string {
  const variantRank = listing.variants.findIndex(({ name }) => name === sku) + 1
  const suffixKey = toKey(suffix)
  const suffixRank = suffixKey === '' || coverPattern.test(suffixKey) ? 0 : 1

  return `${variantRank} ${suffixRank} ${suffixKey}`
}

/** German file names often spell `Mütze` as `muetze`. */
function listKeys(name: string): string[] {
  const withoutUmlauts = name.normalize('NFD').replace(/([aou])\u0308/gi, '$1e')
  return [...new Set([toKey(name), toKey(withoutUmlauts)])].filter(key => key !== '')
}

/** Ignores case, accents and punctuation in any script. Numbers stay apart, so that `1-2` isn't `12`. */
function toKey(name: string): string {
  const plain = name.normalize('NFKD').toLowerCase().replace(/\p{M}/gu, '')
  const transliterated = plain.replace(/\P{ASCII}/gu, letter => slugify(letter) || letter)
  const words = transliterated.match(/[\p{L}\p{N}]+/gu) ?? []

  return words.join(' ').replace(/(?<!\d) | (?!\d)/g, '')
}
