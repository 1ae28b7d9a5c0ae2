// The sale that the tests of replacements start from. Each size has 5 units and costs 30, and shipping costs 5.
import { calculateRefundBalance, sumAmounts } from '@bazaar/contract/rules/money'
import { isCharge } from '@bazaar/contract/rules/order-status'
import type { PaymentOptions } from '../mocks/stripe-api/payments.ts'
import type { StripeServer } from '../mocks/stripe-api/stripe-server.ts'
import type { TestShop } from '../test-shop.ts'
import { buy, getRefundedCents } from './buyer.ts'

export const shirtStoreSettings = {
  delivery: [
    { title: 'Post', countries: ['DE'], price: 5 },
    { title: 'Pickup', countries: [], price: 0 },
  ],
  promotionCodes: true,
  stripeTax: 'exclusive',
}

export type ShirtSale = Awaited<ReturnType<typeof sellShirts>>
export type ShirtOptions = PaymentOptions & { quantity?: number; delivery?: string }

const sizes = ['S', 'M', 'L']
let saleCount = 0

/** Adds a new shirt, and sells and ships it in size M. */
export async function sellShirts(shop: TestShop, stripe: StripeServer, options: ShirtOptions = {}) {
  const { quantity = 1, delivery = 'Post', ...payment } = options
  const id = ++saleCount
  const variants = sizes.map(size => ({ name: `TEE${id}-${size}`, values: [size] }))
  const [S, M, L] = variants.map(({ name }) => name)
  for (const { name } of variants) await shop.requestOrThrow('PUT', `/products/${name}`, { price: 30, quantity: 5 })
  await shop.requestOrThrow('POST', '/listings', {
    title: `Tee ${id}`,
    options: [{ name: 'Size', values: sizes }],
    variants,
  })

  const { number, page } = await buy(shop, stripe, { lines: [{ name: M, quantity }], delivery }, payment)
  const change = (number: number, body: object) => shop.requestOrThrow('PATCH', `/orders/${number}`, body)
  await change(number, { packed: true })

  const line = { name: L, quantity: 1, from: number, sku: M }

  /** Creates a replacement, by default an L for an M, and applies the changes to it. Returns its number. */
  async function replace(details: object = {}, ...changes: object[]): Promise<number> {
    const created = await shop.requestOrThrow('POST', `/orders/${number}/replacements`, {
      lines: [{ ...line, ...details }],
    })
    for (const body of changes) await change(created.number, body)
    return created.number
  }

  /** What the shop and Stripe say about this sale and the orders after it. Compare it with `figures`. */
  async function readFigures() {
    const report = await shop.request('GET', '/sales?from=2020-01-01&to=2099-12-31&payments=true')
    const payments = report.payments.filter(({ order }) => order >= number)
    return {
      stock: (await Promise.all([S, M, L].map(name => shop.getStock(name)))).join('/'),
      due: calculateRefundBalance(await shop.getOrder(number)).due,
      orders: payments.filter(isCharge).length,
      sales: report.data
        .filter(({ name, sold, returned }) => [S, M, L].includes(name) && sold + returned > 0)
        .map(({ name, sold, returned }) => `${name.at(-1)} ${sold}/${returned}`),
      refunded: sumAmounts(payments.map(({ amount }) => Math.max(0, -amount))),
      refundedInStripe: getRefundedCents(stripe, page) / 100,
    }
  }

  return { number, page, S, M, L, line, change, replace, readFigures }
}

/** `stock` is S/M/L, and `sales` is sold/returned. The report must have one order, and count only M. */
export const figures = (stock: string, due: number, sales: string, refunded: number) => ({
  stock,
  due,
  orders: 1,
  sales: [`M ${sales}`],
  refunded,
  refundedInStripe: refunded,
})
