import assert from 'node:assert/strict'
import { formatVariantTitle, pickListingFields } from '@bazaar/contract/store/listing-rules'
import * as fc from 'fast-check'
import t from 'tap'
import {
  exportProductsCsv,
  formatCsv,
  mergeColumnMappings,
  openProductFile,
  planImport,
  readProducts,
} from '../src/index.ts'
import { shops, shopUrl } from './random-shops.ts'

const seed = Number(process.env.SEED ?? 1)
const checksums = 'Bazaar checksums'

/** Returns each row as an object with a member for each heading. */
async function exportRows({ products, listings }, separator = '.', exportId = 'this shop') {
  const csv = exportProductsCsv(products, 'spreadsheet', separator, { listings, shopUrl, exportId })
  const { sheets } = await openProductFile(Buffer.from(csv), 'export.csv')
  const [headers, ...rows] = sheets.find(sheet => sheet.separator === (separator === '.' ? ',' : ';')).rows()
  return rows.map(cells => Object.fromEntries(headers.map((header, column) => [header, cells[column]])))
}

async function planRows(shop, rows, separator = '.') {
  const headers = Object.keys(rows[0])
  const csv = formatCsv([headers, ...rows.map(row => headers.map(header => row[header]))], separator)
  const file = readProducts(await openProductFile(Buffer.from(csv), 'edited.csv'), {
    includeDrafts: true,
    allowPartial: true,
    allowStockCount: true,
    shop: { archived: [], ...shop, exportId: 'this shop' },
  })

  const options = { counted: true, fileListings: file.listings, shopListings: shop.listings }
  return { file, ...planImport(file.products, shop.products, { ...options, archivedProducts: shop.archived }) }
}

function applyPlan(shop, { changes, counts, listings }) {
  const findProduct = name => shop.products.find(product => product.name === name)
  for (const change of changes) Object.assign(findProduct(change.name), change)
  for (const { name, counted } of counts) findProduct(name).quantity = counted

  for (const { isNew, images, variants, ...members } of listings) {
    Object.assign(
      shop.listings.find(({ id }) => id === members.id),
      members,
      {
        variants: variants.map(({ image, ...variant }) => ({ ...variant, ...(image && { image: image.id }) })),
        ...(images && { images: images.map(({ id }) => ({ id, url: `images/${id}` })) }),
      },
    )
  }
}

function renameValue(listing, from: string, to: string) {
  listing.options[0].values = listing.options[0].values.map(value => (value === from ? to : value))
  for (const { values } of listing.variants) if (values[0] === from) values[0] = to
}

/** What staff and customers do after the export. `n` differs in each call. */
const shopChanges = [
  ({ product }) => (product.quantity = Math.floor(product.quantity / 2)),
  ({ product, n }) => (product.price = n + 0.5),
  ({ product, n }) => (product.perCustomer = n),
  ({ product }) => delete product.perCustomer,
  ({ product, n }) => (product.title = `Retitled ${n}`),
  ({ product, n }) => (product.sku = `SKU-${n}`),
  ({ shop, product }) => shop.archived.push(...shop.products.splice(shop.products.indexOf(product), 1)),
  ({ listing }) => (listing.isDraft = !listing.isDraft),
  ({ listing, n }) => Object.assign(listing, { description: `Newer ${n}`, category: null, position: -n - 0.125 }),
  ({ listing, n }) => Object.assign(listing, { title: `Page ${n}`, delivery: 'pickup', opens: null, safety: '' }),
  ({ listing, n }) => listing.images.length < 10 && listing.images.unshift({ id: `new${n}`, url: `images/new${n}` }),
  ({ listing }) => listing.variants.reverse(),
  ({ listing }) => listing.options[0]?.values.reverse(),
  ({ listing, n }) => Object.assign(listing.options[0] ?? {}, { name: `Option ${n}` }),
  ({ listing, n }) => listing.options[0] && renameValue(listing, listing.options[0].values[0], `Value ${n}`),
  ({ shop, listing, n }) => {
    if (listing.options.length === 0) return

    const values = listing.options.map(() => `Added ${n}`)
    for (const option of listing.options) option.values.push(`Added ${n}`)
    listing.variants.unshift({ name: `ADDED-${n}`, values })
    shop.products.push({ name: `ADDED-${n}`, title: formatVariantTitle(listing.title, values), price: 1, quantity: 1 })
  },
]

