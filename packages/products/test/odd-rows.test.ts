import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import {
  type ColumnRole,
  openProductFile,
  type ProductFile,
  planImport,
  readProducts,
  type ShopListing,
  type ShopProduct,
} from '../src/index.ts'

async function read(text: string, roles: Record<string, ColumnRole> = {}): Promise<ProductFile> {
  const options = { includeDrafts: true, allowPartial: true, overrides: new Map(Object.entries(roles)) }
  return readProducts(await openProductFile(Buffer.from(text), 'export.csv'), options)
}

const shopify = (...rows: string[]) =>
  ['Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Qty,Variant Price,Status', ...rows].join('\n')
const wooCommerce = (...rows: string[]) =>
  ['ID,Type,SKU,Name,Published,Stock,Regular price,Parent,Attribute 1 name,Attribute 1 value(s)', ...rows].join('\n')

const red = 'red,Red ring,Title,Default Title,RING,2,41,active'
const blue = 'blue,Blue ring,Title,Default Title,RING,3,42,active'

t.test('rows of an export may share a SKU, and rows of a handmade list may not', async t => {
  const { products, notes } = await read(shopify(red, blue))
  t.strictSame(products, [
    { name: 'RING', title: 'Red ring', price: 41, quantity: 2 },
    { name: 'RING - blue', title: 'Blue ring', price: 42, quantity: 3 },
  ])
  t.strictSame(notes, ['given a SKU of their own because another row has the same one: "RING - blue"'])

  t.strictSame((await read('SKU,Name,Price\nRING,Red,1\nRING,Blue,2')).errors, [
    'row 3: "RING" is also in row 2; their prices differ, so give this one its own SKU',
  ])

  const error = 'row 3: "RING" is also in row 2; remove one of them'
  t.strictSame((await read(shopify(red, red))).errors, [error], 'a row that is there twice adds no stock')
})

t.test('a later export finds the products that share a SKU, in any order and by themselves', async t => {
  const first = await read(shopify(red, blue))
  const products = first.products.map(product => ({ quantity: 0, ...product }))
  const shopListings = first.listings.map(
    listing => ({ ...listing, id: listing.handle, description: '', images: [] }) as unknown as ShopListing,
  )

  for (const rows of [[red, blue], [blue, red], [blue], [red], [red.replace('41', 'x'), blue]]) {
    const file = await read(shopify(...rows))
    const plan = planImport(file.products, products, { counted: true, fileListings: file.listings, shopListings })
    t.strictSame([plan.changes, plan.counts, plan.listings], [[], [], []], rows.join(' '))
  }
})

t.test('variations may repeat their options, share their stock, or have no price', async t => {
  const { products, notes, errors } = await read(
    wooCommerce(
      '1,variable,,Basin,1,9,50,,Color,"White, Gray, Red"',
      '2,variation,,Basin,1,2,51,id:1,Color,White',
      '3,variation,,Basin,1,4,52,id:1,Color,White',
      '4,variation,B-G,Basin,1,,,id:1,Color,Gray',
      '5,variation,B-R,Basin,1,parent,53,id:1,Color,Red',
    ),
  )
  t.strictSame(products, [
    { name: 'Basin - White', price: 51, quantity: 2 },
    { name: 'Basin - White - 3', title: 'Basin - White', price: 52, quantity: 4 },
    { name: 'B-R', title: 'Basin - Red', price: 53 },
  ])
  t.strictSame(errors, [])
  assertShape(t, notes, [
    / stock is shared.*"B-R"$/,
    /^given a SKU/,
    /^price ignored.*"Basin"$/,
    /a price: "B-G"$/,
    /^listed separately .*: row 4/,
  ])
})

t.test("a bad row leaves the file's notes, kind, and currency alone", async t => {
  t.hasStrict(await read('SKU,Price,Shelf\nA,ask us,\nB,5 €,\nC,$1,\nD,$2,'), {
    products: [{ name: 'C' }, { name: 'D' }],
    notes: ['not used: "Shelf"'],
    isPriceList: true,
    invalidRowCount: 2,
  })
})

