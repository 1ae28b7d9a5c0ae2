import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { BazaarClient } from '@bazaar/client'
import { ProductRequest, publicAttributeNames } from '@bazaar/contract'
import t from 'tap'
import { TestShop } from '../support/test-shop.ts'

/** Two values of each attribute. */
const examples = {
  title: ['Penguin', 'Emperor penguin'],
  perCustomer: [2, 3],
  sku: ['T-1', 'T-2'],
}

const shop = new TestShop(t, { args: ['--replicas', '1', '--products', 'none'] })
await shop.up()

const isPublic = name => publicAttributeNames.includes(name)

t.test('every field that a client can set has examples', async t => {
  t.strictSame(
    new Set(['price', 'quantity', ...Object.keys(examples)]),
    new Set(Object.keys(ProductRequest.properties)),
  )
})

for (const [name, [first, second]] of Object.entries(examples)) {
  t.test(`a change of only ${name} reaches the response, the events, and the catalog`, async t => {
    const path = `/products/${name}`
    const publicValue = isPublic(name) ? second : undefined
    await shop.requestOrThrow('PUT', path, { price: 5, quantity: 1, [name]: first })

    const key = { 'idempotency-key': name }
    t.equal((await shop.requestOrThrow('PUT', path, { [name]: second }, key))[name], publicValue)
    t.hasStrict(await shop.request('PUT', path, { [name]: first }, key), { error: { reason: 'KEY_REUSED' } })
    t.equal((await shop.requestOrThrow('GET', path))[name], second)

    const client = new BazaarClient(shop.url)
    t.teardown(() => client.close())
    for await (const event of client.streamProductEvents({ after: 0 })) {
      if (event.name !== name) continue
      t.equal(event[name], publicValue)
      break
    }
  })
}

for (const source of ['its snapshot', 'the log']) {
  t.test(
    `a restarted catalog gets every attribute from ${source}, and shows only public ones to customers`,
    async t => {
      await shop.stop()
      if (source === 'the log') rmSync(join(shop.dataDirectory, 'catalog-1'), { recursive: true })
      await shop.up()

      const products = await shop.requestOrThrow('GET', '/products')
      for (const [name, [, value]] of Object.entries(examples)) {
        t.equal(products.find(product => product.name === name)[name], value)
        t.equal((await shop.requestAsBuyer('GET', `/products/${name}`)).data[name], isPublic(name) ? value : undefined)
      }
    },
  )
}

t.test("the online store's list has every public attribute, and no other", async t => {
  await shop.requestOrThrow('PUT', '/store', { name: 'Night Trains' })
  const products = await shop.requestOrThrow('GET', '/store/products')
  for (const [name, [, value]] of Object.entries(examples)) {
    t.equal(products.find(product => product.name === name)[name], isPublic(name) ? value : undefined)
  }
})
