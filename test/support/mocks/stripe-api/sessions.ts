import { check } from './errors.ts'
import { createId, type ObjectStore, secondsPerDay } from './object-store.ts'
import { maxAmount, parseInteger, parseMetadata } from './params.ts'
import { priceSession, sum } from './pricing.ts'
import type { Cart, LineItem, Params, Session, ShippingRate } from './types.ts'

/** The smallest total that Stripe charges, by currency. */
const minimumCharges: Record<string, number> = { usd: 50, eur: 50, chf: 50, gbp: 30, jpy: 50 }

/** Stripe keeps a session open for at least 30 minutes. */
const minSessionSeconds = 30 * 60

/** Some of Stripe's tax codes: goods, services, nontaxable, clothing, books, children's books, and e-books. */
const taxCodes = ['99999999', '20030000', '00000000', '30011000', '35010000', '35010001', '10302000'].map(
  digits => `txcd_${digits}`,
)

export function createSession(store: ObjectStore, params: Params, origin: string): Session {
  check(params.mode === 'payment', 'The mock supports only mode=payment.', { param: 'mode' })

  const isManaged = (params.managed_payments?.enabled ?? String(store.settings.managedPaymentsByDefault)) === 'true'
  const cart = createCart(store, params, isManaged)
  const currency = validateCart(cart)
  const { now } = store
  const latestExpiry = now + secondsPerDay

  const session = store.add(store.livemode ? 'cs_live' : 'cs_test', 'checkout.session', {
    mode: 'payment',
    status: 'open',
    payment_status: 'unpaid',
    expires_at: parseInteger(params.expires_at ?? latestExpiry, 'expires_at', now + minSessionSeconds, latestExpiry),
    currency,
    metadata: parseMetadata(params.metadata),
    client_reference_id: params.client_reference_id ?? null,
    success_url: params.success_url ?? null,
    cancel_url: params.cancel_url ?? null,
    locale: params.locale ?? null,
    allow_promotion_codes: params.allow_promotion_codes === 'true',
    automatic_tax: { enabled: params.automatic_tax?.enabled === 'true', status: null },
    managed_payments: { enabled: isManaged },
    shipping_address_collection: params.shipping_address_collection ?? null,
    shipping_options: cart.rates.map(rate => ({ shipping_amount: rate.fixed_amount.amount, shipping_rate: rate.id })),
    discounts: [],
    customer: null,
    customer_email: params.customer_email ?? null,
    customer_details: null,
    collected_information: null,
    payment_intent: null,
  })

  session.url = `${origin}/pay/${session.id}`
  store.carts.set(session.id, cart)
  priceSession(store, session)

  return session
}

export function expireSession(store: ObjectStore, session: Session): Session {
  check(session.status === 'open', `Only an open session can be expired. This one is ${session.status}.`)

  Object.assign(session, { status: 'expired', url: null })
  store.emit('checkout.session.expired', session)

  return session
}

function createCart(store: ObjectStore, params: Params, isManaged: boolean): Cart {
  const lines: Params[] = params.line_items ?? []
  const options: Params[] = params.shipping_options ?? []
  check(lines.length >= 1 && lines.length <= 100, 'A session takes 1 to 100 line items.', { param: 'line_items' })
  check(options.length <= 5, 'A session takes up to 5 shipping options.', { param: 'shipping_options' })

  const hasTaxCodes = lines.every(line => line.price_data?.product_data?.tax_code)
  check(!isManaged || hasTaxCodes, 'Managed Payments needs tax codes. Add them, or set managed_payments[enabled].')

  return {
    items: lines.map((line, index) => createLineItem(store, line, index)),
    rates: options.map(option => createShippingRate(store, option)),
    intentMetadata: parseMetadata(params.payment_intent_data?.metadata),
  }
}

/** Checks that Stripe can charge for the cart, and returns its currency. */
function validateCart({ items, rates }: Cart): string {
  const [currency = '', ...otherCurrencies] = new Set(items.map(item => item.currency))
  check(otherCurrencies.length === 0, 'All line items must have the same currency.', { param: 'line_items' })

  const total = sum(items.map(item => item.amount_subtotal)) + (rates[0]?.fixed_amount.amount ?? 0)
  const minimum = minimumCharges[currency] ?? 1
  check(total === 0 || total >= minimum, `The total must be at least ${minimum}.`, { code: 'amount_too_small' })
  check(total <= maxAmount, 'The total must have at most eight digits.', { code: 'amount_too_large' })

  return currency
}

function createLineItem(store: ObjectStore, line: Params, index: number): LineItem {
  const data = line.price_data
  check(data?.currency && data.product_data?.name, 'The mock needs price_data with a currency and a name.')

  const { name, metadata, tax_code = null } = data.product_data
  const param = `line_items[${index}][price_data][product_data][tax_code]`
  check(tax_code === null || taxCodes.includes(tax_code), `Invalid tax code: '${tax_code}'.`, { param })

  const product = store.add('prod', 'product', { name, tax_code, metadata: parseMetadata(metadata) })
  const price = store.add('price', 'price', {
    product: product.id,
    currency: data.currency.toLowerCase(),
    unit_amount: parseInteger(data.unit_amount, 'unit_amount', 0),
    tax_behavior: data.tax_behavior ?? 'unspecified',
  })
  const quantity = parseInteger(line.quantity, 'quantity', 1)
  const subtotal = quantity * price.unit_amount

  return {
    id: createId('li'),
    object: 'item',
    description: name,
    metadata: parseMetadata(line.metadata),
    currency: price.currency,
    price,
    quantity,
    amount_subtotal: subtotal,
    amount_discount: 0,
    amount_tax: 0,
    amount_total: subtotal,
  }
}

function createShippingRate(store: ObjectStore, option: Params): ShippingRate {
  const data = option.shipping_rate_data
  check(data?.display_name && data.fixed_amount, 'The mock needs shipping_rate_data with a name and an amount.')

  return store.add('shr', 'shipping_rate', {
    type: 'fixed_amount',
    display_name: data.display_name,
    fixed_amount: { amount: parseInteger(data.fixed_amount.amount, 'amount', 0), currency: data.fixed_amount.currency },
    tax_behavior: data.tax_behavior ?? 'unspecified',
    tax_code: data.tax_code ?? null,
    metadata: parseMetadata(data.metadata),
  })
}