/** A heading, what the seller types under it, and what that means. */
const productEdits = [
  ['price', '123456', { price: 123456 }],
  ['quantity', '7777', { quantity: 7777 }],
  ['per customer', '99', { perCustomer: 99 }],
  ['title', 'Typed title', { title: 'Typed title' }],
]
const listingEdits = [
  ['description (Markdown)', 'Typed text', { description: 'Typed text' }],
  ['description (Markdown)', '', { description: '' }],
  ['category', 'Typed', { category: 'Typed' }],
  ['position', '-5000', { position: -5000 }],
  ['draft', 'yes', { isDraft: true }],
  ['draft', 'no', { isDraft: false }],
  ['delivery', 'none', { delivery: 'none' }],
  ['launch time', '2999-01-01T01:00+01:00', { opens: '2999-01-01T00:00:00.000Z' }],
  ['extra shipping', '20000', { extraShipping: 20000 }],
  ['listing title', 'Typed page', { title: 'Typed page' }],
]

t.test(`an older export changes exactly its edited cells, and only once (SEED=${seed})`, async t => {
  const property = fc.asyncProperty(shops, fc.gen(), async (original, generate) => {
    const pick = list => generate(fc.constantFrom, ...list)
    const separator = pick(['.', ','])
    const shop = { ...JSON.parse(JSON.stringify(original)), archived: [] }
    const rows = await exportRows(shop, separator)
    const findListing = ({ listings }, name) =>
      listings.find(({ variants }) => variants.some(variant => variant.name === name))

    for (let n = generate(fc.nat, 12); n > 0 && shop.products.length > 0; n--) {
      const product = pick(shop.products)
      pick(shopChanges)({ shop, product, listing: findListing(shop, product.name), n })
    }

    const expected = structuredClone(shop)
    const exported = structuredClone(rows)
    for (const [index, { name }] of original.products.entries()) {
      const row = rows[index]
      const product = expected.products.find(product => product.name === name)
      const listing = findListing(expected, name)
      const isActive = findListing(original, name).variants.some(variant =>
        expected.products.some(({ name }) => name === variant.name),
      )

      const edit = (edits, target) => {
        for (const [heading, text, members] of generate(fc.subarray, edits, { maxLength: 2 })) {
          if (!(heading in row) || exported[index][heading] === text) continue
          row[heading] = text
          Object.assign(target ?? {}, members)

          // A page with its only SKU's title follows that title.
          const current = shop.products.find(product => product.name === name)
          if (heading === 'title' && listing.options.length === 0 && current?.title === listing.title)
            listing.title = text
        }
      }

      edit(productEdits, product)
      if (row.delivery === '') continue

      edit(listingEdits, isActive ? listing : null)
      if (row['option 1 name'] !== '' && generate(fc.boolean)) {
        row['option 1 name'] = 'Typed option'
        if (isActive) listing.options[0].name = 'Typed option'
      }
    }

    const sorted = generate(fc.shuffledSubarray, rows, { minLength: rows.length })
    const plan = await planRows(shop, sorted, separator)
    assert.deepEqual([plan.file.errors, plan.file.draftErrors, plan.downloads], [[], [], []])
    applyPlan(shop, plan)
    assert.deepEqual(shop, expected)

    const { changes, counts, listings } = await planRows(shop, sorted, separator)
    assert.deepEqual([changes, counts, listings], [[], [], []])
  })

  await t.resolves(fc.assert(property, { seed, numRuns: Number(process.env.RUNS ?? 200), endOnFailure: true }))
})

function createShop() {
  const details = { description: 'Soft', category: null, isDraft: false, delivery: 'ship', position: 0, images: [] }
  const base = { ...details, ...pickListingFields({}), version: 1 }
  const variants = ['S', 'M', 'L'].map(size => ({ name: `TEE-${size}`, values: [size] }))

  return {
    products: [
      ...variants.map(({ name, values }) => ({ name, title: `Tee - ${values}`, price: 1200, quantity: 1500 })),
      { name: 'MUG', title: 'Mug', price: 9.5, quantity: 4 },
    ],
    listings: [
      { ...base, id: 'tee', title: 'Tee', options: [{ name: 'Size', values: ['S', 'M', 'L'] }], variants },
      {
        ...base,
        id: 'mug',
        title: 'Mug',
        options: [],
        variants: [{ name: 'MUG', values: [] }],
        opens: '2026-12-24T17:00:00.000Z',
      },
    ],
  }
}

const [small, medium, large, mug] = await exportRows(createShop())

