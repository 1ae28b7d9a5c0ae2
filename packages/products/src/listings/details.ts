import type { ListingDelivery } from '@bazaar/contract'
import { maxPrice } from '@bazaar/contract/api/limits'
import { decodeHtmlEntities } from '@bazaar/contract/rules/html-entities'
import { exampleLaunchTime, parseLaunchTime } from '@bazaar/contract/store/launch-time'
import {
  type ListingTextName,
  mapListingTexts,
  maxListingDescriptionLength,
  maxListingLabelLength,
  maxListingPosition,
  taxCodePattern,
} from '@bazaar/contract/store/listing-rules'
import { type ConvertedHtml, htmlToMarkdown, looksLikeHtml } from '../descriptions/html.ts'
import { plainTextToMarkdown } from '../descriptions/markdown.ts'
import { removeShortcodes } from '../descriptions/shortcodes.ts'
import { parseAmount } from '../model/amount.ts'
import {
  decodeWooCommerceCommas,
  decodeWooCommerceLines,
  isNoOrZero,
  toMultiline,
  toSingleLine,
  yesPattern,
} from '../model/cell-values.ts'
import { fieldLabels, phrase } from '../model/phrase.ts'
import type { ListingDetails } from '../model/types.ts'
import type { ProductField } from '../table/export-formats.ts'
import type { RowGroup } from '../table/groups.ts'
import type { SelectedRow } from '../table/select-rows.ts'
import type { ProductRow, ProductTable } from '../table/table.ts'
import type { ListingRemarks } from './remarks.ts'

const deliveryPatterns: Record<ListingDelivery, RegExp> = {
  ship: /^(?:ship(?:ping|ped)?|versand|livraison|expédition|env[ií]o|spedizione|verzending)?$/i,
  pickup: /^(?:pick.?up(?: only)?|(?:nur )?abholung|retrait|recogida|ritiro|afhalen|retirada|levantamento)$/i,
  none: /^(?:none|no shipping|digital|virtual|keine?|kein versand|aucune?|ningun[ao]|nessun[ao]|geen|nenhuma?)$/i,
}

/** What Shopify and WooCommerce write for a product without a category. */
const uncategorizedPattern =
  /^(?:uncategori[sz]ed|unkategorisiert|non classé|sin categor(?:ía|izar)|senza categoria|geen categorie|sem categoria)$/i

/** Square adds its ID to a category whose name isn't unique. */
const squareIdPattern = /\s*\([A-Z\d]{24}\)/gi

/** Reads what a group's rows say about their listing as a whole. */
export class DetailsReader {
  readonly #table: ProductTable
  readonly #remarks: ListingRemarks
  /** How many decimals the shop's currency has. */
  readonly #decimals: number

  constructor(table: ProductTable, remarks: ListingRemarks, decimals: number) {
    this.#table = table
    this.#remarks = remarks
    this.#decimals = decimals
  }

  /** The result has no member for a column that the file doesn't have. */
  read(group: RowGroup, variants: readonly SelectedRow[]): ListingDetails {
    const { format, isFromSquare } = this.#table
    const hasStatus =
      this.#has('draft') ||
      (isFromSquare && group.head.get('visibility') !== '') ||
      ((format === 'shopify' || format === 'woocommerce') && this.#has('published'))
    const details = {
      description: this.#readDescription(group),
      category: this.#readCategory(group),
      isDraft: variants.some(({ isDraft }) => isDraft) || (hasStatus ? false : undefined),
      delivery: this.#readDelivery(group, variants),
      position: this.#readPosition(group),
      ...mapListingTexts((name, { max }) => this.#readText(group, name, max)),
      ...this.#readLaunch(group),
      extraShipping: this.#readExtraShipping(group),
      taxCode: this.#readTaxCode(group),
    }

    return Object.fromEntries(Object.entries(details).filter(([, value]) => value !== undefined))
  }

  #has(field: ProductField): boolean {
    return this.#table.columns[field].length > 0
  }

  /** Returns the first row that has a value for the field. A listing has only one, so other values get a remark. */
  #findRow({ head, rows }: RowGroup, field: keyof typeof fieldLabels & ProductField): ProductRow {
    const getText = (row: ProductRow) => row.getAll(field).find(text => text !== '') ?? ''
    const [first = head, ...others] = rows.filter(row => getText(row) !== '')

    const differing = others.find(row => getText(row) !== getText(first))
    if (differing !== undefined) {
      const label = phrase('{field} ignored because an earlier row of the product has one', {
        field: fieldLabels[field],
      })
      this.#remarks.add(label, differing, getText(differing))
    }

    return first
  }

