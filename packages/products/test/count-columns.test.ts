import t from 'tap'
import { openProductFile, planStockCount, type ReadProductsOptions, readProducts } from '../src/index.ts'

async function read(text: string, options: ReadProductsOptions = {}) {
  const opened = await openProductFile(Buffer.from(text), 'count')
  return readProducts(opened, { includeDrafts: true, allowPartial: true, allowStockCount: true, ...options })
}

/** Counts in a shop that has 99 of each of these SKUs. */
async function count(text: string, options: ReadProductsOptions = {}, skus = ['A', 'B', 'C']) {
  const { stockCount, warnings, errors } = await read(text, options)
  if (stockCount === null) throw new Error('the file was not read as a stock count')

  const shopProducts = skus.map(name => ({ name, price: 9, quantity: 99 }))
  const { counts, skipNotes } = planStockCount(stockCount, shopProducts, [])
  return { stock: Object.fromEntries(counts.map(({ name, counted }) => [name, counted])), warnings, errors, skipNotes }
}

const locationAdvice =
  'these rows are locations, so keep the one that you ship from, or add up their quantities in one row if you ship from several'

const inventory = `Handle,Title,Option1 Name,Option1 Value,SKU,Unavailable,Committed,Available,On hand
tee,Tee,Size,S,A,0,1,0,1
tee,Tee,Size,M,B,2,3,4,9
tee,Tee,Size,L,C,0,3,-2,1`

t.test("units that Shopify has sold or set aside don't go on sale", async t => {
  const { stock, warnings } = await count(inventory)
  t.strictSame(stock, { A: 0, B: 4, C: 0 })
  t.strictSame(warnings, [
    `the units in "Unavailable", "Committed" can't be sold, so they are subtracted from "On hand"`,
  ])
})

t.test('a filled new quantity wins over the current one', async t => {
  const text = 'SKU,Committed (not editable),On hand (current),On hand (new)\nA,1,5,8\nB,1,5,\nC,0,5,0'
  t.strictSame((await count(text)).stock, { A: 7, B: 4, C: 0 })
})

t.test('a chosen column is taken as it is, with a warning', async t => {
  const savedMappings = [['On hand', 'quantity']] as const
  const chosen = await count(inventory, { overrides: new Map(savedMappings) })
  t.strictSame(chosen.stock, { A: 1, B: 9, C: 1 })
  t.match(chosen.warnings[0], /^"On hand" is taken as it is/)

  const remembered = await count(inventory, { savedMappings })
  t.strictSame(remembered.stock, chosen.stock)
  t.match(remembered.warnings[0], /^"On hand" is taken as it is, .* "Unavailable", "Committed"/)
})

t.test('a 0 under Available sells the product out', async t => {
  const text = 'Handle,Title,Option1 Value,SKU,Available,On hand\ntee,Tee,M,B,1,1\ntee,Tee,S,A,0,0'
  t.strictSame((await count(text)).stock, { A: 0, B: 1 })
})

t.test('a SKU in two rows of an export is skipped, unless the shop has a product for each', async t => {
  const text = 'External ID,SKU,Name,Quantity\n11,A,Mug,4\n12,A,Mug,45\n13,B,Cap,2'
  for (const file of [text, text.replace('45', 'many')]) {
    const { stock, skipNotes } = await count(file)
    t.strictSame([stock, skipNotes], [{ B: 2 }, ['skipped because they are in more than one row: "A"']])
  }

  t.strictSame((await count(text, {}, ['A', 'A - 12'])).stock, { A: 4, 'A - 12': 45 })
})

t.test('a SKU in two locations is skipped, unless only one stocks it', async t => {
  const text = 'Handle,SKU,Location,On hand\na,A,Shed,4\na,A,Market,45\nb,B,Shed,not stocked\nb,B,Market,2'
  t.strictSame((await count(text)).stock, { B: 2 })
})

