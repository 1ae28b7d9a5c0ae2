import t from 'tap'
import { openProductFile, type ReadProductsOptions, readProducts } from '../src/index.ts'

const read = async (text: string, options: ReadProductsOptions = {}) =>
  readProducts(await openProductFile(Buffer.from(text), 'list.csv'), options)
const metafield = 'Quantity (product.metafields.custom.pack_quantity)'

t.test("a custom field doesn't become the stock, the price, or the SKU", async t => {
  for (const pattern of [
    '* (product.metafields.custom.a)',
    '* (variant.metafields.custom.a)',
    '* [custom.a]',
    'Metafield: custom.* [number_integer]',
    'Meta: _*',
    '* (Meta)',
    '* (custom field)',
    '* (champ personnalisé)',
    '* (x_studio_a)',
  ]) {
    const headings = ['Quantity', 'SKU', 'Regular price', 'Sale price', 'Availability', 'Title']
    const row = headings.map(heading => pattern.replace('*', heading)).join(';')
    const { products } = await read(`Name;Price;${row}\nPegs;6;50;A1;8;2;backorder;Dr`)
    t.strictSame(products, [{ name: 'Pegs', price: 6 }], pattern)
  }
})

t.test("a custom field doesn't change the file's own count", async t => {
  const square = await read('Item Name;Price;Current Quantity Leeds;Current Quantity (custom attribute)\nPegs;6;7;50')
  t.strictSame(square.products, [{ name: 'Pegs', price: 6, quantity: 7 }])

  const list = await read('Name;Price;Stock (pcs);Track stock (custom field)\nPegs;6;7;no')
  t.strictSame(list.products, [{ name: 'Pegs', price: 6, quantity: 7 }])
})

t.test('the owner can map a metafield, now or in an earlier import', async t => {
  const file = `Handle;Title;Variant Price;${metafield}\npegs;Pegs;6;50`
  const mappings = [[metafield, 'quantity']] as const
  t.strictSame((await read(file)).products, [{ name: 'Pegs', price: 6 }])

  for (const options of [{ overrides: new Map(mappings) }, { savedMappings: mappings }]) {
    t.strictSame((await read(file, options)).products, [{ name: 'Pegs', price: 6, quantity: 50 }])
  }
})

t.test("a custom field that may hold a count doesn't hide a product, but one about visibility does", async t => {
  const listNames = async (name: string, cell: string) => {
    const { products } = await read(`Name;Price;${name} (product.metafields.custom.a)\nPegs;6;${cell}\nMug;9;`)
    return products.map(product => product.name)
  }

  for (const name of ['Availability', 'Available', 'Verfügbar', 'Disponible']) {
    t.strictSame(await listNames(name, '0'), ['Pegs', 'Mug'], name)
  }

  t.strictSame(await listNames('Available', 'false'), ['Mug'])
  t.strictSame(await listNames('Available online', '0'), ['Mug'])
})