function createChangedShop() {
  const shop = createShop()
  for (const product of shop.products) Object.assign(product, { price: 5, quantity: 0 })
  for (const listing of shop.listings) Object.assign(listing, { description: 'Newer', isDraft: true, opens: null })
  return shop
}

t.test('a cell that a spreadsheet has only rewritten is unedited', async t => {
  const { changes, counts, listings } = await planRows(createChangedShop(), [
    { ...small, price: '1,200.00 €', quantity: '1,500', draft: 'FALSE', 'option 1 order': 'S\r\nM\r\nL' },
    { ...medium, price: '1.200', quantity: '1500.0' },
    { ...mug, price: '9,50', 'launch time': '2026-12-24 17:00:00' },
  ])
  t.strictSame([changes, counts, listings], [[], [], []])
})

t.test('the unedited cells that differ from the shop are named, and so are archived products', async t => {
  const shop = createShop()
  shop.products[0].quantity = 2
  const archived = shop.products.splice(3)

  t.strictSame((await planRows({ ...shop, archived }, [small, medium, mug])).file.reminders, [
    'the shop keeps its newer "quantity" (to import unedited cells too, delete the column "Bazaar checksums"): "TEE-S"',
    'stay archived until you restore them: "MUG"',
  ])
  t.strictSame((await planRows({ ...shop, archived }, [{ ...mug, price: '3' }])).changes, [])
})

t.test("a row is imported whole without checksums, or with another shop's or another SKU's", async t => {
  const foreign = (await exportRows(createShop(), '.', 'another shop'))[3]
  for (const row of [{ ...mug, [checksums]: '' }, foreign, { ...mug, [checksums]: small[checksums] }]) {
    const { changes, counts } = await planRows(createChangedShop(), [medium, row])
    t.strictSame([changes, counts], [[{ name: 'MUG', price: 9.5 }], [{ name: 'MUG', counted: 4, seen: 0 }]])
  }
})

t.test('a row whose checksums were changed is skipped', async t => {
  const { file, changes } = await planRows(createChangedShop(), [
    { ...medium, [checksums]: medium[checksums].replace('.', '.x') },
    mug,
  ])
  t.strictSame(
    [changes, file.errors],
    [[], ['row 2: its checksums were changed; undo that, or clear their cell to import the whole row']],
  )
})

t.test('a choice to ignore the checksums is not remembered', async t => {
  t.strictSame(mergeColumnMappings([], new Map([[checksums, 'not used']])), [])
})

t.test('an export without prices counts only its edited quantities', async t => {
  const rows = [small, { ...mug, quantity: '3' }].map(row => ({
    name: row.name,
    quantity: row.quantity,
    [checksums]: row[checksums],
  }))
  t.strictSame((await planRows(createChangedShop(), rows)).file.stockCount.products, [
    { name: 'TEE-S' },
    { name: 'MUG', quantity: 3 },
  ])
})

t.test('editing the order reorders the sizes, and a renamed size keeps its place', async t => {
  const renamed = { ...medium, 'option 1 value': 'Medium' }
  for (const [rows, values] of [
    [
      [large, { ...small, 'option 1 order': 'L\nM\nS' }],
      ['L', 'M', 'S'],
    ],
    [
      [large, renamed],
      ['S', 'Medium', 'L'],
    ],
    [
      [renamed, { ...small, 'option 1 order': 'M\nS\nL' }],
      ['Medium', 'S', 'L'],
    ],
  ]) {
    const shop = createChangedShop()
    applyPlan(shop, await planRows(shop, rows))
    t.hasStrict(shop.listings[0], { description: 'Newer', isDraft: true })
    t.strictSame(shop.listings[0].options, [{ name: 'Size', values }])
    t.strictSame((await planRows(shop, rows)).listings, [])
  }
})

t.test('a copied row adds a size or a product, and leaves the original as it is', async t => {
  const size = { ...small, name: 'TEE-XL', title: 'Tee - XL', 'option 1 value': 'XL' }
  const cup = { ...mug, name: 'CUP', title: 'Cup', 'description (Markdown)': 'Small' }
  const { changes, listings } = await planRows(createChangedShop(), [size, cup, small, mug])

  t.strictSame(
    changes.map(({ name, price }) => [name, price]),
    [
      ['TEE-XL', 1200],
      ['CUP', 9.5],
    ],
  )
  t.strictSame(
    listings.map(({ id, description, options }) => [id, description, options[0]?.values]),
    [
      ['tee', undefined, ['S', 'M', 'L', 'XL']],
      ['cup', 'Small', undefined],
    ],
  )
})

