import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { exportProductsCsv, type ImportedProduct, openProductFile, planImport, readProducts } from '../src/index.ts'

const today = '2026-12-21'
const read = async (text: string) => readProducts(await openProductFile(Buffer.from(text), 'export.csv'), { today })

const getErrorMessage = async (text: string) => {
  try {
    return JSON.stringify((await read(text)).products)
  } catch (error) {
    return (error as Error).message
  }
}

/** Each platform's export, without the columns that don't affect price or stock. */
const exports: Record<string, { file: string; products: ImportedProduct[]; expectedNotes: RegExp[] }> = {
  Shopify: {
    file: `Handle,Title,Body (HTML),Vendor,Type,Tags,Published,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Inventory Policy,Variant Price,Variant Compare At Price,Variant Barcode,Image Src,Image Position,Price / International,Status
tee,"Tee ""Sun""",<p>Soft</p>,Acme,Shirts,"a, b",true,Size,S,Colour,Red,TEE-S-R,shopify,4,deny,24.90,29.90,'4006381333931,https://shop.example/1.jpg,1,,active
tee,,,,,,,,M,,Red,TEE-M-R,shopify,-2,continue,24.90,29.90,,https://shop.example/2.jpg,2,,
tee,,,,,,,,,,,,,,,,,,https://shop.example/3.jpg,3,,
wrap,Wrapping,,Acme,,,true,Title,Default Title,,,,,,deny,2.00,,,,,,active
old,Old tee,,Acme,Shirts,,false,Title,Default Title,,,OLD,shopify,5,deny,2.00,,,,,,draft
`,
    products: [
      { name: 'TEE-S-R', title: 'Tee "Sun" - S, Red', price: 24.9, quantity: 4 },
      { name: 'TEE-M-R', title: 'Tee "Sun" - M, Red', price: 24.9 },
      { name: 'Wrapping', price: 2 },
    ],
    expectedNotes: [
      /^not used/,
      /^no quantity because they were sold without a stock limit: "TEE-M-R"$/,
      /^no quantity in the file.*: "Wrapping"$/,
      /^skipped .*"OLD"$/,
    ],
  },
  'Shopify since 2025': {
    file: `Title,URL handle,Description,Type,Published on online store,Status,SKU,Barcode,Option1 name,Option1 value,Price,Compare-at price,Inventory tracker,Inventory quantity,Continue selling when out of stock
Candle,candle,,Home,TRUE,active,C-S,,Size,Small,12.00,,shopify,10,DENY
,candle,,,,,C-L,,,Large,18.00,,shopify,4,DENY
`,
    products: [
      { name: 'C-S', title: 'Candle - Small', price: 12, quantity: 10 },
      { name: 'C-L', title: 'Candle - Large', price: 18, quantity: 4 },
    ],
    expectedNotes: [/^not used/],
  },
  WooCommerce: {
    file: `ID,Type,SKU,Name,Published,"Is featured?","Date sale price starts","Date sale price ends","In stock?",Stock,"Low stock amount","Backorders allowed?","Sale price","Regular price",Categories,Parent,Position,"Attribute 1 name","Attribute 1 value(s)"
11,simple,MUG-01,"Blue mug, 0.3 l",1,0,,,1,12,,0,,14.9,"Kitchen > Mugs",,0,Material,Stoneware
12,simple,TEA-07,Green tea,1,0,2026-12-01,2026-12-31,1,40,,0,5.5,7,Tea,,0,,
13,simple,TEA-08,Black tea,1,0,"2027-01-10 00:00:00",,1,,,0,5.5,7,Tea,,0,,
20,variable,TS,T-Shirt,1,0,,,1,,,0,,,Clothing,,0,Colour,"Red, Blue"
21,variation,TS-RED,"T-Shirt - Red",1,0,,,1,3,,0,,19.9,,TS,1,Colour,Red
22,variation,'1984,T-Shirt,1,0,,,0,,,0,,19.9,,TS,2,Colour,Blue
30,simple,OLD,"Old mug",-1,0,,,0,0,,0,,3,,,0,,
`,
    products: [
      { name: 'MUG-01', title: 'Blue mug, 0.3 l', price: 14.9, quantity: 12 },
      { name: 'TEA-07', title: 'Green tea', price: 5.5, quantity: 40 },
      { name: 'TEA-08', title: 'Black tea', price: 7 },
      { name: 'TS-RED', title: 'T-Shirt - Red', price: 19.9, quantity: 3 },
      { name: '1984', title: 'T-Shirt - Blue', price: 19.9, quantity: 0 },
    ],
    expectedNotes: [
      /^not used/,
      /the sale price, which stays until you change it: "Green tea"$/,
      /start by itself: "Black tea"$/,
      /^no quantity in the file.*"TEA-08"$/,
      /^skipped .*"OLD"$/,
      /^attributes skipped .*"Material"/,
    ],
  },
  'WooCommerce in German': {
    file: `ID,Typ,Artikelnummer,Name,Veröffentlicht,"Datum, an dem Angebotspreis beginnt","Datum, an dem Angebotspreis endet",Vorrätig?,Lager,"Geringe Lagermenge",Angebotspreis,"Regulärer Preis",Position,"Attribut 1 Name","Attribut 1 Wert(e)"
11,simple,MUG-01,"Blaue Tasse, 0,3 l",1,,,1,12,,"12,90","14,90",0,,
`,
    products: [{ name: 'MUG-01', title: 'Blaue Tasse, 0,3 l', price: 12.9, quantity: 12 }],
    expectedNotes: [/^not used/, /the sale price/],
  },
  PrestaShop: {
    file: `"Product ID";Image;Name;Reference;Category;"Price (tax excl.)";"Price (tax incl.)";Quantity;Status;Position
1;https://shop.example/1-small.jpg;"Hummingbird T-shirt";demo_1;Men;23.900000;28.680000;2400;0;1
`,
    products: [{ name: 'demo_1', title: 'Hummingbird T-shirt', price: 28.68, quantity: 2400 }],
    expectedNotes: [/^not used: .*"Price \(tax excl.\)"/],
  },
  Square: {
    file: `Reference Handle,Token,Item Name,Variation Name,SKU,Description,Price,Online Sale Price,Archived,Current Quantity Main St,New Quantity Main St,Current Quantity [Market],Tax - Sales Tax (8%)
#coffee,AAA,Coffee,Regular,C-R,,3.50,,N,10,,2,Y
#coffee,AAB,Coffee,Large,C-L,,$4.50,,N,4,,,Y
#tee,AAC,Tee,"Red, L",,,20.00,,N,,,,Y
`,
    products: [
      { name: 'C-R', title: 'Coffee', price: 3.5, quantity: 12 },
      { name: 'C-L', title: 'Coffee - Large', price: 4.5, quantity: 4 },
      { name: 'Tee - Red, L', price: 20 },
    ],
    expectedNotes: [/^not used/, /^no quantity in the file.*"Tee - Red, L"$/],
  },
  Etsy: {
    file: `TITLE,DESCRIPTION,PRICE,CURRENCY_CODE,QUANTITY,TAGS,IMAGE1,VARIATION 1 TYPE,VARIATION 1 NAME,VARIATION 1 VALUES,SKU
"Grandma&#39;s quilt, red &amp; blue",Soft,120.00,EUR,1,"quilt,red",https://shop.example/1.jpg,,,,Q-1
Ring,Silver,35.00,EUR,12,ring,,Ring size,Size,"52,54,56","R-52,R-54,R-56"
`,
    products: [
      { name: 'Q-1', title: "Grandma's quilt, red & blue", price: 120, quantity: 1 },
      { name: 'Ring', price: 35, quantity: 12 },
    ],
    expectedNotes: [/^not used/, /^imported without variants .*"Ring"$/],
  },
  Odoo: {
    file: `"Internal Reference","Name","Variant Values","Sales Price","Cost","Quantity On Hand","Forecasted Quantity"
"FURN_0096","Desk","Legs: Steel","750.0","500.0","60.0","58.0"
"'-X1","Lamp","","40.0","35.0","12.0","12.0"
`,
    products: [
      { name: 'FURN_0096', title: 'Desk - Legs: Steel', price: 750, quantity: 60 },
      { name: '-X1', title: 'Lamp', price: 40, quantity: 12 },
    ],
    expectedNotes: [/^not used/],
  },
  'Google Merchant': {
    file: `id	title	description	link	image_link	availability	price	sale_price	sale_price_effective_date
A-1	Mug	Blue	https://shop.example/m	https://shop.example/m.jpg	in_stock	19.90 EUR		
A-2	Tea	Green	https://shop.example/t	https://shop.example/t.jpg	out_of_stock	7.00 EUR	5.50 EUR	2026-12-01T00:00+0100/2026-12-24T23:59+0100
`,
    products: [
      { name: 'A-1', title: 'Mug', price: 19.9 },
      { name: 'A-2', title: 'Tea', price: 5.5, quantity: 0 },
    ],
    expectedNotes: [/^not used/, /^no quantity in the file.*"A-1"$/, /the sale price/],
  },
}

