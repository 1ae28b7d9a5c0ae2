import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { mergeColumnMappings, openProductFile, readProducts } from '../src/index.ts'

const today = '2026-12-21'
const read = async (text: string) => readProducts(await openProductFile(Buffer.from(text), 'export.csv'), { today })

/**
 * The headings of WooCommerce's product export, each language's from its translation of the plugin on
 * translate.wordpress.org. Where a column is left out here, no shop needs it.
 */
const wooCommerce = {
  English:
    'Type,SKU,Name,Published,Date sale price starts,Date sale price ends,In stock?,Stock,Sale price,Regular price,Attribute 1 name,Attribute 1 value(s)',
  German:
    'Typ,Artikelnummer,Name,Veröffentlicht,"Datum, an dem Angebotspreis beginnt","Datum, an dem Angebotspreis endet",Vorrätig?,Lager,Angebotspreis,Regulärer Preis,Attribut 1 Name,Attribut 1 Wert(e)',
  Spanish:
    'Tipo,SKU,Nombre,Publicado,Día en que empieza el precio rebajado,Día en que termina el precio rebajado,¿Existencias?,Inventario,Precio rebajado,Precio normal,Nombre del atributo 1,Valor(es) del atributo 1',
  French:
    'Type,UGS,Nom,Publié,Date de début de promo,Date de fin de promo,En stock ?,Stock,Tarif promo,Tarif régulier,Nom de l’attribut 1,Valeur(s) de l’attribut 1 ',
  Italian:
    "Tipo,SKU,Nome,Pubblicato,Data di partenza del prezzo in saldo,Data in cui termina l'offerta,In stock?,Magazzino,Prezzo in offerta,Prezzo di listino,Attributo 1 nome,Attributo 1 valuta(e)",
  Dutch:
    'Type,SKU,Naam,Gepubliceerd,Startdatum actieprijs,Einddatum actieprijs,Op voorraad?,Voorraad,Actieprijs,Reguliere prijs,Attribuut 1 naam,Attribuut 1 waarde(n)',
  'Portuguese of Brazil':
    'Tipo,SKU,Nome,Publicado,Data de preço promocional começa em,Data de preço promocional termina em,Em estoque?,Estoque,Preço promocional,Preço,Nome do atributo 1,Valores do atributo 1',
  'Portuguese of Portugal':
    'Tipo,REF,Nome,Publicado,Data de início do preço promocional,Data de término do preço promocional,Em stock?,Stock,Preço promocional,Preço normal,Atributo 1 nome,Atributo 1 valor(es)',
}

const wooRows = `
variation,TS-1,T-Shirt,1,2027-03-01 0:00:00,2027-03-31 23:59:59,1,3,"5,00","14,90",Color,Red
simple,TEA,Green tea,1,2026-12-01 0:00:00,2026-12-31 23:59:59,1,40,"5,50","7,00",,
simple,OLD-SALE,Black tea,1,2026-11-01 0:00:00,2026-11-30 23:59:59,1,9,"5,50","7,00",,
simple,OUT,Sold out,1,,,0,,,"3,00",,
simple,LATE,On its way,1,,,backorder,,,"3,00",,
simple,FREE,Not counted,1,,,1,,,"3,00",,
simple,DRAFT,A draft,-1,,,1,5,,"3,00",,
simple,PRIVATE,For friends,0,,,1,5,,"3,00",,
simple,REVIEW,Waits for review,2,,,1,5,,"3,00",,
`

for (const [language, headings] of Object.entries(wooCommerce)) {
  t.test(`WooCommerce variants, sales, and stock are imported in ${language}`, async t => {
    const { products, notes } = await read(headings + wooRows)
    t.strictSame(products, [
      { name: 'TS-1', price: 14.9, title: 'T-Shirt - Red', quantity: 3 },
      { name: 'TEA', price: 5.5, title: 'Green tea', quantity: 40 },
      { name: 'OLD-SALE', price: 7, title: 'Black tea', quantity: 9 },
      { name: 'OUT', price: 3, title: 'Sold out', quantity: 0 },
      { name: 'LATE', price: 3, title: 'On its way' },
      { name: 'FREE', price: 3, title: 'Not counted' },
    ])
    assertShape(t, notes, [
      /the regular price, and their sale won't start by itself: "T-Shirt"$/,
      /the sale price, which stays until you change it: "Green tea"$/,
      /"FREE"$/,
      /^skipped .*: "DRAFT", "PRIVATE", "REVIEW"$/,
      /^options skipped .*: row 2/,
    ])
  })
}

