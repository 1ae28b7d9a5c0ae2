import { nameLengthMax, namePattern, priceMax, quantityMax } from '@bazaar/contract/limits'
import { normalizeProductName, unsafeCharacterPattern } from '@bazaar/contract/product-name'
import { fieldLabels, phrase } from './phrase.ts'

/** A product as the file has it, before it is checked. */
export interface RawProduct {
  /** Where the owner finds the product in the file: `row 5` in a table, `product 5` in a JSON file. */
  location: string
  /** What is wrong with the row as a whole, such as a value without a heading; null if nothing is. */
  rowError: string | null
  name: unknown
  /** The text that customers see instead of the name. If there is no title, they see the name. */
  title: unknown
  price: unknown
  /** The stock. If the file gives none, a new product gets the shop's default stock. */
  quantity: unknown
  /** How many units one customer may order. If this is undefined, there is no limit. */
  perCustomer: unknown
}

export interface ImportedProduct {
  name: string
  title?: string
  price: number
  quantity?: number
  perCustomer?: number
}

/** A placeholder for a value in a product file that could not be parsed. Its message says why. */
export class CellError extends Error {}

const wholeName = new RegExp(namePattern, 'u')

/** Returns the products that have no mistakes, and the mistakes in all other products, such as `row 5: the price is missing`. */
export function validateProducts(
  drafts: readonly RawProduct[],
  decimals: number,
): { products: ImportedProduct[]; mistakes: string[] } {
  const places = new Map<string, string>()
  const mistakes: string[] = []
  const products = drafts.flatMap(draft => {
    const { location, rowError, name, title, price, quantity, perCustomer } = draft
    const product: ImportedProduct = {
      name: typeof name === 'string' ? normalizeProductName(name) : '',
      price: price as number,
    }

    // Collapses whitespace, because a title from a spreadsheet cell may contain line breaks.
    if (title !== undefined) product.title = normalizeProductName(String(title).replaceAll(/\s+/g, ' '))
    if (quantity !== undefined) product.quantity = quantity as number
    if (perCustomer !== undefined) product.perCustomer = perCustomer as number
    const found = [
      rowError,
      mistakeIn(name, () => textMistake(fieldLabels.name, name, product.name)),
      title === undefined
        ? null
        : textMistake(fieldLabels.title, title, typeof title === 'string' ? (product.title ?? '') : ''),
      mistakeIn(price, () => priceMistake(price, decimals)),
      mistakeIn(quantity, () => countMistake(fieldLabels.quantity, quantity, 0)),
      mistakeIn(perCustomer, () => countMistake(fieldLabels.perCustomer, perCustomer, 1)),
    ]

    const earlier = places.get(product.name)
    if (earlier !== undefined && product.name !== '') {
      found.push(phrase('{name} stands in {earlier} already: remove one', { name: quoteValue(product.name), earlier }))
    } else {
      places.set(product.name, location)
    }

    const wrong = found.filter(mistake => mistake !== null)
    for (const mistake of wrong) mistakes.push(`${location}: ${mistake}`)
    return wrong.length === 0 ? [product] : []
  })

  return { products, mistakes }
}

function mistakeIn(value: unknown, mistake: () => string | null): string | null {
  return value instanceof CellError ? value.message : mistake()
}

function textMistake(field: string, written: unknown, text: string): string | null {
  if (written === undefined || written === '') return phrase('the {field} is missing', { field })
  if (text.includes('\ufffd')) {
    return phrase('the {field} {text} has lost a letter, where the � is', { field, text: quoteValue(text) })
  }
  if (wholeName.test(text)) return null

  const given = { field, max: nameLengthMax, got: quoteValue(written) }
  return phrase('the {field} must be 1..{max} characters without control characters, got {got}', given)
}

const decimalWords = [phrase('no decimals'), phrase('one decimal'), phrase('two decimals'), phrase('three decimals')]

function priceMistake(price: unknown, decimals: number): string | null {
  if (price === undefined) return phrase('the {field} is missing', { field: fieldLabels.price })

  // The `toFixed` comparison rejects a price with more decimals than the currency has.
  const isPrice =
    typeof price === 'number' && price >= 0 && price <= priceMax && Number(price.toFixed(decimals)) === price
  const given = { max: priceMax, decimals: decimalWords[decimals], got: quoteValue(price) }
  return isPrice ? null : phrase('the price must be a number 0..{max} with at most {decimals}, got {got}', given)
}

function countMistake(field: string, count: unknown, min: number): string | null {
  const isCount = Number.isInteger(count) && (count as number) >= min && (count as number) <= quantityMax
  if (count === undefined || isCount) return null
  return phrase('the {field} must be a whole number {min}..{max}, got {got}', {
    field,
    min,
    max: quantityMax,
    got: quoteValue(count),
  })
}

/** How many mistakes or products one message shows. */
const shownMax = 10

/** How many characters of a value a message shows. */
const valueLengthMax = 60

export function formatErrorList(mistakes: readonly string[]): string {
  const more = mistakes.length - shownMax
  return [...mistakes.slice(0, shownMax), ...(more > 0 ? [phrase('and {more} more', { more })] : [])].join('\n  ')
}

/** Formats a value as shortened JSON for a message. Escapes control characters, which a terminal would interpret. */
export function quoteValue(value: unknown): string {
  const text = textOf(value).replace(
    unsafeCharacterPattern,
    found => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  return text.length <= valueLengthMax ? text : `${text.slice(0, valueLengthMax)}…`
}

function textOf(value: unknown): string {
  try {
    return JSON.stringify(value) ?? String(value)
  } catch (error) {
    // The value is nested too deeply for JSON.
    if (error instanceof RangeError) return Array.isArray(value) ? '[[…' : '{"…'
    throw error
  }
}

export function formatTruncatedList(things: readonly string[]): string {
  const more = things.length - shownMax
  return things.slice(0, shownMax).join(', ') + (more > 0 ? ` ${phrase('and {more} more', { more })}` : '')
}

export type ImportNote = readonly [kind: string, thing: string]

/** Joins the remarks of each kind to one line, such as `new: "Tux", "Kite"`. */
export function formatImportNotes(remarks: readonly ImportNote[]): string[] {
  const kinds = Map.groupBy(remarks, ([kind]) => kind)
  return Array.from(kinds, ([kind, all]) => `${kind}: ${formatTruncatedList(all.map(([, thing]) => thing))}`)
}
