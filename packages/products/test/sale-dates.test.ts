import t from 'tap'
import { openProductFile, readProducts } from '../src/index.ts'

const header = 'Type;SKU;Name;In stock?;Stock;Sale price;Regular price;Date sale price starts;Date sale price ends'
const split = (dates: string) => dates.split(/\s*\|/)

/** Reads a sale that lasts for one day. */
async function read(date: string, today: string) {
  const text = [header, `simple;A;Tea;1;2;4;5;${date};${date}`, 'simple;B;Mug;1;2;;9;;'].join('\n')
  return readProducts(await openProductFile(Buffer.from(text), 'export.csv'), { today, allowPartial: true })
}

async function listPrices(date: string, days: readonly string[]): Promise<number[]> {
  const files = await Promise.all(days.map(today => read(date, today)))
  return files.map(({ products }) => products[0].price)
}

t.test('a sale date with only one reading is read', async t => {
  for (const date of split(`2026-12-20|2026-12-20 23:59:59|20.12.2026|20. 12. 2026|20/12/2026|12/20/2026|20-12-2026
    |2026/12/20|2026.12.20|20.12.2026 0:00|12/20/2026 11:59:59\u202fPM|20 Dec 2026|20-DEC-2026|Dec 20, 2026
    |December 20th, 2026|20. Dezember 2026|20 déc. 2026|20 de diciembre de 2026|20 dicembre 2026`)) {
    t.strictSame(await listPrices(date, ['2026-12-19', '2026-12-20', '2026-12-21']), [5, 4, 5], date)
  }

  for (const date of split('3.3.2027|03/03/2027|2027-3-3|2027/3/3|3 März 2027|3 mrt 2027|3 de março de 2027')) {
    t.strictSame(await listPrices(date, ['2027-03-02', '2027-03-03', '2027-03-04']), [5, 4, 5], date)
  }
})

t.test('a sale date with two readings loses its row, and the error names both', async t => {
  for (const [date, readings] of [
    ['01/02/2027', '2027-01-02 or 2027-02-01'],
    ['2.1.2027 0:00', '2027-01-02 or 2027-02-01'],
    ['5 jui 2027', '2027-06-05 or 2027-07-05'],
  ]) {
    const { products, errors } = await read(date, '2026-12-20')
    t.strictSame(errors, [`row 2: the sale date "${date}" is ambiguous; write it as ${readings}`])
    t.strictSame(products, [{ name: 'B', title: 'Mug', price: 9, quantity: 2 }])
  }
})

t.test('an incomplete or impossible sale date loses its row', async t => {
  for (const date of split(`20.12.26|20 Dec|Dec 2026|31.02.2027|13/13/2026|2026/20/12|20 Foo 2026|46376|tomorrow
    |20.12.2026 - 24.12.2026`)) {
    t.strictSame((await read(date, '2026-12-20')).errors, [
      `row 2: the sale date "${date}" has the wrong format; write it like 2026-12-20`,
    ])
  }
})
