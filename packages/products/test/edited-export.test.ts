import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { exportProductsCsv, openProductFile, planImport, readProducts } from '../src/index.ts'
import { type Shop, shops, shopUrl } from './random-shops.ts'

async function exportRows({ products, listings }: Shop) {
  const csv = exportProductsCsv(products, 'spreadsheet', '.', { listings, shopUrl })
  const { sheets } = await openProductFile(Buffer.from(csv), 'export.csv')
  const [headers, ...rows] = sheets.find(({ separator }) => separator === ',').rows()
  return rows.map(cells => Object.fromEntries(headers.map((header, column) => [header, cells[column]])))
}

async function planText(shop: Shop, text: string) {
  const file = readProducts(await openProductFile(Buffer.from(text), 'edited.csv'), { includeDrafts: true })
  const { isPriceList, listings: fileListings } = file
  const plan = planImport(file.products, shop.products, { isPriceList, fileListings, shopListings: shop.listings })
  return { ...plan, notes: file.notes }
}

function planRows(shop: Shop, rows, droppedColumns: string[] = []) {
  const headers = Object.keys(rows[0]).filter(header => !droppedColumns.includes(header))
  const table = [headers, ...rows.map(row => headers.map(header => row[header]))]
  const lines = table.map(cells => cells.map(cell => `"${cell.replaceAll('"', '""')}"`).join())
  return planText(shop, lines.join('\n'))
}

const ignoreOrder = ({ options, variants, ...rest }) => ({
  ...rest,
  options: options.map(({ name, values }) => [name, values.toSorted()]),
  variants: Object.fromEntries(variants.map(({ name, values, image }) => [name, [values, image?.id ?? image]])),
})

t.test('any rows and columns of an export change only the edited prices', async t => {
  const property = fc.asyncProperty(shops, fc.gen(), async (original, generate) => {
    // Sellers archive variants, word their titles freely, and give two products the same one.
    const retitle = title => generate(fc.constantFrom, title, title, title, 'Tee', title.replace(/^.*? - /, 'Tee - '))
    const products = generate(fc.subarray, original.products, { minLength: Math.ceil(original.products.length / 2) })
    const shop = { ...original, products: products.map(product => ({ ...product, title: retitle(product.title) })) }

    const exported = await exportRows(shop)
    const kept = generate(fc.shuffledSubarray, [...exported.keys()], { minLength: 1 })
    const edited = generate(fc.subarray, kept)
    const optional = Object.keys(exported[0]).filter(header => !['name', 'price'].includes(header))
    const dropped = generate(fc.subarray, optional, { maxLength: generate(fc.constantFrom, 3, optional.length) })
    const rows = kept.map(index => ({ ...exported[index], ...(edited.includes(index) && { price: '123456.78' }) }))

    const plan = await planRows(shop, rows, dropped)
    assert.deepEqual(
      plan.changes,
      edited.map(index => ({ name: shop.products[index].name, price: 123456.78 })),
    )
    for (const planned of plan.listings) {
      const { id, title, options, variants } = shop.listings.find(({ id }) => id === planned.id) ?? planned
      assert.deepEqual(ignoreOrder(planned), ignoreOrder({ id, isNew: false, title, options, variants }))
    }
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 350, endOnFailure: true }))
})

const teeVariants = ['Red S', 'Red M', 'Blue S', 'Blue M'].map(name => ({ name, values: name.split(' ') }))
const teeShop = {
  products: teeVariants.map(({ name, values }) => ({
    name,
    title: `Tee - ${values.join(' / ')}`,
    price: 30,
    quantity: 5,
  })),
  listings: [
    {
      ...(await fc.sample(shops, { seed: 1, numRuns: 1 }))[0].listings[0],
      id: 'tee',
      title: 'Tour Tee',
      description: 'Heavy cotton',
      isDraft: true,
      options: [
        { name: 'Color', values: ['Red', 'Blue'] },
        { name: 'Size', values: ['S', 'M'] },
      ],
      variants: teeVariants,
      images: [{ id: 'front', url: 'images/front' }],
    },
  ],
}
const [redS, redM, blueS, blueM] = await exportRows(teeShop)
const unchangedTee = {
  id: 'tee',
  isNew: false,
  title: 'Tour Tee',
  options: teeShop.listings[0].options,
  variants: teeVariants,
}

