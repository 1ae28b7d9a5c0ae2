/** The online store's API responses that both the admin and the storefront read. The API fixes the member names. */
import type { BrandImage, Product, PublicStoreSettings } from '@bazaar/contract'

/** The settings and state of the online store, as the owner receives them. Customers receive only some of them. */
export interface StoreSettingsResponse extends PublicStoreSettings {
  state: 'none' | 'closed' | 'soon' | 'open' | 'down'
  isTest: boolean
  /** The URL of the shop's logo, relative to the page. */
  logo: string | null
  header: BrandImage | null
  guarantee: BrandImage | null
  /** True if the store is live, and its owner has yet to decide whether to void its test orders. */
  hasTestOrders: boolean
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
