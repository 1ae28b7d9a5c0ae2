import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { openProductFile, type ProductFile, planImport, readProducts, type ShopProduct } from '../src/index.ts'

async function read(...lines: string[]): Promise<ProductFile> {
  const file = await openProductFile(Buffer.from(lines.join('\n')), 'export.csv')
  return readProducts(file, { includeDrafts: true, allowPartial: true })
}

const wooCommerce = 'ID,Type,SKU,Name,Published,Stock,Regular price,Parent,Attribute 1 name,Attribute 1 value(s)'
const shopify = 'Handle,Title,Option1 Value,Option2 Value,Variant SKU,Variant Inventory Qty,Variant Price,Status'

t.test('a parent is named unless its variations are in the file', async t => {
  const { notes } = await read(
    wooCommerce,
    '1,variable,,Clay Pot,1,,,,Size,"S, L"',
    '2,variation,,Apron - Green,1,3,20,id:3,Color,Green',
    '3,variable,,Apron,1,,,,Color,Green',
    '4,variable,APRON-2,Apron,1,,,,Color,Gray',
    '5,grouped,,Garden set,1,,,,,',
    '6,variable-subscription,,Seed box,1,,,,Size,S',
    '7,subscription_variation,,Seed box - S,1,3,9,id:6,Size,S',
    '8,variable,,,1,,,,,',
  )
  t.strictSame(
    notes.filter(note => note.startsWith('skipped')),
    [
      `skipped because their variations aren't in the file: "Clay Pot", "APRON-2", row 9`,
      'skipped because they only group other products: "Garden set"',
    ],
  )

  await t.rejects(read(wooCommerce, '1,variable,,Clay Pot,1,,,,Size,S'), {
    message: `the file has no products\n  skipped because their variations aren't in the file: "Clay Pot"`,
  })
})

t.test('without a known column for the parent, a variation is recognized by its title', async t => {
  const { notes } = await read(
    'ID,Typ produktu,Name,Price,Stock',
    '1,variable,Cap - wool,,',
    '2,variation,Cap - wool - Red,5,1',
    '3,variable,Scarf,,',
  )
  t.strictSame(notes, [`skipped because their variations aren't in the file: "Scarf"`])
})

t.test('a Shopify row without a price is named unless it only adds an image', async t => {
  const { notes } = await read(
    shopify,
    'tee,Tee,S,,TEE-S,1,5,active',
    'tee,,,,,,,',
    'tee,Tee,,,TEE-S,,,',
    'tee,,,,TEE-M,4,,',
    'tee,,,Red,,4,,',
    'tee,Other tee,,,,4,,',
  )
  t.strictSame(notes, ['skipped because they have no price: "TEE-M", "Tee - Red", "Other tee"'])
})

const describeSection = (row: number, name: string) =>
  `row ${row}: this row has only "${name}"; complete the product, or delete the row if it names a section`

t.test("a row with only a section's name gets one line that quotes it, in whichever column", async t => {
  const lines = (section: string) => [
    'Category,SKU,Name,Price,Stock,',
    section,
    ',MUG,Mug,9,5',
    section,
    ',CAP,Cap,7,3',
  ]

  for (const commas of ['', ',', ',,', ',,,', ',,,,', ',,,,,']) {
    const { products, notes, errors, invalidRowCount } = await read(...lines(`${commas}Kitchen`))
    t.strictSame(errors, [describeSection(2, 'Kitchen'), describeSection(4, 'Kitchen')], commas)
    t.strictSame([products.map(({ name }) => name), notes, invalidRowCount], [['MUG', 'CAP'], [], 2], commas)
  }

  const file = await openProductFile(Buffer.from('Name,Price,Stock\nKitchen,,\nMug,9,5'), 'list.csv')
  t.throws(() => readProducts(file), { message: describeSection(2, 'Kitchen') })
})

t.test('in a stock count, a row with only a name is a product that nobody has counted', async t => {
  const file = await openProductFile(Buffer.from('Category,Name,Stock\nKitchen,,\n,Mug,\n,Cap,3'), 'count.csv')
  const { stockCount, errors } = readProducts(file, { allowPartial: true, allowStockCount: true })
  t.strictSame(stockCount.products, [{ name: 'Mug' }, { name: 'Cap', quantity: 3 }])
  t.strictSame(errors, [describeSection(2, 'Kitchen')])
})

t.test('no note lists a row without a name', async t => {
  const { notes, errors } = await read('Name,Price,Stock,Category', ',0,,Kitchen', 'Mug,9,5,')
  t.strictSame([notes, errors], [[], ['row 2: the name is missing']])
})

t.test('a SKU above the header is named', async t => {
  t.hasStrict(await read('Price list,', 'MUG,9', 'SKU,Price', 'CAP,5'), {
    products: [{ name: 'CAP' }],
    notes: ['skipped because they are above the header row: "MUG"'],
  })
})

t.test('a caption above the header is not named, unless the SKUs look like it', async t => {
  t.strictSame((await read('Total,3', 'Stand,2026', 'Price list:,2026', 'SKU,Price', 'CAP,5')).notes, [])
  t.strictSame((await read('Mug,9', 'SKU,Price', 'Cap,5')).notes, [
    'skipped because they are above the header row: "Mug"',
  ])
})

