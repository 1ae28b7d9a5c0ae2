import { maxNameLength, maxPrice, maxProducts, maxQuantity, namePattern } from '@bazaar/contract/api/limits'
import { isRelativePath, normalizeProductName, unsafeCharacterPattern } from '@bazaar/contract/rules/product-name'
import { takeCharacters } from '@bazaar/contract/util/text'
import { fieldLabels, phrase } from './phrase.ts'

/** A product as it appears in the file, before validation. */
export interface RawProduct {
  /** Where the owner finds the product in the file: `row 5` in a table, `product 5` in a JSON file. */
  location: string
  /** What is wrong with the row as a whole, such as a value without a header; null if nothing is. */
  rowError: string | null
  /** Set if the row has only this value, and lacks what a product needs. It then gets one error for all its cells. */
  loneValue?: string
  /** Drafts are often unfinished, so one with an error never stops an import. */
  isDraft?: boolean
  /** What to do if another row has the same name, instead of removing one. */
  duplicateFix?: string | null
  name: unknown
  /** The text that customers see instead of the name. If there is no title, they see the name. */
  title: unknown
  price: unknown
  /** The stock. If the file gives none, a new product gets the shop's default stock. */
  quantity: unknown
  committed?: number
  /** How many units one customer may order. If this is undefined, there is no limit. */
  perCustomer: unknown
}

export interface ImportedProduct {
  name: string
  title?: string
  price: number
  quantity?: number
  /** In a stock count, how much of `quantity` is in orders, which may be this shop's own. */
  committed?: number
  perCustomer?: number
  /** Why the shop may not be able to sell it correctly. A new product is then a draft. */
  doubt?: string
}

/** A placeholder for a value that couldn't be parsed. Its message says why. */
export class CellError extends Error {}

const validNamePattern = new RegExp(namePattern, 'u')

export interface ValidatedProducts {
  /** The valid products by their index in `rawProducts`. */
  products: Map<number, ImportedProduct>
  /** The errors in all other products, such as `row 5: the price is missing`. */
  errors: string[]
  /** The first error of each draft that has any. */
  draftErrors: string[]
}

export function validateProducts(rawProducts: readonly RawProduct[], decimals: number): ValidatedProducts {
  const result: ValidatedProducts = { products: new Map(), errors: [], draftErrors: [] }
  const entries = rawProducts.map(raw => ({ raw, product: normalizeProduct(raw) }))

  // Of two products with the same name, a draft is the one to go. Duplicating a product makes a draft with its SKU.
  const firstByName = new Map<string, RawProduct>()
  for (const { raw, product } of entries) {
    const first = firstByName.get(product.name)
    if (first === undefined || (first.isDraft && !raw.isDraft)) firstByName.set(product.name, raw)
  }

  for (const [index, { raw, product }] of entries.entries()) {
    const errors = findErrors(raw, product, decimals)
    const first = firstByName.get(product.name) ?? raw
    if (first !== raw && product.name !== '' && raw.loneValue === undefined) {
      errors.push(describeDuplicate(product.name, first, findPriceAdvice(raw, first)))
    }

    if (errors.length === 0) result.products.set(index, product)
    else if (raw.isDraft) result.draftErrors.push(`${raw.location}: ${errors[0]}`)
    else result.errors.push(...errors.map(error => `${raw.location}: ${error}`))
  }

  return result
}

/** Two rows with one name and different prices are probably two products, so neither should be removed. */
function findPriceAdvice({ name, title = name, price }: RawProduct, other: RawProduct): string | null {
  if (typeof price !== 'number' || typeof other.price !== 'number' || price === other.price) return null

  return title === name
    ? phrase('their prices differ, so give this one its own name or SKU')
    : phrase('their prices differ, so give this one its own SKU')
}

export function describeDuplicate(name: string, other: RawProduct, advice: string | null = null): string {
  const fix = other.duplicateFix ?? advice ?? phrase('remove one of them')
  return phrase('{name} is also in {earlier}; {fix}', { name: quoteValue(name), earlier: other.location, fix })
}

/** Whether a product has no error of its own, whatever the other rows hold. */
export function isValidProduct(raw: RawProduct, decimals: number): boolean {
  return findErrors(raw, normalizeProduct(raw), decimals).length === 0
}

/** The result only matches its type if `findErrors` finds nothing. */
function normalizeProduct({ name, title, price, quantity, committed, perCustomer }: RawProduct): ImportedProduct {
  const product: ImportedProduct = {
    name: typeof name === 'string' ? normalizeProductName(name) : '',
    price: price as number,
  }

  // A title from a spreadsheet cell may contain line breaks.
  if (title !== undefined) product.title = normalizeProductName(String(title).replaceAll(/\s+/g, ' '))
  if (quantity !== undefined) product.quantity = quantity as number
  if (committed) product.committed = committed
  if (perCustomer !== undefined) product.perCustomer = perCustomer as number

  return product
}