for (const [system, { file, products, expectedNotes }] of Object.entries(exports)) {
  t.test(`a ${system} export is imported without edits`, async t => {
    const result = await read(file)
    t.strictSame(result.products, products)
    t.equal(result.notes.length, expectedNotes.length, result.notes.join('\n'))
    assertShape(t, result.notes, expectedNotes)
  })
}

t.test('what was sold without counting is named, and gets a quantity only if it has stock', async t => {
  for (const file of [
    'Handle,Title,Variant Price,Variant Inventory Tracker,Variant Inventory Qty,Variant Inventory Policy\n' +
      'a,A,1,,0,deny\nb,B,1,shopify,-1,continue\nc,C,1,shopify,3,continue\nd,D,1,shopify,-1,deny\n',
    'Type,Name,Regular price,In stock?,Stock,Backorders allowed?\n' +
      'simple,A,1,backorder,0,\nsimple,B,1,1,-1,notify\nsimple,C,1,1,3,1\nsimple,D,1,0,-1,0\n',
  ]) {
    const { products, notes } = await read(file)
    t.strictSame(
      products.map(({ quantity }) => quantity),
      [undefined, undefined, 3, 0],
    )
    assertShape(t, notes, [
      /^no quantity because .*: "A", "B"$/,
      /the file's quantity: "C"$/,
      /^negative stock set to 0: "D"$/,
    ])
  }
})

