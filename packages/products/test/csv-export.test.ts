import t from 'tap'
import { exportProductsCsv, openProductFile, planImport, readProducts } from '../src/index.ts'

const shop = [
  { name: 'TEA-07', title: 'Green tea; 100 g', price: 5.5, quantity: 38, onShelf: 40, perCustomer: 2 },
  { name: 'Tea 07', title: 'Schwarzer "Tee", süß', price: 12, quantity: 0 },
  { name: 'Old mug', sku: '4006381333931', price: 1000, quantity: 1 },
  { name: '=1+1', title: '-10 % lamp', price: 0.1, quantity: 3 },
  { name: '新しい', price: 3, quantity: 2 },
]

/** Parses CSV strictly: commas, quotes, and the first line as the header row. */
function parseStrictCsv(sheet: string): Record<string, string>[] {
  const lines = sheet
    .replace(/^\ufeff/, '')
    .split('\r\n')
    .slice(0, -1)
  const [headers = [], ...rows] = lines.map(line =>
    Array.from(line.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"|([^",]*))/g), ([, quoted, plain = '']) =>
      quoted === undefined ? plain : quoted.replaceAll('""', '"'),
    ),
  )

  return rows.map(cells => Object.fromEntries(headers.map((header, index) => [header, cells[index] ?? ''])))
}

t.test("the Shopify export follows Shopify's documented format", async t => {
  const rows = parseStrictCsv(exportProductsCsv(shop, 'shopify'))
  const handles = rows.map(row => row['URL handle'])
  t.strictSame(handles, ['tea-07', 'tea-07-2', '4006381333931', '1-1', 'product'])
  t.hasStrict(
    rows[0],
    { Title: 'Green tea; 100 g', SKU: 'TEA-07', Price: '5.50', 'Inventory quantity': '38' },
    'without what is sold',
  )
  t.hasStrict(rows[2], { Title: 'Old mug', SKU: '4006381333931' }, 'a number stays what it is')
  t.hasStrict(rows[3], { Title: '-10 % lamp', SKU: '=1+1' })

  for (const row of rows) {
    t.hasStrict(row, { 'Option1 name': 'Title', 'Option1 value': 'Default Title' }, 'it has one variant')
    t.hasStrict(row, { 'Inventory tracker': 'shopify', 'Continue selling when out of stock': 'DENY', Status: 'Active' })
    t.match(row.Price, /^\d+\.\d\d$/)
  }
})

t.test("the WooCommerce export follows WooCommerce's documented format", async t => {
  const rows = parseStrictCsv(exportProductsCsv(shop, 'woocommerce'))
  t.hasStrict(rows[0], { Type: 'simple', SKU: 'TEA-07', Name: 'Green tea; 100 g', Published: '1', Stock: '38' })
  t.hasStrict(rows[1], { 'In stock?': '0', 'Regular price': '12.00' })
  t.hasStrict(rows[2], { SKU: '4006381333931' })
  t.hasStrict(rows[3], { SKU: "'=1+1", Name: "'-10 % lamp" }, 'as its own exporter writes what could be a formula')
})

t.test('an export for another platform can be imported again unchanged', async t => {
  for (const reader of ['shopify', 'woocommerce', 'spreadsheet'] as const) {
    const file = await openProductFile(Buffer.from(exportProductsCsv(shop, reader)), 'export.csv')
    const { products, isThirdPartyExport } = readProducts(file)
    t.equal(isThirdPartyExport, reader !== 'spreadsheet', 'an export for another shop is no count of the shelf')

    const { lines } = planImport(products, shop, { counted: !isThirdPartyExport, removeOthers: true })
    const expectedNotes = ['quantities ignored (use --counted to apply them): "Green tea; 100 g" 40 → 38']
    t.strictSame(lines, isThirdPartyExport ? expectedNotes : [], reader)
  }
})

/** How many units each platform sells for an imported row, according to its documentation. */
const importers = {
  shopify(row: Record<string, string>): number {
    if (row.Status?.toLowerCase() !== 'active' || row['Published on online store']?.toLowerCase() === 'false') return 0
    const isLimited =
      row['Inventory tracker'] === 'shopify' && row['Continue selling when out of stock']?.toLowerCase() !== 'continue'
    return isLimited ? Number(row['Inventory quantity'] || 0) : Number.POSITIVE_INFINITY
  },
  woocommerce(row: Record<string, string>): number {
    if (row.Published !== '1') return 0
    // Only a number under Stock makes WooCommerce count the units.
    if (!/^\d+$/.test(row.Stock ?? '')) return row['In stock?'] === '0' ? 0 : Number.POSITIVE_INFINITY
    return ['1', 'notify'].includes(row['Backorders allowed?'] ?? '0') ? Number.POSITIVE_INFINITY : Number(row.Stock)
  },
}

t.test('another platform sells only available units, not reserved or paid ones', async t => {
  const products = [
    { name: 'SOME', price: 1.125, quantity: 5, onShelf: 10 },
    { name: 'ALL-PAID', price: 2, quantity: 0, onShelf: 3 },
    { name: 'UNTOUCHED', price: 3, quantity: 1200 },
  ]

  for (const reader of ['shopify', 'woocommerce'] as const) {
    const sold = parseStrictCsv(exportProductsCsv(products, reader)).map(row => [
      row.SKU,
      importers[reader](row),
      row.Price ?? row['Regular price'],
    ])
    t.strictSame(
      sold,
      [
        ['SOME', 5, '1.125'],
        ['ALL-PAID', 0, '2.00'],
        ['UNTOUCHED', 1200, '3.00'],
      ],
      reader,
    )
  }
})

t.test('text that starts with its own apostrophes keeps them through an export and an import', async t => {
  const titles = ["'90", "''90", "'=1+1", "'Mar 5", "'Tis the season"]
  const products = titles.map((title, index) => ({ name: `SKU-${index}`, title, price: 1, quantity: 1 }))

  for (const target of ['spreadsheet', 'shopify', 'woocommerce'] as const) {
    const file = await openProductFile(Buffer.from(exportProductsCsv(products, target)), 'export.csv')
    t.strictSame(
      readProducts(file).products.map(({ title }) => title),
      titles,
      target,
    )
  }
})
