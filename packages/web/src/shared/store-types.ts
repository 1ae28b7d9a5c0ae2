/** The online store's API responses that both the admin and the storefront read. The API fixes the member names. */
import type { Product } from '@bazaar/contract'

/** The settings and state of the online store, as the owner receives them. Customers receive only some of them. */
export interface StoreSettingsResponse {
  name: string
  /** The store's description. */
  text: string
  /** The shipping methods, each with its description (`text`) and shipping rate (`price`). */
  delivery: readonly { title: string; text?: string; countries: readonly string[]; price: number }[]
  /** The store's policies, such as its terms and legal notice. */
  pages: readonly { title: string; text: string }[]
  /** When the store opens, if that is scheduled. */
  opens: string | null
  hasVAT: boolean
  /** How long a customer has to pay. */
  payMinutes: number
  currency: string
  state: 'none' | 'closed' | 'soon' | 'open' | 'down'
  isTest: boolean
  /** The Stripe connection. Here and in `mail`, `trouble` is the current error message, or null if there is none. */
  stripe: { account: string | null; since: string | null; isLocked?: boolean; trouble: string | null } | null
  mail: { host: string; port: number; user: string; from: string; trouble: string | null } | null
}

export interface StorefrontProduct extends Product {
  /** The units that are reserved for checkouts that aren't paid yet. */
  inBaskets: number
  /** The product's description. */
  text?: string
  /** The path of the product's image, relative to the page. */
  picture?: string
}