/** The headers of PrestaShop's product list in its own translations, each with a price in the local format. */
const prestaShop: Record<string, [headings: string, price: string]> = {
  English: [
    '"Product ID";Image;Name;Reference;Category;"Price (tax excl.)";"Price (tax incl.)";Quantity;Status;Position',
    '€23.88',
  ],
  French: [
    '"Product ID";Image;Nom;Référence;Catégorie;"Montant HT";"Montant TTC";Quantité;État;Position',
    '23,88\u00a0€',
  ],
  Spanish: [
    '"Product ID";Imagen;Nombre;Referencia;Categoría;"Precio (imp. excl.)";"Precio (imp. incl.)";Cantidad;Estado;Posición',
    '23,88\u00a0€',
  ],
  Italian: [
    '"Product ID";Immagine;Nome;Riferimento;Categoria;"Prezzo (tasse escl.)";"Prezzo (tasse incl.)";Quantità;Stato;Posizione',
    '23,88\u00a0€',
  ],
}

for (const [language, [headings, price]] of Object.entries(prestaShop)) {
  t.test(`PrestaShop prices, stock, and disabled products are imported in ${language}`, async t => {
    const row = (id: number, stock: number, status: number) =>
      `${id};https://shop.example/${id}.jpg;"Mug ${id}";demo_${id};Home;19.900000;"${price}";${stock};${status};${id}\n`
    const mug = (id: number, quantity: number) => ({ name: `demo_${id}`, price: 23.88, title: `Mug ${id}`, quantity })
    const { products } = await read(`${headings}\n${row(1, 300, 1)}${row(2, 5, 0)}${row(3, 0, 1)}`)
    t.strictSame(products, [mug(1, 300), mug(3, 0)], 'the second is disabled')

    // Up to version 8, 1 in this column means that the product is sold out.
    const older = await read(`${headings}\n${row(1, 300, 0)}${row(2, 5, 0)}${row(3, 0, 1)}`)
    t.strictSame(older.products, [mug(1, 300), mug(2, 5), mug(3, 0)])
  })
}

t.test('the owner can assign column roles and sees the role of each column', async t => {
  const file = await openProductFile(Buffer.from('Nazwa;Cena;Stan;Kolor\nTux;"12,50";3;red\n'), 'lista.csv')
  const error = t.throws(() => readProducts(file)) as unknown as { columns: unknown }
  t.strictSame(error.columns, [
    { heading: 'Nazwa', role: 'not used', example: 'Tux' },
    { heading: 'Cena', role: 'not used', example: '12,50' },
    { heading: 'Stan', role: 'not used', example: '3' },
    { heading: 'Kolor', role: 'not used', example: 'red' },
  ])

  const overrides = new Map([['Nazwa', 'title'] as const, ['Cena', 'price'] as const, ['Stan', 'quantity'] as const])
  const { products, columns } = readProducts(file, { overrides })
  t.strictSame(products, [{ name: 'Tux', price: 12.5, quantity: 3 }])
  t.strictSame(
    columns.map(({ role }) => role),
    ['title', 'price', 'quantity', 'not used'],
  )
  t.throws(
    () => readProducts(file, { overrides: new Map([['Cana', 'price']]) }),
    /^no column is named "Cana"; the columns are "Nazwa",/,
  )

  const sale = await openProductFile(Buffer.from('Name,Net,Gross,Sale price\nTux,10,12,9\n'), 'sale.csv')
  const isOn = new Map([['Gross', 'price'] as const, ['Sale price', 'sale price'] as const])
  assertShape(t, readProducts(sale, { overrides: isOn }).products, [{ price: 9 }])

  const isOff = new Map([['Gross', 'price'] as const, ['Sale price', 'not used'] as const])
  assertShape(t, readProducts(sale, { overrides: isOff }).products, [{ price: 12 }])
})

