import { isDeepStrictEqual } from 'node:util'
import { asJson } from '../../as-json.ts'
import { bearer } from '../../test-shop.ts'
import { getProductPath } from '../operations.ts'
import type { Model, Product } from '../rules/state.ts'
import { fromCents, omit } from '../values.ts'
import { assertSame, type Comparison } from './comparison.ts'

/** Only there to end a hang, so it's long enough for a very busy machine. */
const streamTimeoutMs = 60_000

export function showProduct({ name, title, price, quantity, perCustomer }: Product) {
  return { name, title, price: fromCents(price), quantity, perCustomer }
}

export function showHistory({ history }: Product) {
  return history.map(move => ({ ...move, price: move.price === undefined ? undefined : fromCents(move.price) }))
}

export async function checkProduct({ shop, model }: Comparison, name: string): Promise<void> {
  const product = model.findProduct(name)
  const { data } = await shop.get(getProductPath(name))
  assertSame(`the product ${name}`, data, product && showWithOnHand(model, product))
}

export async function checkProductLists({ shop, model }: Comparison): Promise<void> {
  for (const offSale of [false, true]) {
    const products = [...model.products.values()].filter(product => product.isActive !== offSale)
    const expected = products.map(product => showWithOnHand(model, product))
    const actual = await shop.getAllPages('/products', { offSale, limit: 3 }, 'after')
    assertSame(`the products with offSale=${offSale}`, actual, expected)
  }
}

export async function checkHistories({ shop, model, dice }: Comparison): Promise<void> {
  for (const product of model.products.values()) {
    const path = `${getProductPath(product.name)}/history`
    const rows = await shop.getAllPages(path, { limit: dice.pick([9, 1000]) }, 'before')
    const actual = rows.map(row => omit(row, 'at'))
    assertSame(`the history of ${product.name}`, actual, showHistory(product))

    const { corrections } = await shop.get(path, { limit: 1 })
    assertSame(`the corrections of ${product.name}`, corrections, product.corrections)
  }
}

/** Only a stream with a token names the inactive products. */
export async function checkProductEvents({ shop, model }: Comparison): Promise<void> {
  const [forStaff, forPublic] = [{}, {}]
  for (const [name, product] of model.products) {
    forStaff[name] = product.isActive ? showProduct(product) : { name }
    if (product.isActive) forPublic[name] = showProduct(product)
  }

  await checkProductStream(shop.url, bearer(shop.adminToken), forStaff)
  await checkProductStream(shop.url, {}, forPublic)
}

/** Reads the stream until it has shown every product as expected. */
async function checkProductStream(url: string, headers: Record<string, string>, expected: object): Promise<void> {
  const response = await fetch(`${url}/events?after=0`, { headers, signal: AbortSignal.timeout(streamTimeoutMs) })
  let text = ''
  try {
    for await (const chunk of response.body.pipeThrough(new TextDecoderStream())) {
      text += chunk
      if (isDeepStrictEqual(parseLatestProducts(text), asJson(expected))) break
    }
  } catch (error) {
    // After a timeout, the comparison below says what the stream lacked.
    if (error.name !== 'TimeoutError') throw error
  }

  assertSame('the product events', parseLatestProducts(text), expected)
}

function parseLatestProducts(stream: string) {
  const events = Array.from(stream.matchAll(/event: product\ndata: (.*)\n/g), ([, data]) => JSON.parse(data))
  return Object.fromEntries(events.map(event => [event.name, omit(event, 'index')]))
}

export function showWithOnHand(model: Model, product: Product) {
  const { shortage, corrections, counts } = product
  const onShelf = Math.max(0, model.countOnHand(product))
  return { ...showProduct(product), onShelf, shortage: shortage || undefined, corrections, counts }
}
