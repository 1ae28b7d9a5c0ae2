// A SKU that misses a renaming must not be sold under its old title.
import t from 'tap'
import { TestShop } from '../support/test-shop.ts'

const shop = new TestShop(t, { args: ['--replicas', '1', '--products', 'none'] })
await shop.up()

/** Adds a product with the sizes S and M, whose SKUs' titles end in `labels`. */
async function addProduct(title: string, labels = ['S', 'M']) {
  const names = [`${title}-1`, `${title}-2`]
  const toStructure = sizes => ({
    options: [{ name: 'Size', values: sizes }],
    variants: sizes.map((size, index) => ({ name: names[index], values: [size] })),
  })

  const skus = names.map((name, index) => ({ name, title: `${title} - ${labels[index]}`, price: 40 }))
  await shop.requestOrThrow('PUT', '/products', skus)
  const { id } = await shop.requestOrThrow('POST', '/listings', { title, ...toStructure(['S', 'M']) })

  return {
    path: `/products/${names[1]}`,
    save: (sizes, change = {}) => shop.requestOrThrow('PUT', `/listings/${id}`, { ...toStructure(sizes), ...change }),
    archive: () => Promise.all(names.map(name => shop.requestOrThrow('DELETE', `/products/${name}`))),
    async restore() {
      const restorations = names.map(name => ({ name, price: 40 }))
      return (await shop.requestOrThrow('PUT', '/products', restorations)).map(({ title }) => title)
    },
  }
}

t.test('a restored SKU gets the title of its renamed size', async t => {
  const { path, save } = await addProduct('Hoodie')
  await shop.requestOrThrow('DELETE', path)
  await save(['S', 'XL'])

  t.equal((await shop.requestOrThrow('PUT', path, { price: 45 })).title, 'Hoodie - XL')
  t.hasStrict(await shop.requestOrThrow('GET', path), { title: 'Hoodie - XL', price: 45 })
})

t.test('a product that was renamed while it was archived is restored under its new title', async t => {
  const { archive, save, restore } = await addProduct('Parka')
  await archive()
  await save(['S', 'XL'], { title: 'Jacket' })
  t.strictSame(await restore(), ['Jacket - S', 'Jacket - XL'])
})

t.test('an archived product whose sizes were all renamed is restored under its new titles', async t => {
  const { archive, save, restore } = await addProduct('Coat')
  await save(['S', 'M'], { title: 'Raincoat' })
  await archive()
  await save(['36', 'M'])
  await save(['38', '40'], { title: 'Trench' })
  t.strictSame(await restore(), ['Trench - 38', 'Trench - 40'])

  const own = await addProduct('Robe', ['Small', 'Medium'])
  await own.archive()
  await own.save(['38', '40'])
  t.strictSame(await own.restore(), ['Robe - Small', 'Robe - Medium'])
})

t.test('a SKU that rejoins its listing gets the title of its new size', async t => {
  const { path, save } = await addProduct('Shirt')
  await save(['S'])
  await save(['S', 'XL'])
  t.equal((await shop.requestOrThrow('GET', path)).title, 'Shirt - XL')
})

t.test("titles of the seller's own stay", async t => {
  const { archive, save, restore } = await addProduct('Vest', ['Small', 'Medium'])
  await save(['S'])
  await save(['S', 'M'])
  await archive()
  t.strictSame(await restore(), ['Vest - Small', 'Vest - Medium'])

  const mixed = await addProduct('Cape', ['S', 'Medium'])
  t.equal((await shop.requestOrThrow('PUT', mixed.path, { price: 45 })).title, 'Cape - Medium')
})
