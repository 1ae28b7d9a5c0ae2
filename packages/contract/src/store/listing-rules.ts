// The limits and pure rules of listings. They are separate from the schemas so that the browser can import them.

import { maxNameLength } from '../api/limits.ts'

/** How many options a listing may have, such as color, size, and material. Shopify's files have the same limit. */
export const maxListingOptions = 3

/** How many variants a listing may have. The product page shows and polls all of them. */
export const maxListingVariants = 250

/** How many images a listing may have. */
export const maxListingImages = 10

/** The longest description, in characters. That is about six printed pages. */
export const maxListingDescriptionLength = 20_000

/** The longest description of a single SKU. These stay in the log and in memory, unlike those of listings. */
export const maxSkuDescriptionLength = 2000

/** The longest name of a category or an option. Both are shown as labels. */
export const maxListingLabelLength = 100

/** How far from 0 a position may be. Positions may be negative or fractional, so that a move changes only one. */
export const maxListingPosition = 1_000_000_000

/** The longest slug. It leaves room in an id for a suffix that makes it unique. */
const maxSlugLength = 60

/** The longest id. A stock poll for a page of tiles has to fit in a URL. */
export const maxListingIdLength = 100

/** How many listings one `PUT /listings` may save, and one page of `GET /listings` may have. */
export const maxListingsPerRequest = 250

/** The largest body of a request that saves listings. One listing fits, even with every text at its limit. */
export const maxListingRequestBytes = 2 * 1024 * 1024

/** How many listings a page of the storefront shows. */
export const listingsPerPage = 24

/** How many listings, and how many SKUs, one stock poll may name. A cart has at most this many lines. */
export const maxStockPollItems = 100

interface ListingFieldRule {
  readonly default: string | number | null
  /** The header in an exported spreadsheet. */
  readonly column: string
  /** Other headers that an import recognizes, in lowercase and without spaces or accents. */
  readonly otherColumns: string
  /** What an import's summary says about the listings in which it changes the field. */
  readonly changeSummary: string
  /** For the API reference. */
  readonly description: string
}

interface ListingTextRule extends ListingFieldRule {
  /** In characters. */
  readonly max: number
}

/** The fields that hold free text. They are stored apart from the listing, and only its page reads them. */
const listingTextRules = {
  manufacturer: {
    max: 2000,
    default: '',
    column: 'manufacturer',
    otherColumns: 'hersteller fabricant fabricante produttore fabrikant',
    changeSummary: 'new manufacturers',
    description: "The manufacturer's details. If empty, the store's default is shown.",
  },
  safety: {
    max: 2000,
    default: '',
    column: 'safety',
    otherColumns:
      'safetyinformation warnings sicherheitshinweise warnhinweise securite avertissements seguridad advertencias sicurezza avvertenze veiligheid waarschuwingen seguranca',
    changeSummary: 'new safety information',
    description: 'Warnings and other product safety information.',
  },
} satisfies Record<string, ListingTextRule>

/**
 * The plain fields of a listing, in the order of their JSON members and columns. The API, the stored listing, imports,
 * exports, and the editor's form all follow this table.
 *
 * A new text goes in `listingTextRules`, which also covers the API, storage, and imports. For any other value, follow
 * `extraShipping`. Labels must be literal strings for the translations, so add them to
 * `packages/products/src/model/phrase.ts` and `packages/web/src/admin/products/editor/save-product.ts`. Then add the
 * input to `side-cards.tsx` in that directory, and show the field in
 * `packages/web/src/storefront/pages/product-page.tsx`.
 */
export const listingFieldRules = {
  ...listingTextRules,
  opens: {
    default: null as string | null,
    column: 'launch time',
    otherColumns: 'opens verkaufsstart',
    changeSummary: 'new launch times',
    description: "The listing is visible before this time, but can't be checked out.",
  },
  extraShipping: {
    default: 0,
    column: 'extra shipping',
    otherColumns: 'versandaufschlag',
    changeSummary: 'new extra shipping',
    description: 'An amount per unit that is added to any shipping method, but not to pickup.',
  },
  taxCode: {
    default: null as string | null,
    column: 'tax code',
    otherColumns: 'stripetaxcode',
    changeSummary: 'new tax codes',
    description: "The Stripe tax code, sent only with Stripe Tax on. Null uses the Stripe account's preset code.",
  },
} satisfies Record<string, ListingFieldRule>

export type ListingTextName = keyof typeof listingTextRules
export type ListingFieldName = keyof typeof listingFieldRules
export type ListingFieldValues = { [Name in ListingFieldName]: (typeof listingFieldRules)[Name]['default'] }