  #readDescription(group: RowGroup): string | undefined {
    const fields = (['shortDescription', 'description', 'markdown'] as const).filter(field => this.#has(field))
    if (fields.length === 0) return undefined

    const parts: string[] = []
    let lastRow = group.head

    for (const field of fields) {
      const row = this.#findRow(group, field)
      const source = toMultiline(row.getSource(field))
      if (source === '') continue

      const text = field === 'markdown' ? source : removeShortcodes(source)
      if (text !== source) this.#remarks.add(phrase('shortcodes removed from the description'), row, row.get('title'))

      const { markdown, hasMedia } =
        field === 'markdown' ? { markdown: source, hasMedia: false } : convertDescription(text, this.#table)
      if (hasMedia) this.#remarks.add(phrase('images and videos removed from the description'), row, row.get('title'))

      parts.push(markdown)
      lastRow = row
    }

    // Many shops repeat the short description at the start of the long one.
    const distinct = parts.filter((part, index) => part !== '' && !parts[index + 1]?.startsWith(part))
    return this.#remarks.shorten(distinct.join('\n\n'), maxListingDescriptionLength, lastRow)
  }

  #readCategory(group: RowGroup): string | null | undefined {
    if (!this.#has('category')) return undefined

    const { format, columns, headers, isFromWooCommerce, isFromSquare } = this.#table
    const row = this.#findRow(group, 'category')
    const text = row.getAll('category').find(text => text !== '') ?? ''

    // Square's older exports have a single "Category", in which a comma is just text.
    const isList = isFromWooCommerce || (isFromSquare && /categories/i.test(headers[columns.category[0] ?? -1] ?? ''))
    const items = isList ? columns.category.flatMap(row.getList) : [toSingleLine(text)]
    const paths = isFromSquare ? items.map(item => item.replaceAll(squareIdPattern, '')) : items
    const names = paths.map(path => (format === 'bazaar' ? path : getCategoryName(path))).filter(name => name !== '')

    // WooCommerce lists a product under "Clothing" and under "Clothing > Hoodies". The second says more.
    const parents = new Set(paths.flatMap(path => path.split(' > ').slice(0, -1)))
    const [name = names[0], ...others] = names.filter(name => !parents.has(name))
    if (others.length > 0) this.#remarks.add(phrase('only the first category imported'), row, text)

    return name === undefined ? null : this.#remarks.shorten(name, maxListingLabelLength, row)
  }

  #readDelivery(group: RowGroup, variants: readonly SelectedRow[]): ListingDelivery | undefined {
    if (this.#has('delivery')) {
      const row = this.#findRow(group, 'delivery')
      const text = toSingleLine(row.get('delivery'))
      const delivery = (['ship', 'pickup', 'none'] as const).find(delivery => deliveryPatterns[delivery].test(text))
      if (delivery === undefined)
        this.#remarks.add(phrase("delivery ignored because it isn't ship, pickup, or none"), row, text)

      return delivery
    }

    // With neither of the two, an item was only sold in person, and the seller has yet to decide.
    const isPickupOnly = (row: ProductRow) =>
      isNoOrZero(row.get('shippingEnabled')) && yesPattern.test(row.get('pickupEnabled'))
    if (group.rows.some(isPickupOnly)) return 'pickup'
    if (yesPattern.test(group.head.get('shippingEnabled'))) return 'ship'

    if (this.#table.format !== 'woocommerce' && !this.#has('requiresShipping')) return undefined

    const isVirtual = ({ row }: SelectedRow) =>
      /\bvirtual\b/i.test(row.get('type')) || isNoOrZero(row.get('requiresShipping'))
    if (variants.every(isVirtual)) return 'none'

    const virtual = variants.find(isVirtual)
    if (virtual !== undefined) {
      this.#remarks.add(phrase('needs shipping because other variants of the product do'), virtual.row, virtual.title)
    }

    return 'ship'
  }

  #readPosition(group: RowGroup): number | undefined {
    if (!this.#has('position')) return undefined

    // In WooCommerce, a variation's position orders it among its siblings, and 0 is only the default.
    const isWooCommerce = this.#table.format === 'woocommerce'
    const row = (!isWooCommerce && group.rows.find(row => row.get('position') !== '')) || group.head
    const text = row.get('position')
    const position = text === '' ? 0 : this.#parsePosition(text)
    if (isWooCommerce && position === 0) return undefined
    if (Math.abs(position) <= maxListingPosition) return position

    const label = phrase("position ignored because it isn't a number from -{max} to {max}", { max: maxListingPosition })
    this.#remarks.add(label, row, text)
    return undefined
  }

  /** Arranging the store gives positions such as 1.125. In a file that Bazaar didn't write, that means 1125. */
  #parsePosition(text: string): number {
    const { format, isThirdPartyExport, exportDecimalSeparator } = this.#table
    const isFraction = (format === 'bazaar' || isThirdPartyExport) && text.at(-4) === exportDecimalSeparator
    return parseAmount(text, null)?.value ?? Number(text.replace(/[.,](?=\d{3}$)/, isFraction ? '.' : ''))
  }

