import t from 'tap'
import { openProductFile, type ReadProductsOptions, readProducts } from '../src/index.ts'

const read = async (text: string, options: ReadProductsOptions = {}) =>
  readProducts(await openProductFile(Buffer.from(text), 'list.csv'), options)
const split = (cells: string) => cells.split(/\s*\|/)
const netNote = 'prices are imported as they are, but their column is without tax'

t.test('a price may say that it includes tax, in seven languages', async t => {
  for (const cell of split(`€4,99 Incl. btw|4.99 inc VAT|4.99 (tax included)|4,99 € inkl. 19 % MwSt.|4,99€TTC
    |4,99 EUR T.T.C.|4,99 €, IVA incluido|4,99 (imp. incl.)|4,99 IVA inclusa|R$ 4,99 com impostos|4,99 c/ IVA
    |4,99 IVA incluído|Brutto: 4,99|incl. btw € 4,99|4,99 incl.|4,99 € inkl. MwSt., zzgl. Versand|4,99 net TTC`)) {
    const { products, notes } = await read(`Name;Price\nMug;${cell}`)
    t.strictSame([products, notes], [[{ name: 'Mug', price: 4.99 }], []], cell)
  }
})

t.test('a price without tax is imported as it is, with a note', async t => {
  for (const cell of split(`€4,99 excl. btw|£4.99+VAT|4.99 + 20% VAT|4.99 pre-tax|4,99 zzgl. MwSt.|4,99 netto|4,99 € HT
    |4,99 hors taxes|4,99 sin IVA|4,99 IVA no incluido|4,99 IVA esclusa|4,99 IVA não incluído|4,99 s/ IVA`)) {
    const { products, notes } = await read(`Name;Price\nMug;${cell}`)
    t.strictSame([products, notes], [[{ name: 'Mug', price: 4.99 }], [`${netNote}: "${cell}"`]], cell)
  }
})

t.test('a second amount, other words, and tax in a quantity are still errors', async t => {
  for (const cell of split('10 (12 inc VAT)|10 + 2 VAT|2 VAT|incl. 21% btw|from 5 inc VAT|5 per kg inc VAT|9- net')) {
    await t.rejects(read(`Name;Price\nMug;${cell}`), { message: /is not a number/ }, cell)
  }

  await t.rejects(read('Name;Price\nMug;net -5'), { message: /got -5/ })
  await t.rejects(read('Name;Price;Stock\nMug;5;2 gross'), { message: /"2 gross" is not a number/ })
})

t.test('the other rules for prices apply to such a cell too', async t => {
  const dinars = await read('Name;Current price\nMug;1.275 incl. 10% VAT', { decimals: 3 })
  t.strictSame(dinars.products, [{ name: 'Mug', price: 1.275 }])

  const sale = await read('Name;Price;Sale price;Sale ends\nMug;9 TTC;7 TTC;')
  t.strictSame(sale.products, [{ name: 'Mug', price: 7 }])

  t.strictSame((await read('Name;Price\nMug;£5 inc VAT', { currency: 'EUR', includeDrafts: true })).notes, [
    'prices are imported as EUR without conversion, but the file names another currency: "£"',
  ])
  await t.rejects(read('Name;Shelf;Leeds\nMug;top;5 inc VAT'), { message: /"Leeds=price"$/ })
})
