import { pickListingFields } from '@bazaar/contract/store/listing-rules'
import t from 'tap'
import { applyImport } from '../src/apply/index.ts'
import { exportProductsCsv, openProductFile, planImport, readProducts } from '../src/index.ts'

const details = { description: '', category: null, isDraft: false, delivery: 'ship', position: 0, images: [] }
const product = (name: string, title?: string) => ({ name, ...(title && { title }), price: 9, quantity: 5 })

function listing(id: string, title: string, skus: string[], members = {}) {
  const sizes = skus.flatMap(sku => sku.split('-').slice(1))
  const options = sizes.length > 0 ? [{ name: 'Size', values: sizes }] : []
  const variants = skus.map(name => ({ name, values: name.split('-').slice(1) }))
  return { ...details, ...pickListingFields({}), id, title, version: 7, options, variants, ...members }
}

const read = async (text: string, options = {}) =>
  readProducts(await openProductFile(Buffer.from(text), 'products.csv'), { currency: 'EUR', ...options })

async function plan(text: string, { products = [], archived = [], listings = [] } = {}, options = {}) {
  const file = await read(text, { includeDrafts: true })
  const shop = { fileListings: file.listings, shopListings: listings, archivedProducts: archived }
  return planImport(file.products, products, { ...shop, ...options })
}

const shopify = (...rows: string[]) =>
  [
    'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Status,Gift Card,Variant Requires Shipping',
    ...rows,
  ].join('\n')
const tees = (...sizes: string[]) => shopify(...sizes.map(size => `tee,Tee,Size,${size},TEE-${size},9,active,,`))
const teeProducts = (...sizes: string[]) => sizes.map(size => product(`TEE-${size}`, `Tee - ${size}`))
const listNames = ({ changes }) => changes.map(({ name }) => name)
const listDrafts = ({ listings }) => listings.filter(({ isDraft }) => isDraft).map(({ title }) => title)

t.test("another platform's file publishes no draft, but a spreadsheet's Draft column does", async t => {
  const shop = { products: [product('MUG', 'Mug')], listings: [listing('mug', 'Mug', ['MUG'], { isDraft: true })] }

  for (const text of [
    shopify('mug,Mug,Title,Default Title,MUG,9,active,,'),
    'Type,SKU,Name,Published,Regular price\nsimple,MUG,Mug,1,9',
    'Item Name,Variation Name,SKU,Price,Square Online Item Visibility\nMug,Regular,MUG,9,visible',
  ]) {
    for (const removeOthers of [false, true]) {
      const { listings, reminders } = await plan(text, shop, { removeOthers })
      t.strictSame([listings, reminders], [[], ['stay drafts until you set them to Active: "Mug"']], text)
    }
  }

  t.equal((await plan('SKU,Name,Price,Draft\nMUG,Mug,9,no', shop)).listings[0].isDraft, false)
  t.strictSame((await plan('SKU,Name,Price,Draft\nMUG,Mug,0,', shop)).listings, [], 'unless the row is doubtful')
})

t.test('an archived product stays archived and is named, unless the file is the whole catalog', async t => {
  const shop = { archived: teeProducts('S', 'M'), listings: [listing('tee', 'Tee', ['TEE-S', 'TEE-M'])] }
  const { changes, listings, reminders } = await plan(tees('S', 'M', 'L'), shop)
  t.strictSame([changes, listings], [[], []])
  t.strictSame(reminders, ['stay archived until you restore them: "Tee - S", "Tee - M", "Tee - L"'])
  t.strictSame(listNames(await plan(tees('S', 'M', 'L'), shop, { removeOthers: true })), ['TEE-S', 'TEE-M', 'TEE-L'])

  for (const text of ['Name,Price,Stock\nMug,9,1\nCap,9,1', 'SKU,Name,Price\nM1,Mug,9\nCap,Cap,9']) {
    t.strictSame(listNames(await plan(text, { archived: [product('Mug')] })), ['Cap'], text)
  }
})