t.test("an empty cell clears its field if the product's first row is in the file, in any position", async t => {
  const { listings, warnings } = await planRows(teeShop, [blueM, { ...redS, 'description (Markdown)': '' }])
  t.strictSame(listings, [{ ...unchangedTee, description: '' }])
  t.strictSame(warnings, ['description cleared: "Tour Tee"'])
})

t.test('a cell that is filled in another row changes only its field', async t => {
  const { listings } = await planRows(teeShop, [blueS, { ...blueM, draft: 'no', category: 'Sale' }])
  t.strictSame(listings, [{ ...unchangedTee, isDraft: false, category: 'Sale' }])
})

t.test('a new row alone adds a variant and its image', async t => {
  const url = 'https://photos.example/large.jpg'
  const row = { ...blueM, name: 'Blue L', title: 'Tee - Blue / L', 'option 2 value': 'L', 'variant image URL': url }
  t.strictSame((await planRows(teeShop, [row])).listings, [
    {
      ...unchangedTee,
      options: [unchangedTee.options[0], { name: 'Size', values: ['S', 'M', 'L'] }],
      variants: [...teeVariants, { name: 'Blue L', values: ['Blue', 'L'], image: { url } }],
      images: [{ id: 'front' }, { url }],
    },
  ])
})

t.test('a price list keeps the page', async t => {
  for (const text of [
    'SKU,Price,Listing,Color,Size\nRed S,9,tee,Red,S\nRed M,9,tee,Red,M',
    'Handle,Variant SKU,Variant Price\ntee,Red S,9\ntee,Red M,9',
  ]) {
    const { changes, listings, warnings, notes } = await planText(teeShop, text)
    t.strictSame([changes.length, listings, warnings, notes], [2, [], [], []])
  }
})

t.test('the plan warns of reordered options, a split product, and a missing option column', async t => {
  const getWarnings = async (rows, dropped) => (await planRows(teeShop, rows, dropped)).warnings

  t.strictSame(await getWarnings([{ ...redS, 'option 2 order': 'M\nS' }, redM, blueS, blueM]), [
    'options reordered: "Tour Tee" ("M", "S")',
  ])
  t.strictSame(await getWarnings([redM, redS, blueM, blueS]), [], "sorting the rows doesn't reorder them")
  t.strictSame(await getWarnings([redS, { ...blueS, listing: 'blue-tee' }]), [
    'split into separate products: "Tour Tee"',
  ])
  t.strictSame(await getWarnings([redS, blueS], ['option 1 value']), [
    'kept together with all options, because the file lacks a column for one (to remove it, keep its column empty): "Tour Tee"',
  ])
})

t.test('a renamed value keeps its place, although the order still has the old one', async t => {
  const rename = row => ({ ...row, 'option 2 value': 'Small' })
  const { listings } = await planRows(teeShop, [rename(redS), redM, rename(blueS), blueM])
  t.strictSame(listings[0].options[1], { name: 'Size', values: ['Small', 'M'] })
})

const summarize = ({ listings }) =>
  listings.map(({ id, title, variants }) => `${id} "${title}": ${variants.map(({ name }) => name)}`)

t.test('renaming an option in only some rows warns that the others leave the product', async t => {
  const { warnings } = await planRows(teeShop, [{ ...redS, 'option 1 name': 'Shade' }])
  t.strictSame(warnings, ['split into separate products: "Tour Tee"'])
})

t.test('rows that are split off get their own title, and stay a draft', async t => {
  for (const listing of ['top', '']) {
    const moved = [blueS, blueM].map(row => ({ ...row, listing, title: row.title.replace('Tee', 'Top') }))
    const plan = await planRows(teeShop, [redS, redM, ...moved])
    t.strictSame(summarize(plan), ['tee "Tour Tee": Red S,Red M', 'top "Top": Blue S,Blue M'])
    t.strictSame([plan.listings[1].isDraft, plan.listings[1].images], [true, undefined])
  }
})

