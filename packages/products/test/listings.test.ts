import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { openProductFile, planImport, readProducts } from '../src/index.ts'

const read = async (text: string, includeDrafts = true) =>
  readProducts(await openProductFile(Buffer.from(text), 'export.csv'), { today: '2026-12-21', includeDrafts })

const omitGaps = ({ gaps, ...listing }) => listing
const image = (name: string | number) => `https://cdn.example/${name}.jpg`

const shopifyHeaders = {
  old: 'Handle,Title,Body (HTML),Product Category,Type,Published,Status,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Variant SKU,Variant Price,Variant Requires Shipping,Image Src,Image Position,Variant Image,Color (product.metafields.shopify.color-pattern)',
  new: 'URL handle,Title,Description,Product category,Type,Published on online store,Status,Option1 name,Option1 value,Option2 name,Option2 value,SKU,Price,Requires shipping,Product image URL,Image position,Variant image URL,Color (product.metafields.shopify.color-pattern)',
}

const shopifyRows = `
tour-tee,Tour Tee,"<p>Soft &amp; <b>warm</b></p>",Apparel > Tops,Shirts,true,active,Size,S,Color,Red,,20,true,${image(2)},2,,red
tour-tee,,,,,,,,M,,Red,TEE-M,20,true,${image(1)},1,${image(1)},
tour-tee,,,,,,,,L,,Black,TEE-L,22,true,,,${image(4)},
tour-tee,,,,,,,,,,,,,,${image(3)},3,,
ticket,Ticket,,Arts > Event Tickets,,true,draft,Title,Default Title,,,,15,false,,,,
unfinished,Unfinished,,,,false,draft,Title,Default Title,,,,,true,,,,
old,Old,,,,false,archived,Title,Default Title,,,OLD,1,true,,,,
`

