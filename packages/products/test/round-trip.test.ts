import assert from 'node:assert/strict'
import { normalizeProductName } from '@bazaar/contract/api/product-name'
import { formatVariantTitle, mapListingFields } from '@bazaar/contract/store/listing-rules'
import * as fc from 'fast-check'
import t from 'tap'
import { asJson } from '../../../test/support/as-json.ts'
import {
  type ExportTarget,
  exportProductsCsv,
  exportTargets,
  openProductFile,
  type PlannedImage,
  planImport,
  readProducts,
  type ShopListing,
  type ShopProduct,
} from '../src/index.ts'

const shopUrl = 'https://shop.example/store'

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

interface Shop {
  products: ShopProduct[]
  listings: ShopListing[]
}

const shops = fc.array(listingSeed, { minLength: 1, maxLength: 4 }).map(seeds => {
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

async function exportAndPlan(source: Shop, target: ExportTarget, destination: Shop, decimalSeparator: '.' | ',') {
  const csv = exportProductsCsv(source.products, target, decimalSeparator, { listings: source.listings, shopUrl })
  const file = readProducts(await openProductFile(Buffer.from(csv), 'export.csv'), { includeDrafts: true })
  assert.equal(file.isThirdPartyExport, target !== 'spreadsheet')
  assert.deepEqual(file.warnings, [])

  const options = { counted: true, removeOthers: true, fileListings: file.listings, shopListings: destination.listings }
  return { notes: file.notes, ...planImport(file.products, destination.products, options) }
}

/** Returns the shop that an export becomes when it's imported into an empty one. */
async function move(source: Shop, target: ExportTarget, decimalSeparator: '.' | ',' = '.') {
  const plan = await exportAndPlan(source, target, { products: [], listings: [] }, decimalSeparator)
  const getId = (image: PlannedImage) => {
    if ('id' in image) return image.id

    assert.equal(image.url.endsWith('.jpg'), target === 'woocommerce')
    return image.url.replace(`${shopUrl}/images/`, '').replace('.jpg', '')
  }

  const listings = plan.listings.map(({ isNew, images = [], variants, ...listing }) => ({
    ...listing,
    variants: variants.map(({ image, ...variant }) => ({ ...variant, ...(image && { image: getId(image) }) })),
    images: images.map(getId).map(id => ({ id, url: `images/${id}` })),
  }))

  return { products: plan.changes, listings }
}

const separators = fc.constantFrom('.', ',')

t.test('importing an unchanged export plans no change and no download', async t => {
  for (const target of exportTargets) {
    const property = fc.asyncProperty(shops, separators, async (shop, separator) => {
      const plan = await exportAndPlan(shop, target, shop, separator)
      assert.deepEqual(plan, {
        notes: [],
        changes: [],
        counts: [],
        gone: [],
        uncountedSkus: 0,
        listings: [],
        downloads: [],
        skipNotes: [],
        warnings: [],
        lines: [],
      })
    })

    await t.resolves(fc.assert(property, { numRuns: 150 }), target)
  }
})

t.test('the spreadsheet export rebuilds the whole shop', async t => {
  const property = fc.asyncProperty(shops, separators, async (shop, separator) => {
    assert.deepEqual(asJson(await move(shop, 'spreadsheet', separator)), asJson(shop))
  })

  await t.resolves(fc.assert(property, { numRuns: 150 }))
})

t.test("Shopify's and WooCommerce's exports carry all that fits their columns and custom fields", async t => {
  const summarize = ({ products, listings }: Awaited<ReturnType<typeof move>> | Shop, target: ExportTarget) => ({
    products: products.map(({ name, price, quantity }) => [name, price, quantity]),
    listings: listings.map(({ id, title, isDraft, delivery, position, options, variants, images, ...fields }) => ({
      ...mapListingFields(name => fields[name] || null),
      title,
      isDraft,
      images,
      needsShipping: delivery !== 'none',
      optionNames: options.map(({ name }) => name),
      variants: variants.map(({ name, values, image }) => [name, values, options.length > 0 ? image : null]),
      ...(target === 'shopify' && { id }),
      ...(target === 'woocommerce' && {
        position: position ?? 0,
        order: options.map(({ values }, index) =>
          values.filter(value => variants.some(variant => variant.values[index] === value)),
        ),
      }),
    })),
  })

  for (const target of ['shopify', 'woocommerce'] as const) {
    const property = fc.asyncProperty(shops, async shop => {
      assert.deepEqual(asJson(summarize(await move(shop, target), target)), asJson(summarize(shop, target)))
    })
    await t.resolves(fc.assert(property, { numRuns: 150 }), target)

    const [{ products, listings }] = (await fc.sample(shops, { seed: 1, numRuns: 1 })) as [Shop]
    const texts = {
      description: '**Soft** C:\\\\new\n[Care](https://a.example/)\n\n- One\n- Two',
      category: 'Tea, loose',
    }
    const moved = await move({ products, listings: listings.map(listing => ({ ...listing, ...texts })) }, target)
    t.hasStrict(moved.listings[0], texts, target)
  }
})

t.test('the columns of listings come after the released ones', async t => {
  const [{ products, listings }] = (await fc.sample(shops, { seed: 1, numRuns: 1 })) as [Shop]

  for (const target of exportTargets) {
    const [released] = exportProductsCsv(products, target).split('\r\n')
    t.ok(exportProductsCsv(products, target, '.', { listings, shopUrl }).startsWith(`${released},`), target)
  }
})