t.test('a photo that the seller removes from the gallery is removed from its variant too', async t => {
  const shop = createShop()
  shop.listings[0].images = ['a', 'b'].map(id => ({ id, url: `images/${id}` }))
  shop.listings[0].variants[1].image = 'b'

  const [first, ...others] = await exportRows(shop)
  const { listings } = await planRows(shop, [{ ...first, 'image URLs': `${shopUrl}/images/a` }, ...others])
  t.strictSame(listings[0].images, [{ id: 'a' }])
})

/** `order` lists the options that the shop has, by their places in the export. */
function createTwoOptionShop(order = [0, 1]) {
  const shop = createShop()
  const [tee] = shop.listings
  const options = [{ name: 'Color', values: ['Red'] }, tee.options[0]]

  tee.options = order.map(index => options[index])
  for (const variant of tee.variants) variant.values = order.map(index => ['Red', ...variant.values][index])
  return shop
}

const [redSmall, redMedium, redLarge] = await exportRows(createTwoOptionShop())
const describeOptions = ({ listings: [tee] }) => [
  tee.options.map(({ name, values }) => `${name}: ${values}`),
  tee.variants.map(({ values }) => values.join()),
]

t.test('an edit stays with its option if the shop has moved that option since the export', async t => {
  const renamed = { ...redMedium, 'option 2 value': 'Medium' }
  const reordered = { ...redSmall, 'option 2 name': 'Fit', 'option 2 order': 'L\nM\nS' }

  for (const [order, rows, options, variants] of [
    [
      [1, 0],
      [redSmall, renamed, redLarge],
      ['Size: S,Medium,L', 'Color: Red'],
      ['S,Red', 'Medium,Red', 'L,Red'],
    ],
    [[1, 0], [renamed], ['Size: S,Medium,L', 'Color: Red'], ['S,Red', 'Medium,Red', 'L,Red']],
    [
      [1, 0],
      [reordered, redMedium],
      ['Fit: L,M,S', 'Color: Red'],
      ['S,Red', 'M,Red', 'L,Red'],
    ],
    [[1], [redSmall, renamed, redLarge], ['Size: S,Medium,L'], ['S', 'Medium', 'L']],
  ]) {
    const shop = createTwoOptionShop(order)
    applyPlan(shop, await planRows(shop, rows))
    t.strictSame(describeOptions(shop), [options, variants])

    const { file, listings } = await planRows(shop, rows)
    t.strictSame([file.errors, listings], [[], []], 'a second import changes nothing')
  }
})

t.test('a copied row follows the options that the shop has moved', async t => {
  const copy = { ...redLarge, name: 'TEE-XL', title: 'Tee - XL', 'option 2 value': 'XL' }
  for (const rows of [
    [redSmall, copy],
    [redSmall, { ...copy, [checksums]: '' }],
  ]) {
    t.strictSame(describeOptions(await planRows(createTwoOptionShop([1, 0]), rows)), [
      ['Size: S,M,L,XL', 'Color: Red'],
      ['S,Red', 'M,Red', 'L,Red', 'XL,Red'],
    ])
  }
})

t.test('a row that edits an option that the shop has removed is skipped', async t => {
  const rows = [redSmall, { ...redMedium, 'option 1 value': 'Blue' }]
  const { file, listings } = await planRows(createTwoOptionShop([1]), rows)
  t.strictSame(listings, [])
  t.strictSame(file.errors, ["row 3: the product's options have changed since the export; edit a new export"])
})

t.test('options that the seller swaps or removes in the file change only once', async t => {
  const moveOptions = order => row => {
    const cells = [1, 2].flatMap(number =>
      ['name', 'value', 'order'].map(part => [
        `option ${number} ${part}`,
        row[`option ${order[number - 1] + 1} ${part}`] ?? '',
      ]),
    )
    return { ...row, ...Object.fromEntries(cells) }
  }

  for (const [columns, order] of [
    [
      [1, 0],
      [1, 0],
    ],
    [[1, 2], [1]],
    [[2, 1], [1]],
  ]) {
    const shop = createTwoOptionShop()
    const rows = [redSmall, redMedium, redLarge].map(moveOptions(columns))
    applyPlan(shop, await planRows(shop, rows))
    t.strictSame(describeOptions(shop), describeOptions(createTwoOptionShop(order)))

    const { file, listings } = await planRows(shop, rows)
    t.strictSame([file.errors, listings], [[], []])
  }
})