t.test('in a handmade list, the names say which product a row belongs to', async t => {
  const rows = ['Red S,Tee,30,Red,S', 'Red M,Tee,30,Red,M', 'Blue S,Tee,30,Blue,S', 'Blue M,Top,30,Blue,M']
  const plan = await planText(teeShop, ['SKU,Name,Price,Color,Size', ...rows].join('\n'))
  t.strictSame(summarize(plan), ['tee "Tee": Red S,Red M,Blue S', 'top "Top": Blue M'])
})

t.test("a missing option column doesn't lose the other edits", async t => {
  const { listings } = await planRows(teeShop, [blueS, { ...redS, draft: 'no' }], ['option 1 value'])
  t.strictSame(listings, [{ ...unchangedTee, isDraft: false }])
})

t.test("one variant's new title doesn't rename the page", async t => {
  t.strictSame((await planRows(teeShop, [{ ...redS, title: 'Tee in red' }], ['listing title'])).listings, [])
})

t.test('a sorted Shopify export keeps its title', async t => {
  const headers = 'Handle,Title,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant SKU,Variant Price'
  const plan = await planText(teeShop, `${headers}\ntee,,,Blue,,M,Blue M,30\ntee,Tour Tee,Color,Red,Size,S,Red S,30`)
  t.strictSame([plan.changes, plan.listings], [[], []])
})

t.test("archived variants don't prevent a rename, or dropping an option", async t => {
  const shop = { ...teeShop, products: teeShop.products.slice(0, 2) }
  const rows = [redS, redM].map(row => ({ ...row, title: row.title.replace('Tee', 'Top') }))
  t.strictSame((await planRows(shop, rows, ['listing title'])).listings, [{ ...unchangedTee, title: 'Top' }])

  const { listings } = await planText(shop, 'SKU,Name,Price,Listing,Size\nRed S,Tee,30,tee,S\nRed M,Tee,30,tee,M')
  t.strictSame(listings[0].options, [{ name: 'Size', values: ['S', 'M'] }])
})

t.test("an archived variant's row doesn't stand in for a missing one", async t => {
  const shop = { ...teeShop, products: teeShop.products.slice(0, 2) }
  const { listings } = await planText(shop, 'SKU,Name,Price,Listing,Size\nRed S,Tee,30,tee,S\nBlue M,Tee,30,tee,M')
  t.strictSame(listings, [{ ...unchangedTee, title: 'Tee' }])
})

t.test('some rows of an archived product keep its title and description', async t => {
  const { listings } = await planRows({ ...teeShop, products: [] }, [blueS, blueM], ['listing title'])
  t.strictSame(listings, [])
})

t.test("deleting an export's first row clears nothing, even if its variant has since been archived", async t => {
  const { listings } = await planRows({ ...teeShop, products: teeShop.products.slice(1) }, [redM, blueS, blueM])
  t.strictSame(listings, [])
})

t.test('rows that name their listing stay in it, even if they differ only in a missing option', async t => {
  const { listings } = await planText(teeShop, 'SKU,Name,Price,Listing,Size\nRed S,Tee,30,tee,S\nBlue S,Tee,30,tee,S')
  t.strictSame(listings, [{ ...unchangedTee, title: 'Tee' }])
})

t.test("a row that doesn't fit into another product leaves its own product's title alone", async t => {
  const variants = ['Green S', 'Green M'].map(name => ({ name, values: name.split(' ') }))
  const options = [{ name: 'Color', values: ['Green'] }, unchangedTee.options[1]]
  const shop = {
    products: [...teeShop.products, ...variants.map(({ name }) => ({ name, title: name, price: 30, quantity: 5 }))],
    listings: [...teeShop.listings, { ...teeShop.listings[0], id: 'top', title: 'Top', options, variants }],
  }
  const { listings } = await planText(shop, 'SKU,Name,Price,Listing,Size\nRed S,Tee,30,tee,S\nGreen S,Tee,30,tee,S')
  t.strictSame(
    listings.map(({ id }) => id),
    ['tee'],
  )
})
