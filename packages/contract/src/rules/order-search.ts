/** What a search for orders matches. The server's index and the admin's instant filter both use it. */

import type { OrderWithBuyer } from '../api/buyer.ts'
import { storeKeyPrefix } from './order-status.ts'
import { createProductMatcher, createWordMatcher, getSpellings, splitSearch, toSearchText } from './search-text.ts'

/** A shorter number must be a whole word. Otherwise, every order number would be found in some tracking number. */
const minPartialNumberDigits = 7

const emailPattern = /^[^@<>]+@[^@<>]+\.[^@<>.]{2,}$/

/** The brackets, quotes and punctuation that get copied with an email address, as from the end of a sentence. */
const aroundEmailPattern = /^[<(["“„]+|[>)\]"”“.;:!?]+$/g

/** A UPC, an EAN, or a GTIN-14. A scanner may add up to two leading zeros, which turn one into the next. */
const barcodePattern = /^0{0,2}(\d{12,14})$/

const countryCodeLengths = [1, 2, 3]

/** Consecutive words without letters, such as `+49 (30) 123-4567`. Phones copy numbers with invisible marks. */
const phoneNumberPattern = /(?<![^\s,])[\d\s+()./\p{Pd}\p{Cf}]+(?![^\s,])/gu

/** A word without two letters in a row, such as `12`, `12a` or `#4`, is at most a house number. So is `12bis`. */
const streetNamePattern = /^(?!\d+(?:bis|ter)$).*\p{L}\p{M}*\p{L}/iu

/** The patterns for words that an address may abbreviate, as in `Hauptstr.` and `Elm St`. */
const abbreviablePatterns: Record<string, string> = {
  strasse: 'str(?:asse|(?!\\p{L}))',
  street: '(?:street|\\bst\\b)',
}

const streetPartPattern = new RegExp(`${Object.keys(abbreviablePatterns).join('|')}|\\d+|\\p{L}`, 'gu')

/** A buyer, prepared for searching. */
export interface BuyerText {
  /** The first line is the email address, with its accents. */
  readonly text: string
  /** Both address lines, with spaces in place of punctuation. */
  readonly street: string
  /** Only the digits. */
  readonly phone: string
}

/** One word of a search. An order must match all of them. */
export interface SearchWord {
  /** The order that the word could name by its number. */
  readonly orderNumber: number | null
  /** Takes the result of `describeReferences`. */
  readonly isInReferences: (text: string) => boolean
  /** Takes a result of `toSearchText`. */
  readonly isInNote: (text: string) => boolean
  /** Takes a result of `toSearchText`. Plurals and padded barcodes match too. */
  readonly isInProduct: (text: string) => boolean
  readonly isInBuyer: (buyer: BuyerText) => boolean
}

interface BuyerDetails extends Pick<OrderWithBuyer, 'payerName' | 'note'> {
  readonly buyer?: Partial<OrderWithBuyer['buyer']>
}

export function describeBuyer({ buyer = {}, payerName, note }: BuyerDetails): BuyerText {
  const { name, email, phone, address } = buyer

  // Most email addresses have only one spelling, which the set keeps from taking up memory twice.
  const emails = new Set([normalizeEmail(email ?? ''), toSearchText([email])])

  return {
    text: [...emails, toSearchText([name, payerName, address?.city, address?.postal_code, note])].join('\n'),
    // Unlike `replace`, `join` gives a flat string, which takes less memory.
    street: (toSearchText([address?.line1, address?.line2]).match(/[\p{L}\d]+/gu) ?? []).join(' '),
    phone: (phone?.match(/\d+/g) ?? []).join(''),
  }
}

export function describeReferences(reference?: string, customer?: string, trackingNumber?: string): string {
  // The online store makes up a customer number for each order, which nobody sees.
  return toSearchText([reference, customer?.startsWith(storeKeyPrefix) ? undefined : customer, trackingNumber])
}

export function parseSearch(search: string): SearchWord[] {
  const words = splitSearch(search)
  const streetNames = words.filter(word => streetNamePattern.test(word)).map(createStreetMatcher)
  const phoneNumbers = listPhoneNumbers(search)

  return words.map(word => {
    const email = word.replace(aroundEmailPattern, '')
    if (emailPattern.test(email)) return parseEmail(email)

    const { orderNumber, isIn, isInProduct = isIn } = parseWord(word)
    const phones = phoneNumbers.filter(parts => parts.includes(word)).map(parts => parts.join(''))
    const isInPhone = createPhoneMatcher(phones)
    const isInStreet = createStreetMatcher(word)

    // A house number counts only together with its street, or house numbers would drown out order numbers.
    const isInBuyer = ({ text, street, phone }: BuyerText) =>
      isIn(text) || isInPhone(phone) || (streetNames.some(isNameIn => isNameIn(street)) && isInStreet(street))

    return { orderNumber, isInReferences: isIn, isInNote: isIn, isInProduct, isInBuyer }
  })
}

/**
 * Sellers export what this search finds to give a customer their data. So it doesn't find a longer address, another
 * spelling, or a note that mentions the address. An integration may use the address as its customer number.
 */
function parseEmail(email: string): SearchWord {
  const address = normalizeEmail(email)
  const firstLine = `${address}\n`

  return {
    orderNumber: null,
    isInReferences: text => text.includes(address) && text.split('\n').includes(address),
    isInNote: () => false,
    isInProduct: () => false,
    isInBuyer: ({ text }) => text.startsWith(firstLine),
  }
}

const normalizeEmail = (email: string): string => email.trim().toLowerCase().normalize('NFC')

type TextMatcher = (text: string) => boolean

function parseWord(word: string): { orderNumber: number | null; isIn: TextMatcher; isInProduct?: TextMatcher } {
  if (/^#\d+$/.test(word)) return { orderNumber: Number(word.slice(1)), isIn: () => false }

  if (/^\d+$/.test(word)) {
    const pattern = new RegExp(word.length < minPartialNumberDigits ? `\\b${word}\\b` : word)
    const barcode = barcodePattern.exec(word)?.[1]
    const isIn: TextMatcher = text => pattern.test(text)
    return { orderNumber: Number(word), isIn, isInProduct: barcode === undefined ? isIn : createWordMatcher(barcode) }
  }

  return { orderNumber: null, isIn: createWordMatcher(word), isInProduct: createProductMatcher(word) }
}

/** Numbers must be whole. A match may span words if it starts with one, so `anna` doesn't find Van Nassau Street. */
function createStreetMatcher(word: string): (street: string) => boolean {
  const alternatives = getSpellings(word).flatMap(spelling => {
    const parts = (spelling.match(streetPartPattern) ?? []).map(
      part => abbreviablePatterns[part] ?? part.replace(/\d+/, '(?<!\\d)$&(?!\\d)'),
    )
    return [parts.join(''), `(?<![^ ])${parts.join(' ?')}`]
  })

  const pattern = new RegExp(alternatives.join('|'), 'u')
  return street => pattern.test(street)
}

/** The words of each possible phone number. A house number or postal code may come right before it. */
function listPhoneNumbers(search: string): string[][] {
  const runs = (search.match(phoneNumberPattern) ?? []).map(run => run.trim().split(/\s+/))
  return runs.flatMap(words => [words, words.slice(1)])
}

function createPhoneMatcher(numbers: readonly string[]): (phone: string) => boolean {
  const alternatives = numbers.flatMap(listPhonePatterns)
  if (alternatives.length === 0) return () => false

  const pattern = new RegExp(alternatives.join('|'))
  return phone => pattern.test(phone)
}

/** Either side may have a country code, a leading 0, or both, as in `+49 (0)30`. */
function listPhonePatterns(typed: string): string[] {
  const isLongEnough = (number: string) => number.length >= minPartialNumberDigits
  const digits = typed.replace(/\D/g, '')
  if (!isLongEnough(digits)) return []

  const significant = digits.replace(/^0+/, '')
  if (!isLongEnough(significant)) return [digits]

  // Only a country code can replace the leading 0, so `030` doesn't find the area code 0330.
  if (/^0[1-9]/.test(digits)) return [digits, `^(?:(?:00)?[1-9]\\d{0,2})?${significant}`]

  // Without `+` or `00`, the first digits are taken for a country code only if the rest is a whole phone number.
  const end = typed.includes('+') || digits.startsWith('00') ? '' : '$'
  const alternatives = [significant]
  for (const length of countryCodeLengths) {
    const national = significant.slice(length).replace(/^0/, '')
    if (isLongEnough(national)) alternatives.push(`^0*(?:${significant.slice(0, length)}0?)?${national}${end}`)
  }

  return alternatives
}