t.test('only attributes that vary become options', async t => {
  const headers = [2, 3, 4].map(number => `,Attribute ${number} name,Attribute ${number} value(s)`).join('')
  const constants = 'Brand,Acme,Origin,Peru,Fabric,Wool'
  const { listings, notes } = await read(
    wooCommerce(
      `1,variable,,Hat,1,,,,${constants},Size,"S, M"`,
      `2,variation,S,Hat,1,1,5,id:1,${constants},Size,S`,
      `3,variation,M,Hat,1,1,5,id:1,${constants},Size,M`,
    ).replace('\n', `${headers}\n`),
  )
  t.strictSame(listings[0]?.options, [{ name: 'Size', values: ['S', 'M'] }])
  assertShape(t, notes, [/^options skipped .*"Brand, Origin, Fabric"/])

  const handmade = await read('Name,Price,Color,Material,Style,Size\nTee,1,Red,Wool,Slim,S\nTee,1,Red,Wool,Slim,M')
  t.strictSame(handmade.listings[0]?.options, [{ name: 'Size', values: ['S', 'M'] }])
})

t.test("WooCommerce's escapes are decoded in every field, however the columns were mapped", async t => {
  const rows = String.raw`
1,variable,,Green\ntea,1,,,Pack,"0\,5 kg, 1 kg","One\ntwo\, three","Tea\, loose"
2,variation,T,"Green\ntea - 0\,5 kg",1,5,id:1,Pack,"0\,5 kg",,`
  const english = await read(
    `ID,Type,SKU,Name,Published,Regular price,Parent,Attribute 1 name,Attribute 1 value(s),Description,Categories${rows}`,
  )
  t.strictSame(english.products, [{ name: 'T', title: 'Green tea - 0,5 kg', price: 5 }])
  t.hasStrict(english.listings, [{ title: 'Green tea', description: 'One\ntwo, three', category: 'Tea, loose' }])

  const roles = { Nazwa: 'title', Cena: 'price', Wartości: 'variant', Opis: 'description', Dział: 'category' } as const
  const simple = String.raw`3,simple,M,"Mug\, blue",1,9,,,,"One\ntwo","Cups\, mugs"`
  const polish = await read(`ID,Rodzaj,SKU,Nazwa,Stan,Cena,Rodzic,Cecha,Wartości,Opis,Dział${rows}\n${simple}`, roles)
  t.strictSame(polish.errors, [])
  t.strictSame(
    polish.products.map(({ title }) => title),
    ['Green tea - 0,5 kg', 'Mug, blue'],
  )
  t.hasStrict(polish.listings[1], { description: 'One\ntwo', category: 'Cups, mugs' })
})

t.test('a file from an unknown system is rejected with one message', async t => {
  for (const text of [
    'handleId,fieldType,name,sku,price,surcharge\np,Product,Scarf,,0.0,\np,Variant,,S,,45',
    'handle,fieldType,name,price\np,PRODUCT,Scarf,45',
    'Item Type,Product Name,Price\nProduct,Scarf,0\nSKU,Red,45\nRule,,5',
    'sku,product_type,name,price\nA,configurable,Scarf,0\nB,simple,Scarf red,45',
  ]) {
    await t.rejects(read(text), { message: /^the file's layout isn't known[^\n]*$/ }, text)
  }

  t.strictSame((await read('Name,Price\nFlyer,0')).notes, ['free because their price is 0: "Flyer"'])
})

t.test('the hint for a missing column names the columns whose values fit', async t => {
  await t.rejects(read('Name,Marka,Aktywny,Cena\nTux,Acme,1,9.50\nFox,Acme,0,8'), { message: /--column "Cena=price"$/ })
  await t.rejects(read('Nr,Nazwa,Price\n7,Tux,9.50'), { message: /--column "Nazwa=title"$/ })
  await t.rejects(read('Name,Marka,Waga,Cena\nTux,Acme,2,9.50'), {
    message: /fit in "Waga", "Cena"; .*"HEADING=price"$/,
  })
})

t.test('no product gets a name that the shop would reject', async t => {
  const { products } = await read(shopify('dot,.,Title,Default Title,,1,5,draft'))
  t.strictSame(products, [{ name: '. - dot', title: '.', price: 5, quantity: 1 }])
  t.strictSame((await read('Name,Price\n..,1\nTux,1')).errors, ['row 2: the name must be more than dots, got ".."'])
})

