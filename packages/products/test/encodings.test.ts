import iconv from 'iconv-lite'
import t from 'tap'
import { openProductFile, readProducts } from '../src/index.ts'

async function read(encoding: string, titles: readonly string[], start = '', chosen?: string) {
  const rows = titles.map((title, index) => `E-${index};${title};9,50;3\r\n`)
  const bytes = iconv.encode(`${start}SKU;Name;Price;Quantity\r\n${rows.join('')}`, encoding)
  const opened = await openProductFile(bytes, 'list.csv', { encoding: chosen })
  const { products, encodingSample } = readProducts(opened)
  return { titles: products.map(({ title }) => title), encoding: opened.encoding, encodingSample }
}

t.test('a file is read in its encoding', async t => {
  for (const [encoding, ...titles] of [
    ['windows-1252', 'Kate’s mug'],
    ['windows-1252', '5€ voucher'],
    ['windows-1252', 'Pääöljy'],
    ['windows-1252', 'Crème brûlée', 'Pâté', 'À la carte'],
    ['windows-1250', 'Tričko černé', 'Hrnek žlutý', 'Čaj zelený'],
    ['windows-1251', 'Кукла', 'Кружка белая'],
    ['windows-1253', 'Κούπα λευκή'],
    ['windows-1254', 'Kırmızı kupa', 'Yeşil çay bardağı', 'Doğal sabun', 'Işıklı ayna'],
    ['windows-1255', 'ספל לבן'],
    ['windows-1256', 'كوب أبيض', 'شاي أخضر'],
    ['cp850', 'Dübel grün', 'Türgriff weiß', 'Säge groß'],
    ['cp874', 'แก้วกาแฟ'],
    ['cp932', 'ガシャポン', 'マグカップ'],
    ['cp949', '머그컵', '녹차'],
    ['gb18030', '陶瓷杯子', '绿茶'],
    ['big5', '陶瓷杯子', '綠茶'],
    ['utf-16', 'Füchsin'],
  ] as const) {
    t.strictSame(await read(encoding, titles), { titles, encoding, encodingSample: `"${titles[0]}"` }, encoding)
  }

  t.strictSame(await read('utf-16-le', ['Mug']), { titles: ['Mug'], encoding: 'utf-16-le', encodingSample: null })
})

t.test('the sample is a title that would look wrong in a similar encoding', async t => {
  for (const [encoding, ...titles] of [
    ['windows-1250', 'Hrnek žlutý', 'Tričko černé'],
    ['windows-1252', 'Écharpe', 'Crème'],
    ['windows-1252', 'Café', '£5 voucher'],
    ['windows-1252', 'Kate’s voucher – 10 €', 'Crème'],
  ]) {
    t.equal((await read(encoding, titles, '', encoding)).encodingSample, `"${titles[1]}"`)
  }
})

t.test('UTF-8 is recognized, also if it starts like a bitmap', async t => {
  for (const start of ['', '\ufeff', 'BMW parts\r\n']) {
    for (const titles of [['Mug'], ['Café crème']]) {
      t.hasStrict(await read('utf-8', titles, start), { titles, encoding: 'utf-8' }, `${start}${titles}`)
    }
  }
})

t.test('the first accent may come after 300 kB', async t => {
  const plainTitles = Array.from({ length: 1500 }, (_, index) => `${'A long name '.repeat(17)}${index}`)
  for (const encoding of ['utf-8', 'windows-1252']) {
    t.equal((await read(encoding, [...plainTitles, 'Café crème'])).titles.at(-1), 'Café crème', encoding)
  }
})

t.test('a chosen encoding replaces the guess', async t => {
  for (const [encoding, ...titles] of [
    ['macintosh', 'Crème brûlée', 'Größe M'],
    ['windows-1257', 'Puodelis žalias', 'Krūze', 'Marškinėliai'],
    ['windows-1252', '£10 gift card'],
  ]) {
    t.hasStrict(await read(encoding, titles, '', encoding), { titles, encoding })
  }
})

t.test("an encoding that is unknown, or that the file can't have, is named as the cause", async t => {
  await t.rejects(read('utf-8', ['Mug'], '', 'klingon'), {
    message: /^klingon is not an encoding; use a name such as /,
  })
  await t.rejects(read('windows-1252', ['Café'], '', 'utf-8'), { message: /^the file has unreadable characters/ })
})
