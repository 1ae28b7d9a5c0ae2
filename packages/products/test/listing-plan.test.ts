import t from 'tap'
import {
  type ImportOptions,
  openProductFile,
  planImport,
  readProducts,
  type ShopListing,
  type ShopProduct,
} from '../src/index.ts'

const products = [
  { name: 'TEE-S', title: 'Tee - S', price: 20, quantity: 4, onShelf: 6 },
  { name: 'TEE-M', title: 'Tee - M', price: 22.5, quantity: 7 },
  { name: 'Old mug', sku: 'MUG', price: 9, quantity: 2 },
]

const details = {
  description: 'Soft',
  category: null,
  isDraft: false,
  delivery: 'pickup',
  position: 3,
  manufacturer: 'Acme',
  safety: 'Keep away from fire',
  opens: null,
  extraShipping: 1.5,
  taxCode: 'txcd_99999999',
} as const

const tee: ShopListing = {
  ...details,
  id: 'tee',
  title: 'Tee',
  options: [{ name: 'Size', values: ['S', 'M'] }],
  variants: [
    { name: 'TEE-S', values: ['S'], image: 'a' },
    { name: 'TEE-M', values: ['M'] },
  ],
  images: [{ id: 'a', url: 'images/a' }],
}

const mug: ShopListing = {
  ...details,
  id: 'mug',
  title: 'Big mug',
  options: [],
  variants: [{ name: 'Old mug', values: [] }],
  images: [],
}

async function plan(text: string, options: ImportOptions = {}) {
  const file = readProducts(await openProductFile(Buffer.from(text), 'products.csv'), { includeDrafts: true })
  const { listings: fileListings, isPriceList } = file
  return planImport(file.products, products, { fileListings, shopListings: [tee, mug], isPriceList, ...options })
}

t.test('rows without options change the details of a listing, but not its variants or title', async t => {
  const { listings } = await plan(
    'SKU,Price,Category,Description\nTEE-S,20,,\nTEE-M,22.50,Shirts,\nMUG,9,Kitchen,Soft\nNEW,1,Other,\n',
  )
  t.strictSame(listings, [
    {
      id: 'tee',
      isNew: false,
      title: 'Tee',
      category: 'Shirts',
      options: tee.options,
      variants: [
        { name: 'TEE-S', values: ['S'], image: { id: 'a' } },
        { name: 'TEE-M', values: ['M'] },
      ],
    },
    { id: 'mug', isNew: false, title: 'Big mug', category: 'Kitchen', options: [], variants: mug.variants },
  ])
})

t.test('a launch time that can’t be read keeps the product from going on sale', async t => {
  const planMug = async (cells: string) =>
    (await plan(`SKU,Price,Launch time,Extra shipping\nMUG,9,${cells}\n`)).listings[0]

  t.hasStrict(await planMug('2030-12-24T18:00+01:00,$7.50'), { opens: '2030-12-24T17:00:00.000Z', extraShipping: 7.5 })
  for (const time of ['Friday', '2030-12-24 18:00', '12-24-2030'])
    t.hasStrict(await planMug(`${time},`), { isDraft: true })
  for (const amount of ['-1', 'heavy', '0.001']) t.equal(await planMug(`,${amount}`), undefined)
})

t.test('a file changes a tax code only to one of Stripe’s', async t => {
  const planMug = async (cell: string) => (await plan(`SKU,Price,Tax code\nMUG,9,${cell}\n`)).listings[0]

  t.hasStrict(await planMug('txcd_35010000'), { taxCode: 'txcd_35010000' })
  for (const cell of ['', 'PC040100']) t.equal(await planMug(cell), undefined)
})

t.test('a file with only a new variant adds it to the listing', async t => {
  const { listings, lines } = await plan(
    'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\ntee,Tee,Size,L,TEE-L,20\n',
  )
  t.strictSame(listings[0]?.options, [{ name: 'Size', values: ['S', 'M', 'L'] }])
  t.strictSame(
    listings[0]?.variants.map(({ name }) => name),
    ['TEE-S', 'TEE-M', 'TEE-L'],
  )
  t.equal(lines.at(-1), 'new options or variants: "Tee"')
})