t.test('an ambiguous export is rejected with the row and the value', async t => {
  const woo = 'Type,SKU,Name,In stock?,Stock,Sale price,Date sale price ends,Regular price\n'
  const refusals: [string, RegExp][] = [
    [`${woo}simple,A,One,1,2,,,5\nsimple,A,Two,1,2,,,5\n`, /^row 3: "A" is also in row 2; remove one of them$/],
    [`${woo}variation,A,One,1,parent,,,5\n`, /^row 2: this variant shares its stock with other variants/],
    [
      `${woo}simple,A,One,1,2,4,01/02/2027,5\n`,
      /^row 2: the sale date "01\/02\/2027" is ambiguous; write it as 2027-01-02 or 2027-02-01$/,
    ],
    [
      'Handle,Title,Variant Inventory Tracker,Variant Price\ntee,Tee,shopify,5\n',
      /^row 2: the file has no stock, .* add a column named quantity$/,
    ],
    [
      'Handle,Title,Variant Inventory Tracker,Variant Price,quantity\ntee,Tee,shopify,5,\n',
      /^row 2: the quantity is missing$/,
    ],
    [
      'Title,Price,Currency code,Quantity\nA,1,EUR,1\nB,2,USD,1\n',
      /^row 3: the price "2" isn't in €; all prices must use the same currency/,
    ],
  ]

  for (const [file, reason] of refusals) t.match(await getErrorMessage(file), reason)
})

const shop = [
  { name: 'TEA-07', title: 'Green tea', price: 5.5, quantity: 38, onShelf: 40, perCustomer: 2 },
  { name: '1984', title: 'Orwell\'s &amp; "1984"', price: 12, quantity: 3 },
  { name: "'=1+1", price: 0.1, quantity: 0 },
  { name: 'Mar 5', price: 1000, quantity: 1 },
  { name: 'Old tea', sku: 'TEA-01', price: 3, quantity: 0 },
]

