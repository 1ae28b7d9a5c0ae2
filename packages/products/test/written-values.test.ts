import t from 'tap'
import { exportProductsCsv, openProductFile, planImport, readProducts } from '../src/index.ts'
import { createWorkbook } from './workbook.ts'

const read = async (content: string | Uint8Array) =>
  readProducts(await openProductFile(Buffer.from(content), 'products.csv'), { allowPartial: true })

t.test("a quoted name is read even if its inch marks aren't doubled", async t => {
  const titles = ['Hacksaw 10" adjustable', 'Frame 8" x 10" oak', 'Pipe 10"', 'Frame 8" x 10"', 'The "Best" mug']
  for (const separator of [';', ',', '\t']) {
    for (const title of [...titles, `Saw${separator} 10" long`]) {
      const rows = ['SKU;Name;Price;Stock', '"A2";"#";9.50;12', '"A3";"Nail";"1.50";"3"']
      const { products } = await read(rows.join('\r\n').replaceAll(';', separator).replace('#', title))
      t.strictSame(products, [
        { name: 'A2', title: title.replace('\t', ''), price: 9.5, quantity: 12 },
        { name: 'A3', title: 'Nail', price: 1.5, quantity: 3 },
      ])
    }
  }
})

t.test('a name that only begins with a quotation keeps its marks', async t => {
  for (const name of ['"Best" mug', '"Yes" or "No"', '"1984" and "Dune"']) {
    t.strictSame((await read(`Name;Price\n${name};9`)).products, [{ name, price: 9 }])
  }
})

t.test('an inch mark before the separator skips only its row', async t => {
  const { products, errors } = await read('Name,Price,Stock\n"Saw 10", long",9.50,12\nNail,1,3')
  t.strictSame(products, [{ name: 'Nail', price: 1, quantity: 3 }])
  t.match(errors[0], /^row 2: /)
})

t.test('a price can have eight digits', async t => {
  const { products, errors } = await read('Nombre;Precio\nHeladera;1.150.000,00\nCasa;100.000.000,00')
  t.strictSame(products, [{ name: 'Heladera', price: 1_150_000 }])
  t.equal(errors.length, 1)
})

t.test('every position that an export writes is read back', async t => {
  const listing = { id: 'mug', title: 'Mug', description: '', delivery: 'ship', options: [], images: [] }
  for (const position of [-1, -1200, 0.5, 1.125, -2.375, 1125]) {
    const listings = [{ ...listing, position, variants: [{ name: 'Mug', values: [] }] }]
    for (const [target, separator] of [
      ['spreadsheet', '.'],
      ['spreadsheet', ','],
      ['woocommerce', '.'],
    ]) {
      const products = [{ name: 'Mug', price: 9, quantity: 1 }]
      const file = await read(
        exportProductsCsv(products, target, separator, { listings, shopUrl: 'https://a.example' }),
      )
      t.equal(file.listings[0].position, position, `${target} ${separator} ${position}`)
    }
  }

  t.equal((await read('Name,Price,Position\nMug,9,1.200')).listings[0].position, 1200)
})

t.test("a workbook's SKU has the zeros that the sheet shows", async t => {
  const header = [0, 1, 2].map(index => `<c r="${'ABC'[index]}1" t="s"><v>${index}</v></c>`).join('')
  const skus = ['s="2"><v>42', 's="2" t="n"><v>1234567', 's="3"><f>6*7</f><v>42', 's="2" t="s"><v>7', 's="0"><v>7']
  const rows = skus.map((sku, index) =>
    `<row r="#"><c r="A#" ${sku}</v></c><c r="B#" t="s"><v>6</v></c><c r="C#" s="2"><v>9</v></c></row>`.replaceAll(
      '#',
      `${index + 2}`,
    ),
  )
  const { products } = await read(createWorkbook(`<row r="1">${header}</row>${rows.join('')}`))
  t.strictSame(
    products.map(({ name, price }) => `${name} ${price}`),
    ['00042 9', '1234567 9', '00-042 9', '0012 9', '7 9'],
  )

  const withoutZeros = { name: '42', title: 'Füchsin & Co', price: 9, quantity: 3 }
  t.strictSame(planImport(products.slice(0, 1), [withoutZeros], {}).changes, [{ name: '42', sku: '00042' }])
})