  /** Ignoring a time that can't be read would put the product on sale early. */
  #readLaunch(group: RowGroup): Pick<ListingDetails, 'opens' | 'isDraft'> {
    if (!this.#has('opens')) return {}

    const row = this.#findRow(group, 'opens')
    const text = toSingleLine(row.get('opens'))
    const opens = parseLaunchTime(text)
    if (opens !== null || text === '') return { opens }

    const label = phrase("made a draft because the launch time isn't written like {example}", {
      example: exampleLaunchTime,
    })
    this.#remarks.add(label, row, text)
    return { isDraft: true }
  }

  #readExtraShipping(group: RowGroup): number | undefined {
    if (!this.#has('extraShipping')) return undefined

    const row = this.#findRow(group, 'extraShipping')
    const text = row.get('extraShipping')

    // `parseAmount` finds 1.250 ambiguous. In a currency with three decimals, it's a fraction.
    const amount = parseAmount(this.#decimals === 3 ? text.replace(/^\d+[.,]\d{3}$/, '$&0') : text, null)
    const value = text === '' ? 0 : (amount?.value ?? Number.NaN)
    const isInRange = value >= 0 && value <= maxPrice
    if (isInRange && Number(value.toFixed(this.#decimals)) === value) return value

    this.#remarks.add(phrase("extra shipping ignored because it isn't a valid price"), row, text)
    return undefined
  }

  #readTaxCode(group: RowGroup): string | null | undefined {
    if (!this.#has('taxCode')) return undefined

    const row = this.#findRow(group, 'taxCode')
    const text = toSingleLine(row.get('taxCode'))
    if (taxCodePattern.test(text)) return text

    // Other platforms have a column of this name for their own codes, so only Bazaar's empty cell removes the code.
    if (text === '') return this.#table.format === 'bazaar' ? null : undefined

    this.#remarks.add(phrase("tax code ignored because it isn't one of Stripe's"), row, text)
    return undefined
  }

  #readText(group: RowGroup, field: ListingTextName, maxLength: number): string | undefined {
    if (!this.#has(field)) return undefined

    const row = this.#findRow(group, field)
    return this.#remarks.shorten(toMultiline(row.get(field)), maxLength, row)
  }
}

/** Converts a description from the way that the file's platform writes it to Markdown. */
function convertDescription(source: string, { format, isFromWooCommerce }: ProductTable): ConvertedHtml {
  if (isFromWooCommerce) {
    const html = decodeWooCommerceCommas(decodeWooCommerceLines(source))
    return htmlToMarkdown(html, { keepsLineBreaks: true })
  }

  // Shopify's column is always HTML, but files that people fill in by hand often have plain lines in it.
  if (format === 'shopify') return htmlToMarkdown(source, { keepsLineBreaks: !looksLikeHtml(source) })
  if (looksLikeHtml(source)) return htmlToMarkdown(source)
  return { markdown: plainTextToMarkdown(toMultiline(decodeHtmlEntities(source))), hasMedia: false }
}

/** Returns `Hoodies` for `Clothing > Hoodies`, and '' for `Uncategorized`. */
export function getCategoryName(path: string): string {
  const name = path.split(' > ').at(-1)?.trim() ?? ''
  return uncategorizedPattern.test(name) ? '' : name
}
