import { createWordMatcher, splitSearch } from '@bazaar/contract/api/search-text'

/** A shorter number must be a whole word. Otherwise, every order number would be found in some tracking number. */
const minPartialNumberDigits = 7

/** One word of a search. An order must match all of them. */
export interface SearchWord {
  /** The order that the word could name by its number. */
  readonly orderNumber: number | null
  /** Takes the result of `toSearchText`. */
  readonly isIn: (text: string) => boolean
}

export function parseSearch(search: string): SearchWord[] {
  return splitSearch(search).map(parseWord)
}

function parseWord(word: string): SearchWord {
  if (/^#\d+$/.test(word)) return { orderNumber: Number(word.slice(1)), isIn: () => false }

  if (/^\d+$/.test(word)) {
    const pattern = new RegExp(word.length < minPartialNumberDigits ? `\\b${word}\\b` : word)
    return { orderNumber: Number(word), isIn: text => pattern.test(text) }
  }

  return { orderNumber: null, isIn: createWordMatcher(word) }
}