for (const [age, headers] of Object.entries(shopifyHeaders)) {
  t.test(`a Shopify export with the ${age} headers brings whole products`, async t => {
    const { products, listings, notes } = await read(headers + shopifyRows)
    t.strictSame(products, [
      { name: 'Tour Tee - S, Red', price: 20 },
      { name: 'TEE-M', price: 20, title: 'Tour Tee - M, Red' },
      { name: 'TEE-L', price: 22, title: 'Tour Tee - L, Black' },
      { name: 'Ticket', price: 15 },
    ])

    t.strictSame(omitGaps(listings[0]), {
      handle: 'tour-tee',
      hasOwnHandle: true,
      format: 'shopify',
      title: 'Tour Tee',
      description: 'Soft & **warm**',
      category: 'Shirts',
      isDraft: false,
      delivery: 'ship',
      options: [
        { name: 'Size', values: ['S', 'M', 'L'] },
        { name: 'Color', values: ['Red', 'Black'] },
      ],
      variants: [
        { name: 'Tour Tee - S, Red', values: ['S', 'Red'] },
        { name: 'TEE-M', values: ['M', 'Red'], imageUrl: image(1) },
        { name: 'TEE-L', values: ['L', 'Black'], imageUrl: image(4) },
      ],
      imageUrls: [1, 2, 3, 4].map(image),
    })
    t.hasStrict(listings[1], { category: 'Event Tickets', isDraft: true, delivery: 'none' })
    t.strictSame(listings[1]?.options, [])
    assertShape(t, notes, [/^not used: "Color \(/, /^skipped .*"OLD"$/, /deliver yourself: "[^"]+"$/])

    const withoutDrafts = await read(headers + shopifyRows, false)
    t.strictSame(withoutDrafts.listings, listings.slice(0, 1))
    t.strictSame(withoutDrafts.products, products.slice(0, 3))
  })
}

const wooCommerceHeaders = [
  'Type,SKU,Name,Published,Regular price,Short description,Description,Sold individually?,Categories,Images,Parent,Position,Attribute # name,Attribute # value(s)',
  'Typ,Artikelnummer,Name,Veröffentlicht,Regulärer Preis,Kurzbeschreibung,Beschreibung,Nur einzeln verkaufen?,Kategorien,Bilder,Übergeordnetes Produkt,Position,Attribut # Name,Attribut # Wert(e)',
  'Tipo,SKU,Nombre,Publicado,Precio normal,Descripción corta,Descripción,¿Vendido individualmente?,Categorías,Imágenes,Superior,Posición,Nombre del atributo #,Valor(es) del atributo #',
  'Type,UGS,Nom,Publié,Tarif régulier,Description courte,Description,Vendre individuellement ?,Catégories,Images,Parent,Position,Nom de l’attribut #,Valeur(s) de l’attribut # ',
  'Tipo,SKU,Nome,Pubblicato,Prezzo di listino,Breve descrizione,Descrizione,Venduto singolarmente? ,Categorie,Immagine,Genitore,Posizione,Attributo # nome,Attributo # valuta(e)',
  'Type,SKU,Naam,Gepubliceerd,Reguliere prijs,Korte beschrijving,Beschrijving,Wordt individueel verkocht?,Categorieën,Afbeeldingen,Hoofd,Positie,Attribuut # naam,Attribuut # waarde(n)',
  'Tipo,SKU,Nome,Publicado,Preço,Descrição curta,Descrição,Vendido individualmente?,Categorias,Imagens,Ascendente,Posição,Nome do atributo #,Valores do atributo #',
  'Tipo,REF,Nome,Publicado,Preço normal,Descrição breve,Descrição,Vender Individualmente?,Categorias,Imagens,Pai,Posição,Atributo # nome,Atributo # valor(es)',
].map(line => `ID,${line.replace(/[^,]*#.*/, pair => `${pair.replaceAll('#', '1')},${pair.replaceAll('#', '2')}`)}`)

const wooCommerceRows = String.raw`
2,variation,TEA-L,Tea - 1 kg,1,30,,,0,,${image('big')},id:1,2,Pack,1 kg,Grind,
1,variable,TEA,Tea,1,,Green.,"First\nsecond\n\n<ul>\n<li>C:\\new</li>\n</ul>",0,"Food, Food > Tea\, loose","${image(1)}, ${image(2)}",,7,Pack,"1 kg, 0\,5 kg, 2 kg",Grind,"Fine, Whole"
3,variation,TEA-S,Tea,1,18,,,0,,,TEA,1,Grind,,Pack,"0\,5 kg"
4,variation,TEA-XL,Tea,0,50,,,0,,,TEA,3,Pack,2 kg,Grind,
5,"simple, downloadable, virtual",ALBUM,Album,-1,9,,,1,Uncategorized,,,0,,,,
`

t.test('a WooCommerce export brings whole products in each of its languages', async t => {
  for (const headers of wooCommerceHeaders) {
    const { products, listings, notes } = await read(headers + wooCommerceRows)
    t.strictSame(omitGaps(listings[0]), {
      handle: 'tea',
      hasOwnHandle: false,
      format: 'woocommerce',
      title: 'Tea',
      description: 'Green.\n\nFirst\nsecond\n\n- C:\\\\new',
      category: 'Tea, loose',
      isDraft: false,
      delivery: 'ship',
      position: 7,
      options: [{ name: 'Pack', values: ['1 kg', '0,5 kg'] }],
      variants: [
        { name: 'TEA-S', values: ['0,5 kg'], variationId: '3' },
        { name: 'TEA-L', values: ['1 kg'], imageUrl: image('big'), variationId: '2' },
      ],
      imageUrls: [1, 2, 'big'].map(image),
    })
    t.hasStrict(listings[1], { title: 'Album', category: null, isDraft: true, delivery: 'none' })
    t.strictSame(products.at(-1), {
      name: 'ALBUM',
      price: 9,
      title: 'Album',
      perCustomer: 1,
      doubt: "Bazaar doesn't deliver downloads",
    })
    t.strictSame(notes, [
      `skipped because they aren't for sale: "TEA-XL"`,
      'attributes skipped because no variation has a value for them: row 3 ("Grind")',
      'virtual products, which you must deliver yourself: "Album"',
    ])
  }
})

t.test('a handmade spreadsheet brings whole products in seven languages', async t => {
  const rows = `
Tee;20;"Soft, 5*3\nand warm";Shirts;M;Red;${image('red')};2
Tee;20;;;S;Blue;${image('blue')}, ${image('w_1,h_2')};-
Mug;9;<p>Blue</p>;;;;;
`
  for (const headers of [
    'Name;Price;Description;Category;Size;Color;Image URL(s);Limit',
    'Name;Preis;Beschreibung;Kategorie;Größe;Farbe;Bild-URL;Höchstmenge',
    'Nom;Prix;Description;Catégorie;Taille;Couleur;Images;Limite',
    'Nombre;Precio;Descripción;Categoría;Talla;Color;Imagen;Límite',
    'Nome;Prezzo;Descrizione;Categoria;Taglia;Colore;Immagini;Limite',
    'Nome;Preço;Descrição;Categoria;Tamanho;Cor;Imagens;Limite',
    'Naam;Prijs;Omschrijving;Categorie;Maat;Kleur;Afbeelding 1;Limiet',
  ]) {
    const { products, listings, notes } = await read(headers + rows)
    const [size, color] = headers.split(';').slice(4)

    t.strictSame(notes, [], headers)
    t.strictSame(products, [
      { name: 'Tee - M / Red', price: 20, perCustomer: 2 },
      { name: 'Tee - S / Blue', price: 20 },
      { name: 'Mug', price: 9 },
    ])
    t.strictSame(omitGaps(listings[0]), {
      handle: 'tee',
      hasOwnHandle: false,
      format: 'spreadsheet',
      title: 'Tee',
      description: 'Soft, 5\\*3\nand warm',
      category: 'Shirts',
      options: [
        { name: size, values: ['M', 'S'] },
        { name: color, values: ['Red', 'Blue'] },
      ],
      variants: [
        { name: 'Tee - M / Red', values: ['M', 'Red'], imageUrl: image('red') },
        { name: 'Tee - S / Blue', values: ['S', 'Blue'], imageUrl: image('blue') },
      ],
      imageUrls: ['red', 'blue', 'w_1,h_2'].map(image),
    })
    t.hasStrict(listings[1], { title: 'Mug', description: 'Blue', category: null })
  }
})

t.test('titles that already tell the variants apart stay as they are', async t => {
  const { products, listings } = await read('Name,Price,Size\nTee - S,1,S\nTee - M,1,M\nCap,1,One size\n')
  t.strictSame(
    products.map(({ name }) => name),
    ['Tee - S', 'Tee - M', 'Cap'],
  )
  t.strictSame(
    listings.map(({ title, variants }) => [title, variants.length]),
    [
      ['Tee', 2],
      ['Cap', 1],
    ],
  )
  t.strictSame(
    (await read('Name,Price\nArtist - First,1\nArtist - Second,1\n')).listings,
    [],
    'titles alone group nothing',
  )
})

t.test('a price list gives its products no options', async t => {
  const { listings, notes } = await read('SKU,Price,Color\nTEA,6,Green\n')
  t.strictSame([listings, notes], [[], ['not used: "Color"']])
})

t.test('a fourth option is combined with the third, with a remark', async t => {
  const options = await read('Name,Price,Size,Color,Material,Style\nTee,1,S,Red,Wool,Slim\nTee,1,M,Blue,Silk,Wide\n')
  t.strictSame(options.listings[0]?.options[2], { name: 'Material / Style', values: ['Wool / Slim', 'Silk / Wide'] })
  t.strictSame(options.notes, ['options combined because a product can have only 3: row 2 ("Material / Style")'])
})

t.test("an eleventh image and one that isn't on the web are skipped, with a remark", async t => {
  const urls = Array.from({ length: 11 }, (_, index) => image(index))
  const images = await read(`Name,Price,Images\nTee,1,${urls.join(' ')}\nMug,1,mug.jpg\nCap,1,file:///cap.jpg\n`)
  t.strictSame(
    images.listings.map(({ imageUrls }) => imageUrls),
    [urls.slice(0, 10), [], []],
  )
  t.strictSame(images.notes, [
    `images skipped because a product can have only 10: row 2 ("${image(10)}")`,
    `images skipped because they aren't http or https URLs: row 3 ("mug.jpg"), row 4 ("file:///cap.jpg")`,
  ])
})

t.test('a listing continues as another product after 250 variants', async t => {
  const sizes = Array.from({ length: 251 }, (_, index) => `Ring,1,No. ${index}\n`)
  const variants = await read(`Name,Price,Size\n${sizes.join('')}`)
  t.strictSame(
    variants.listings.map(({ handle, variants }) => [handle, variants.length]),
    [
      ['ring', 250],
      ['ring-2', 1],
    ],
  )
  assertShape(t, variants.notes, [/^continued as another product .* 250 variants: row 252 /])
})

t.test('a description is shortened to its limit, with a remark', async t => {
  const long = await read(`Name,Price,Description\nBook,1,${'word '.repeat(5000)}\n`)
  t.equal(long.listings[0]?.description?.length, 20_000)
  assertShape(t, long.notes, [/^shortened to 20000 characters: row 2 /])
})

t.test("values that don't fit a listing get a remark with their row, and the import goes on", async t => {
  const odd = await read(
    'SKU,Name,Price,Size,Color,Category,Position,Delivery\nA,Tee,1,S,Red,Tops,x,soon\nB,Tee,1,S,Red,Sale,,\nC,Tee,1,M,,,,\n',
  )
  t.strictSame(
    odd.listings.map(({ variants }) => variants.map(({ name }) => name)),
    [['A', 'C'], ['B']],
  )
  assertShape(t, odd.notes, [
    /^category ignored .*row 3 /,
    /^delivery ignored .*row 2 /,
    /^position ignored .*row 2 /,
    /^empty option .*row 4 /,
    /^listed separately .*row 3 /,
  ])
})

t.test('a file with errors still offers the listings of its valid rows', async t => {
  const file = await openProductFile(Buffer.from('Name,Price,Size,Description\nTee,x,S,Soft\nTee,1,M,\n'), 'a.csv')
  t.hasStrict(readProducts(file, { allowPartial: true }).listings, [
    { description: 'Soft', options: [{ values: ['M'] }], variants: [{ name: 'Tee - M' }] },
  ])
})

t.test('numbers, handles, and columns may be written the way spreadsheets and people change them', async t => {
  const positions = await read('Name;Price;Position\nA;1;1.200\nB;1;1,200\nC;1;3.0\n')
  t.strictSame(
    positions.listings.map(({ position }) => position),
    [1200, 1200, 3],
  )

  const shopify =
    await read(`Handle,Title,Option2 Name,Option2 Value,Option1 Name,Option1 Value,Variant SKU,Variant Price
tee,Tee,Color,Red,Size,S,A,1\nTee.,,,Red,,M,B,1\ntea,,,Red,,L,C,1\n`)
  t.strictSame(shopify.listings[0]?.options, [
    { name: 'Size', values: ['S', 'M'] },
    { name: 'Color', values: ['Red'] },
  ])
  t.strictSame(shopify.notes, [`variants whose main product row isn't in the file: row 4 ("C")`])

  const wooCommerce =
    await read(`ID,Type,SKU,Name,Published,Sold individually?,Regular price,Parent,Attribute 1 value(s)
"1,044",variable,,Tee,(1),1.0,,,S\n"1,045",variation,A,Tee,1-,0.0,5,id:1044,S\n`)
  t.hasStrict(wooCommerce, { products: [{ perCustomer: 1 }], listings: [{ title: 'Tee', isDraft: true }] })
})

t.test('invisible differences in titles and options change nothing', async t => {
  const getTitles = async (text: string) => (await read(text)).products.map(({ title }) => title)

  t.strictSame(await getTitles('SKU,Name,Price,Size\nA,A\u00a0Tee,1,S\nB,A Tee,1,M\n'), ['A Tee - S', 'A Tee - M'])
  t.strictSame(await getTitles('SKU,Name,Price,Variant Values\nA,Tea - 1\u00a0kg,1,1 kg\n'), ['Tea - 1 kg'])
})

t.test('shortcodes are removed from descriptions, and words in brackets stay', async t => {
  for (const [html, description] of [
    ['[vc_row][vc_column width=""1/2""]Soft[/vc_column][/vc_row]', 'Soft'],
    ['[tabs]One[/tabs][gallery][contact-form-7 id=3]two', 'One two'],
    ['[vc_raw_html]JTNDcCUzRQ==[/vc_raw_html]Soft', 'Soft'],
    ['[Limited Edition] [new] [2 pack]', '\\[Limited Edition\\] \\[new\\] \\[2 pack\\]'],
    ['&#91;vc_row]', '\\[vc_row\\]'],
  ] as const) {
    const { listings, notes } = await read(`Type,Name,Published,Regular price,Description\nsimple,A,1,1,"${html}"\n`)
    t.equal(listings[0]?.description, description)
    t.equal(notes.length, description.includes('[') ? 0 : 1)
  }
})

t.test("products whose linked options have Shopify's handles are named", async t => {
  const { notes } =
    await read(`Handle,Title,Option1 Name,Option1 Value,Option1 Linked To,Option2 Name,Option2 Value,Option2 Linked To,Variant Price
jacket,Jacket,Fit,slim,,Color,moss-green,product.metafields.shopify.color-pattern,60
jacket,,,slim,,,night-blue,,60
boot,Boot,Size,42,product.metafields.shopify.shoe-size,,,,80
sock,Sock,Size,42,product.metafields.shopify.shoe-size,,,,8
sock,,,42-5,,,,,8
clog,Clog,Size,9.5,product.metafields.shopify.shoe-size,,,,30
fan,Fan,Color,赤,product.metafields.shopify.color-pattern,,,,12
cap,Cap,Color,Red,product.metafields.shopify.color-pattern,Fit,slim,,9`)

  t.equal(
    notes.at(-1),
    `options with Shopify's internal values, which you may want to rename: "Jacket" ("moss-green"), "Sock" ("42-5")`,
  )
})

t.test('rows with SKUs that share a title get their sizes in it, and rows without keep their names', async t => {
  const { products } = await read(`Name,Size,SKU,Price
Cider,,1,5
Cider,1 L,2,5
Pear  juice,200 ml,3,5
Pear juice,2 L,4,5
Milk,1 L,5,5
Tea,,6,5
Tea,1 kg,,5
Oil 1 L,,7,5
Oil 1 L,1 L,8,5`)

  t.strictSame(
    products.map(({ name, title }) => [name, title]),
    [
      ['1', 'Cider'],
      ['2', 'Cider - 1 L'],
      ['3', 'Pear juice - 200 ml'],
      ['4', 'Pear juice - 2 L'],
      ['5', 'Milk'],
      ['6', 'Tea'],
      ['Tea', undefined],
      ['7', 'Oil 1 L'],
      ['8', 'Oil 1 L'],
    ],
  )
})

t.test('a row that gains a SKU stays the same product, although its title gains the size', async t => {
  const plan = async (rows: string) => {
    const { products, listings } = await read(`Title,Size,SKU,Stock,Price\n${rows}`)
    const shop = [{ name: 'Cap' }, { name: 'C2', title: 'Cap' }].map(product => ({ ...product, price: 3, quantity: 1 }))
    return planImport(products, shop, { fileListings: listings })
  }

  t.strictSame((await plan('Cap,S,,1,3\nCap,,C2,1,3')).changes, [])

  const { changes, lines, listings } = await plan('Cap,S,C1,1,3\nCap,,C2,1,3')
  t.strictSame(changes, [{ name: 'Cap', title: 'Cap - S', sku: 'C1' }])
  t.strictSame(lines.slice(0, 2), ['new titles: "Cap" → "Cap - S"', 'new SKUs: "Cap" C1'])
  t.strictSame(listings[0]?.variants, [{ name: 'Cap', values: ['S'] }])

  const twoSizes = await plan('Cap,S,C1,1,3\nCap,M,C3,1,3\nCap,,C2,1,3')
  t.equal(twoSizes.lines[0], 'new: "Cap - S", "Cap - M"', 'one of several sizes never had the plain title')
})

t.test('every kind of file gets a note on a price of 0', async t => {
  for (const text of [
    'Handle,Title,Variant SKU,Variant Price\ntent,Tent,A,0.00',
    'Type,SKU,Name,Published,Regular price\nsimple,A,Tent,1,0',
    'name,price,listing,listing title\nA,0,tent,Tent',
    '[{"name":"A","price":0}]',
  ]) {
    t.strictSame((await read(text)).notes, ['free because their price is 0: "A"'], text)
  }
})

t.test('a Handle column keeps the warning about a column that may hide products', async t => {
  const rows = 'SKU,Name,Price,State\nmug,A,Mug,9,active\ncap,B,Cap,9,hidden'
  const { warnings } = await read(`Note,${rows}`)
  t.match(warnings[0], /^hidden products may go on sale, because Bazaar ignores "State"/)
  t.strictSame((await read(`Handle,${rows}`)).warnings, warnings)
})
