import { normalizeProductName } from '@bazaar/contract/rules/product-name'
import { formatVariantTitle } from '@bazaar/contract/store/listing-rules'
import * as fc from 'fast-check'
import type { ShopListing, ShopProduct } from '../src/index.ts'

export const shopUrl = 'https://shop.example/store'

/** Pieces that mean something in CSV, HTML, Markdown, a spreadsheet, or WooCommerce's lists. */
const pieces = [
  ...'aZ7ü新🎸 ,;|"\'\\=-+@<>*_#',
  '&amp;',
  ' > ',
  ' - ',
  '\\n',
  'TRUE',
  'Mar 5',
  'Regular',
  'Uncategorized',
]
const markdownPieces = [
  '\n',
  '\n\n',
  '\n- ',
  '\n1. ',
  '\n  - ',
  '\n# ',
  '\n> ',
  '**b**',
  '[l](https://a.example/)',
  '<b>',
]

const textOf = (parts: string[], maxLength: number) =>
  fc.array(fc.constantFrom(...parts), { maxLength }).map(chosen => chosen.join('').trim())
const label = textOf(pieces, 4)
  .map(text => normalizeProductName(text.replaceAll(/ +/g, ' ')))
  .filter(text => text !== '')
const longText = textOf([...pieces, ...markdownPieces], 12)

const variantSeed = fc.record({
  picks: fc.array(fc.nat(2), { minLength: 3, maxLength: 3 }),
  sku: label,
  image: fc.nat(12),
  cents: fc.nat(9_999_999),
  quantity: fc.nat(5000),
  limit: fc.nat(3),
})

const listingSeed = fc.record({
  title: label,
  description: longText,
  category: fc.option(label),
  position: fc.nat(1200),
  isDraft: fc.boolean(),
  delivery: fc.constantFrom('ship', 'pickup', 'none'),
  manufacturer: longText,
  safety: longText,
  opens: fc.option(fc.nat().map(seconds => new Date(seconds * 1000).toISOString())),
  extraShipping: fc.nat(999_999).map(cents => cents / 100),
  taxCode: fc.constantFrom(null, 'txcd_35010000'),
  options: fc.uniqueArray(fc.record({ name: label, values: fc.uniqueArray(label, { minLength: 1, maxLength: 3 }) }), {
    maxLength: 3,
    selector: ({ name }) => name,
  }),
  imageCount: fc.nat(10),
  variantSeeds: fc.array(variantSeed, { minLength: 1, maxLength: 5 }),
})

export interface Shop {
  products: ShopProduct[]
  listings: ShopListing[]
}

export const shops = fc.array(listingSeed, { minLength: 1, maxLength: 4 }).map(seeds => {
  const shop: Shop = { products: [], listings: [] }

  for (const [number, { imageCount, variantSeeds, options, ...details }] of seeds.entries()) {
    const ids = Array.from({ length: imageCount }, (_, index) => `i${number}-${index}`)
    const pickValues = (picks: number[]) =>
      options.map(({ values }, index) => values.at((picks[index] ?? 0) % values.length) ?? '')
    const distinct = new Map(variantSeeds.map(seed => [pickValues(seed.picks).join('\n'), seed]))

    const variants = [...distinct.values()].map(({ picks, sku, image, cents, quantity, limit }) => {
      const name = `${sku}.${shop.products.length}`
      const values = pickValues(picks)
      const title = formatVariantTitle(details.title, values)
      shop.products.push({ name, title, price: cents / 100, quantity, ...(limit > 0 && { perCustomer: limit }) })

      return { name, values, ...(image < imageCount && { image: ids[image] as string }) }
    })

    const images = ids.map(id => ({ id, url: `images/${id}` }))

    // WooCommerce's file has no listing IDs, so a SKU with nothing but a title would rightly get no saved listing.
    const isBare = options.length === 0 && imageCount === 0
    const position = isBare ? details.position || 1 : details.position
    shop.listings.push({ id: `2026-${number}`, ...details, position, options, variants, images })
  }

  return shop
})
