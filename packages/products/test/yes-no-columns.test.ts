import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { openProductFile, type ProductFile, planImport, type ReadProductsOptions, readProducts } from '../src/index.ts'

async function read(lines: string[], options: ReadProductsOptions = {}) {
  const file = await openProductFile(Buffer.from(lines.join('\n')), 'export.csv')
  return readProducts(file, { includeDrafts: true, allowPartial: true, ...options })
}

/** Reads products A, B, and so on, with the given cells under `headings`. Returns the titles of the drafts. */
async function findDrafts(headings: string, ...cells: string[]): Promise<string> {
  const { listings } = await read([
    `Name;Price;${headings}`,
    ...cells.map((text, index) => `${'ABCD'[index]};2;${text}`),
  ])
  return listings.flatMap(({ title, isDraft }) => (isDraft ? title : [])).join('')
}

const online = 'Display item in Online Store? (Yes/No)'

t.test('no under a heading about showing the product makes a draft, with a note', async t => {
  const lines = [`Name,Price,${online}`, 'Mug,2.50,Yes', 'Cup,3,No']
  t.strictSame((await read(lines)).notes, [`made a draft because of the column "${online}": "Cup"`])
  t.strictSame((await read(lines, { includeDrafts: false })).products, [{ name: 'Mug', price: 2.5 }])
  t.strictSame((await read(lines, { savedMappings: [[online, 'not used']] })).listings, [])

  const headings = `${online}|Show on website|showOnline|Sell online?|Online|Available for sale [Bake & Grill]|is_active
    |Visible to customers|Show in Acme webshop|Show online Yes/No|Im Onlineshop anzeigen? (Ja/Nein)|Mostrar no site
    |Afficher l'article dans la boutique en ligne|Mostrar en la tienda online|Disponible para la venta|In vendita
    |Visibile nel negozio online|Exibir na loja virtual|Tonen in webshop|Show on POS
    |Publish to eCom|Enabled for online ordering|Allow Purchases?|Mostrar en tienda virtual
    |Show in online store and app|Show in app or online|Show in menu`
  for (const heading of headings.split(/\s*\|/)) t.equal(await findDrafts(heading, 'Yes', 'No', ''), 'B', heading)

  t.equal(await findDrafts('Online', 'J', 'x', 'FALSE', 'later'), 'CD')
  t.equal(await findDrafts('Online', '1', '0'), 'B')
  t.equal(await findDrafts('Online', 'Yes', 'No', '2027-03-01'), 'BC', 'a date among words is no count')
})

t.test('yes makes the draft under a negated heading', async t => {
  const headings = `Archived|Is hidden?|Hide from online store|Not for sale|Don't show online|Nicht im Shop anzeigen
    |Ne pas afficher|No mostrar|Nascosto|Ocultar no site|Niet tonen`
  for (const heading of headings.split(/\s*\|/)) t.equal(await findDrafts(heading, 'Yes', 'No', ''), 'A', heading)
})

t.test('look-alikes and attributes hide nothing', async t => {
  const headings = `Show price|Show price online|Display colour in POS checkout|On sale in Online Store?|On sale|Sold
    |Display service in Bookings? (Yes/No)|Attribute 1 visible|Attribut 1 Sichtbar|Show (attribute 1)|Online only
    |Available for pickup|Show on homepage|Show stock online|Hide when out of stock|Sold by weight|Preis anzeigen
    |Virtual|is_virtual|Show in Google Shop|Available on Amazon store`
  for (const heading of headings.split(/\s*\|/)) t.equal(await findDrafts(heading, 'Yes', 'No'), '', heading)

  t.equal(await findDrafts('Available', '0', '1', '7'), '', 'a count')
  t.equal(await findDrafts('Available', '0', '1', '7', 'no'), '', 'a word among counts')
  t.equal(await findDrafts('Display', 'OLED', 'LCD', 'no'), '', 'a feature')
})

t.test('of several columns, those about the online store and about the whole product decide', async t => {
  const cells = ['Yes;Yes', 'Yes;No', 'No;Yes', 'No;No']
  for (const [headings, drafts] of Object.entries({
    [`Display item at Checkout? (Yes/No);${online}`]: 'BD',
    'Available in store;Available online': 'BD',
    'Show on POS;For sale': 'BD',
    'Archived;Show online': 'ABD',
    'Available for sale [Market];Available for sale [Studio]': 'D',
    'Available for sale [Market];Available for sale [Online]': 'BD',
    'Visible;Show online': 'CD',
    'Status;Show online': 'BCD',
  })) {
    t.equal(await findDrafts(headings, ...cells), drafts, headings)
  }

  t.equal(await findDrafts('Show on POS;Show online', 'Yes;', 'No;'), 'B', 'an empty column decides nothing')
})