t.test("an unrelated product with a listing's ID gets another ID", async t => {
  const { listings } = await plan(
    'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\nmug,Mug,Title,Default Title,CUP,5\n',
  )
  t.strictSame(
    listings.map(({ id, isNew }) => [id, isNew]),
    [['mug-2', true]],
  )
})

t.test('changing the listing column splits a listing', async t => {
  const { listings } = await plan('SKU,Name,Price,Listing,Size\nTEE-M,Tee - M,22.50,tee-m,M\nTEE-S,Tee - S,20,tee,S\n')
  t.strictSame(
    listings.map(({ id, variants }) => [id, variants.map(({ name }) => name)]),
    [
      ['tee-m', ['TEE-M']],
      ['tee', ['TEE-S']],
    ],
  )
})

t.test('images are downloaded once, and replace existing ones only on request', async t => {
  const url = 'https://cdn.example/1.jpg'
  const file = `SKU,Name,Price,Size,Image\nTEE-S,Tee - S,20,S,${url}\nTEE-M,Tee - M,22.50,M,${url}\nMUG,Old mug,9,,${url}\n`

  const kept = await plan(file)
  t.strictSame(
    kept.listings.map(({ id, images }) => [id, images]),
    [['mug', [{ url }]]],
  )
  t.ok(kept.lines.includes('existing images kept (use --replace-images to replace them): "Tee"'))

  const replaced = await plan(file, { replaceImages: true })
  t.strictSame(replaced.downloads, [url])
  t.strictSame(replaced.listings[0]?.variants[0], { name: 'TEE-S', values: ['S'] }, 'its old image is gone')

  const own = await plan('SKU,Price,Image\nMUG,9,http://localhost:8080/shop/images/a\n')
  t.strictSame([own.listings[0]?.images, own.downloads], [[{ id: 'a' }], []])
})

t.test('a SKU that only gets a title needs no saved listing', async t => {
  const file = 'SKU,Name,Price,Category\nMUG,Blue mug,9,\nCAP,Cap,5,\n'
  t.strictSame((await plan(file, { shopListings: [{ ...mug, version: 0 }] })).listings, [])

  const saved = await plan(file, { shopListings: [{ ...mug, version: 7 }] })
  t.strictSame(
    saved.listings.map(({ id, title }) => [id, title]),
    [['mug', 'Blue mug']],
  )
})

/** Imports a file into `shop`, and returns the names of the products and the IDs of the listings that changed. */
async function importInto(shop: { products: ShopProduct[]; listings: ShopListing[] }, text: string) {
  const file = readProducts(await openProductFile(Buffer.from(text), 'products.csv'), { includeDrafts: true })
  const options = { fileListings: file.listings, shopListings: shop.listings }
  const { changes, listings } = planImport(file.products, shop.products, options)

  shop.products.push(...changes.map(change => ({ price: 0, quantity: 0, ...change })))
  for (const { id, title, options, variants } of listings) {
    shop.listings.push({ ...mug, id, title, options, variants: variants.map(({ name, values }) => ({ name, values })) })
  }

  return [...changes.map(({ name }) => name), ...listings.map(({ id }) => id)]
}

const shopify = (...rows: string[]) => `Handle,Title,Option1 Name,Option1 Value,Variant Price\n${rows.join('\n')}\n`
const black = 'tシャツ-黒,Tee,Size,S,1'
const white = 'tシャツ-白,Tee,Size,S,2'

