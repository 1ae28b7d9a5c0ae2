import t from 'tap'
import { openProductFile, readProducts } from '../src/index.ts'

const read = async (text: string) => readProducts(await openProductFile(Buffer.from(text), 'list.csv'))
const label = 'several sizes or other choices in one cell are imported as one; give each its own row'

t.test('a product with several sizes in one cell is named', async t => {
  const lists = ['38; 40; 43', '38;40', 'S, M, L', 'S,M', '40,5, 41', '38,40', '8,9,10', 'S/M/L', 'S M L', 'Red | Blue']
  for (const cell of [...lists, 'Red, Green, Blue']) {
    for (const text of [`Name,Size,Price\nShoe,"${cell}",70`, `\ufeffName;Größe;Preis\r\nShoe;"${cell}";70\r\n`]) {
      t.strictSame((await read(text)).notes, [`${label}: "Shoe" ("${cell}")`], cell)
    }
  }
})

t.test('a single size gets no note, and stays as it is', async t => {
  for (const cell of ['41,5', '41,50', '0,75 l', '10,5 x 20,5', 'S/M', '41 1/3', 'EU 40', 'Red, L', 'W32, L34']) {
    const { notes, listings } = await read(`Name,Size,Price\nShoe,"${cell}",70`)
    t.strictSame([notes, listings[0]?.options], [[], [{ name: 'Size', values: [cell] }]], cell)
  }
})

t.test('the note names every such product once', async t => {
  const names = Array.from({ length: 41 }, (_, index) => `Shoe ${index}`)
  const rows = names.flatMap(name => [`${name},38; 40,Red,70`, `${name},38; 40,Blue,70`])
  const { notes } = await read(['Name,Size,Color,Price', ...rows].join('\n'))
  t.strictSame(notes, [`${label}: ${names.map(name => `"${name}" ("38; 40")`).join(', ')}`])
})
