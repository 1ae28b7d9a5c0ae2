import type { Alert } from '@bazaar/contract'
import type { Listings } from '../listings/listings.ts'
import type { OnlineStore } from '../settings/online-store.ts'

const message =
  'Customers can’t order products that ship. Add a shipping rate or a pickup location in Settings > Shipping.'

/** Alerts the owner while the store offers products that it has no way to deliver. */
export class ShippingWatch {
  readonly #store: OnlineStore
  readonly #listings: Listings
  /** When this server first saw the problem. */
  #since: string | null = null

  constructor(store: OnlineStore, listings: Listings) {
    this.#store = store
    this.#listings = listings
  }

  async listAlerts(): Promise<Alert[]> {
    if (!(await this.#lacksShipping())) {
      this.#since = null
      return []
    }

    this.#since ??= new Date().toISOString()
    return [{ kind: 'checkout-rejected', cause: 'no-shipping', since: this.#since, message }]
  }

  async #lacksShipping(): Promise<boolean> {
    const { state, settings } = this.#store
    if (state === 'none' || state === 'closed' || settings.delivery.length > 0) return false

    await this.#listings.waitUntilLoaded()
    return this.#listings.hasItemsThatShip
  }
}