function findErrors(raw: RawProduct, normalized: ImportedProduct, decimals: number): string[] {
  if (raw.loneValue !== undefined) {
    const text = quoteValue(raw.loneValue)
    return [phrase('this row has only {text}; complete the product, or delete the row if it names a section', { text })]
  }

  const normalizedTitle = typeof raw.title === 'string' ? (normalized.title ?? '') : ''
  const errors = [
    raw.rowError,
    getCellError(raw.name) ?? checkText(fieldLabels.name, raw.name, normalized.name),
    isRelativePath(normalized.name)
      ? phrase('the name must be more than dots, got {got}', { got: quoteValue(raw.name) })
      : null,
    raw.title === undefined ? null : checkText(fieldLabels.title, raw.title, normalizedTitle),
    getCellError(raw.price) ?? checkPrice(raw.price, decimals),
    getCellError(raw.quantity) ?? checkCount(fieldLabels.quantity, raw.quantity, 0),
    getCellError(raw.perCustomer) ?? checkCount(fieldLabels.perCustomer, raw.perCustomer, 1),
  ]

  return errors.filter(error => error !== null)
}

function getCellError(value: unknown): string | null {
  return value instanceof CellError ? value.message : null
}

function checkText(field: string, rawValue: unknown, text: string): string | null {
  if (rawValue === undefined || rawValue === '') return phrase('the {field} is missing', { field })
  if (typeof rawValue !== 'string') {
    return phrase('the {field} must be a string in quotes, got {got}', { field, got: quoteValue(rawValue) })
  }
  if (text.includes('\ufffd')) {
    return phrase('the {field} {text} has an unreadable character (�)', { field, text: quoteValue(text) })
  }
  if (validNamePattern.test(text)) return null

  const values = { field, max: maxNameLength, got: quoteValue(rawValue) }
  return phrase('the {field} must have 1 to {max} characters and no control characters, got {got}', values)
}

const decimalsLabels = [
  phrase('no decimals'),
  phrase('at most one decimal'),
  phrase('at most two decimals'),
  phrase('at most three decimals'),
]

function checkPrice(price: unknown, decimals: number): string | null {
  if (price === undefined) return phrase('the {field} is missing', { field: fieldLabels.price })

  // The `toFixed` comparison rejects a price with more decimals than the currency has.
  const isValid =
    typeof price === 'number' && price >= 0 && price <= maxPrice && Number(price.toFixed(decimals)) === price
  const values = { max: maxPrice, decimals: decimalsLabels[decimals], got: quoteValue(price) }
  return isValid ? null : phrase('the price must be a number from 0 to {max} with {decimals}, got {got}', values)
}

function checkCount(field: string, count: unknown, min: number): string | null {
  const isValid = Number.isInteger(count) && (count as number) >= min && (count as number) <= maxQuantity
  if (count === undefined || isValid) return null
  return phrase('the {field} must be a whole number from {min} to {max}, got {got}', {
    field,
    min,
    max: maxQuantity,
    got: quoteValue(count),
  })
}

/** How many errors or products one message lists. */
const maxListedItems = 10

/** How many characters of a value a message shows. */
const maxQuotedLength = 60

export function formatErrorList(errors: readonly string[]): string {
  const lines = errors.slice(0, maxListedItems)
  const more = errors.length - maxListedItems
  if (more > 0) lines.push(phrase('and {more} more', { more }))
  return lines.join('\n  ')
}

/** Formats a value as shortened JSON for a message. Escapes control characters, which a terminal would interpret. */
export function quoteValue(value: unknown): string {
  const text = safeStringify(value).replace(
    unsafeCharacterPattern,
    character => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  const start = takeCharacters(text, maxQuotedLength)
  return start === text ? text : `${start}…`
}

function safeStringify(value: unknown): string {
  try {
    return JSON.stringify(value) ?? String(value)
  } catch (error) {
    // The value is nested too deeply for JSON.
    if (error instanceof RangeError) return Array.isArray(value) ? '[[…' : '{"…'
    throw error
  }
}

export function formatTruncatedList(items: readonly string[], maxItems = maxListedItems): string {
  const list = items.slice(0, maxItems).join(', ')
  const more = items.length - maxItems
  return more > 0 ? `${list} ${phrase('and {more} more', { more })}` : list
}

export const quoteValues = (values: readonly string[]): string => formatTruncatedList(values.map(quoteValue))

export type ImportNote = readonly [label: string, item: string]

/** Joins the notes with the same label into one line, such as `new: "Tux", "Kite"`. */
export function formatImportNotes(notes: readonly ImportNote[], maxItems = maxListedItems): string[] {
  const byLabel = Map.groupBy(notes, ([label]) => label)
  return Array.from(
    byLabel,
    ([label, group]) =>
      `${label}: ${formatTruncatedList(
        group.map(([, item]) => item),
        maxItems,
      )}`,
  )
}

/** Names every item, for notes on products that the owner has no other way to find, such as skipped ones. */
export function formatCompleteNotes(notes: readonly ImportNote[]): string[] {
  return formatImportNotes(notes, maxProducts)
}
