import iconv from 'iconv-lite'
import t from 'tap'
import { openProductFile, readProducts } from '../src/index.ts'

async function read(encoding: string, titles: readonly string[], start = '') {
  const rows = titles.map((title, index) => `E-${index};${title};9,50;3\r\n`)
  const bytes = iconv.encode(`${start}SKU;Name;Price;Quantity\r\n${rows.join('')}`, encoding)
  const { products, notes } = readProducts(await openProductFile(bytes, 'list.csv'))
  return { titles: products.map(({ title }) => title), notes }
}

t.test('a file is read in its encoding, which a note names', async t => {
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
    ['cp874', 'แก้วกาแฟ'],
    ['cp932', 'ガシャポン', 'マグカップ'],
    ['cp949', '머그컵', '녹차'],
    ['gb18030', '陶瓷杯子', '绿茶'],
    ['big5', '陶瓷杯子', '綠茶'],
    ['utf-16', 'Füchsin'],
  ] as const) {
    const note = `read as ${encoding}; if "${titles[0]}" looks wrong, save the file as UTF-8`
    t.strictSame(await read(encoding, titles), { titles, notes: [note] }, encoding)
  }

  t.strictSame(await read('utf-16-le', ['Mug']), { titles: ['Mug'], notes: ['read as utf-16-le'] })
})

t.test('the note quotes a title that would look wrong in a similar encoding', async t => {
  for (const [encoding, ...titles] of [
    ['windows-1250', 'Hrnek žlutý', 'Tričko černé'],
    ['windows-1252', 'Écharpe', 'Crème'],
    ['windows-1252', 'Café', '£5 voucher'],
    ['windows-1252', 'Kate’s voucher – 10 €', 'Crème'],
  ]) {
    t.match((await read(encoding, titles)).notes[0], `if "${titles[1]}" looks wrong`)
  }
})

t.test('UTF-8 needs no note', async t => {
  for (const start of ['', '\ufeff', 'BMW parts\r\n']) {
    for (const titles of [['Mug'], ['Café crème']]) {
      t.strictSame(await read('utf-8', titles, start), { titles, notes: [] }, `${start}${titles}`)
    }
  }
})

t.test('the first accent may come after 300 kB', async t => {
  const plainTitles = Array.from({ length: 1500 }, (_, index) => `${'A long name '.repeat(17)}${index}`)
  for (const encoding of ['utf-8', 'windows-1252']) {
    t.equal((await read(encoding, [...plainTitles, 'Café crème'])).titles.at(-1), 'Café crème', encoding)
  }
})

const repeat = (titles: readonly string[], count: number) =>
  Array.from({ length: count }, (_, index) => `${titles[index % titles.length]} ${index}`)

t.test("an English list in windows-1252 isn't mistaken for another encoding because of its plain words", async t => {
  for (const titles of [
    ['¼ cup'],
    ['À la carte'],
    [...repeat(['Puzzle', 'Pizza kit', 'Kazoo', 'Jacket', 'Sticker'], 50), 'Piñata', '£5 voucher'],
    [...repeat(['Mug'], 1200), 'Größe M'],
  ]) {
    t.strictSame((await read('windows-1252', titles)).titles, titles, titles.at(-1))
  }
})

t.test("a few accents in windows-1252 aren't mistaken for Cyrillic letters", async t => {
  for (const titles of [
    ['Déjà vu', 'Tote bag', 'Kiwi jam'],
    ['Déjà vu', 'Größe', 'Zwiebel', 'Sticker'],
  ]) {
    t.strictSame((await read('windows-1252', titles)).titles, titles)
  }

  for (const marks of [
    'Mug\u00a0–\u00a0blue',
    'Board 8½”×11”',
    '“Café”®',
    'Mug «Bébé…»',
    'Spicy °°°',
    'Screw ¼×¾ in',
    'Tube ¾×Ø2',
    'Tube Ø¾×2',
  ]) {
    const { titles } = await read('windows-1252', ['Déjà vu', 'Tote bag', 'Kiwi jam', marks])
    t.equal(titles[0], 'Déjà vu', marks)
  }
})

t.test("a short Western list isn't mistaken for a Central European one", async t => {
  for (const titles of [
    ['Écharpe', 'Porte-clés', 'Adhésion', 'Savon', 'Crème', 'Vinyle'],
    ['Déjà vu', 'Porte-clés', 'Adhésion élève'],
    ['Fête', 'Porte-clés'],
    ['Porte-clés', 'Adhésion', 'Tapis 2 m²'],
    ['Crème', 'Kerze', 'Größe M'],
    ['Porte-clés', 'Fête', 'Crêpe'],
    ['Bog', 'Trøje'],
    repeat(['Porte-clés bleu', 'Porte-clés crème', 'Adhésion élève'], 300),
    repeat(['Boné Logo', 'Ímã Logo', 'Ímã Classic'], 60),
    ['Krus', 'Kop', 'Hættetrøje', 'Trøje'],
  ]) {
    t.strictSame((await read('windows-1252', titles)).titles, titles)
  }
})

t.test('a Central European list keeps its letters, even if the detector names the wrong language', async t => {
  for (const titles of [
    ['Hűtőmágnes', 'Bögre', 'Kulcstartó', 'Törölköző'],
    ['Koszulka biała', 'Książka', 'Świeca', 'Ręcznik'],
    ['Dětské tričko', 'Přívěsek', 'Růže', 'Stříbrný řetízek', 'Müsli', 'Łódź'],
    ['Tričko', 'Kľúčenka', 'Fľaša', 'Hrnček', 'Taška'],
    [...repeat(['Koszulka męska', 'Koszulka damska'], 20), 'Kubek Pokémon'],
    repeat(['Koszulka męska Logo czarna XL', 'Koszulka damska Skull szara M', 'Koszulka męska Tour zielona S'], 600),
  ]) {
    t.strictSame((await read('windows-1250', titles)).titles, titles)
  }
})

t.test('a short list of short words in another alphabet is still read in its own encoding', async t => {
  for (const [encoding, ...titles] of [
    ['windows-1251', 'Олія', 'Сіль', 'Хліб'],
    ['windows-1256', 'کره', 'نمک', 'شکر'],
    ['windows-1256', 'گل\u200cها'],
  ]) {
    t.strictSame((await read(encoding, titles)).titles, titles)
  }
})

t.test('a file that would be garbled as windows-1252 is rejected', async t => {
  const toText = (titles: readonly string[]) => `Name;Price\r\n${titles.map(title => `${title};9\r\n`).join('')}`
  const english = repeat(['Ceramic mug', 'Cotton T-shirt', 'Wool socks'], 50)
  const damagedRow = Buffer.from('Caf\xe9;9\r\n', 'latin1')

  for (const [kind, bytes] of Object.entries({
    'damaged UTF-8': Buffer.concat([Buffer.from(toText([...english, 'Käse'])), damagedRow]),
    'damaged UTF-8 with an apostrophe': Buffer.concat([Buffer.from(toText([...english, 'Kate’s mug'])), damagedRow]),
    'one Russian name': iconv.encode(toText([...english, 'Кукла']), 'windows-1251'),
    'one short Russian name': iconv.encode(toText([...english, 'Мед']), 'windows-1251'),
    'one Polish name': iconv.encode(toText([...english, 'Koszulka biała']), 'windows-1250'),
    'one Japanese name': iconv.encode(toText([...english, 'ガシャポン']), 'cp932'),
  })) {
    await t.rejects(openProductFile(bytes, 'list.csv'), { message: /^the file has unreadable characters/ }, kind)
  }
})
