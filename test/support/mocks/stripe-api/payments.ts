import { check } from './errors.ts'
import type { ObjectStore } from './object-store.ts'
import { type PriceOptions, priceSession } from './pricing.ts'
import type { Charge, Params, Session } from './types.ts'

const exampleAddress = { line1: '1 Example Street', line2: null, postal_code: '10115', city: 'Berlin', state: null }

/** What a buyer enters in Stripe Checkout. */
export interface PaymentOptions extends PriceOptions {
  name?: string
  /** The name on the shipping address, if it isn't `name`. */
  recipient?: string
  email?: string
  phone?: string
  address?: Record<string, string | null>
  /** The promotion code that gives the discount. */
  code?: string
  /** Pays by bank debit, which stays pending until `finishDebit`. */
  delayed?: boolean
}

export function paySession(store: ObjectStore, session: Session, options: PaymentOptions): Session {
  const { discount = 0, tax = 0, code = 'CODE', delayed = false } = options
  check(session.status === 'open', `Nobody can pay a session that is ${session.status}.`)
  check(discount === 0 || session.allow_promotion_codes, 'This session does not allow promotion codes.')
  check(tax === 0 || session.automatic_tax.enabled, 'This session has no automatic tax.')

  Object.assign(session, collectBuyerDetails(session, options), { status: 'complete', url: null })
  priceSession(store, session, options)
  if (session.automatic_tax.enabled) session.automatic_tax.status = 'complete'
  if (discount > 0) {
    session.discounts = [{ coupon: null, promotion_code: store.add('promo', 'promotion_code', { code }).id }]
  }

  if (session.amount_total === 0) {
    session.payment_status = 'no_payment_required'
  } else {
    const metadata = store.getCart(session.id).intentMetadata
    const charge = createCharge(store, { amount: session.amount_total, currency: session.currency, metadata })
    session.payment_intent = charge.payment_intent
    if (!delayed) finishSessionCharge(store, session, charge, true)
  }

  store.emit('checkout.session.completed', session)
  return session
}

export function finishDebit(store: ObjectStore, session: Session, isPaid: boolean): Session {
  const charge = findCharge(store, session.id)
  check(charge.status === 'pending', 'This session has no pending payment.')

  finishSessionCharge(store, session, charge, isPaid)
  store.emit(`checkout.session.async_payment_${charge.status}`, session)

  return session
}

/** Takes the ID of a session, a payment intent, or a charge. */
export function findCharge(store: ObjectStore, id: string | null): Charge {
  const type = store.objects.get(id ?? '')?.object
  if (type === 'checkout.session') return findCharge(store, store.get(type, id).payment_intent)

  return store.get('charge', type === 'payment_intent' ? store.get(type, id).latest_charge : id)
}

function collectBuyerDetails(session: Session, options: PaymentOptions): object {
  const { name = 'Kim Example', email = 'kim@example.org', phone = null } = options
  const countries = session.shipping_address_collection?.allowed_countries
  const address = { ...exampleAddress, country: countries?.[0] ?? 'DE', ...options.address }
  check(countries?.includes(address.country) ?? true, `This session does not ship to ${address.country}.`)

  return {
    customer_details: { name, email, phone, address, tax_exempt: 'none', tax_ids: [] },
    collected_information: { shipping_details: countries ? { name: options.recipient ?? name, address } : null },
  }
}

/** Creates a payment intent and its pending charge, which both get the members in `shared`. */
export function createCharge(store: ObjectStore, shared: Pick<Charge, 'amount' | 'currency'> & Params): Charge {
  const intent = store.add('pi', 'payment_intent', { ...shared, status: 'processing', amount_received: 0 })
  const charge = store.add('ch', 'charge', {
    ...shared,
    payment_intent: intent.id,
    status: 'pending',
    paid: false,
    amount_captured: 0,
    amount_refunded: 0,
    refunded: false,
    disputed: false,
    balance_transaction: null,
  })

  intent.latest_charge = charge.id
  return charge
}

function finishSessionCharge(store: ObjectStore, session: Session, charge: Charge, isPaid: boolean): void {
  finishCharge(store, charge, isPaid)
  if (isPaid) session.payment_status = 'paid'
}

export function finishCharge(store: ObjectStore, charge: Charge, isPaid: boolean): void {
  const intent = store.get('payment_intent', charge.payment_intent)
  const received = isPaid ? charge.amount : 0

  Object.assign(charge, { paid: isPaid, status: isPaid ? 'succeeded' : 'failed', amount_captured: received })
  Object.assign(intent, { status: isPaid ? 'succeeded' : 'requires_payment_method', amount_received: received })

  store.emit(`charge.${charge.status}`, charge)
  store.emit(isPaid ? 'payment_intent.succeeded' : 'payment_intent.payment_failed', intent)
}
