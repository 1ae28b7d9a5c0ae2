import t from 'tap'
import { openProductFile, planImport, planStockCount, type ReadProductsOptions, readProducts } from '../src/index.ts'
import { createWorkbook } from './workbook.ts'

const shopProducts = [
  { name: 'MUG', title: 'Mug', price: 9, quantity: 3, onShelf: 5 },
  { name: 'CAP', title: 'Cap', price: 12, quantity: 4 },
  { name: 'TEE-S', title: 'Tee - S', price: 20, quantity: 1 },
  { name: 'TEE-M', title: 'Tee - M', price: 20, quantity: 1 },
]

async function read(content: string | Uint8Array, options: ReadProductsOptions = {}) {
  const opened = await openProductFile(typeof content === 'string' ? Buffer.from(content) : content, 'count')
  return readProducts(opened, { includeDrafts: true, allowPartial: true, allowStockCount: true, ...options })
}

async function plan(content: string | Uint8Array, options: ReadProductsOptions = {}) {
  const { stockCount, notes, errors } = await read(content, options)
  if (stockCount === null) throw new Error('the file was not read as a stock count')
  return { ...planStockCount(stockCount, shopProducts, []), notes, errors }
}

const mugCount = { name: 'MUG', counted: 7, seen: 5 }

t.test('a file with only SKUs and quantities corrects the stock, however it was saved', async t => {
  const toRow = (sku: string, number: number, quantityCell: string) =>
    `<row r="${number}"><c r="A${number}" t="str"><v>${sku}</v></c><c r="B${number}" ${quantityCell}</c></row>`
  const files = {
    plain: 'SKU,Quantity\nMUG,7\nCAP,0\nTEE-S,1\nNEW,2\n',
    'German Excel': '\ufeffArtikelnummer;Bestand\r\nMUG;7,00\r\nCAP;0\r\nTEE-S;1\r\nNEW;2\r\n;\r\n',
    'UTF-16 with a caption': Buffer.from('\ufeffMay\nSKU\tCurrent stock\nMUG\t7\nCAP\t0\nTEE-S\t1\nNEW\t2', 'utf16le'),
    workbook: createWorkbook(
      [
        toRow('SKU', 1, 't="str"><v>Quantity</v>'),
        toRow('MUG', 2, '><v>7</v>'),
        toRow('CAP', 3, '><v>0</v>'),
        toRow('TEE-S', 4, '><v>1</v>'),
        toRow('NEW', 5, '><v>2</v>'),
      ].join(''),
    ),
    JSON: JSON.stringify(
      Object.entries({ MUG: 7, CAP: 0, 'TEE-S': 1, NEW: 2 }).map(([name, quantity]) => ({ name, quantity })),
    ),
  }

  for (const [kind, content] of Object.entries(files)) {
    const { counts, lines, notes, errors } = await plan(content)
    t.strictSame(
      { counts, lines, notes, errors },
      {
        counts: [mugCount, { name: 'CAP', counted: 0, seen: 4 }],
        lines: [
          'counted: "Mug" 5 → 7, "Cap" 4 → 0',
          'not in the shop, and skipped because the file has no prices: "NEW"',
        ],
        notes: [],
        errors: [],
      },
      kind,
    )
  }
})

t.test("a stock count's other columns change nothing", async t => {
  const text = 'SKU,Name,Quantity,Category,Draft,Limit,Image URL\nMUG,Old title,7,Old,yes,x,https://example.com/a.jpg'
  const { counts, changes, gone, listings, downloads, notes } = await plan(text)
  t.strictSame(counts, [mugCount])
  t.strictSame([changes, gone, listings, downloads], [[], [], [], []])
  t.strictSame(notes, ['not used: "Category", "Draft", "Limit", "Image URL"'])

  const file = await read(text)
  t.strictSame([file.products, file.listings], [[], []])
})

t.test('products are also found by their titles and options', async t => {
  t.strictSame((await plan('Name,Size,Stock\nMug,,7\nTee,S,2\nTee,M,3')).counts, [
    mugCount,
    { name: 'TEE-S', counted: 2, seen: 1 },
    { name: 'TEE-M', counted: 3, seen: 1 },
  ])
})

t.test('the counted column wins over the expected one, unless the owner chooses', async t => {
  for (const text of [
    'SKU,Count\nMUG,7',
    'SKU,Stock,Count\nMUG,5,7',
    'SKU,On hand,Counted quantity\nMUG,5,7',
    'SKU;Bestand;Gezählt\nMUG;5;7',
  ]) {
    t.strictSame((await plan(text)).counts, [mugCount], text)
  }

  const overrides = new Map([['Stock', 'quantity' as const]])
  t.strictSame((await plan('SKU,Stock,Counted\nMUG,7,1', { overrides })).counts, [mugCount])
})

t.test('an empty, invalid, or repeated count leaves the stock alone', async t => {
  const { counts, notes, errors } = await plan('SKU,Quantity\nMUG,7\nCAP,\nTEE-S,many\nTEE-M,2\nTEE-M,3')
  t.strictSame(counts, [mugCount])
  t.strictSame(notes, ['no quantity in the file: "CAP"'])
  t.strictSame(errors, [
    'row 4: the quantity "many" is not a number',
    'row 5: "TEE-M" is also in row 6; remove one of them',
    'row 6: "TEE-M" is also in row 5; remove one of them',
  ])
})

t.test('other imports still need a price', async t => {
  const message = 'row 1: the file has no price column; add one'
  await t.rejects(read('SKU,Quantity\nMUG,7', { allowStockCount: false }), { message: /no price column/ })
  await t.rejects(read('SKU,Name\nMUG,Mug'), { message })
  await t.rejects(read('SKU,Price,Preis,Quantity\nMUG,1,2,7'), { message: /could both be the price/ })

  const { stockCount, errors } = await read('SKU,Price inc VAT,Quantity\nMUG,,7\nCAP,12,1')
  t.strictSame([stockCount, errors], [null, ['row 2: the price is missing']])
})

t.test("a short product's count is sent even if it equals the units on hand", async t => {
  const { stockCount } = await read('SKU,Quantity\nMUG,0\n')
  const soldOut = { name: 'MUG', price: 9, quantity: 0, onShelf: 0, counts: 2 }

  t.strictSame(planStockCount(stockCount, [soldOut], []).counts, [])
  t.strictSame(planStockCount(stockCount, [{ ...soldOut, shortage: 1 }], []).counts, [
    { name: 'MUG', counted: 0, seen: 0, ifCounts: 2, allowShortage: true },
  ])
})

t.test(
  'a whole catalog restores an archived product by its name or SKU, and its stock changes only in a count',
  async t => {
    const archivedProducts = [
      { name: 'MUG', price: 8, quantity: 3 },
      { name: 'Cap', sku: 'CAP-1', price: 5, quantity: 2 },
    ]
    const file = [
      { name: 'MUG', price: 9, quantity: 40 },
      { name: 'CAP-1', price: 5, quantity: 2 },
    ]
    const changes = [
      { name: 'MUG', price: 9 },
      { name: 'Cap', price: 5 },
    ]

    const kept = planImport(file, [], { archivedProducts, removeOthers: true })
    t.strictSame([kept.changes, kept.counts], [changes, []])
    const counted = planImport(file, [], { archivedProducts, removeOthers: true, counted: true })
    t.strictSame([counted.changes, counted.counts], [changes, [{ name: 'MUG', counted: 40, seen: 3 }]])
  },
)