const variantSeed = fc.record({
  sku: fc.constantFrom('', 'A', 'B', 'C'),
  size: fc.constantFrom('S', 'M', 'L'),
  quantity: fc.nat(50),
  isPriced: fc.integer({ min: 0, max: 4 }).map(number => number > 0),
})
const catalogs = fc.array(
  fc.record({
    title: fc.constantFrom('Mug', 'Tee', '.'),
    isDraft: fc.boolean(),
    variants: fc.array(variantSeed, { minLength: 1, maxLength: 4 }),
  }),
  { minLength: 1, maxLength: 5 },
)
const badRows = fc.record({
  position: fc.nat(),
  variant: variantSeed,
  cells: fc.constantFrom('1,ask us', '1,-5', '1,9.999', 'many,5', '1.5,5', '2000000,5'),
})

const seed = Number(process.env.SEED ?? 1)

for (const platform of ['Shopify', 'WooCommerce']) {
  t.test(`each priced row from ${platform} arrives, and a bad row changes no other (SEED=${seed})`, async t => {
    const isShopify = platform === 'Shopify'
    const property = fc.asyncProperty(catalogs, badRows, async (catalog, bad) => {
      const parents: string[] = []
      const rows = catalog.flatMap(({ title, isDraft, variants }, number) => {
        const [status, published] = isDraft ? ['draft', -1] : ['active', 1]
        parents.push(`${number + 1},variable,,${title},${published},,,,Size,"S, M, L"`)
        const format = (id: number, { sku, size }: { sku: string; size: string }, cells: string) =>
          isShopify
            ? `p${number},${title},Size,${size},${sku},${cells},${status}`
            : `${id},variation,${sku},${title},${published},${cells},id:${number + 1},Size,${size}`

        // Shopify allows each combination of options only once. Each row's price is unique, and so identifies it.
        const allowed = isShopify ? [...new Map(variants.map(variant => [variant.size, variant])).values()] : variants
        return allowed.map((variant, index) => {
          const price = 100 + 10 * number + index
          const text = format(price, variant, `${variant.quantity},${variant.isPriced ? price : ''}`)
          return { ...variant, isDraft, price, text, format }
        })
      })

      const lines = rows.map(({ text }) => text)
      const readLines = (lines: string[]) =>
        read(
          isShopify
            ? shopify(...lines, 'z,Z,Size,S,Z,1,1,active')
            : wooCommerce(...lines, ...parents, '99,simple,Z,Z,1,1,1,,,'),
        )

      const file = await readLines(lines)
      const expected = rows.filter(({ isPriced }) => isPriced).map(({ price, quantity }) => [price, quantity])
      assert.deepEqual(
        file.products.map(({ price, quantity }) => [price, quantity]),
        [...expected, [1, 1]],
      )
      const names = file.products.map(({ name }) => name).sort()
      assert.equal(new Set(names).size, names.length)
      assert.deepEqual(file.listings.flatMap(({ variants }) => variants.map(({ name }) => name)).sort(), names)

      for (const [sku, sharers] of Map.groupBy(
        rows.filter(({ sku, isPriced }) => sku && isPriced),
        ({ sku }) => sku,
      )) {
        const keeper = sharers.find(({ isDraft }) => !isDraft) ?? sharers[0]
        assert.equal(file.products.find(({ name }) => name === sku)?.price, keeper.price, 'a draft takes no SKU')
      }

      const position = bad.position % rows.length
      const flawed = await readLines(
        lines.toSpliced(position, 0, rows[position]?.format(999, bad.variant, bad.cells) ?? ''),
      )
      assert.deepEqual([flawed.products, flawed.listings], [file.products, file.listings])
      assert.match(
        [...flawed.errors, ...flawed.draftErrors, ...flawed.notes].join('\n'),
        new RegExp(`row ${position + 2}:`),
      )
    })

    await t.resolves(fc.assert(property, { seed, numRuns: 100 }))
  })
}

/** Each title has one SKU, its uppercase form, which a file may give or leave out. */
const titles = fc.constantFrom('Mug', 'Tee', 'Hat')
const optional = (values: fc.Arbitrary<number>) => fc.option(values, { nil: undefined, freq: 3 })
const imports = fc.record({
  rows: fc.uniqueArray(
    fc.record({
      title: titles,
      hasSku: fc.boolean(),
      price: fc.nat(2),
      quantity: optional(fc.nat(2)),
      perCustomer: optional(fc.constantFrom(1, 2)),
    }),
    { selector: ({ title }) => title },
  ),
  options: fc.record(
    { counted: fc.boolean(), removeOthers: fc.boolean(), isPriceList: fc.boolean(), startingQuantity: fc.constant(5) },
    { requiredKeys: [] },
  ),
  /** The product of which a unit is ordered before the import. The unit stays on the shelf. */
  ordered: titles,
})

