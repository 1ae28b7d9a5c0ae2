import type { TokenPermission } from './tokens.ts'

export const orderAccessValues = ['samples', 'open', 'token'] as const

/** What a client without a token may order: only samples, any product, or nothing. */
export type OrderAccess = (typeof orderAccessValues)[number]

/** The shop's settings and the user's permissions, from `GET /page/shop`. */
export interface ShopInfo {
  currency: string
  address?: string
  /** The `--public-url` option, if the shop has it. */
  publicUrl?: string
  orders: OrderAccess
  /** True if the shop has nothing that a client without a token may order. */
  ordersNeedToken: boolean
  /** True if the shop has an online store. The storefront is then served at `/`, and the admin at `/shop`. */
  hasStore: boolean
  /** True if the online store has an email account. */
  sendsEmail: boolean
  /** False while the server is still loading the shop's settings. */
  isLoaded: boolean
  /** True while a restored or copied shop waits for its owner to confirm it. */
  isPaused: boolean
  isOwner: boolean
  /** The name of the caller's token. The owner's token has no name. */
  by?: string
  /** The ID of the caller's session, if the user signed in with a link. */
  session?: string
  may: readonly TokenPermission[]
  hasControl: boolean
  /** The names of the active products that are samples. */
  samples: readonly string[]
  /** True if the shop has a product that isn't a sample, even an inactive one. */
  hasOwnProducts: boolean
  now: number
}
