import { createProductMatcher, toSearchText } from '@bazaar/contract/rules/search-text'
import { listCodeSpellings } from './barcodes.ts'

/** Normalized texts are cached, because every keystroke searches thousands of them. */
const normalizedTexts = new Map<string, string>()

/** Returns a function that tests whether a text contains all the search words, in any order. */
export function createSearchMatcher(query: string): (text: string) => boolean {
  const words = query.match(/[\p{L}\p{M}\p{N}]+/gu) ?? []
  const matchers = words.map(word => listCodeSpellings(word).map(createProductMatcher))
  return text => {
    const normalized = normalizedTexts.get(text) ?? toSearchText([text])
    normalizedTexts.set(text, normalized)
    return matchers.every(spellings => spellings.some(isIn => isIn(normalized)))
  }
}