t.test('two columns that could be the count are both named, and the choice lasts', async t => {
  const text = 'SKU,Count,Quantity on hand\nA,2,47'
  t.match((await count(text)).warnings[0], /^the stock is read from "Count", .* "Quantity on hand=quantity"$/)
  t.strictSame((await count(text, { savedMappings: [['Quantity on hand', 'quantity']] })).stock, { A: 47 })
  t.match((await count('SKU,Stock,New quantity\nA,2,47')).warnings[0], /from "Stock", .* "New quantity=quantity"$/)
})

t.test('a count without --counted is told to add it', async t => {
  for (const text of ['SKU,Count\nA,2', 'SKU,Quantity\nA,2', inventory, '[{"name":"A","quantity":2}]']) {
    await t.rejects(read(text, { allowStockCount: false }), { message: /--counted; otherwise, add (?:one|them)$/ })
  }
})

t.test("a count's unknown column is proposed as the quantity", async t => {
  for (const heading of ['Available', 'New quantity']) {
    const message = new RegExp(`^row 1: no quantity column [^=]* "${heading}=quantity"$`)
    await t.rejects(read(`SKU,${heading}\nA,2`), { message })
  }

  await t.rejects(read('SKU,Leeds\nA,2'), { message: /stock count, .*"Leeds=quantity"; otherwise, .*"Leeds=price"$/ })
  await t.rejects(read('SKU,Netto\nA,9'), { message: /^[^=]*"Netto=price"$/ })
  await t.rejects(read('SKU,RRP,Available\nA,9,2'), { message: /^[^=]*"RRP=price"$/ })
})

t.test('a remembered choice that makes a count the price gets a warning', async t => {
  const { warnings } = await read('SKU,Count\nA,2', { savedMappings: [['Count', 'price']] })
  t.match(warnings[0], /^an earlier choice makes "Count" the price, .* "Count=quantity"$/)
  t.strictSame((await read('SKU,Cena\nA,2.50', { savedMappings: [['Cena', 'price']] })).warnings, [])
})

t.test('a count with unused prices names them', async t => {
  const { warnings, stockCount } = await read('SKU,Name,RRP,Qty\nA,Mug,9.50,40')
  t.match(stockCount?.priceHint, /"RRP=price"$/)
  t.strictSame(warnings, [stockCount?.priceHint])
  t.strictSame((await read('SKU,Bin,Qty\nA,12,40')).warnings, [])
})

t.test("a tax rate isn't proposed as the quantity", async t => {
  for (const heading of ['MwSt', 'VAT %', 'MwSt.-Satz', 'Taux de TVA', 'Aliquota IVA', 'Tax rate', 'Rabatt %']) {
    t.equal((await read(`Name,Price,${heading}\nMug,9,19`)).stockHint, null, heading)
  }
})

t.test('an unused column that tells repeated names apart is proposed as the SKU', async t => {
  const { errors } = await read('Código,Nombre,Precio,Peso\n1,Taza,9,200\n2,Taza,12,300')
  t.match(errors[0], /^row 3: "Taza" is also in row 2; if the SKUs are in "Código", .* "Código=SKU"$/)

  const withoutCodes = await read('Name,Price,Weight,Shelf\nMug,9,200,A1\nMug,12,300,A2')
  t.strictSame(withoutCodes.errors, [
    'row 3: "Mug" is also in row 2; their prices differ, so give this one its own name or SKU',
  ])
})

t.test('only a row that repeats both the name and the price should be removed', async t => {
  t.strictSame((await read('Name,Price\nMug,9\nMug,9.00\nMug,12')).errors, [
    'row 3: "Mug" is also in row 2; remove one of them',
    'row 4: "Mug" is also in row 2; their prices differ, so give this one its own name or SKU',
  ])
})

t.test('names or prices under an empty heading get the advice to add the heading', async t => {
  const forNames = 'row 1: the column with "Mug" has no header; add one, such as "title"'
  for (const [text, message] of [
    [',Price\nMug,9\nCup,8', forNames],
    ['Price,Qty\n9,1,Mug\n8,2,Cup', forNames],
    ['Name,\nMug,9.50\nCup,8', 'row 1: the column with "9.50" has no header; add one, such as "price"'],
    [',Thing,Price,\n1,Mug,9,new\n2,Cup,8,old', /^row 1: no title column found among "Thing"; /],
    ['Stock,\nAsk,Thing\n9,Mug\n8,Cup', /^row 2: no title column found among "Ask", "Thing"; /],
    ['Mug,9\nCup,8', /^the file has no header row; /],
  ] as const) {
    await t.rejects(read(text), { message }, text)
  }
})