t.test(`a series of imports changes the shop as its model says (SEED=${seed})`, async t => {
  const reached = new Set<string>()
  const property = fc.property(fc.array(imports, { minLength: 8, maxLength: 8 }), steps => {
    const shop = new Map<string, ShopProduct & { onShelf: number; isActive: boolean }>()
    const list = (isActive: boolean) => [...shop.values()].filter(product => product.isActive === isActive)

    for (const { rows, options, ordered } of steps) {
      const find = (title: string) => list(true).find(product => (product.title ?? product.name) === title)
      const orderedProduct = find(ordered)
      if (orderedProduct?.quantity) orderedProduct.quantity--

      const file = rows.map(({ title, hasSku, ...values }) => ({
        ...values,
        ...(hasSku ? { name: title.toUpperCase(), title } : { name: title }),
      }))
      const plan = planImport(file, list(true), { ...options, archivedProducts: list(false) })

      const gone = list(true).filter(product => !rows.some(({ title }) => find(title) === product))
      const expected = { changes: [], counts: [], uncountedSkus: 0 }
      for (const [index, { title, hasSku, price, quantity, perCustomer }] of rows.entries()) {
        const { name } = file[index]
        const existing = find(title)
        if (existing !== undefined) {
          const change = {
            ...(price !== existing.price && { price }),
            ...(perCustomer && perCustomer !== existing.perCustomer && { perCustomer }),
            ...(hasSku && name !== (existing.sku ?? existing.name) && { sku: name }),
          }
          if (Object.keys(change).length > 0) expected.changes.push({ name: existing.name, ...change })
          if (name !== existing.name) reached.add(existing.sku ? 'a SKU that was added' : `a match by title: ${hasSku}`)

          if (options.counted && quantity !== undefined && quantity !== existing.onShelf) {
            expected.counts.push({ name: existing.name, counted: quantity, seen: existing.onShelf })
            if (existing.quantity < existing.onShelf) reached.add('a count with ordered units')
          }
        } else if (!options.isPriceList) {
          const isNamesake = product => (hasSku ? product.name === title && !product.sku : product.title === title)
          const archived = shop.get(name) ?? list(false).find(({ sku }) => sku === name)
          if (!options.removeOthers && (archived || list(false).some(isNamesake))) continue

          const isUncounted = quantity === undefined && archived === undefined
          if (quantity === undefined && options.startingQuantity) reached.add(`a starting quantity: ${isUncounted}`)
          expected.uncountedSkus += Number(isUncounted)

          const { quantity: _, ...fields } = file[index]
          const stock = quantity ?? options.startingQuantity
          if (archived === undefined)
            expected.changes.push(stock === undefined ? fields : { ...fields, quantity: stock })
          else expected.changes.push({ ...fields, name: archived.name })
          if (archived && options.counted && quantity !== undefined && quantity !== archived.onShelf) {
            expected.counts.push({ name: archived.name, counted: quantity, seen: archived.onShelf })
          }
        }
      }

      const { changes, counts, uncountedSkus } = plan
      assert.deepEqual({ changes, counts, uncountedSkus }, expected)
      assert.deepEqual(plan.gone, options.removeOthers ? gone.map(({ name }) => name) : [])

      for (const { quantity = 0, ...change } of changes) {
        shop.set(change.name, { quantity, onShelf: quantity, ...shop.get(change.name), ...change, isActive: true })
      }
      for (const { name, counted } of counts) Object.assign(shop.get(name), { quantity: counted, onShelf: counted })
      for (const name of plan.gone) shop.get(name).isActive = false
    }
  })

  fc.assert(property, { seed, numRuns: 200 })
  t.equal(reached.size, 6, `the runs reach every case: ${[...reached].join(', ')}`)
})

t.test('a title finds a product only if no other has it, and no other row or SKU claims it', async t => {
  const create = (name: string, title?: string, sku?: string) => ({ name, title, sku, price: 1, quantity: 1 })
  const listChanged = (file: ShopProduct[], shop: ShopProduct[]) =>
    planImport(file, shop, {}).changes.map(({ name }) => name)

  t.strictSame(listChanged([create('Mug')], [create('A', 'Mug'), create('B', 'Mug')]), ['Mug'])
  t.strictSame(listChanged([create('Mug'), create('A', 'Mug')], [create('A', 'Mug')]), ['Mug'])
  t.strictSame(listChanged([create('A', 'Mug'), create('B', 'Mug')], [create('Mug')]), ['Mug', 'B'])
  t.strictSame(listChanged([create('B', 'Mug')], [create('Mug', undefined, 'A')]), ['B'])
  t.strictSame(listChanged([create('A', 'Blue mug')], [create('Mug', 'Blue\nmug', 'A')]), [])
  t.strictSame(listChanged([create('Caf\u00e9')], [create('Cafe\u0301')]), [], "an older release's name is found")
})

