import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import type { ProductCache } from '../../src/products/cache.ts'
import { noDrafts } from '../../src/products/drafts.ts'
import { PublicProducts } from '../../src/products/public-products.ts'

t.test('a long list loses its drafts once for all clients, and other requests are served meanwhile', async t => {
  const products = Array.from({ length: 5000 }, (_, index) => ({ name: `LP-${index}`, price: 1, quantity: 1 }))
  const list = Buffer.from(JSON.stringify({ data: products }))
  const cache = { lists: { getListJson: async () => list } } as unknown as ProductCache
  const isDraft = (name: string) => name.endsWith('99')
  const publicProducts = new PublicProducts(cache, { ...noDrafts, size: 50, has: isDraft })

  const responses = Promise.all([publicProducts.getListJson(), publicProducts.getListJson()])
  t.equal(await Promise.race([responses.then(() => 'list'), setImmediate('other request')]), 'other request')

  const [first, second] = await responses
  t.ok(first === second)
  t.equal(first.toString(), JSON.stringify({ data: products.filter(({ name }) => !isDraft(name)) }))
})

t.test('a long list stays valid if thousands of products in a row are drafts, or none is', async t => {
  const products = Array.from({ length: 20_000 }, (_, index) => ({ name: `LP-${index}`, title: '"Café"', price: 1 }))
  const list = Buffer.from(JSON.stringify({ data: products }))
  const cache = { lists: { getListJson: async () => list } } as unknown as ProductCache
  const kept = [...products.slice(4000, 8000), ...products.slice(12_000, 16_000)]
  const keptNames = new Set(kept.map(({ name }) => name))
  const publicProducts = new PublicProducts(cache, { ...noDrafts, size: 12_000, has: name => !keptNames.has(name) })

  t.ok((await publicProducts.getListJson()).equals(Buffer.from(JSON.stringify({ data: kept }))))
})

t.test('a page reads a long stretch of drafts once, until a product in it is restored', async t => {
  const names = ['A', 'B', ...Array.from({ length: 5000 }, (_, index) => `draft ${index}`), 'C']
  let readCount = 0
  const fetchPage = async ({ after, limit }) => {
    const start = names.indexOf(after) + 1
    const data = names.slice(start, start + limit).map(name => ({ name }))
    readCount += data.length
    return { data, next: start + limit < names.length ? data.at(-1).name : null }
  }

  let revision = 'first'
  const drafts = { ...noDrafts, size: 5000, has: name => name.startsWith('draft'), readRevision: async () => revision }
  const publicProducts = new PublicProducts({ lists: { fetchPage } } as unknown as ProductCache, drafts)
  const listAfterA = async (limit: number) => {
    const { data, next } = await publicProducts.fetchPage({ after: 'A', limit })
    return [...data.map(({ name }) => name), next]
  }

  t.strictSame(await listAfterA(5), ['B', 'C', null])
  readCount = 0
  t.strictSame(await listAfterA(20), ['B', 'C', null])
  t.equal(readCount, 21)

  names.splice(3000, 0, 'restored')
  revision = 'second'
  t.strictSame(await listAfterA(20), ['B', 'restored', 'C', null])
  t.strictSame(await listAfterA(2), ['B', 'restored', 'restored'])
})
