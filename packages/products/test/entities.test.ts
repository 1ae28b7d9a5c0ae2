import { decodeHtmlEntities, escapeHtmlEntities } from '@bazaar/contract/rules/html-entities'
import t from 'tap'
import { openProductFile, planImport, readProducts } from '../src/index.ts'

t.test('every spelling of a numeric entity is decoded, and survives an export as text', async t => {
  for (const [entity, text] of [
    ['&#x2f;', '/'],
    ['&#x2F;', '/'],
    ['&#X2F;', '/'],
    ['&#x0000002F;', '/'],
    ['&#47;', '/'],
    ['&#00000047;', '/'],
    ['&#x01F600;', '😀'],
    ['&#55357;&#56832;', '😀'],
    ['&#146;', '’'],
    ['&#x80;', '€'],
    ['&#x110000;', '&#x110000;'],
    ['&#99999999999;', '&#99999999999;'],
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
