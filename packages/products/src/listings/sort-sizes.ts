import { compareOptionValues, isClothingSize } from '@bazaar/contract/store/size-order'
import type { ImportedListing, ShopListing } from '../model/types.ts'

const alphabet = new Intl.Collator('en', { numeric: true })

/**
 * Returns a listing's options with "L, M, S" as "S, M, L", since platforms and spreadsheets sort sizes like any text.
 * Bazaar's own spreadsheet has the order that the seller chose, and so does an `existing` option out of size order.
 */
export function sortAlphabeticalSizes(
  { format, options }: ImportedListing,
  existing?: ShopListing,
): ImportedListing['options'] {
  if (format === 'bazaar') return options

  return options.map(({ name, values }) => {
    const current = existing?.options.find(option => option.name === name)?.values ?? []
    const isAlphabetical = isSorted(values, alphabet.compare) || (current.length > 1 && wasAlphabetical(values))
    const shouldSort = values.every(isClothingSize) && isAlphabetical && isSorted(current, compareOptionValues)

    return { name, values: shouldSort ? values.toSorted(compareOptionValues) : values }
  })
}

/**
 * Recognizes an alphabetical list that has gained sizes, such as "XS, L, M, S, 2XL": where it first leaves size order,
 * it follows the alphabet. "XL, L, M, S" doesn't, so someone chose that order.
 */
function wasAlphabetical(values: readonly string[]): boolean {
  const pairs = values.map((_, index) => values.slice(index, index + 2))
  const firstMisplaced = pairs.find(pair => !isSorted(pair, compareOptionValues)) ?? []
  return isSorted(firstMisplaced, alphabet.compare)
}

function isSorted(values: readonly string[], compare: (a: string, b: string) => number): boolean {
  return values.toSorted(compare).every((value, index) => value === values[index])
}