t.test('variants inherit an answer, and one that is hidden by itself is left out', async t => {
  const { products, listings, notes } = await read([
    'Name,Size,Price,Quantity,Show online,Is variation visible?,Track stock',
    ...['Tee,S,5,1,No,,No', 'Tee,M,5,2,,,', 'Cap,S,5,3,Yes,No,Yes', 'Cap,M,5,4,,,'],
  ])
  assertShape(t, listings, [{ isDraft: true, variants: { length: 2 } }, { isDraft: undefined }])
  t.strictSame(
    products.map(({ quantity }) => quantity),
    [undefined, undefined, 4],
  )
  t.ok(notes.includes(`skipped because they aren't for sale: "Cap - S"`))
})

t.test("the starting quantity applies to a product whose stock isn't tracked", async t => {
  const headings = `Track inventory? (Yes/No)|Track stock|Manage stock?|Bestand verfolgen|Bestandsführung
    |Suivi du stock|Seguir el inventario|Traccia le scorte|Controlar estoque|Voorraad bijhouden`
  const getStock = async (heading: string) => {
    const rows = ['A,1,0,No', 'B,1,,No', 'C,1,3,No', 'D,1,0,Yes', 'E,1,4,']
    const { products } = await read([`Name,Price,Quantity,${heading}`, ...rows])
    return planImport(products, [], { startingQuantity: 9 }).changes.map(({ quantity }) => quantity)
  }

  for (const heading of headings.split(/\s*\|/)) t.strictSame(await getStock(heading), [9, 9, 9, 0, 4], heading)
  t.strictSame(await getStock("Don't track stock"), [0, 9, 3, 9, 4])
  t.strictSame(await getStock('Track shipment'), [0, 9, 3, 0, 4])
})

t.test("Loyverse's export has the right stock and drafts", async t => {
  const { products, listings, errors } = await read([
    'Handle,SKU,Name,Sold by weight,Option 1 name,Option 1 value,Track stock,' +
      'Available for sale [Hut],Price [Hut],In stock [Hut],Low stock [Hut]',
    'tee,1,Tee,N,Size,S,Y,Y,2.50,19.000,2.000',
    'tee,2,,,,M,,Y,2.50,-3.000,',
    'tea,3,Tea,N,,,N,N,1.00,0.000,',
  ])
  t.strictSame([products.map(({ quantity }) => quantity), errors], [[19, 0, undefined], []])
  assertShape(t, listings, [{ isDraft: undefined }, { isDraft: true }])
})

t.test('a stock of 19.000 is 19 only if the file shows that the dot is its decimal point', async t => {
  const readStock = async (...rows: string[]) => {
    const file = await read(['Name;Price;Stock', 'Pin;1;1', ...rows], { currency: 'USD' })
    return file.errors[0] ?? file.products[1]?.quantity
  }

  t.equal(await readStock('Mug;2.50;19.000'), 19)
  t.equal(await readStock('Mug;2,50;19,000'), 19)
  t.equal(await readStock('Mug;2,50;19.000'), 19_000)
  t.equal(await readStock('Mug;2.50;19,000'), 19_000)
  t.match(await readStock('Mug;2;19.000'), /ambiguous/)
  t.match(await readStock('Mug;2.50;1.200'), /ambiguous/)
  t.match(await readStock('Mug;2.50;19.000', 'Cup;2,50;1'), /ambiguous/)
  t.match(await readStock('Mug;19.000;1', 'Cup;2.50;1'), /the price "19.000" is ambiguous/)
})