t.test('a size that is archived within an active product stays archived', async t => {
  const shop = {
    products: teeProducts('S'),
    archived: teeProducts('M'),
    listings: [listing('tee', 'Tee', ['TEE-S', 'TEE-M'])],
  }
  const { changes, listings, reminders } = await plan(tees('S', 'M'), shop)
  t.strictSame([changes, listings, reminders], [[], [], ['stay archived until you restore them: "Tee - M"']])
})

t.test('a size that was removed before its product went on sale is restored, in any row', async t => {
  for (const withheld of [{ isDraft: true }, { opens: '2999-01-01T00:00:00.000Z' }]) {
    const listings = [
      listing('tee', 'Tee', ['TEE-S']),
      listing('tee-l', 'L', ['L'], { ...withheld, variants: [{ name: 'TEE-L', values: [] }] }),
    ]
    const shop = { products: teeProducts('S'), archived: teeProducts('L'), listings }
    const planned = await plan('Title,Size,SKU,Price\nTee,L,TEE-L,12\nTee,S,TEE-S,12', shop)
    t.strictSame([listNames(planned), planned.warnings], [['TEE-L', 'TEE-S'], []])

    const requests = []
    const send = async ({ path, body }) => {
      requests.push(...(path === '/listings' ? body.listings : []))
      return { data: [] }
    }
    await applyImport(planned, { send, maxConcurrentRequests: 1 }, { shopListings: listings })
    t.hasStrict(requests, [{ id: 'tee', isDraft: false, opens: null, version: 7 }])
  }
})

t.test("a row that is named like an archived sample is new, and doesn't get the sample's stock", async t => {
  const { changes, counts } = await plan('Name,Price\nKite,30', {
    archived: [{ name: 'Kite', price: 12, quantity: 100 }],
  })
  t.strictSame([changes, counts], [[{ name: 'Kite', price: 30 }], [{ name: 'Kite', counted: 0, seen: 100 }]])
})

const doubtfulFiles = {
  "Bazaar can't redeem gift cards": shopify(
    'mug,Mug,,,MUG,9,active,false,false',
    'odd,Odd,Size,S,ODD-S,9,active,true,',
    'odd,,,M,ODD-M,9,,,',
  ),
  "Bazaar doesn't deliver downloads":
    'Type,Name,Published,Regular price\n"simple, virtual",Mug,1,9\n"simple, downloadable",Odd,1,9',
  'sold on another website': 'Type,Name,Published,Regular price\nsimple,Mug,1,9\nexternal,Odd,1,9',
  'the price is 0': 'Name,Size,Price\nMug,,9\nOdd,S,9\nOdd,M,0',
  "the price isn't in EUR": 'Name,Price\nMug,9\nOdd,£9',
  'not marked for the store in the column "Online"': 'Name,Price,Online\nMug,9,x\nOdd,9,',
}

t.test('a doubtful new product becomes a draft, and a shop that starts from the file skips it', async t => {
  for (const [reason, text] of Object.entries(doubtfulFiles)) {
    const planned = await plan(text)
    t.strictSame(
      [listDrafts(planned), planned.reminders],
      [['Odd'], [`drafts until you set them to Active (${reason}): "Odd"`]],
    )

    const { products, notes } = await read(text)
    t.strictSame(
      products.map(({ name, title = name }) => title),
      ['Mug'],
    )
    t.ok(notes.some(note => note.startsWith(`not added because they would be drafts (${reason}): `)))
  }

  t.strictSame(listDrafts(await plan('[{"name":"Odd","price":0}]')), ['Odd'])
  t.strictSame((await read('Name,Price (GBP)\nOdd,9')).products, [], 'the shop still starts')
})

t.test("a doubtful product's draft takes no other product's link", async t => {
  const { listings } = await plan('SKU,Name,Price\nFREE,Mug,0', {
    products: [product('MUG')],
    listings: [listing('mug', 'Big mug', ['MUG'])],
  })
  t.hasStrict(listings, [{ id: 'mug-2', isNew: true, isDraft: true }])
})