t.test('a sale price counts from its first day to its last, and only if it is lower', async t => {
  const rows = [
    '8,2026-12-21,',
    '8,,2026-12-21',
    '8,2026-12-22,',
    '8,,2026-12-20',
    '12,,',
    '0,,',
    '8,2026-12-01/2026-12-20,',
  ]
  const header = 'Name,Regular price,Sale price,Date sale price starts,Date sale price ends'
  const text = [header, ...rows.map((row, index) => `P${index},10,${row}`)].join('\n')
  const { products } = readProducts(await openProductFile(Buffer.from(text), 'export.csv'), { today: '2026-12-21' })

  t.strictSame(
    products.map(({ price }) => price),
    [8, 8, 10, 10, 10, 10, 10],
  )
})

t.test('a draft gives way to a later product with its SKU in a handmade list too', async t => {
  const { products, errors } = await read('SKU,Name,Price,Status\nA,Copy,1,draft\nA,Mug,2,active')
  t.strictSame([products, errors], [[{ name: 'A', title: 'Mug', price: 2 }], []])
})

t.test('with an empty stock cell, a new SKU gets the starting quantity and an existing one keeps its own', async t => {
  const list = 'Name,Price,Stock\nCup,30,\nPlate,12,1\nJug,18,'
  const tracked = [
    'Handle,Title,Variant Inventory Tracker,Variant Inventory Qty,Variant Price',
    'cup,Cup,shopify,,30\nplate,Plate,shopify,1,12\njug,Jug,shopify,,18',
  ].join('\n')

  for (const text of [list, tracked]) {
    const { products, notes, errors } = await read(text)
    t.strictSame({ notes, errors }, { notes: ['no quantity in the file: "Cup", "Jug"'], errors: [] })

    const plan = planImport(products, [{ name: 'Jug', price: 18, quantity: 7 }], { startingQuantity: 5, counted: true })
    t.strictSame(plan.changes, [
      { name: 'Cup', price: 30, quantity: 5 },
      { name: 'Plate', price: 12, quantity: 1 },
    ])
    t.strictSame(plan.counts, [])

    const file = await openProductFile(Buffer.from(text), 'list.csv')
    t.throws(() => readProducts(file), /row 2: the quantity is missing/, 'a shop still refuses to start from it')
  }
})

t.test('a parent row without stock is skipped, unlike a variant or an ordinary product', async t => {
  for (const title of ['Hoodie', 'Hoodie S', '']) {
    const rows = ['MUG,Mug,,12,', 'HD,Hoodie,,30,', `HD-S,${title},S,30,2`, `HD-M,${title.replace('S', 'M')},M,30,`]
    const { products, notes, errors } = await read(['sku,name,size,price,stock', ...rows].join('\n'))

    t.strictSame(errors, ['row 3: the quantity is missing'])
    t.strictSame(
      products.map(({ name }) => name),
      ['MUG', 'HD-S', 'HD-M'],
    )
    t.equal(notes[0], 'no quantity in the file: "MUG", "HD-M"')
  }

  const { errors } = await read('sku,name,size,price,stock\nA,Hoodie,S,30,2\nB,Mug,,12,\nC,Hoodie,,30,')
  t.strictSame(errors, ['row 4: the quantity is missing'])
})

t.test('a totals row without stock is skipped anywhere in the file', async t => {
  const readWith = (label: string) => read(`Name,Price,Stock\nCup,30,1\nPlate,12,\n${label},\nJug,18,2`)

  for (const row of ['Subtotal,42', 'Subtotal cups,30', 'Zwischensumme,42', 'TOTAL:,99', 'Kitchen total,42']) {
    const { products, errors } = await readWith(row)
    t.strictSame([products.length, errors], [3, ['row 4: the quantity is missing']], row)
  }

  for (const row of ['Total Recall,9', 'Summer hat,42']) t.strictSame((await readWith(row)).errors, [], row)
})