t.test('an export can be imported again unchanged, and text stays text in a spreadsheet', async t => {
  const sheet = exportProductsCsv(shop)
  t.equal(sheet.split('\r\n')[2], `'1984,"Orwell's &amp;amp; ""1984""",12,3,`)
  const { products, notes } = await read(sheet)
  t.strictSame(notes, [])

  const { lines, ...plan } = planImport(products, shop, { counted: true, removeOthers: true })
  t.strictSame(
    [lines, plan],
    [
      [],
      {
        changes: [],
        counts: [],
        gone: [],
        uncountedSkus: 0,
        listings: [],
        downloads: [],
        skipNotes: [],
        reminders: [],
        warnings: [],
      },
    ],
  )
  t.match(exportProductsCsv(shop.slice(3, 4)), /^\ufeffname,price,quantity\r\n'Mar 5,1000,1\r\n$/)
})

t.test('only text that a spreadsheet would evaluate or convert gets an apostrophe', async t => {
  const texts: Record<string, string> = {
    '=1+1': "'=1+1",
    'cart;=1+41;x': '"cart;=1+41;x"',
    'cart =1+41 x': '"cart =1+41 x"',
    'cart:@A1': '"cart:@A1"',
    'a|b': '"a|b"',
    'a\tb': '"a\tb"',
    '4006381333931': "'4006381333931",
    'Mar 5': "'Mar 5",
    '5 September': "'5 September",
    SEPT2: "'SEPT2",
    TRUE: "'TRUE",
    "'=1": "''=1",
    Marbles: 'Marbles',
    Octopus: 'Octopus',
    'Novel 5': 'Novel 5',
    "'Marbles": "''Marbles",
    "'t Hof": "'t Hof",
  }

  for (const [text, cell] of Object.entries(texts)) {
    const sheet = exportProductsCsv([{ name: text, price: 1, quantity: 2 }])
    t.equal(sheet, `\ufeffname,price,quantity\r\n${cell},1,2\r\n`)
    if (!text.includes('\t')) t.equal((await read(sheet)).products[0]?.name, text, 'it comes back')
  }

  const old = await read("name,price,quantity\n'Marbles,1,2\n")
  t.equal(old.products[0]?.name, 'Marbles', 'as earlier releases wrote it')
})

t.test('an import lists each kind of change for the owner', async t => {
  const file = [
    { name: 'TEA-07', title: 'Green tea, 100 g', price: 6, quantity: 39 },
    { name: 'BOOK', title: 'Mar 5', price: 1000, quantity: 5 },
    { name: 'MUG-01', title: 'Mug', price: 14.9 },
  ]
  t.strictSame(planImport(file, shop, {}), {
    uncountedSkus: 1,
    changes: [
      { name: 'TEA-07', price: 6, title: 'Green tea, 100 g' },
      { name: 'Mar 5', sku: 'BOOK' },
      { name: 'MUG-01', title: 'Mug', price: 14.9 },
    ],
    counts: [],
    gone: [],
    listings: [],
    downloads: [],
    skipNotes: [],
    reminders: ['quantities ignored (use --counted to apply them): "Green tea" 40 → 39, "Mar 5" 1 → 5'],
    warnings: [],
    lines: [
      'new prices: "Green tea" 5.5 → 6',
      'new titles: "Green tea" → "Green tea, 100 g"',
      'new SKUs: "Mar 5" BOOK',
      'new: "Mug"',
      `not in the file, but still for sale: ${JSON.stringify(shop[1]?.title)}, "'=1+1", "Old tea"`,
      'quantities ignored (use --counted to apply them): "Green tea" 40 → 39, "Mar 5" 1 → 5',
    ],
  })
})

t.test('a variant without a title is not named after its option', async t => {
  const text = 'Handle,Variant SKU,Option1 Value,Variant Price\nshirt,TS-S,S,19\nshirt,TS-M,M,21\n'
  const { products } = await read(text)
  t.strictSame(products, [
    { name: 'TS-S', price: 19 },
    { name: 'TS-M', price: 21 },
  ])
})

t.test("WooCommerce attributes that never vary stay out of a title, and don't change the name", async t => {
  const attributes = [1, 2, 3].map(number => `Attribute ${number} name,Attribute ${number} value(s)`)
  const readBasins = (sku: string) =>
    read(`ID,Type,SKU,Name,Regular price,Parent,${attributes}
1,variable,,Basin,,,Material,Stoneware,Warranty,3 years,Color,"Gray, Blue"
2,variation,${sku},Basin,90,id:1,Material,Stoneware,Warranty,3 years,Color,Gray`)

  const name = 'Basin - Stoneware, 3 years, Gray'
  t.strictSame((await readBasins('')).products, [{ name, title: 'Basin - Gray', price: 90 }])

  const { products, listings } = await readBasins('B-G')
  const { changes } = planImport(products, [{ name, price: 90, quantity: 1 }], { fileListings: listings })
  t.strictSame(changes, [{ name, title: 'Basin - Gray', sku: 'B-G' }], 'a SKU that is added later finds the product')
})