t.test('a column without a header is named after the proposal of one that has a header', async t => {
  for (const [text, proposal, example] of [
    [',Thing,Price\nKitchen,Mug,9\n,Cup,8\nBath,Towel,7', 'Thing=title', 'Kitchen'],
    ['Name,,Ask\nMug,0.25,9.50\nCup,0.30,8.00', 'Ask=price', '0.25'],
    [',Price,Qty,Notes\nMug,9,1,new\nCup,8,2,old', 'Notes=title', 'Mug'],
  ] as const) {
    const message = `--column "${proposal}"; if you mean the column with "${example}", give it a header`
    await t.rejects(read(text), { message }, text)
  }
})

t.test("counts under an empty heading aren't taken for prices", async t => {
  await t.rejects(count('SKU,\nA,3.00\nB,4.00'), {
    message: 'row 1: the column with "3.00" has no header; add one, such as "quantity"',
  })
})

t.test('Counted wins over a remembered stock column, and nothing is subtracted from it', async t => {
  t.strictSame((await count('SKU,Stock,Counted\nA,8,3', { savedMappings: [['Stock', 'quantity']] })).stock, { A: 3 })
  t.strictSame((await count('SKU,On hand,Committed,Counted\nA,6,2,5')).stock, { A: 5 })
})

t.test('a dash under Committed means none', async t => {
  t.strictSame((await count('SKU,On hand,Committed\nA,4,1\nB,4,-')).stock, { A: 3, B: 4 })
})

t.test('whole numbers under an unknown heading are never called only prices', async t => {
  await t.rejects(read('SKU,Actual\nA,2', { allowStockCount: false }), { message: /--counted; otherwise/ })
  t.match((await read('SKU,Actual\nA,2', { savedMappings: [['Actual', 'price']] })).warnings[0], /"Actual=quantity"$/)
})

t.test("text under Committed gets a warning, and doesn't fail its row", async t => {
  const { stock, errors, warnings } = await count('SKU,Committed,On hand\nA,n/a,0\nB,-,5')
  t.strictSame([stock, errors], [{ A: 0, B: 5 }, []])
  t.strictSame(warnings, ['only whole numbers in "Committed" are subtracted from the stock, and not "n/a"'])
})

t.test("committed units that can't be read don't go back on sale", async t => {
  const { stock, errors } = await count('SKU,Committed,On hand\nA,2 pcs,5\nB,0 pcs,5\nC,2 pcs,0')
  t.strictSame(stock, { B: 5, C: 0 })
  t.strictSame(errors, [`row 2: "2 pcs" in the column "Committed" isn't a whole number; use digits only`])
  t.strictSame((await count('SKU,Committed,On hand\nA,1.5,5\nB,n/a,4\nC,2026-12-01,3')).stock, { B: 4, C: 3 })
  t.strictSame((await count('SKU,Committed,On hand\nA,2 (#1001),5\nB,x2,5\nC,1,5')).stock, { C: 4 })
})

t.test('an inactive row is counted only if it says 0, and no other row has its SKU or title', async t => {
  t.strictSame((await count('SKU,Qty,Active\nA,0,0\nB,3,1\nC,4,0')).stock, { A: 0, B: 3 })
  t.strictSame((await count('SKU,Qty,Published\nA,0,no\nA,3,yes\nB,0,no\nC,,no')).stock, { A: 3, B: 0 })
  t.strictSame((await count('SKU,Name,Qty,Published\nOLD,A,0,no\nNEW,A,3,yes\nB,Cap,0,no')).stock, { A: 3, B: 0 })
})

