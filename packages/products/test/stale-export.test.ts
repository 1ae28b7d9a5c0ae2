import assert from 'node:assert/strict'
import { formatVariantTitle, pickListingFields } from '@bazaar/contract/store/listing-rules'
import * as fc from 'fast-check'
import t from 'tap'
import { groupForExport } from '../src/export/export-rows.ts'
import {
  exportProductsCsv,
  formatCsv,
  mergeColumnMappings,
  openProductFile,
  planImport,
  readProducts,
  refreshPreview,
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

async function planRows(shop, rows, separator = '.', counted = true) {
  const headers = Object.keys(rows[0])
  const csv = formatCsv([headers, ...rows.map(row => headers.map(header => row[header]))], separator)
  const file = readProducts(await openProductFile(Buffer.from(csv), 'edited.csv'), {
    includeDrafts: true,
    allowPartial: true,
    allowStockCount: true,
    counted,
    shop: { archived: [], ...shop, exportId: 'this shop' },
  })

  const options = {
    counted,
    unlimitedNames: file.unlimitedNames,
    fileListings: file.listings,
    shopListings: shop.listings,
  }
  return { file, ...planImport(file.products, shop.products, { ...options, archivedProducts: shop.archived }) }
}

function applyPlan(shop, { file, changes, counts, listings }) {
  shop.editedCells = [...(shop.editedCells ?? []), ...file.editedCells]

  const findProduct = name => shop.products.find(product => product.name === name)
  for (const change of changes) Object.assign(findProduct(change.name), change)
  for (const { name, counted, seen } of counts) findProduct(name).quantity += counted - seen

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

const findListing = ({ listings }, name) =>
  listings.find(({ variants }) => variants.some(variant => variant.name === name))

/** Types into some of a row's cells, and types the exported value back into others. Keeps `edits` up to date. */
function editRow(generate, { row, exported, edits }) {
  for (const heading of generate(fc.subarray, [...edits.keys()])) {
    row[heading] = exported[heading]
    edits.delete(heading)
  }

  const renames = exported['option 1 name'] === '' ? [] : [['option 1 name', 'Typed option', {}]]
  const typed = [productEdits, exported.delivery === '' ? [] : [...listingEdits, ...renames]].flatMap(choices =>
    generate(fc.subarray, choices, { maxLength: Math.min(2, choices.length) }),
  )
  for (const [heading, text, members] of typed) {
    if (!(heading in row) || exported[heading] === text) continue
    row[heading] = text
    edits.set(heading, members)
  }
}

/** Makes a row's edits in the `expected` shop. A count applies as the difference from what the preview has `seen`. */
function expectEdits(expected, { name, siblings, edits }, { counted, seen, rejected }) {
  const product = expected.products.find(product => product.name === name)
  const listing = findListing(expected, name)
  const isActive = expected.products.some(({ name }) => siblings.includes(name) && !rejected.has(name))

  // A page with its only SKU's title follows that title.
  if (edits.has('title') && listing.options.length === 0 && product?.title === listing.title)
    listing.title = 'Typed title'

  for (const [heading, members] of edits) {
    if (productEdits.some(([known]) => known === heading)) {
      if (product === undefined) continue
      if (heading !== 'quantity') Object.assign(product, members)
      else if (counted) product.quantity += members.quantity - seen.get(name)
    } else if (isActive) {
      Object.assign(listing, members)
      if (heading === 'option 1 name') listing.options[0].name = 'Typed option'
    }
  }
}

/** What an export would have now for each product, with the cells of its listing. */
async function exportCells(shop, separator: string) {
  if (shop.products.length === 0) return new Map()

  const rows = await exportRows(shop, separator)
  const variants = groupForExport(shop.products, { ...shop, shopUrl }).flatMap(({ variants }) => variants)
  const headings = [...listingEdits.map(([heading]) => heading), 'option 1 name']
  return new Map(
    rows.map((row, index) => {
      const first = rows.find(({ listing }) => listing === row.listing)
      const listingCells = Object.fromEntries(headings.map(heading => [heading, first[heading]]))
      return [variants[index].product.name, { 'per customer': '', ...row, ...listingCells }]
    }),
  )
}

t.test(`a sheet that is edited and imported several times changes exactly its edited cells (SEED=${seed})`, async t => {
  const outcomes = new Set()

  const property = fc.asyncProperty(shops, fc.gen(), async (original, generate) => {
    const pick = list => generate(fc.constantFrom, ...list)
    const separator = pick(['.', ','])
    const shop = { ...JSON.parse(JSON.stringify(original)), archived: [], editedCells: [] }
    const lines = (await exportRows(shop, separator)).map((row, index) => {
      const { name } = original.products[index]
      const siblings = findListing(original, name).variants.map(variant => variant.name)
      return { name, siblings, row, exported: { ...row }, edits: new Map(), imported: new Set() }
    })

    // A file without a valid row is rejected as a whole, so this one gets a spare row that is never applied.
    const emptyRow = Object.fromEntries(Object.keys(lines[0].row).map(heading => [heading, '']))
    const spareRow = { ...emptyRow, name: 'SPARE', price: '1' }

    let n = 0
    const changeShop = (maxCount: number) => {
      for (let count = generate(fc.nat, maxCount); count > 0 && shop.products.length > 0; count--) {
        const product = pick(shop.products)
        pick(shopChanges)({ shop, product, listing: findListing(shop, product.name), n: ++n })
      }
    }

    for (let round = generate(fc.nat, 2); round >= 0; round--) {
      changeShop(8)
      for (const line of lines) editRow(generate, line)

      const counted = generate(fc.boolean)
      const sorted = generate(fc.shuffledSubarray, lines, { minLength: lines.length })
      const createPreview = async shop => {
        const plan = await planRows(shop, [...sorted.map(({ row }) => row), spareRow], separator, counted)
        const changes = plan.changes.filter(({ name }) => name !== 'SPARE')
        return { shop, plan: { ...plan, changes }, file: plan.file }
      }

      const shown = await createPreview(structuredClone(shop))
      const seen = new Map(shop.products.map(({ name, quantity }) => [name, quantity]))
      changeShop(3)
      const { preview, isChanged } = await refreshPreview(shown, structuredClone(shop), createPreview)
      const { plan, file } = isChanged ? preview : shown
      if (isChanged) outcomes.add('shown again')

      const expected = structuredClone(shop)
      const cellsNow = await exportCells(preview.shop, separator)
      const isApplied = (heading: string) => counted || heading !== 'quantity'
      const errors = sorted.map((_, index) =>
        [...file.errors, ...file.draftErrors].find(error => error.startsWith(`row ${index + 2}: `)),
      )
      const rejected = new Set(sorted.filter((_, index) => errors[index]).map(({ name }) => name))
      for (const [index, line] of sorted.entries()) {
        const error = errors[index]
        if (/options have changed/.test(error) && line.edits.has('option 1 name')) continue

        const cells = cellsNow.get(line.name)
        const typedBack = [...line.imported].filter(heading => !line.edits.has(heading) && isApplied(heading))
        const isOutdated = cells !== undefined && typedBack.some(heading => cells[heading] !== line.exported[heading])
        assert.equal(error !== undefined, isOutdated, error)
        if (isOutdated) {
          outcomes.add('rejected')
          continue
        }

        expectEdits(expected, line, { counted, seen, rejected })
        for (const heading of line.edits.keys().filter(isApplied)) line.imported.add(heading)
        if (!counted && cells !== undefined && line.edits.has('quantity') && seen.get(line.name) !== 7777) {
          const reminder = plan.reminders.find(text => text.startsWith('quantities ignored'))
          assert.match(reminder, new RegExp(` ${seen.get(line.name)} → 7777| more$`))
          outcomes.add('left out')
        }
      }

      applyPlan(shop, plan)
      assert.deepEqual({ ...shop, editedCells: [] }, { ...expected, editedCells: [] })

      const again = (await createPreview(shop)).plan
      assert.deepEqual([again.changes, again.listings, plan.downloads], [[], [], []])
    }
  })

  await t.resolves(fc.assert(property, { seed, numRuns: Number(process.env.RUNS ?? 60), endOnFailure: true }))
  t.strictSame([...outcomes].sort(), ['left out', 'rejected', 'shown again'])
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

const optionsChanged = "the product's options have changed since the export; edit a new export"

t.test('if the shop has moved the options, a row that edits one is rejected, and other edits are imported', async t => {
  const repriced = { ...redLarge, price: '7', quantity: '2' }
  const copy = { ...redLarge, name: 'TEE-XL', title: 'Tee - XL', 'option 2 value': 'XL' }

  for (const order of [[1, 0], [1]]) {
    for (const row of [
      { ...redMedium, 'option 2 value': 'Medium', price: '3' },
      { ...redSmall, 'option 2 order': 'L\nM\nS', category: 'Shirts' },
      copy,
      { ...copy, [checksums]: '' },
    ]) {
      const { file, changes, counts, listings } = await planRows(createTwoOptionShop(order), [row, repriced])
      t.strictSame(
        [file.errors, changes, counts, listings],
        [[`row 2: ${optionsChanged}`], [{ name: 'TEE-L', price: 7 }], [{ name: 'TEE-L', counted: 2, seen: 1500 }], []],
      )
    }
  }
})

t.test('a row that edits an option that the shop has removed is skipped', async t => {
  const rows = [redSmall, { ...redMedium, 'option 1 value': 'Blue' }]
  const { file, listings } = await planRows(createTwoOptionShop([1]), rows)
  t.strictSame(listings, [])
  t.strictSame(file.errors, [`row 3: ${optionsChanged}`])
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

    // The shop has closed the gap that an emptied first option leaves, so the file's numbers are then outdated.
    if (columns[0] === 2) await t.rejects(planRows(shop, rows), { message: new RegExp(`^row 2: ${optionsChanged}`) })
    else t.strictSame((await planRows(shop, rows)).lines, ['not in the file, but still for sale: "Mug"'])
  }
})

t.test('a cell that is typed back rejects its row, but the same file and other changes in the shop do not', async t => {
  const shop = createShop()
  const mistyped = { ...mug, price: '0.95', quantity: '44' }
  applyPlan(shop, await planRows(shop, [medium, mistyped]))
  shop.products[3].title = 'Big mug'
  t.strictSame((await planRows(shop, [medium, mistyped])).file.errors, [])

  const rejection = heading =>
    `row 3: the "${heading}" of "MUG" differs from the shop's, and an earlier import changed that cell; edit a new export`
  const { file, changes, listings } = await planRows(shop, [medium, { ...mistyped, price: '9.50', category: 'Cups' }])
  t.strictSame([file.errors, changes, listings], [[rejection('price')], [], []])

  const recounted = [medium, { ...mistyped, quantity: '4' }]
  t.strictSame((await planRows(shop, recounted)).file.errors, [rejection('quantity')])
  t.strictSame((await planRows(shop, recounted, '.', false)).file.errors, [], 'unless the quantity is left out')
})

t.test("a row whose SKU was replaced is rejected, unless it's a copy or gives a product its first SKU", async t => {
  const rejection =
    "row 3: a spreadsheet can't change a SKU; undo that, or clear the row's checksums to add a new product"
  for (const row of [small, mug]) {
    const { file, changes, listings } = await planRows(createShop(), [medium, { ...row, name: 'NEW', category: 'New' }])
    t.strictSame([file.errors, changes, listings], [[rejection], [], []])
  }

  for (const rows of [
    [{ ...mug, name: 'NEW' }, mug],
    [{ ...mug, name: 'NEW', title: 'Cup' }],
    [{ ...mug, name: 'NEW', [checksums]: '' }],
    [{ ...large, name: 'NEW', 'option 1 value': 'XL' }],
  ]) {
    t.hasStrict((await planRows(createShop(), rows)).changes, [{ name: 'NEW' }])
  }

  const { name, ...withoutSku } = mug
  t.strictSame((await planRows(createShop(), [{ ...withoutSku, price: '3' }])).changes, [{ name, price: 3 }])

  const shop = { products: [{ name: 'Vase', price: 5, quantity: 1 }, createShop().products[3]], listings: [] }
  const [vase] = await exportRows(shop)
  t.strictSame((await planRows(shop, [{ ...vase, name: 'V1' }])).changes, [{ name: 'Vase', sku: 'V1' }])
})

t.test("an emptied cell that doesn't remove anything is named", async t => {
  const shop = createShop()
  shop.products[0].perCustomer = 2
  shop.listings[0].images = [{ id: 'a', url: 'images/a' }]
  shop.listings[0].variants[0].image = 'a'
  const [first, second] = await exportRows(shop)
  t.strictSame((await planRows(shop, [first, second])).reminders, [])

  const reminder = (field, name) => `an empty cell doesn't remove the ${field}: "${name}"`
  for (const [heading, field, name] of [
    ['per customer', 'purchase limit', 'Tee - S'],
    ['image URLs', 'image URLs', 'Tee'],
    ['variant image URL', '"variant image URL"', 'TEE-S'],
    ['title', '"title"', 'TEE-S'],
    ['listing title', '"listing title"', 'TEE-S'],
    ['option 1 name', '"option 1 name"', 'TEE-S'],
    ['quantity', '"quantity"', 'TEE-S'],
  ]) {
    const { file, reminders, changes, listings } = await planRows(shop, [{ ...first, [heading]: '' }, second])
    t.strictSame([changes, listings, [...reminders, ...file.reminders]], [[], [], [reminder(field, name)]])
  }

  const plain = await planRows(shop, [{ SKU: 'TEE-S', Price: '1200', Limit: '' }])
  t.strictSame(plain.reminders, [reminder('purchase limit', 'Tee - S')])
})

t.test('a preview is shown again only if its products have changed in the meantime, other than in stock', async t => {
  const createPreview = async shop => {
    const plan = await planRows(shop, [{ ...mug, price: '3', quantity: '9' }])
    return { shop, plan, file: plan.file }
  }
  const refresh = async change => {
    const [first, latest] = [0, 1].map(() => ({ ...createShop(), archived: [] }))
    first.products[3].counts = 1
    Object.assign(latest.products[3], { quantity: 1, counts: 2 })
    change(latest)

    const { preview, isChanged } = await refreshPreview(await createPreview(first), latest, createPreview)
    return [isChanged, preview.plan.counts]
  }

  const counts = [{ name: 'MUG', counted: 9, seen: 4, ifCounts: 1, allowShortage: true }]
  t.strictSame(await refresh(() => {}), [false, counts])
  t.strictSame(await refresh(({ products }) => (products[0].price = 1)), [false, counts])
  t.strictSame(await refresh(({ products }) => (products[3].price = 1)), [true, counts])
  t.strictSame(await refresh(({ products, archived }) => archived.push(products.pop())), [true, []])
})
