import type { Command, Product } from '@bazaar/contract'
import tap from 'tap'
import { flushPromises } from '../../../../packages/contract/test/manual-clock.ts'
import { json, setUpCache, tux } from '../fixtures/product-cache.ts'

const penguin: Product = { ...tux(5), title: 'Plush penguin' }

tap.test('a lookup by title waits for a product that this frontend has saved', async t => {
  const commands: Command[] = [
    { type: 'put', key: 'k', name: 'Tux', title: 'Plush penguin' },
    { type: 'product', key: 'k', name: 'Tux', price: 25.99 },
    { type: 'withdraw', key: 'k', name: 'Twin' },
  ]

  for (const command of commands) {
    for (const outdated of [null, { ...tux(1), name: 'Fox', title: 'Plush penguin' }]) {
      const { cache, catalog } = setUpCache()
      cache.applyCommandResult(command, { index: 11 })

      const lookup = cache.fetch('Plush penguin')
      catalog.lastRequest('Plush penguin').respond({ index: 10, data: outdated })
      await flushPromises()

      t.equal(catalog.lastRequest('Plush penguin').index, 11, command.type)
      catalog.lastRequest('Plush penguin').respond({ index: 11, data: penguin })
      t.equal(await lookup, json(penguin))
    }
  }
})

tap.test("a lookup by title doesn't share a request that began before the title was saved", async t => {
  const { cache, catalog } = setUpCache()
  cache.applyCommandResult({ type: 'put', key: 'a', name: 'Fox', title: 'Plush fox' }, { index: 11 })
  void cache.fetch('Plush penguin')
  catalog.lastRequest('Plush penguin').respond({ index: 10, data: null })
  await flushPromises()

  cache.applyCommandResult({ type: 'put', key: 'b', name: 'Tux', title: 'Plush penguin' }, { index: 12 })
  const lookup = cache.fetch('Plush penguin')
  t.equal(catalog.requests.length, 3)

  catalog.lastRequest('Plush penguin').respond({ index: 12, data: penguin })
  t.equal(await lookup, json(penguin))
})

tap.test("a lookup by SKU doesn't wait for another product's new title", async t => {
  const { cache, catalog, fill } = setUpCache()
  cache.applyCommandResult({ type: 'put', key: 'k', name: 'Fox', title: 'Plush fox' }, { index: 11 })
  t.equal(await fill(10, tux(5)), json(tux(5)))
  t.equal(catalog.requests.length, 1)
})