t.test('abbreviated German and French headers are recognized, and the price with tax wins', async t => {
  for (const headings of [
    'Art.-Nr.;Bezeichnung;VK netto;VK brutto;Bestand',
    'Art.Nr;Artikel;VK (netto);VK brutto (€);Menge',
    'Réf.;Désignation;Prix de vente HT;Prix de vente TTC;Qté',
  ]) {
    const { products } = await read(`${headings}\nT-1;Tux;10,00;11,90;3\n`)
    t.strictSame(products, [{ name: 'T-1', price: 11.9, title: 'Tux', quantity: 3 }], headings)
  }
})

t.test('"name of the product" is the title in every language, and a bare TTC is the price', async t => {
  const titles = `Name of the article, Name of the product, Name des Artikels, Name des Produkts, Nom de l'article,
    Nom de l’article, Nombre del artículo, Nombre del producto, Nome dell'articolo, Nome del prodotto, Nome do artigo,
    Nome do produto, Naam van het artikel, Naam van het product`

  for (const title of titles.split(/,\s+/)) {
    const { products } = await read(`${title};Prix HT;TTC\nTux;10,00;12,00\n`)
    t.strictSame(products, [{ name: 'Tux', price: 12 }], title)
  }
  assertShape(t, (await read('Nom;Prix;Qté;TTC\nTux;12;3;36\n')).products, [{ price: 12 }], 'a plain price wins')
})

t.test("WooCommerce's backorders are recognized in every language", async t => {
  const headings: Record<keyof typeof wooCommerce, string> = {
    English: 'Backorders allowed?',
    German: 'Lieferrückstande erlaubt?',
    Spanish: '¿Permitir reservas de productos agotados?',
    French: 'Autoriser les commandes de produits en rupture ?',
    Italian: 'Abilita gli ordini arretrati?',
    Dutch: 'Nabestellingen toestaan?',
    'Portuguese of Brazil': 'São permitidas encomendas?',
    'Portuguese of Portugal': 'Permitir encomendas pendentes?',
  }

  for (const [language, heading] of Object.entries(headings)) {
    const others = wooCommerce[language as keyof typeof wooCommerce]
    const { notes } = await read(`${others},${heading}\nsimple,TEA,Tea,1,,,1,4,,7,,,notify\n`)
    assertShape(t, notes, [/^sold without a stock limit before.*"TEA"$/], language)
  }
})

t.test("a currency that can't be the shop's gets a note", async t => {
  const cases = [
    ['SEK', 'Price', '24 USD', 'USD'],
    ['SEK', 'Price', '$24', '$'],
    ['SEK', 'Price (usd)', '24', 'usd'],
    ['SEK', 'Preis in EUR', '24', 'EUR'],
    ['SEK', 'Price €', '24', '€'],
    ['SEK', 'Price;Currency', '24;NOK', 'NOK'],
    ['CAD', 'Price', '24.00 USD', 'USD'],
    ['CAD', 'Price', 'US$24', 'US$'],
    ['CAD', 'Price', 'C$24'],
    ['CAD', 'Price', '$24'],
    ['TWD', 'Price', 'NT$24'],
    ['BRL', 'Price', 'R$ 24'],
    ['INR', 'Price', 'Rs. 24'],
    ['USD', 'Price', 'Rs. 24', 'Rs'],
    ['CHF', 'Price', 'Fr. 24.-'],
    ['SEK', 'Price (SEK)', '24 kr'],
    ['EUR', 'Prix TTC', '24 Euro'],
    ['', 'Price', '24 USD'],
  ] as const

  for (const [currency, heading, cell, other] of cases) {
    const file = await openProductFile(Buffer.from(`Name;${heading}\nTux;${cell}\nMug;${cell}\n`), 'list.csv')
    const { products, notes } = readProducts(file, { currency, includeDrafts: true })
    const note = `prices are imported as ${currency} without conversion, but the file names another currency: "${other}"`
    t.strictSame([products[0]?.price, notes], [24, other ? [note] : []], `${heading}: ${cell} in ${currency}`)
  }
})