t.test('all SKUs of a price list that the shop lacks are named', async t => {
  const skus = [...'ABCDEFGHIJKL']
  const { products, isPriceList } = await read('SKU,Price', ...skus.map(sku => `${sku},5`))
  const { skipNotes, lines } = planImport(products, [], { isPriceList })

  const note = `not in the shop, and skipped because the file has only prices: "${skus.join('", "')}"`
  t.strictSame([skipNotes, lines], [[note], [note]])
})

t.test('a product whose row was skipped is in the file', async t => {
  const { products, skippedProducts } = await read(
    shopify,
    'cap,Cap,,,CAP,1,5,active',
    'mug,Mug,,,MUG,1,ask us,active',
    'hat,Hat,,,HAT,1,5,archived',
    'pin,Pin,,,,1,ask us,draft',
    'bag,Bag,,,BAG,1,ask us,active',
    'blue,Blue cap,,,CAP,1,ask us,active',
    'tea,Tea,,,TEA,1,ask us,active',
    'jug,Jug,,,,1,5,archived',
  )
  const shop = [
    { name: 'CAP', title: 'Cap' },
    { name: 'MUG', title: 'Old mug' },
    { name: 'HAT', title: 'Hat' },
    { name: 'Pin' },
    { name: 'Bag' },
    { name: 'CAP - blue', title: 'Blue cap' },
    { name: 'Sencha', sku: 'TEA' },
    { name: 'MUG-2', title: 'Mug' },
    { name: 'Pin - pin', title: 'Pin' },
    { name: 'J9', title: 'Jug' },
  ].map((product): ShopProduct => ({ ...product, price: 5, quantity: 1 }))

  t.strictSame(planImport(products, shop, { skippedProducts }).lines, [
    'skipped, but still for sale: "Old mug", "Hat", "Pin", "Bag", "Blue cap", "Sencha", "Pin"',
    'not in the file, but still for sale: "Mug", "Jug"',
  ])

  const json = await read('[{"name":"CAP","price":5},{"name":"MUG","price":"five"}]')
  t.strictSame(json.skippedProducts, [{ sku: 'MUG', title: '' }])
})

/** Each format's header, and what its cells may hold. `#` is the row's number, which makes each SKU unique. */
const formats: Record<string, [header: string, cells: string]> = {
  WooCommerce: [
    wooCommerce,
    '#,simple|variable|variation|grouped|external,S#X,Tee|Cap|,1|0|-1,|3,|5|x,|id:2|id:3,Size,S|M|',
  ],
  Shopify: [shopify, 'tee|cap|,Tee|Cap|,S|M|,Red|,S#X,|3,|5|x,active|draft|archived|'],
  Square: ['Token,Item Name,Variation Name,SKU,Price,Archived', '#,Tee|Cap|,S|M|Regular|,S#X,|5|variable,N|Y'],
  SumUp: ['Item name,Variations,SKU,Price,Quantity,Item id (Do not change)', 'Tee|Cap|,S|M|,S#X,|5|x,|3,|a|b'],
  spreadsheet: ['Name,Size,SKU,Price,Quantity,Draft', 'Tee|Cap|,S|M|,S#X,|5|x,|3,|yes'],
}

for (const [format, [header, cells]] of Object.entries(formats)) {
  t.test(`each row is imported, named, or a parent: ${format}`, async t => {
    const choices = cells.split(',').map(cell => cell.split('|'))
    // A file without any valid row is rejected as a whole.
    const validRow = choices.map(values => (values.find(value => value !== '') ?? '').replace(/^tee$/i, 'Mug'))
    const rowArbitrary = fc.tuple(...choices.map(values => fc.constantFrom(...values)))
    const titleColumn = choices.findIndex(values => values.includes('Tee'))

    const property = fc.asyncProperty(fc.array(rowArbitrary, { maxLength: 6 }), async otherRows => {
      const rows = [...otherRows, validRow]
      const lines = rows.map((row, index) => row.join(',').replaceAll('#', String(index + 2)))
      const { products, notes, errors, draftErrors } = await read(header, ...lines)
      const output = [...products.map(({ name }) => name), ...notes, ...errors, ...draftErrors].join('\n')

      for (const [index, row] of rows.entries()) {
        const number = index + 2
        const isNamed = new RegExp(`S${number}X|row ${number}\\b(?!;)`).test(output)
        const isParent =
          format === 'WooCommerce'
            ? row.includes('variable') && rows.some(other => isVariationOf(other, row, number))
            : /SumUp|Square|spreadsheet/.test(format) &&
              row[titleColumn] !== '' &&
              rows[index + 1]?.[titleColumn] === ''
        assert(isNamed || isParent, `row ${number} is missing from:\n${output}`)
      }
    })

    await t.resolves(fc.assert(property, { numRuns: 60 }))
  })
}

function isVariationOf([, type, , title, , , , parent]: string[], parentRow: string[], parentId: number): boolean {
  return type === 'variation' && (parent === '' ? title === parentRow[3] : parent === `id:${parentId}`)
}
