import { randomUUID } from 'node:crypto'
import type { CheckoutResponse } from '@bazaar/contract'
import type { BenchmarkShop } from '../../benchmarks/benchmark-shop.ts'
import { waitFor } from '../wait.ts'
import { type Artwork, header, logo, poster, record, shirt, toteBag } from './artwork.ts'

const settings = {
  name: 'The Sleeper Cars',
  text: 'Records and merch, packed by the band.',
  hasVAT: false,
  contactEmail: 'band@example.org',
  delivery: [{ title: 'Standard', countries: ['US'], price: 5, extraItemPrice: 1 }],
  pages: [{ title: 'Returns', text: 'Send it back within 30 days for a refund.' }],
  key: 'sk_live_mock',
}

const products = [
  { sku: 'LP', title: 'Night Trains LP', category: 'Music', price: 28, quantity: 300, image: record },
  { sku: 'TEE', title: 'Tour T-Shirt', category: 'Apparel', price: 25, quantity: 40, image: shirt, sizes: ['M', 'L'] },
  { sku: 'POSTER', title: 'Tour Poster', category: 'Prints', price: 15, quantity: 7, image: poster },
  { sku: 'TOTE', title: 'Canvas Tote Bag', category: 'Apparel', price: 18, quantity: 60, image: toteBag },
]

interface SampleOrder {
  readonly customer: string
  readonly items: Readonly<Record<string, number>>
  readonly trackingNumber?: string
}

const orders: readonly SampleOrder[] = [
  { customer: 'Maya Okafor', items: { LP: 1, POSTER: 1 }, trackingNumber: '9400111899223197428490' },
  { customer: 'Daniel Reyes', items: { 'TEE-L': 1 }, trackingNumber: '9400111899223197428506' },
  { customer: 'Hannah Lindqvist', items: { LP: 2 }, trackingNumber: '9400111899223197428513' },
  { customer: 'Tom Whitaker', items: { TOTE: 1, POSTER: 1 }, trackingNumber: '9400111899223197428520' },
  { customer: 'Priya Raman', items: { LP: 1 }, trackingNumber: '9400111899223197428537' },
  { customer: 'Luca Moretti', items: { 'TEE-M': 1, TOTE: 1 } },
  { customer: 'Grace Kim', items: { POSTER: 2 } },
  { customer: 'Sam Delgado', items: { LP: 1 } },
  { customer: 'Nora Feldman', items: { LP: 1, 'TEE-M': 1, TOTE: 1 } },
]

const address = { line1: '418 Alder Street', city: 'Portland', state: 'OR', postal_code: '97204' }

/** Opens a band's store, and fills it with products and paid orders. */
export async function createSampleStore(
  target: BenchmarkShop,
  render: (artwork: Artwork) => Buffer | Promise<Buffer>,
): Promise<void> {
  await target.put('/store', settings)
  await target.put('/store/header', await render(header))
  await target.put('/store/logo', await render(logo))

  for (const product of products) await addProduct(target, product, await render(product.image))
  for (const order of orders) await placeOrder(target, order)

  await target.shop.recordBackup()
}

async function addProduct({ shop }: BenchmarkShop, product: (typeof products)[number], image: Buffer): Promise<void> {
  const { sku, title, category, price, quantity, sizes } = product
  const options = sizes === undefined ? [] : [{ name: 'Size', values: sizes }]
  const variants = sizes?.map(size => ({ name: `${sku}-${size}`, values: [size] })) ?? [{ name: sku, values: [] }]

  for (const { name, values } of variants) {
    await shop.putProduct(name, { title: [title, ...values].join(' - '), price, quantity })
  }

  const { id } = await shop.uploadImage(image)
  await shop.createListing({ title, category, options, variants, images: [id] })
}

async function placeOrder({ url, shop, stripe }: BenchmarkShop, order: SampleOrder): Promise<void> {
  const { customer, items, trackingNumber } = order
  const lines = Object.entries(items).map(([name, quantity]) => ({ name, quantity }))
  const headers = { 'idempotency-key': randomUUID() }

  const response = await fetch(`${url}/checkout`, { method: 'POST', headers, body: JSON.stringify({ lines }) })
  if (!response.ok) throw new Error(`the checkout failed: ${await response.text()}`)
  const { page: sessionId, number } = ((await response.json()) as { data: CheckoutResponse }).data

  const email = `${customer.toLowerCase().replace(' ', '.')}@example.org`
  stripe.pay(sessionId, { name: customer, email, address })

  // The shop checks the payment when the customer returns to their order page.
  const isPaid = async () => (await (await fetch(`${url}/checkout/${sessionId}`)).text()).includes('"state":"paid"')
  await waitFor(`order ${number} to be paid`, isPaid)

  if (trackingNumber !== undefined) {
    await shop.changeOrder(number, { packed: true, tracking: { carrier: 'USPS', number: trackingNumber } })
  }
}
