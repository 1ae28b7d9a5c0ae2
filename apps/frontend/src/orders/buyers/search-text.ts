import { normalizeForSearch } from '@bazaar/contract'

/** A shorter number must be a whole word. Otherwise, every order number would be found in some tracking number. */
const minPartialNumberDigits = 7

/** The most words of a search that count. Each one is compared with every order. */
const maxSearchWords = 10

/** The letters that Unicode doesn't split into a base letter and an accent, and the apostrophe that phones type. */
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
}

/** How these letters are written where they aren't available, as in email addresses. */
const digraphs: Record<string, string> = { ä: 'ae', ö: 'oe', ü: 'ue', ø: 'oe', å: 'aa' }

const plainSpellingPattern = new RegExp(`[${Object.keys(plainSpellings).join('')}]`, 'g')
const digraphPattern = new RegExp(`[${Object.keys(digraphs).join('')}]`, 'g')

/** One word of a search. An order must match all of them. */
export interface SearchWord {
  /** The order that the word could name by its number. */
  readonly orderNumber: number | null
  /** Takes the result of `toSearchText`. */
  readonly isIn: (text: string) => boolean
}

/** Joins texts into one without case and accents. It has both `muller` and `mueller` for Müller. */
export function toSearchText(texts: readonly (string | null | undefined)[]): string {
  return texts.flatMap(text => (text ? getSpellings(text) : [])).join('\n')
}

export function parseSearch(search: string): SearchWord[] {
  const words = search.split(/[\s,]+/).filter(word => word !== '' && word !== '#')
  return [...new Set(words)].slice(0, maxSearchWords).map(parseWord)
}

function parseWord(word: string): SearchWord {
  if (/^#\d+$/.test(word)) return { orderNumber: Number(word.slice(1)), isIn: () => false }

  if (/^\d+$/.test(word)) {
    const pattern = new RegExp(word.length < minPartialNumberDigits ? `\\b${word}\\b` : word)
    return { orderNumber: Number(word), isIn: text => pattern.test(text) }
  }

  const spellings = getSpellings(word)
  return { orderNumber: null, isIn: text => spellings.some(spelling => text.includes(spelling)) }
}

function getSpellings(text: string): string[] {
  const lowercase = text.toLowerCase().normalize('NFC')
  const withDigraphs = lowercase.replace(digraphPattern, letter => digraphs[letter] as string)
  const spellings = withDigraphs === lowercase ? [lowercase] : [lowercase, withDigraphs]

  return spellings.map(spelling =>
    normalizeForSearch(spelling).replace(plainSpellingPattern, letter => plainSpellings[letter] as string),
  )
}
