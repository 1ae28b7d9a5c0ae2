import t from 'tap'
import { openProductFile, planImport, readProducts, type ShopListing } from '../src/index.ts'

const formats = {
  spreadsheet: (sizes: string[]) => ['SKU,Name,Price,Size', ...sizes.map(size => `T-${size},Tee,20,${size}`)],
  shopify: (sizes: string[]) => [
    'Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price',
    ...sizes.map(size => `tee,Tee,Size,${size},T-${size},20`),
  ],
  wooCommerce: (sizes: string[]) => [
    'ID,Type,SKU,Name,Published,Regular price,Parent,Attribute 1 name,Attribute 1 value(s)',
    `1,variable,T,Tee,1,,,Size,"${sizes.join(', ')}"`,
    ...sizes.map((size, index) => `${index + 2},variation,T-${size},Tee - ${size},1,20,T,Size,${size}`),
  ],
}

/** Returns the sizes of each listing that an import would save. */
async function planSizes(rows: string[], shopListings: ShopListing[] = []) {
  const file = readProducts(await openProductFile(Buffer.from(rows.join('\n')), 'products.csv'))
  const products = shopListings.flatMap(({ variants }) =>
    variants.map(({ name }) => ({ name, price: 20, quantity: 1 })),
  )
  const { listings } = planImport(file.products, products, { fileListings: file.listings, shopListings })
  return listings.map(({ options }) => options[0]?.values)
}

const alphabetical = ['L', 'M', 'S', 'XL']
const bySize = ['S', 'M', 'L', 'XL']

const createTee = (values: string[], rowOrder = alphabetical): ShopListing => ({
  id: 'tee',
  title: 'Tee',
  description: '',
  category: null,
  isDraft: false,
  delivery: 'ship',
  position: 0,
  manufacturer: '',
  safety: '',
  opens: null,
  extraShipping: 0,
  taxCode: null,
  options: [{ name: 'Size', values }],
  variants: rowOrder.map(size => ({ name: `T-${size}`, values: [size] })),
  images: [],
})

for (const [format, write] of Object.entries(formats)) {
  t.test(`${format}: a new product's alphabetical sizes are sorted by size, and other values aren't`, async t => {
    t.strictSame(await planSizes(write(alphabetical)), [bySize])
    t.strictSame(await planSizes(write(['2XL', 'Large', 'Small'])), [['Small', 'Large', '2XL']])

    for (const values of [
      ['XL', 'L', 'M', 'S'],
      ['A', 'L', 'M', 'S'],
      ['1 kg', '250 g'],
    ]) {
      t.strictSame(await planSizes(write(values)), [values])
    }
  })

  t.test(`${format}: the same file changes nothing, whether or not the shop has sorted its sizes`, async t => {
    t.strictSame(await planSizes(write(alphabetical), [createTee(bySize)]), [])
    t.strictSame(await planSizes(write(alphabetical), [createTee(alphabetical)]), [])
  })

  t.test(`${format}: a size that is added later is sorted in only if the shop's sizes are sorted`, async t => {
    const rows = write([...alphabetical, 'XS'])
    t.strictSame(await planSizes(rows, [createTee(bySize)]), [['XS', 'S', 'M', 'L', 'XL']])
    t.strictSame(await planSizes(rows, [createTee(alphabetical)]), [['L', 'M', 'S', 'XL', 'XS']])
  })

  t.test(`${format}: sizes stay sorted when an addition makes the file no longer alphabetical`, async t => {
    const appended = [...alphabetical, '2XL']
    const grown = [...bySize, '2XL']
    t.strictSame(await planSizes(write(appended), [createTee(bySize)]), [grown])
    t.strictSame(await planSizes(write(appended), [createTee(grown, appended)]), [])
    t.strictSame(await planSizes(write(['XS', ...appended, '3XL']), [createTee(grown, appended)]), [
      ['XS', 'S', 'M', 'L', 'XL', '2XL', '3XL'],
    ])

    const reordered = ['XL', 'L', 'M', 'S']
    t.strictSame(await planSizes(write(reordered), [createTee(bySize)]), [reordered], 'a file can still reorder them')
  })
}

t.test("Bazaar's own spreadsheet keeps its order in another shop", async t => {
  const headings = 'name,price,listing,listing title,option 1 name,option 1 value'
  const rows = alphabetical.map(size => `T-${size},20,tee,Tee,Size,${size}`)
  t.strictSame(await planSizes([headings, ...rows]), [alphabetical])
})