t.test('a price column without tax gets a note, even if the owner chose it', async t => {
  const hasNote = async (heading: string) => {
    const file = await openProductFile(Buffer.from(`Name;${heading}\nTux;10\n`), 'list.csv')
    const { notes } = readProducts(file, { overrides: new Map([[heading, 'price']]) })
    return notes.some(note => note.endsWith(`without tax: "${heading}"`))
  }

  const without = `Price (tax excl.), Price ex VAT, Net price, Prix HT, Prix H.T., Prix hors taxes, Nettopreis,
    Preis ohne MwSt., Preis (exkl. USt), Precio sin IVA, Prezzo (tasse escl.), Preço sem IVA, Prijs excl. btw,
    PrixHT, PrecioImpExcl, Precio (+IVA), Price (plus VAT), Price (VAT not included), Precio (IVA no incluido)`
  for (const heading of without.split(/,\s+/)) t.ok(await hasNote(heading), heading)
  for (const heading of [
    'Price',
    'Price (tax incl.)',
    'Prix net TTC',
    'Internet price',
    'Preis (inkl. MwSt., zzgl. Versand)',
  ]) {
    t.notOk(await hasNote(heading), heading)
  }

  assertShape(t, (await read('Nom;Prix HT\nTux;10\n')).notes, [/without tax: "Prix HT"$/])
  t.notMatch((await read('Nom;Prix HT;Prix TTC\nTux;10;12\n')).notes.join(), 'without tax')
})

t.test('a column mapping is reused for later files', async t => {
  const first = mergeColumnMappings([], new Map([['Netto', 'price'] as const, ['Akcja', 'sale price'] as const]))
  const remembered = mergeColumnMappings(first, new Map([['Brutto', 'price'] as const]))
  const priceIn = async (text: string, overrides = new Map()) =>
    readProducts(await openProductFile(Buffer.from(text), 'next.csv'), {
      savedMappings: remembered,
      overrides,
    }).products[0]?.price
  t.equal(await priceIn('Name,Netto\nTux,10\n'), 10)
  t.equal(await priceIn('Name,Price\nTux,11\n'), 11, 'a file need not have the column')
  t.equal(await priceIn('Name,Netto,Brutto\nTux,10,12\n'), 12, 'the newer word counts')
  t.equal(
    await priceIn('Name,Netto,Brutto\nTux,10,12\n', new Map([['Netto', 'price']])),
    10,
    'and most of all that for this file',
  )
  await t.rejects(
    priceIn('Name,Netto,Akcja\nTux,10,8\n'),
    /if the sale is on/,
    'that a sale was on says nothing about today',
  )
})

t.test("a WooCommerce export in an unknown language doesn't put drafts on sale", async t => {
  const overrides = new Map([['Имя', 'title'] as const, ['Базовая цена', 'price'] as const])
  const readWith = async (rows: string) => {
    const file = await openProductFile(Buffer.from(`ID,Тип,Имя,Опубликован,Базовая цена\n${rows}`), 'export.csv')
    return readProducts(file, { overrides })
  }

  const { products, notes } = await readWith(`1,simple,Чай,1,5\n2,simple,Кофе,'-1,6\n3,"simple, virtual",Урок,0,7\n`)
  t.strictSame(products, [{ name: 'Чай', price: 5 }])
  t.match(JSON.stringify(notes), /aren't for sale.*Кофе.*Урок/)

  t.equal((await readWith('1,чай,Чай,1,5\n2,кофе,Кофе,0,6\n')).products.length, 2, 'other files have no status')

  overrides.set('Опубликован', 'not used')
  t.equal((await readWith('1,simple,Чай,0,5\n')).products.length, 1, "the owner's choice wins")
})

t.test('only the newest 200 column mappings are kept', async t => {
  const saved = Array.from({ length: 200 }, (_, age) => [`Price ${age}`, 'price'] as const)
  const merged = mergeColumnMappings(saved, new Map([['Akcja', 'sale price']]))
  t.strictSame(merged, [['Akcja', 'sale price'], ...saved.slice(0, 199)])
})
