import t from 'tap'
import { openProductFile, type ProductFileError, type ReadProductsOptions, readProducts } from '../src/index.ts'

const read = async (text: string, options: ReadProductsOptions = {}) =>
  readProducts(await openProductFile(Buffer.from(text), 'list.csv'), options)
const split = (headings: string) => headings.split(/\s*\|/)

t.test('longer headings for the stock are known in seven languages', async t => {
  for (const heading of split(`Current stock|Qty in stock|stock_on_hand|Units available|Inventory|Number in stock
    |Aktueller Lagerbestand|Lagermenge|Quantité en stock|Stock réel|Cantidad real|Existencias actuales
    |Giacenza attuale|Quantità disponibile|Estoque atual|Quantidade em mãos|Huidige voorraad|Aantal op voorraad
    |Quantité en main|Artikelbestand|Verfügbare Anzahl|Vorrätige Menge|Nombre en stock|Qté dispo|Nivel de stock
    |Cant. disponible|Giacenze attuali|Scorta attuale|Existências atuais|Quantidade no estoque`)) {
    const { products, stockHint } = await read(`Name;Price;${heading}\nMug;9;7`)
    t.strictSame([products, stockHint], [[{ name: 'Mug', price: 9, quantity: 7 }], null], heading)
  }
})

t.test('so are those for the price, and one without tax gets a note', async t => {
  for (const heading of split(`Price inc VAT|Retail price incl. 20% VAT (GBP)|Current price|Verkaufspreis inkl. MwSt.
    |Prix public TTC|Precio con IVA|Precio de venta al público|Prezzo IVA inclusa|Preço de venda|Winkelprijs
    |Artikelpreis|Prix de détail|Prix à l'unité`)) {
    const { products, notes } = await read(`Name;${heading}\nMug;9`)
    t.strictSame([products, notes], [[{ name: 'Mug', price: 9 }], []], heading)
  }

  t.strictSame((await read('Name;Price exc VAT\nMug;9')).notes, [
    'prices are imported as they are, but their column is without tax: "Price exc VAT"',
  ])
  t.hasStrict((await read('Name;Price ex VAT;Price inc VAT\nMug;10;12')).products, [{ price: 12 }])
})

t.test('a cost, a minimum, or a forecast is neither used nor suggested', async t => {
  for (const heading of split(`Minimum stock|Current stock (min)|Reorder quantity|Forecasted quantity|Stock value
    |Quantity sold|Mindestbestand|Quantité prévue|Cantidad prevista|Stock virtual|Scorta minima|Estoque mínimo
    |Qtde. mín.|Total stock (EUR)|Inventory total $|Trade price|Expected stock|Projected stock|Target stock|MOQ
    |Sicherheitsbestand|Sollbestand|Stock mini|Stock de sécurité|Quantité à terme|Stock de seguridad
    |Estoque de segurança|Scorta di sicurezza|Veiligheidsvoorraad`)) {
    const { products, stockHint } = await read(`Name;Price;${heading}\nMug;9;7`)
    t.strictSame([products, stockHint], [[{ name: 'Mug', price: 9 }], null], heading)
  }

  for (const heading of split(`Cost price inc VAT|Minimum price|Einkaufspreis brutto|Prix d'achat TTC|Precio de coste
    |Prezzo di acquisto|Preço de custo|Inkoopprijs|standard_price|Prezzo finale min|Prix de revient
    |Einstandspreis|Prix fournisseur|Prix mini|Standardpreis|Prix standard|Prezzo standard`)) {
    await t.rejects(read(`Name;${heading}\nMug;9`), { message: /no price column .*"HEADING=price"$/ }, heading)
  }
})

t.test("a stock book's opening stock and deliveries aren't taken for the stock", async t => {
  for (const heading of ['Closing stock', 'Current stock']) {
    const { products } = await read(`Name;Price;Op. stock;Qty In;Qty Out;${heading}\nMug;9;5;20;22;3`)
    t.strictSame(products, [{ name: 'Mug', price: 9, quantity: 3 }], heading)
  }
})

