import { pickListingFields } from '@bazaar/contract/store/listing-rules'
import t from 'tap'
import { exportProductsCsv, openProductFile, planImport, readProducts } from '../src/index.ts'

const details = { description: '', category: null, isDraft: false, delivery: 'ship', position: 0, images: [] } as const
const base = { ...details, ...pickListingFields({}), version: 1, options: [] }

function createShop(title = 'Hoodie', large = 'L', largeTitle = `${title} - ${large}`) {
  const titles = { 'H-M': `${title} - M`, 'H-L': largeTitle, MUG: 'Mug', CAP: 'Cap' }
  const variants = [
    { name: 'H-M', values: ['M'] },
    { name: 'H-L', values: [large] },
  ]

  return {
    products: Object.entries(titles).map(([name, title]) => ({ name, title, price: 4, quantity: 1 })),
    listings: [
      { ...base, id: 'hoodie', title, options: [{ name: 'Size', values: ['M', large] }], variants },
      { ...base, id: 'mug', title: 'Mug', description: 'Big', variants: [{ name: 'MUG', values: [] }] },
      { ...base, id: 'cap', title: 'Nice cap', variants: [{ name: 'CAP', values: [] }] },
    ],
  }
}

const { products, listings } = createShop()
const exported = exportProductsCsv(products, 'spreadsheet', '.', { listings, shopUrl: 'http://localhost/' })

async function plan(text: string, shop = createShop()) {
  const file = readProducts(await openProductFile(Buffer.from(text), 'edited.csv'), { includeDrafts: true })
  const result = planImport(file.products, shop.products, { fileListings: file.listings, shopListings: shop.listings })
  const pages = result.listings.map(({ title, variants }) => [title, ...variants.map(({ name }) => name)])
  return { changes: result.changes, pages, warnings: result.warnings }
}

/** Returns the export with an edited copy of a SKU's row, once below the original and once above it. */
function copyRow(sku: string, edit: (row: string) => string): string[] {
  const pattern = new RegExp(`^${sku},[^\\r]*`, 'm')
  return [
    exported.replace(pattern, row => `${row}\r\n${edit(row)}`),
    exported.replace(pattern, row => `${edit(row)}\r\n${row}`),
  ]
}

t.test('a copied row with a new SKU and title becomes a product with that title', async t => {
  for (const sku of ['H-M', 'H-L', 'MUG', 'CAP']) {
    for (const text of copyRow(sku, row => row.replace(/^[^,]*,[^,]*/, 'NEW,Vest'))) {
      const changes = [{ name: 'NEW', price: 4, title: 'Vest', quantity: 1 }]
      // A SKU that has nothing but a title gets its page from the shop.
      t.strictSame(await plan(text), { changes, pages: sku === 'MUG' ? [['Vest', 'NEW']] : [], warnings: [] }, sku)
    }
  }
})

t.test('a copied row with a new size is named after that size, unless it has a new title', async t => {
  for (const [title, expected] of [
    ['Hoodie - L', 'Hoodie - XL'],
    ['Hoodie - Tall', 'Hoodie - Tall'],
  ]) {
    const [text] = copyRow('H-L', row => row.replace(/^[^,]*,[^,]*/, `NEW,${title}`).replace(',L,', ',XL,'))
    t.strictSame((await plan(text)).changes, [{ name: 'NEW', price: 4, title: expected, quantity: 1 }])
  }
})

t.test("importing an export with renamed values again doesn't bring back its old titles", async t => {
  const text = exported.replace(',Hoodie,', ',Jacket,').replace(',L,', ',Huge,')
  t.strictSame(await plan(text, createShop('Jacket', 'Huge')), {
    changes: [],
    pages: [],
    warnings: [`titles ignored because they differ from the product's title and options: "Hoodie - M", "Hoodie - L"`],
  })
})

t.test("a title of the seller's own is imported, and no composed one replaces it", async t => {
  for (const title of ['Signed by the band', 'Hoodie - L (signed)', 'Warm Hoodie - L']) {
    t.strictSame((await plan(exported.replace('Hoodie - L', title))).changes, [{ name: 'H-L', title }])
  }

  const shop = createShop('Hoodie', 'L', 'Signed by the band')
  for (const text of [
    'SKU,Name,Size,Price\nH-M,Jacket,M,4\nH-L,Jacket,L,4',
    'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\nhoodie,Jacket,Size,M,H-M,4\nhoodie,,,L,H-L,4',
  ]) {
    t.strictSame((await plan(text, shop)).changes, [{ name: 'H-M', title: 'Jacket - M' }])
  }
  t.strictSame(
    (await plan(exported, shop)).changes,
    [{ name: 'H-L', title: 'Hoodie - L' }],
    'an export states its titles',
  )
})
