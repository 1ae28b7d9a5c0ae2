import type Stripe from 'stripe'
import type { Charge, PageRequest, PaymentIntent, PaymentPage } from '../../src/store/stripe.ts'

/** Compiles only while Stripe takes what the store sends, and answers with what the store reads: `stripe.test.ts` tries it. */
type Fits<Given extends Wanted, Wanted> = Given

/** Stripe lists the countries one by one. The store checks them when its owner types them. */
type WithoutCountries = Omit<PageRequest, 'shipping_address_collection'>

type Loose<T> = T extends readonly (infer Each)[]
  ? Loose<Each>[]
  : T extends object
    ? { -readonly [K in keyof T]: Loose<T[K]> }
    : T

export type Checked = [
  Fits<Loose<WithoutCountries>, Stripe.Checkout.SessionCreateParams>,
  Fits<Stripe.Checkout.Session, PaymentPage>,
  Fits<Stripe.PaymentIntent, PaymentIntent>,
  Fits<Stripe.Charge, Charge>,
  Fits<{ payment_intent: string; amount: number | undefined }, Stripe.RefundCreateParams>,
]