t.test('products with one title and different handles stay apart, in any order and script', async t => {
  const shop = { products: [], listings: [] }
  t.strictSame(await importInto(shop, shopify(black)), ['Tee - S', 't-h327de90b'])
  t.strictSame(await importInto(shop, shopify(white)), ['Tee - S - t-he8d7d23a', 't-he8d7d23a'])

  const [first, second] = ['mug,Mug,Size,S,1', 'mug-1,Mug,Size,S,2']
  t.strictSame(await importInto(shop, shopify(first, second)), ['Mug - S', 'Mug - S - mug-1', 'mug', 'mug-1'])

  for (const rows of [[black, white], [white, black], [white], [second, first], [second]]) {
    t.strictSame(await importInto(shop, shopify(...rows)), [], rows.join(' '))
  }
  t.strictSame(await importInto(shop, shopify('mug-0,Mug,Size,S,3', first)), ['Mug - S - mug-0', 'mug-0'])
})

t.test('what an older release imported keeps its names and IDs', async t => {
  const createShop = (name: string) => ({
    products: [{ name, price: 1, quantity: 0 }],
    listings: [
      {
        ...mug,
        id: 't',
        title: 'Tee',
        options: [{ name: 'Size', values: ['S'] }],
        variants: [{ name, values: ['S'] }],
      },
    ],
  })

  t.strictSame(await importInto(createShop('Tee - S'), shopify(black)), [])
  t.strictSame(await importInto(createShop('Tee - S'), shopify(black, white)), ['Tee - S - t-he8d7d23a', 't-he8d7d23a'])
  t.strictSame(await importInto(createShop('Tee'), 'Name,Price,Size\nTee\u200b,1,S\nTee,1,M\n'), [
    'Tee',
    'Tee - M',
    't',
  ])
})

t.test('a field that an empty cell clears gets a warning, and is never called new', async t => {
  const shopListings = [{ ...mug, category: 'Kitchen', opens: '2030-01-01T00:00:00.000Z' }]
  const fieldsByHeading = {
    description_short: 'description',
    Category: 'category',
    Manufacturer: 'manufacturer',
    Safety: 'safety information',
    'Launch time': 'launch time',
    'Extra shipping': 'extra shipping',
  }

  for (const [heading, field] of Object.entries(fieldsByHeading)) {
    const { lines, listings } = await plan(`SKU,Price,${heading}\nMUG,9,\n`, { shopListings })
    t.strictSame([lines.slice(1), listings.length], [[`warning: ${field} cleared: "Big mug"`], 1])
  }

  const { warnings } = await plan('SKU,Name,Price,Category,Description\nMUG,Old mug,9,,Hard\nCAP,Cap,5,Hats,\n')
  t.strictSame(warnings, [], 'a field that was empty, a new text, and a new product lose nothing')
})

t.test("a new SKU gets a warning if it has the title of one that isn't in the file", async t => {
  const vase = { name: '0042', title: 'Blue vase', price: 9, quantity: 1 }
  const getWarnings = (...file: (typeof vase)[]) => planImport(file, [vase], {}).warnings

  t.strictSame(getWarnings({ ...vase, name: '42', title: 'Blue Vase' }), [
    `possible duplicates, because a new SKU has the title of one that isn't in the file: "Blue Vase" (new "42", existing "0042")`,
  ])
  t.strictSame(planImport([{ ...vase, name: '42' }], [vase], { removeOthers: true }).warnings, [])
  t.strictSame(getWarnings(vase, { ...vase, name: '42' }), [])
  t.strictSame(getWarnings({ ...vase, name: '42', title: 'Red vase' }), [])
})

t.test('an empty draft, delivery, or position cell gets a warning if it resets a value', async t => {
  const shopListings = [{ ...mug, isDraft: true }]
  const getWarnings = async (cells: string) =>
    (await plan(`SKU,Price,Draft,Delivery,Position\nMUG,9,${cells}\n`, { shopListings })).warnings

  t.strictSame(await getWarnings(',,'), [
    'draft status cleared (goes on sale): "Big mug"',
    'delivery setting cleared (will be shipped): "Big mug"',
    'position cleared: "Big mug"',
  ])
  t.strictSame(await getWarnings('yes,none,4'), [])
})