t.test('a column is judged by all of its rows', async t => {
  const readLong = (headings: string, usual: string, ...last: string[]) =>
    read([`Name,Price,${headings}`, ...Array.from({ length: 120 }, (_, index) => `P${index},1,${usual}`), ...last])
  const getDrafts = ({ listings }: ProductFile) => listings.flatMap(({ title, isDraft }) => (isDraft ? title : []))

  t.strictSame(getDrafts(await readLong('Available', '1', 'X,1,7')), [], 'a count')
  t.strictSame(getDrafts(await readLong('Show on POS,Show online', 'Yes,', 'X,1,No,Yes', 'Y,1,Yes,No')), ['Y'])
  await t.rejects(readLong('Kind', 'Product', 'Large,0.50,Variant'), /layout isn't known/, 'a surcharge')
})

/** Like `findDrafts`, but returns what the warnings quote. */
async function findWarnings(headings: string, ...cells: string[]): Promise<string> {
  const { warnings } = await read([
    `Name;Price;${headings}`,
    ...cells.map((text, index) => `${'ABCD'[index]};2;${text}`),
  ])
  return (warnings.join().match(/(?<=")(?!no"|Visible"|Hidden")\w[^"]*(?=")/g) ?? []).join()
}

t.test('an unused column that could hide products gets a warning, and makes no draft', async t => {
  for (const [heading, ...cells] of [
    ['Display item in Acme Storefront channel?', 'Yes', 'No'],
    ['Visible to shoppers', 'No', 'No'],
    ['Visible to shoppers', '0', '0'],
    ['Visible to shoppers', 'x', ''],
    ['Hidden from shoppers', 'Yes', 'Yes'],
    ['Visas i webbutik', 'Nej', 'Nej', 'Ja'],
    ['Widoczny', 'Tak', 'Tak', 'Nie'],
    ['Widoczny', '1', '0'],
    ['Show online', '0', '1', '2'],
    ['Archived', 'Yes', 'since May', 'since June'],
    ['Statut', 'En ligne', 'Brouillon'],
  ] as [string, ...string[]][]) {
    t.strictSame([await findWarnings(heading, ...cells), await findDrafts(heading, ...cells)], [heading, ''])
  }

  for (const other of ['Active', 'Show on POS', 'Variant visible']) {
    t.equal(await findWarnings(`${other};Widoczny`, 'Yes;1', 'Yes;0'), 'Widoczny', `${other} doesn't decide`)
  }
  t.equal(await findWarnings('Visibility;Widoczny', ';1', ';0'), 'Widoczny', "an empty column doesn't decide")
  t.equal(await findDrafts('Visible', 'Tak', 'Nie'), 'B', 'the fix that the warning names works')
})

t.test("a column that can't hide anything gets no warning", async t => {
  for (const [headings, ...cells] of [
    ['Attribute 1 visible', '1', '0'],
    ['Returnable', 'Yes', 'Yes'],
    ['Taxable', 'Yes', 'No'],
    ['Gender', 'F', 'M'],
    ['Status', 'In stock', 'OK'],
    ['Weight', '0', '0.00'],
    ['Reorder point', '0', '1', '5'],
    ['Brand', 'Acme', 'Apex'],
    ['Visible to shoppers', '', ''],
    ['Show online;Widoczny', 'Yes;Yes', 'Yes;No'],
    ['Visibility;Widoczny', 'both;Yes', 'search;No'],
    ['Archived;Widoczny', 'No;Yes', 'Yes;No'],
  ] as [string, ...string[]][]) {
    t.equal(await findWarnings(headings, ...cells), '', headings)
  }

  const lines = ['Name,Price,Widoczny', 'Tea,2,Yes', 'Milk,2,No']
  t.strictSame((await read(lines, { savedMappings: [['Widoczny', 'not used']] })).warnings, [], 'the owner has decided')
})

t.test('a status hides a product by its words, and an unclear one is doubted', async t => {
  t.equal(await findDrafts('Status', 'aktiv', 'inaktiv', 'Disabled', 'Not for sale'), 'BCD')

  const findDoubted = async (heading: string, ...cells: string[]) => {
    const { products } = await read([
      `Name;Price;${heading}`,
      ...cells.map((cell, index) => `${'ABCD'[index]};2;${cell}`),
    ])
    return products.flatMap(({ name, doubt }) => (doubt ? name : [])).join('')
  }
  t.equal(await findDoubted('Status', 'aktiv', 'inaktiv', 'Coming Soon', ''), 'C')
  t.equal(await findDoubted('Status', 'Online & offline', 'Active (hidden)'), 'AB', 'both at once')
  t.equal(await findDoubted('Show online', 'x', ''), 'B')
})

t.test("PrestaShop's status gets a warning if it's ignored", async t => {
  const header = 'Nombre;Referencia;Precio (imp. incl.);Cantidad;Estado'
  assertShape(t, (await read([header, 'Mug;M;9;0;1', 'Cup;C;9;3;0'])).warnings, [/"Estado"/])
  t.strictSame((await read([header, 'Mug;M;9;3;1', 'Cup;C;9;3;0'])).warnings, [])
})