t.test("a usual heading wins, also further down, and so does the owner's choice", async t => {
  const both = await read('Name;Price inc VAT;Current stock;Price;Stock\nMug;1;2;3;4')
  t.strictSame(both.products, [{ name: 'Mug', price: 3, quantity: 4 }])

  const mug = [{ name: 'Mug', price: 9 }]
  t.strictSame((await read('Product;Shop price\nName;Price\nMug;9\nCup;8')).products.slice(0, 1), mug)
  t.strictSame((await read('Name;Price;Stock available\nMug;9;yes')).notes, ['not used: "Stock available"'])

  const ignored = await read('Name;Price;Current stock\nMug;9;7', { savedMappings: [['Current stock', 'not used']] })
  t.strictSame([ignored.products, ignored.stockHint], [mug, null])
})

t.test("an odd cell under a longer heading doesn't reject the file that a shop starts from", async t => {
  const { products, notes } = await read('Name;Price;Current stock\nA;9;7\nB;9;\nC;9;2.5\nD;9;ask')
  t.strictSame(
    products.map(({ quantity }) => quantity),
    [7, undefined, undefined, undefined],
  )
  t.strictSame(notes, [`no quantity because their stock isn't a valid count: "B", "C", "D"`])
})

t.test('a column that is only likely is named, with the way to choose it', async t => {
  t.equal(
    (await read('Name;Price;Shelf;Stock Leeds;Minimum stock\nMug;9;3;7;2')).stockHint,
    'the stock may be in "Stock Leeds"; set "Stock Leeds" (with "7") to "Quantity" under Columns in the admin, ' +
      'or add --column "Stock Leeds=quantity"',
  )

  const tie = await read('Name;Price;Physical stock;Available stock\nMug;9;7;5')
  t.strictSame(tie.products, [{ name: 'Mug', price: 9 }])
  t.match(tie.stockHint, /^the stock may be in "Physical stock", "Available stock"; set one of "Physical stock" /)
  await t.rejects(read('Name;Shelf;Cost price;Price Leeds\nMug;3;4;9'), { message: /"Price Leeds=price"$/ })
})

t.test('two columns that compete for a field are offered for the owner to choose', async t => {
  const { columns } = await read('Price;Qty;Stock;Name\n9;1;2;Mug').catch((error: ProductFileError) => error)
  t.hasStrict(columns, [{ role: 'price' }, { role: 'quantity' }, { role: 'quantity' }])
})

t.test('headings from a database, such as category_name, are known', async t => {
  for (const heading of split(
    'category_name|Category Name|categoryName|item_category|product_category_name|Kategoriename',
  )) {
    const { listings, notes } = await read(`Name;Price;category_id;${heading}\nMug;9;;Kitchen`)
    t.strictSame([listings[0]?.category, notes], ['Kitchen', ['not used: "category_id"']], heading)
  }

  const { listings } = await read('Name;Price;description_html;product_image\nTee;9;Soft;https://example.com/a.jpg')
  t.hasStrict(listings[0], { description: 'Soft', imageUrls: ['https://example.com/a.jpg'] })

  t.equal((await read('Name;Price;category_name;Category\nMug;9;A;B')).listings[0]?.category, 'B', 'a plain one wins')
})

t.test("a column that earlier releases left unused doesn't rename products, so a re-import adds none", async t => {
  const { products } = await read('name;size;product_color;product_sku;price\nShirt;S;Red;X;10\nShirt;M;Red;X;10')
  t.strictSame(
    products.map(({ name }) => name),
    ['Shirt - S', 'Shirt - M'],
  )
})

t.test('if no heading speaks of stock, any column that may hold counts is proposed', async t => {
  for (const heading of split(`Number of pieces|Copies|在庫|Остаток|Boxes|Number of packs|Shelf count|Netherlands
    |Copies per store|Pezzi per negozio|Showcase|Copies (Leeds)|Leeds (pcs)|Packages|Packungen
    |Units per size|Count per SKU|Pezzi per taglia|Stuks per maat|Balance as per books`)) {
    const { stockHint } = await read(`Name;Price;Pack qty;Pcs/box;Stock number;${heading}\nMug;9;6;6;1041;7`)
    t.equal(stockHint?.split(';')[0], `the stock may be in "${heading}"`, heading)
  }

  const { stockHint } = await read('Name;Price;Width;Remaining\nMug;9;6;7')
  t.equal(stockHint?.split(';')[0], 'the stock may be in "Remaining"')
})

