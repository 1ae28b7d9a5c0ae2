import { decodeHtmlEntities, escapeHtmlEntities } from '@bazaar/contract/rules/html-entities'
import t from 'tap'
import { openProductFile, planImport, readProducts } from '../src/index.ts'

t.test('every spelling of an entity is decoded, and survives an export as text', async t => {
  for (const [entity, text] of [
    ['Caf&eacute;', 'Café'],
    ['&Eacute;&frac12;&trade;', 'É½™'],
    ['&amp;eacute;', '&eacute;'],
    ['R&D; ?size=2&copy=1&notes;', 'R&D; ?size=2&copy=1&notes;'],
    ['&#x2f;', '/'],
    ['&#x2F;', '/'],
    ['&#X2F;', '/'],
    ['&#x0000002F;', '/'],
    ['&#47;', '/'],
    ['&#00000047;', '/'],
    ['&#x01F600;', '😀'],
    ['&#55357;&#56832;', '😀'],
    ['&#xD83D;&#xDE00;', '😀'],
    ['&#146;', '’'],
    ['&#x80;', '€'],
    ['&#x110000;', '\ufffd'],
    ['&#99999999999;', '\ufffd'],
    ['&#47', '&#47'],
  ] as const) {
    t.equal(decodeHtmlEntities(entity), text, entity)
    t.equal(decodeHtmlEntities(escapeHtmlEntities(entity)), entity)
  }
})

t.test("a product that an older release left encoded isn't added a second time", async t => {
  const getChanges = async (text: string, ...shop: { name: string; sku?: string; title?: string }[]) => {
    const { products } = readProducts(await openProductFile(Buffer.from(text), 'list.csv'))
    const shopProducts = shop.map(product => ({ ...product, price: 9, quantity: 5 }))
    return planImport(products, shopProducts, {}).changes
  }
  const name = 'AC&#x2F;DC'

  t.strictSame(await getChanges(`Name,Price,Stock\n${name},8,5`), [{ name: 'AC/DC', price: 8, quantity: 5 }])
  t.strictSame(await getChanges(`Name,Price,Stock\n${name},8,5`, { name }), [{ name, price: 8 }])
  t.strictSame(await getChanges(`SKU,Price\n${name},8`, { name: 'LP', sku: name }), [{ name: 'LP', price: 8 }])
  t.strictSame(await getChanges(`Name,Price,Stock\n${name},8,5`, { name: 'LP', title: name }), [
    { name: 'LP', price: 8 },
  ])
  t.strictSame(await getChanges('Name,Price\nA&#xA0;B,8', { name: 'LP', title: 'A&#xA0;B' }), [
    { name: 'LP', price: 8 },
  ])
  t.strictSame(await getChanges(`SKU,Name,Price,Stock\nLP,${name},9,5`, { name }), [
    { name, title: 'AC/DC', sku: 'LP' },
  ])
  t.strictSame(await getChanges('Name,Price,Stock\nAC&amp;#x2F;DC,9,5\nAC/DC,8,5', { name }), [
    { name: 'AC/DC', price: 8, quantity: 5 },
  ])
})

t.test('a file with named entities still matches the products that 1.12 made of it', async t => {
  for (const [cell, name] of [
    ['Caf&eacute;', 'Caf&eacute;'],
    ['Tea &amp; Caf&eacute;', 'Tea & Caf&eacute;'],
    ['Tea &amp;amp; Caf&eacute;', 'Tea &amp; Caf&eacute;'],
    ['Tea&shy;pot', 'Tea&shy;pot'],
  ] as const) {
    for (const [text, product] of [
      [`Name,Price,Stock\n${cell},8,5`, { name }],
      [`SKU,Name,Price,Stock\n${cell},Mug,8,5`, { name, title: 'Mug' }],
    ] as const) {
      const { products } = readProducts(await openProductFile(Buffer.from(text), 'list.csv'))
      const { changes, gone } = planImport(products, [{ ...product, price: 9, quantity: 5 }], { removeOthers: true })
      t.strictSame({ changes, gone }, { changes: [{ name, price: 8 }], gone: [] }, text)
    }
  }
})