t.test('a whole number with decimals may be a count', async t => {
  await t.rejects(read('SKU,Ist\nA,2.00'), { message: /"Ist=quantity"; otherwise, .*"Ist=price"$/ })
  await t.rejects(read('SKU,Ist\nA,2.00', { allowStockCount: false }), { message: /--counted; otherwise/ })
  t.match((await read('SKU,Ist\nA,2.00', { savedMappings: [['Ist', 'price']] })).warnings[0], /"Ist=quantity"$/)
  for (const price of ['2.50', '$2.00']) await t.rejects(read(`SKU,Ist\nA,${price}`), { message: /^[^=]*"Ist=price"$/ })
})

t.test("a shelf's number isn't proposed as the price", async t => {
  t.equal((await read('SKU,Qty,Shelf\nA,2,14')).stockCount?.priceHint, null)
  t.match((await read('SKU,Qty,Shelf price\nA,2,14')).stockCount?.priceHint, /"Shelf price=price"$/)
})

t.test('a product list names its usual stock column if another one is read', async t => {
  const remembered = await read('SKU,Price,Available,Qty\nA,9,1,40', { savedMappings: [['Available', 'quantity']] })
  t.match(remembered.warnings[0], /^the stock is read from "Available", .* "Qty=quantity"$/)
  t.match((await read('SKU,Price,Qty,On hand (current),On hand (new)\nA,9,7,4,1')).warnings[0], /"Qty=quantity"$/)
  t.strictSame((await read('SKU,Price,Qty,Pack count\nA,9,7,6')).warnings, [])
})

t.test("committed units with three decimals aren't read as thousands", async t => {
  t.strictSame((await count('SKU,Committed,On hand\nA,1.000,5.000\nB,2.000,7.00')).stock, { A: 4, B: 5 })

  const { stock, errors } = await count('SKU,Committed,On hand\nA,1.000,5\nB,1,5')
  t.strictSame(stock, { B: 4 })
  t.match(errors.join(), /^row 2: .*"1\.000"/)
})

t.test("an inactive row with a 0 doesn't fail a count", async t => {
  for (const row of [',,0,no', 'B,Cap,0,no,old', ',A,0,no', `B,${'x'.repeat(256)},0,no`]) {
    const { stock, errors } = await count(`SKU,Name,Qty,Published\nA,Mug,3,yes\n${row}`)
    t.strictSame({ stock, errors }, { stock: { A: 3 }, errors: [] })
  }
})

t.test("only Shopify's committed units are subtracted on top of the shop's open orders", async t => {
  // Each product has 3 units in open orders.
  const shopProducts = [
    ...['A', 'B', 'C'].map(name => ({ name, price: 9, quantity: 96, onShelf: 99 })),
    { name: 'D', price: 9, quantity: 0, onShelf: 1, shortage: 2 },
  ]
  const countWith = async (headings: string) => {
    const { stockCount } = await read(`${headings}\na,A,10,3,0\nb,B,10,5,0\nc,C,10,1,4\nd,D,2,3,0`)
    return planStockCount(stockCount, shopProducts, []).counts.map(({ counted }) => counted)
  }

  t.strictSame(await countWith('Note,SKU,On hand,Committed,Unavailable'), [10, 8, 6, 2])
  t.strictSame(await countWith('Handle,SKU,On hand,Committed,Unavailable'), [7, 5, 5, 0])
  t.strictSame(await countWith('Note,SKU,On hand (current),Committed,Unavailable'), [7, 5, 5, 0])
  t.strictSame(await countWith('Note,SKU,On hand,Committed (not editable),Unavailable'), [7, 5, 5, 0])
  t.match((await read('SKU,On hand,Committed\nA,10,3')).warnings[0], /only beyond .* open orders; .* by hand/)
})

t.test('rows of one SKU in two locations are called locations, and not counted', async t => {
  const { stock, errors } = await count(
    'Handle,SKU,Location,On hand\na,A,Shop,5\na,A,Depot,7\nb,B,Shop,1\nb,B,Shop,1\nc,C,Shop,2',
  )
  t.strictSame(stock, { C: 2 })
  t.equal(errors[0], `row 2: "A" is also in row 3; ${locationAdvice}`)
  t.equal(errors[2], 'row 4: "B" is also in row 5; remove one of them')
})