export const listingFieldNames = Object.keys(listingFieldRules) as ListingFieldName[]

/** Returns an object with a member for each field. */
export function mapListingFields<Value>(
  getValue: (name: ListingFieldName, rule: ListingFieldRule) => Value,
): Record<ListingFieldName, Value> {
  const entries = listingFieldNames.map(name => [name, getValue(name, listingFieldRules[name])])
  return Object.fromEntries(entries)
}

/** Like `mapListingFields`, for only the texts. */
export function mapListingTexts<Value>(
  getValue: (name: ListingTextName, rule: ListingTextRule) => Value,
): Record<ListingTextName, Value> {
  const names = Object.keys(listingTextRules) as ListingTextName[]
  const entries = names.map(name => [name, getValue(name, listingTextRules[name])])
  return Object.fromEntries(entries) as Record<ListingTextName, Value>
}

/** Returns only the fields of `source`, with defaults for the missing ones. */
export function pickListingFields(source: Partial<ListingFieldValues>): ListingFieldValues {
  return mapListingFields((name, rule) => source[name] ?? rule.default) as ListingFieldValues
}

export const taxCodePattern = /^txcd_\d{8}$/

/** The Stripe tax codes that the editor offers by name. */
export const commonTaxCodes = {
  goods: 'txcd_99999999',
  books: 'txcd_35010000',
  clothing: 'txcd_30011000',
  nontaxable: 'txcd_00000000',
} as const

export const listingIdPattern = '^[a-z0-9]+(-[a-z0-9]+)*$'

/** The Latin letters that don't decompose into a base letter and an accent. */
const transliterations = new Map(
  Object.entries({ ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ð: 'd', þ: 'th', ı: 'i' }),
)

/** Turns `Café Crème, 250 g` into `cafe-creme-250-g`. Returns '' for a text without Latin letters or digits. */
export function slugify(text: string): string {
  const withoutAccents = text
    .normalize('NFKD')
    .toLowerCase()
    .replace(/[\p{M}'’]/gu, '')
  const latin = withoutAccents.replace(/\P{ASCII}/gu, letter => transliterations.get(letter) ?? ' ')
  const words = latin.match(/[a-z0-9]+/g) ?? []

  return words.join('-').slice(0, maxSlugLength).replace(/-$/, '')
}

/**
 * Returns a SKU's complete title, such as `Tour T-Shirt - Black / M`. If that is too long, the listing's title is
 * shortened first, because the values are what tells the variants apart.
 */
export function formatVariantTitle(title: string, values: readonly string[]): string {
  if (values.length === 0) return title

  const suffix = [...` - ${values.join(' / ')}`]
  const characters = [...title]
  const room = Math.max(maxNameLength - suffix.length, 2)
  const start = characters.length > room ? [...characters.slice(0, room - 1), '…'] : characters

  return [...start, ...suffix].slice(0, maxNameLength).join('')
}

/**
 * Whether a SKU's title is only a listing's title and values, as opposed to the seller's own words. `automaticTitle` is
 * the result of `formatVariantTitle`. Imports also put commas between the parts, or leave out values.
 */
export function isAutomaticTitle(title: string, automaticTitle: string): boolean {
  const unifySeparators = (text: string) => text.replaceAll(/ - | \/ |, /g, '\n')
  return unifySeparators(`${automaticTitle}, `).startsWith(unifySeparators(`${title}, `))
}

/**
 * Whether a SKU's title looks like the automatic one from before a renaming, as `Hoodie - L` does for what is now
 * `Hoodie - XL` or `Jacket - L`. `Hoodie - XL (signed)` is the seller's own. This is a guess. It takes the
 * listing's ID for a trace of its first title, because the ID was made from that title.
 */
export function isOutdatedTitle(
  title: string,
  automaticTitle: string,
  listing: { readonly id: string; readonly title: string },
): boolean {
  const start = title.slice(0, Math.max(0, title.lastIndexOf(' - ')))
  const namesListing = start === listing.title || slugify(start) === listing.id

  const withCurrentStart = listing.title + title.slice(start.length)
  const isExtended = [title, withCurrentStart].some(text =>
    [' ', ','].some(separator => text.startsWith(automaticTitle + separator)),
  )
  return namesListing && !isExtended && !isAutomaticTitle(title, automaticTitle)
}

/** Returns the URL of a listing's page, relative to the store's. */
export const getListingLink = (id: string): string => `p/${id}`