t.test('doubts hide no existing product, and skip its new variant', async t => {
  const shop = { products: teeProducts('S'), listings: [listing('tee', 'Tee', ['TEE-S'])] }
  const text = tees('S', 'M').replaceAll(',9,', ',0,')
  const { changes, listings, reminders } = await plan(text, shop)
  t.strictSame(
    [changes, listings, reminders],
    [[{ name: 'TEE-S', price: 0 }], [], ['new variants skipped (the price is 0): "Tee - M"']],
  )

  shop.listings[0].isDraft = true
  t.strictSame(listNames(await plan(text, shop)), ['TEE-S', 'TEE-M'], 'a draft can take it')
})

t.test("Bazaar's own spreadsheet is never doubted", async t => {
  const products = [{ name: 'Flyer', price: 0, quantity: 1 }]
  for (const exported of [{ listings: [], exportId: 'a' }, { listings: [listing('flyer', 'Flyer', ['Flyer'])] }]) {
    const planned = await plan(
      exportProductsCsv(products, 'spreadsheet', '.', { ...exported, shopUrl: 'https://a.example' }),
    )
    t.strictSame([listNames(planned), listDrafts(planned)], [['Flyer'], []])
  }
})

t.test(
  'a product before its launch is a draft only for other platforms, and for a shop that starts from the file',
  async t => {
    const opens = '2999-01-01T00:00:00.000Z'
    const products = [...teeProducts('S', 'M'), product('MUG', 'Mug'), product('CAP', 'Cap')]
    const listings = [
      listing('tee', 'Tee', ['TEE-S', 'TEE-M'], { opens }),
      listing('mug', 'Mug', ['MUG'], { opens, isDraft: true }),
      listing('cap', 'Cap', ['CAP'], { opens: '2020-01-01T00:00:00.000Z' }),
    ]

    for (const [target, draftPattern] of [
      ['shopify', /Tee,tee,FALSE,Draft,/],
      ['woocommerce', /variable,tee,Tee,-1,/],
      ['spreadsheet', /,no,ship,Size,/],
    ]) {
      const text = exportProductsCsv(products, target, '.', { listings, shopUrl: 'https://a.example' })
      t.match(text, draftPattern)
      t.strictSame((await plan(text, { products, listings })).lines, [], target)

      const moved = await plan(text)
      t.strictSame([listDrafts(moved), moved.listings[0].opens], [['Mug'], opens], target)
      t.strictSame(
        (await read(text)).products.map(({ name }) => name),
        ['CAP'],
        target,
      )
    }
  },
)

t.test("a draft's error is reported, but doesn't reject the file", async t => {
  const file = await read('Name,Price,Draft\nMug,9,\nCap,soon,yes', { includeDrafts: true })
  t.strictSame(
    [file.errors, file.draftErrors, file.invalidRowCount],
    [[], ['row 3: the price "soon" is not a number'], 1],
  )
})

t.test("another platform's file doesn't restore a removed size, unless it's the whole catalog", async t => {
  const shop = { products: teeProducts('S'), archived: teeProducts('M'), listings: [listing('tee', 'Tee', ['TEE-S'])] }
  const { changes, listings, reminders } = await plan(tees('S', 'M'), shop)
  t.strictSame([changes, listings, reminders], [[], [], ['stay archived until you restore them: "Tee - M"']])
  t.strictSame(listNames(await plan(tees('S', 'M'), shop, { removeOthers: true })), ['TEE-M'])
})

t.test('a shop that starts from the file may reprice a doubtful product, but not in another currency', async t => {
  const text = 'Name,Price,Delivery\nLP,24,ship\nPDF,14,download\nZine,0,ship\nMP3,$3,download\nCap,$9,ship'
  t.strictSame((await read(text)).updateOnlyProducts, [
    { name: 'PDF', price: 14 },
    { name: 'Zine', price: 0 },
  ])
})

t.test("a list with an export's headings is doubted if it names another currency", async t => {
  t.strictSame((await read('name,title,price,quantity\nCAP,Cap,$30,5')).products, [])
})

t.test('while the currency may be changing, a price that names one is skipped', async t => {
  for (const price of ['$30', '€30']) {
    const file = await read(`Name,Price\nLP,24\nCap,${price}`, { currency: 'USD', formerCurrency: 'EUR' })
    t.strictSame([file.products, file.updateOnlyProducts], [[{ name: 'LP', price: 24 }], []])
  }
})