t.test('rows that mixed inch marks would join are rejected', async t => {
  const error =
    'row 2: quotation marks join this row with the next; end a quoted value with a quotation mark, and double each one inside it'
  for (const rows of [
    ['SKU;Name;Price;Stock', 'P;"Pipe 10"";9.50;12', 'S;Saw 12";8;4', 'Nail;;1;3'],
    ['SKU;Name;Price;Stock', 'P;"Pipe 10;9.50;12', 'F;File;2;2', 'S;Saw 12";8;4', 'Nail;;1;3'],
    ['SKU;Price;Stock;Name', 'P;9.50;12;"Pipe 10""', 'S;8;4;Saw 12"', 'Nail;1;3;'],
  ]) {
    for (const separator of [';', ',', '\t']) {
      const { products, errors } = await read(rows.join('\r\n').replaceAll(';', separator))
      t.strictSame([products, errors], [[{ name: 'Nail', price: 1, quantity: 3 }], [error]])
    }
  }

  for (const text of [
    'Name,Description,Price\nSocks,"Sizes 38, 40\nCotton, wool",9.90',
    'Name,Description,Price\nSocks,"Sizes 38, 40\nor 42, 44",9.90',
    'Name,Price,Description\nTee,9,"Soft\nSizes 8, 10, 12"',
    'Name,Description,Price\nTee,"Soft, warm\nRed, 12""",9',
  ]) {
    t.strictSame((await read(text)).errors, [], 'a description may have several lines')
  }
})

t.test('lower prices under an unknown heading for a sale must be chosen or declined', async t => {
  for (const heading of [
    'PrecioRebaja',
    'Precio de oferta',
    'Special price',
    'Sonderpreis',
    'Prix soldé',
    'Prezzo scontato',
  ]) {
    const opened = await openProductFile(Buffer.from(`Name,Price,${heading}\nScarf,40,25\nBelt,18,`), 'products.csv')
    const readPrices = (role?: string) =>
      readProducts(opened, { allowPartial: true, overrides: new Map(role && [[heading, role]]) }).products.map(
        ({ price }) => price,
      )

    const hint = new RegExp(
      `^the column "${heading}" may have sale prices; .*"${heading}=sale price".*"${heading}=not used"`,
    )
    t.throws(() => readPrices(), hint)
    t.strictSame(readPrices('sale price'), [25, 18])
    t.strictSame(readPrices('not used'), [40, 18])

    const seeded = readProducts(opened)
    t.strictSame(seeded.products, [{ name: 'Belt', price: 18 }], 'a shop still starts from the file')
    t.match(seeded.warnings[0], hint)
  }

  for (const [heading, price] of [
    ['Wholesale price', 25],
    ['Resale price', 25],
    ['Transaktionspreis', 25],
    ['Discount', 5],
    ['Price before discount', 50],
    ['Special price', 0],
  ]) {
    t.strictSame((await read(`Name,Price,${heading}\nScarf,40,${price}`)).products, [{ name: 'Scarf', price: 40 }])
  }
})

t.test("a product's unit isn't proposed as its stock", async t => {
  for (const heading of ['Unit', 'Einheit', 'Mengeneinheit', 'Unité', 'Unidad', 'Eenheid']) {
    t.equal((await read(`Name,Price,${heading}\nScarf,40,1\nBelt,18,6`)).stockHint, null, heading)
  }
  t.match((await read('Name,Price,Einheiten\nScarf,40,1\nBelt,18,6')).stockHint, /^the stock may be in "Einheiten"/)
})
