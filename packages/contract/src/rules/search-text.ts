/** How the searches for orders and products compare text. This module bundles small, so browsers use it too. */

import { normalizeForSearch } from './product-name.ts'

/** The most words of a search that count. Each one is compared with every order or product. */
const maxSearchWords = 10

/** The letters that Unicode doesn't split into a base letter and an accent, and the punctuation that phones type. */
const plainSpellings: Record<string, string> = {
  ß: 'ss',
  æ: 'ae',
  œ: 'oe',
  ø: 'o',
  ł: 'l',
  đ: 'd',
  ð: 'd',
  ħ: 'h',
  ı: 'i',
  þ: 'th',
  ς: 'σ',
  '’': "'",
  '‘': "'",
  '“': '"',
  '”': '"',
  '„': '"',
  '–': '-',
  '—': '-',
}

/** How these letters are written where they aren't available, as in email addresses. */
const digraphs: Record<string, string> = { ä: 'ae', ö: 'oe', ü: 'ue', ø: 'oe', å: 'aa' }

/** The regular plurals of the storefront's languages, with the singular's ending. */
const pluralEndings: readonly [RegExp, string][] = [
  [/s$/, ''],
  [/([dhjlnorsxz])es$/, '$1'],
  [/ies$/, 'y'],
  [/ves$/, 'f'],
  [/ives$/, 'ife'],
  [/ces$/, 'z'],
  [/ux$/, 'u'],
  [/aux$/, 'al'],
  [/en$/, 'e'],
]

const plainSpellingPattern = new RegExp(`[${Object.keys(plainSpellings).join('')}]`, 'g')
const digraphPattern = new RegExp(`[${Object.keys(digraphs).join('')}]`, 'g')

/** Joins texts into one without case and accents. It has both `muller` and `mueller` for Müller. */
export function toSearchText(texts: readonly (string | null | undefined)[]): string {
  return texts.flatMap(text => (text ? getSpellings(text) : [])).join('\n')
}

export function splitSearch(search: string): string[] {
  const words = search.split(/[\s,]+/).filter(word => word !== '' && word !== '#')
  return [...new Set(words)].slice(0, maxSearchWords)
}

/** Returns a function that tests whether a result of `toSearchText` contains the word, in any spelling. */
export function createWordMatcher(word: string): (text: string) => boolean {
  const spellings = getSpellings(word)
  return text => spellings.some(spelling => text.includes(spelling))
}

/** Like `createWordMatcher`, but a plural also finds its singular: `mugs` finds `Mug`, though not `Mugwort`. */
export function createProductMatcher(word: string): (text: string) => boolean {
  const isIn = createWordMatcher(word)
  const singulars = getSpellings(word)
    .filter(spelling => /^[\p{L}-]{3,}$/u.test(spelling))
    .flatMap(plural =>
      pluralEndings.flatMap(([ending, singular]) => (ending.test(plural) ? plural.replace(ending, singular) : [])),
    )
    .filter(singular => singular.length > 1)
  if (singulars.length === 0) return isIn

  const pattern = new RegExp(`(?:^|\\P{L})(?:${singulars.join('|')})(?!\\p{L})`, 'u')
  return text => isIn(text) || pattern.test(text)
}

export function getSpellings(text: string): string[] {
  const lowercase = text.toLowerCase().normalize('NFC')
  const withDigraphs = lowercase.replace(digraphPattern, letter => digraphs[letter] as string)
  const spellings = withDigraphs === lowercase ? [lowercase] : [lowercase, withDigraphs]

  return spellings.map(spelling =>
    normalizeForSearch(spelling).replace(plainSpellingPattern, letter => plainSpellings[letter] as string),
  )
}