t.test("in a file with prices, a number that describes one item isn't proposed", async t => {
  for (const heading of split(`Pack size|UOM_Count|Thread count|Pages|Shelf|Rating|Pack qty|Qty per case|Units per box
    |Anzahl Seiten|Füllmenge|Verpackungsmenge|Quantité par lot|Cantidad por caja|Quantità per confezione
    |Quantidade por embalagem|Aantal per doos|Pack size (pcs)|Case size (each)|Package size|Packaging unit|Pack contents
    |Gebindegröße|Stück pro Packung|Inhalt (ml)|Pcs/ctn|Box size [pcs]|Units per pallet|Pieces per bag|Pcs (per box)
    |Units per case UK|Sheets per pad|Capsules per jar|Yards per ball`)) {
    t.equal((await read(`Name;Price;${heading}\nMug;9;6`)).stockHint, null, heading)
  }

  for (const heading of split(`Count|Remaining|Available|Boxes in stock|Qty Leeds|Bestand Köln|Gezählt|Stock Lyon
    |Disponible|Giacenza Roma|Estoque Porto|Voorraad Gent|Qty Charlotte|Qty Internet|Units in warehouse|On shelf
    |Left in shop|Anz.|Stck|Cant.|Quant.|Qnty|Inv.|Dispo`)) {
    const { stockHint } = await read(`Name;Price;UOM_Count;${heading}\nMug;9;6;7`)
    t.equal(stockHint?.split(';')[0], `the stock may be in "${heading}"`, heading)
  }

  const remembered = await read('Name;Price;Leeds;UOM_Count\nMug;9;7;6', { savedMappings: [['Leeds', 'quantity']] })
  t.strictSame(remembered.warnings, [])
})

t.test("a measurement isn't proposed, but a count with a unit is", async t => {
  for (const heading of split(`Length (cm)|Volume (ml)|Volume (L)|Width [mm]|Height (in)|Depth (in cm)|Länge in cm
    |Longueur en m|length_cm|Capacity ML|Area (m²)|Size (fl oz)|Power (W)|Net (g)|kg|Length 1 (cm)
    |Sugar per 100 ml`)) {
    t.equal((await read(`Name;Price;${heading}\nMug;9;6`)).stockHint, null, heading)
  }

  for (const heading of split(`Copies (pcs)|Stock Leeds (kg)|Remaining (kg)|Left in m|Copies (M)|Size L|Goods in
    |Stockholm|Copies Ulm|Loft|Bottles (750 ml)|Bags 1 kg|Warehouse (kg)|Store GR`)) {
    const { stockHint } = await read(`Name;Price;Length (cm);${heading}\nMug;9;30;6`)
    t.equal(stockHint?.split(';')[0], `the stock may be in "${heading}"`, heading)
  }
})

t.test("a heading that names the stock but doesn't count it isn't proposed", async t => {
  for (const heading of split(`Stock number|Stock No.|Inventory ref|Inventarnummer|Lagerplatz|Lagerort|Stock location
    |Numéro d'inventaire|Número de inventario|Voorraadlocatie|Days in stock|Restock level|Stock threshold
    |Stock turnover|Quantity step|Qty increment|Quantity limit|Qty discount|Qty to restock|Suggested restock quantity
    |Stock days left|Inventory days on hand`)) {
    t.equal((await read(`Name;Price;${heading}\nMug;9;6`)).stockHint, null, heading)
  }

  for (const heading of split('Nr in stock|Stock numbers|Qty at location|Stock Nordhorn|Lager Erfurt|Limited stock')) {
    const { stockHint } = await read(`Name;Price;${heading}\nMug;9;6`)
    t.equal(stockHint?.split(';')[0], `the stock may be in "${heading}"`, heading)
  }
})

t.test('"Stock #" may hold item numbers, so another stock column gets a warning', async t => {
  const { warnings } = await read('Stock #;Name;Price;Current stock\n1041;Mug;9;3')
  t.strictSame(
    warnings.map(warning => warning.split(';')[0]),
    ['the stock is read from "Stock #", but may be in "Current stock"'],
  )
  t.strictSame((await read('Stock;Name;Price;Current stock\n4;Mug;9;3')).warnings, [])
})

t.test('a count is proposed even if its heading resembles one that counts nothing', async t => {
  for (const heading of split(`Store stock|In-store stock|Garden centre stock|Notre stock|Today's stock|Qty after restock
    |Quantity No.|On hand number`)) {
    const { stockHint } = await read(`Name;Price;${heading}\nMug;9;6`)
    t.equal(stockHint?.split(';')[0], `the stock may be in "${heading}"`, heading)
  }
})

