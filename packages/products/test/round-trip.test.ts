import assert from 'node:assert/strict'
import { mapListingFields } from '@bazaar/contract/store/listing-rules'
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
} from '../src/index.ts'
import { type Shop, shops, shopUrl } from './random-shops.ts'

async function exportAndPlan(source: Shop, target: ExportTarget, destination: Shop, decimalSeparator: '.' | ',') {
  const csv = exportProductsCsv(source.products, target, decimalSeparator, { listings: source.listings, shopUrl })
  const file = readProducts(await openProductFile(Buffer.from(csv), 'export.csv'), { includeDrafts: true })
  assert.equal(file.isThirdPartyExport, target !== 'spreadsheet')
  assert.deepEqual(file.warnings, [])

  const options = { counted: true, removeOthers: true, fileListings: file.listings, shopListings: destination.listings }
  return {
    notes: file.notes.filter(note => !note.startsWith('free because')),
    ...planImport(file.products, destination.products, options),
  }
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
        reminders: [],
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
