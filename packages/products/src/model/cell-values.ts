import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { parseAmount } from './amount.ts'

/** Yes and no in Europe's larger languages, because spreadsheets may translate them. */
export const yesPattern =
  /^(?:1(?:[.,]0+)?|y|yes|true|ja|wahr|oui|vrai|s[iíì]|verdadero|vero|waar|sim|verdadeiro|tak|ano|da|igen|kyllä|evet|sant|prawda|да)$/i
export const noPattern =
  /^(?:n|no|false|nein|falsch|non|faux|falso|nee|onwaar|n[aã]o|ne[ij]?|nie|nu|nem|ei|hayır|falskt?|fałsz|нет)$/i

/** Most cells have only these characters, and are much faster to trim than to clean. */
const printableAsciiPattern = /^[ -~]*$/

/** Whether a cell says no, also as a number. */
export const isNoOrZero = (text: string): boolean => noPattern.test(text) || /^0(?:[.,]0+)?$/.test(text)

/** Reads a whole number, in which `1.200` and `1,200` can only mean 1200. Returns NaN for any other text. */
export function parseWholeNumber(text: string): number {
  const value = parseAmount(
    text.replace(/^[1-9]\d{0,2}[.,]\d{3}$/, number => number.replace(/\D/, '')),
    null,
  )?.value
  return Number.isInteger(value) ? (value as number) : Number.NaN
}

/** Turns a cell into a single line of visible text, as titles, categories, and option values need it. */
export function toSingleLine(text: string): string {
  if (printableAsciiPattern.test(text)) return text.trim()

  return normalizeProductName(text.toWellFormed().replaceAll(/\p{Cc}+/gu, ' '))
}

/** Titles that differ only in their spaces look the same to customers. */
export function toComparableTitle(text: string): string {
  return toSingleLine(text).replaceAll(/\s+/g, ' ')
}

/** Handles and keywords that people type or correct by hand may differ in case or in a final period. */
export function normalizeKeyword(text: string): string {
  return toSingleLine(text).normalize('NFKC').toLowerCase().replace(/\.$/, '')
}

/** Normalizes the line breaks of a text with several lines, and removes other control characters. */
export function toMultiline(text: string): string {
  if (printableAsciiPattern.test(text)) return text.trim()

  return text
    .toWellFormed()
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(/[^\P{Cc}\n\t]/gu, '')
    .trim()
}

/** WooCommerce writes a line break as `\n`, and those two characters themselves as `\\n`. */
export function decodeWooCommerceLines(text: string, lineBreak = '\n'): string {
  return text.replaceAll(/\\\\n|\n?\\n/g, escaped => (escaped === '\\\\n' ? '\\n' : lineBreak))
}

export const decodeWooCommerceCommas = (text: string): string => text.replaceAll('\\,', ',')

/** Splits one of WooCommerce's lists, in which `\,` is a comma that belongs to a value. */
export function splitWooCommerceList(text: string): string[] {
  return text.split(/(?<!\\),/).map(item => toSingleLine(decodeWooCommerceCommas(item)))
}

export function joinWooCommerceList(items: readonly string[]): string {
  // The space keeps a backslash at the end of an item from escaping the comma after it.
  return items.map(item => item.replaceAll(',', '\\,').replace(/\\$/, '\\ ')).join(', ')
}

/** Compares texts, or lists of them, as a cell would carry them: without invisible characters or outer spaces. */
export function isSameText(a: unknown, b: unknown): boolean {
  const serialize = (value: unknown) =>
    JSON.stringify(value, (_, item) => (typeof item === 'string' ? toSingleLine(item) : item))
  return serialize(a) === serialize(b)
}
