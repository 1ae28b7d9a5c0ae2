import t, { type Test } from 'tap'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { ownerHeaders, setUpFrontend } from '../fixtures/frontend.ts'

const kite = (price?: number) => ({ name: 'Kite', quantity: 1, price })
const keep = (...lines: object[]) => ({ lines, keepPrices: true })

/** Starts an open shop that sells kites at this price. `order` returns the response's `data` or its `error`. */
async function setUpShop(t: Test, price = 116, currency = 'EUR') {
  const { app, cluster } = await setUpFrontend(t, { currency })
  await cluster.shop.execute({ type: 'product', key: 'seed:Kite', name: 'Kite', price, quantity: 100 })

  async function order(payload: object, key?: string, credentials: object = ownerHeaders) {
    const headers = { ...credentials, ...(key && { 'idempotency-key': key }) }
    const { data, error } = (await app.inject({ method: 'POST', url: '/orders', headers, payload })).json()
    return data ?? error
  }
  return order
}

t.test("a cart with keepPrices is charged its own prices, and the product's price stays", async t => {
  const order = await setUpShop(t)
  assertShape(t, await order(keep(kite(110))), { total: 110, lines: [{ price: 110 }] })
  t.hasStrict(await order(keep(kite(0))), { total: 0 })
  assertShape(t, await order({ ...keep(kite(43.2 + 19.2)), hold: 60 }), { state: 'held', lines: [{ price: 62.4 }] })
  t.hasStrict(await order({ lines: [kite(110)], keepPrices: false }), { reason: 'PRICE_CHANGED' })
  t.hasStrict(await order({ lines: [kite()] }), { total: 116 })
})

t.test('a kept price must be there, and be one that the currency allows', async t => {
  const order = await setUpShop(t)
  for (const lines of [[kite()], [kite(1.005)], [kite(-1)], [kite(100_000_000)], [kite(1), kite(2)]]) {
    t.hasStrict(await order(keep(...lines)), { reason: 'INVALID' }, JSON.stringify(lines))
  }
})

t.test("a product's own price can be kept, even if it's too fine for the currency", async t => {
  const order = await setUpShop(t, 25.99, 'JPY')
  t.hasStrict(await order(keep(kite(25.99))), { number: 1 })
  t.hasStrict(await order(keep(kite(24.99))), { reason: 'INVALID' })
})

t.test('a retry must keep the same prices', async t => {
  const order = await setUpShop(t)
  t.hasStrict(await order(keep(kite(110)), 'a'), { number: 1 })
  t.hasStrict(await order(keep(kite(110)), 'a'), { number: 1 })
  t.hasStrict(await order(keep(kite(100)), 'a'), { reason: 'KEY_REUSED' })

  t.hasStrict(await order({ lines: [kite(116)] }, 'b'), { number: 2 })
  t.hasStrict(await order(keep(kite(116)), 'b'), { number: 2 }, 'the first attempt may have gone to an older leader')
})

t.test("a guest of an open shop can buy, but can't name the price", async t => {
  const order = await setUpShop(t)
  t.hasStrict(await order(kite(116), undefined, {}), { number: 1 })
  t.hasStrict(await order(keep(kite(1)), undefined, {}), { reason: 'UNAUTHORIZED' })
  t.hasStrict(await order({ ...kite(1), keepPrices: true }, undefined, {}), { reason: 'INVALID' })
})