/** Plans an import into the shop that 1.9 made from `first`. The placeholder `ENCODED` keeps the entity as it was. */
async function planAfterOlderImport(first: string, next: string, { isArchived = false } = {}) {
  const read = async (text: string) => readProducts(await openProductFile(Buffer.from(text), 'list.csv'))
  const firstFile = await read(first.replaceAll('&#x2F;', 'ENCODED'))
  const shop = JSON.parse(JSON.stringify(firstFile).replaceAll('ENCODED', '&#x2F;'))
  const shopListings = shop.listings.map(listing => ({ ...listing, id: listing.handle, images: [] }))

  const { products, listings } = await read(next)
  return isArchived
    ? planImport(products, [], { fileListings: listings, archivedProducts: shop.products, removeOthers: true })
    : planImport(products, shop.products, { fileListings: listings, shopListings })
}

t.test('an archived product with an encoded name is restored with the stock that it had', async t => {
  const header = 'Name,Price,Stock,Description'
  const plan = await planAfterOlderImport(`${header}\nA&#x2F;B,9,1,`, `${header}\nA&#x2F;B,9,5,Live`, {
    isArchived: true,
  })

  t.strictSame(plan.changes, [{ name: 'A&#x2F;B', price: 9 }])
  t.match(plan.lines[0], /^restored, keeping the old stock: "A\/B" 1$/)
  t.strictSame(
    plan.listings.flatMap(({ variants }) => variants.map(({ name }) => name)),
    ['A&#x2F;B'],
  )
})

t.test("an archived product with an encoded name doesn't displace one with the file's name or title", async t => {
  const encoded = { name: 'A&#x2F;B', price: 9, quantity: 1 }
  const file = [{ name: 'A/B', price: 8 }]

  const active = [{ name: 'LP', title: 'A/B', price: 9, quantity: 1 }]
  t.strictSame(planImport(file, active, { archivedProducts: [encoded] }).changes, [{ name: 'LP', price: 8 }])
  t.strictSame(
    planImport(file, [], { archivedProducts: [{ ...encoded, name: 'A/B' }, encoded], removeOthers: true }).changes,
    file,
  )
})

t.test('products with the same encoded title keep their prices if the rows change places', async t => {
  for (const [header, cheap, dear] of [
    ['ID,Name,Price,Stock', '41,A&#x2F;B,9,5', '42,A&#x2F;B,19,7'],
    ['Handle,Title,Variant Price,Variant Inventory Qty', 'cd,A&#x2F;B,9,5', 'lp,A&#x2F;B,19,7'],
  ]) {
    const { changes } = await planAfterOlderImport(`${header}\n${cheap}\n${dear}`, `${header}\n${dear}\n${cheap}`)
    t.strictSame(
      changes.filter(({ price, quantity, sku }) => price ?? quantity ?? sku),
      [],
      header,
    )
  }
})

t.test('a product with an encoded name is found after it got a SKU and another title', async t => {
  const shop = [{ name: 'A&#x2F;B', sku: 'S7', title: 'A/B (LP)', price: 9, quantity: 5 }]
  t.strictSame(planImport([{ name: 'A/B', price: 8, quantity: 5 }], shop, {}).changes, [{ name: 'A&#x2F;B', price: 8 }])
})

t.test('a file with only one variant finds it after an import has decoded its title', async t => {
  const { products, listings } = readProducts(
    await openProductFile(Buffer.from('ID,Name,Size,Price,Stock\n40,A&#x2F;B,L,8,1'), 'list.csv'),
  )
  const sizes = ['L', 'M']
  const shop = sizes.map(size => ({ name: `A&#x2F;B - ${size}`, title: `A/B - ${size}`, price: 9, quantity: 1 }))
  const variants = sizes.map(size => ({ name: `A&#x2F;B - ${size}`, values: [size] }))
  const shopListings = [{ id: 'a-b', title: 'A/B', options: [{ name: 'Size', values: sizes }], variants, images: [] }]

  const { changes } = planImport(products, shop, { fileListings: listings, shopListings })
  t.hasStrict(changes, [{ name: 'A&#x2F;B - L', price: 8 }])
  t.equal(changes.length, 1)
})