t.test("a heading with a unit is a pack's size, unless it's chosen as the stock", async t => {
  for (const heading of split(`Quantity (ml)|Menge (g)|MENGE (G)|Quantité (litres)|Cantidad (gramos)|Qty [fl oz]|Stock (kg)
    |Quantity (ml per bottle)|Menge (in m)|Quantità (metri)|Quantité (mètres)|Quantity (100g)|Aantal (kilo)|Qty (in)
    |Menge (g pro Glas)|Quantity (Square Yard)|Quantity (500 ml cans)|Menge (Inhalt L)|Qty (Net Weight G)`)) {
    t.strictSame((await read(`Name;Price;${heading}\nOil;9;250`)).products, [{ name: 'Oil', price: 9 }], heading)
    for (const stock of ['Stock', 'Current stock']) {
      t.equal((await read(`Name;Price;${heading};${stock}\nOil;9;250;4`)).products[0].quantity, 4, stock)
    }
    const overrides = new Map([[heading, 'quantity' as const]])
    t.equal((await read(`Name;Price;${heading}\nOil;9;250`, { overrides })).products[0].quantity, 250)
  }

  for (const heading of [
    'Quantity (ml)',
    'Quantity (k.g.)',
    'Menge (g.pro Glas)',
    'Menge (Dose g)',
    'Quantity (Tin ml)',
    'Quantity (total g)',
    'Quantity (Fabric yard)',
    'Quantity (Fabric Yard)',
    'Quantity (half pound)',
    'Quantity (pint glass)',
  ]) {
    await t.rejects(read(`SKU;${heading}\nOIL;250`, { allowStockCount: true }), /no quantity column/, heading)
  }
  for (const heading of split(`Quantity (pcs)|Menge (Stück)|Stock (in store)|In stock|Quantité (à l'unité)
    |Stock (l’entrepôt)|Quantity (e.g. 5)|Stock (9 a.m.)|Stock (9A.M.)|Qty (U.O.M.)|Qty (U/M)
    |Stock (Mill Yard)|Bestand (Lager G)|Stock (Pound Lane)|stock [yard 2]|Bestand (Büro M)`)) {
    t.equal((await read(`Name;Price;${heading}\nPin;2;40`)).products[0].quantity, 40, heading)
  }
})

t.test('a hint quotes two different values of each column that it proposes', async t => {
  t.equal(
    (await read('Name;Price;Menge (g)\nA;1;500\nB;1;500\nC;1;\nD;1;250\nE;1;100')).stockHint,
    'the stock may be in "Menge (g)"; set "Menge (g)" (with "500", "250") to "Quantity" under Columns in the admin, or add --column "Menge (g)=quantity"',
  )
  await t.rejects(
    read('Name;A;B\nMug;9.50;40\nCap;12;3'),
    /set one of "A" \(with "9.50", "12"\), "B" \(with "40", "3"\) to "Price"/,
  )
})

t.test('without a column of names, the description is proposed as the title', async t => {
  const rows = 'B1;Brush;3\nB2;Roller;6'
  const hint =
    'set "Description" (with "Brush", "Roller") to "Title" under Columns in the admin, or add --column "Description=title"'
  t.strictSame((await read(`SKU;Description;Price\n${rows}`)).warnings, [
    `the file has no title column, but the titles may be in "Description"; if so, ${hint}`,
  ])
  const error = await read('Description;Price\nBrush;3\nRoller;6').catch(error => error)
  t.equal(error.message, `row 1: the file has no title column; ${hint}`)

  t.strictSame((await read(`Name;Description;Price\n${rows}`)).warnings, [])
  const overrides = new Map([['Description', 'description' as const]])
  t.strictSame((await read(`SKU;Description;Price\n${rows}`, { overrides })).warnings, [])
})

t.test("a description that was once chosen as the title doesn't replace a later file's names", async t => {
  const savedMappings = [['Description', 'title']] as const
  const readTitle = async (text: string) => (await read(text, { savedMappings })).products[0].title
  t.equal(await readTitle('SKU;Description;Price\nB1;Brush;3'), 'Brush')
  t.equal(await readTitle('SKU;Name;Description;Price\nB1;Brush;Made of beech;3'), 'Brush')
})
