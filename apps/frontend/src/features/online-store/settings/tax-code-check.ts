import { BazaarError } from '@bazaar/contract'
import type { SharedState } from '../../../records/shared-state.ts'
import type { StoreSettings } from '../storage/stored-settings.ts'
import type { StripeGateway } from '../stripe/gateway.ts'
import { openAndExpireSession } from '../stripe/key-check.ts'
import { StripeError } from '../stripe/types.ts'
import type { OnlineStore } from './online-store.ts'

export interface TaxCodeCheckDeps {
  readonly store: OnlineStore
  readonly shared: Pick<SharedState, 'records'>
  /** The listings' tax codes, by SKU. */
  readonly readTaxCodes: () => Promise<ReadonlyMap<string, string>>
}

/**
 * Keeps tax codes that Stripe rejects away from checkouts. While the store sends codes, Stripe has accepted every saved
 * one: either before it was saved, or before the store began to send them.
 */
export class TaxCodeCheck {
  readonly #deps: TaxCodeCheckDeps

  constructor(deps: TaxCodeCheckDeps) {
    this.#deps = deps
  }

  /** Call this before a listing gets the code. @throws BazaarError `INVALID`, or `PAYMENT_DOWN` if Stripe can't tell */
  async checkNew(code: string): Promise<void> {
    const { store, shared, readTaxCodes } = this.#deps
    await shared.records.refresh()
    await store.waitUntilLoaded()
    if (!this.#sendsCodes) return

    const savedCodes = new Set((await readTaxCodes()).values())
    if (!savedCodes.has(code)) await this.#probe(store.stripe, store.settings, code)
  }

  /** Call this before saving a key or settings with which the store may begin to send codes. Throws like `checkNew`. */
  async checkSaved(stripe: StripeGateway, newSettings: StoreSettings): Promise<void> {
    const { shared, readTaxCodes } = this.#deps
    if (this.#sendsCodes || newSettings.stripeTax === null) return

    // The codes are read again after each probe, because staff may save another one meanwhile.
    const accepted = new Set<string>()
    for (;;) {
      await shared.records.refresh()
      const unchecked = [...(await readTaxCodes())].find(([, code]) => !accepted.has(code))
      if (unchecked === undefined) return

      const [sku, code] = unchecked
      await this.#probe(stripe, newSettings, code, sku)
      accepted.add(code)
    }
  }

  get #sendsCodes(): boolean {
    const { store } = this.#deps
    return store.exists && store.settings.stripeTax !== null
  }

  async #probe(stripe: StripeGateway | null, settings: StoreSettings, code: string, sku?: string): Promise<void> {
    const subject = sku === undefined ? `taxCode ${code}` : `taxCode ${code} of ${JSON.stringify(sku)}`

    // A paused shop must not write to Stripe, and one with locked secrets can't.
    if (stripe === null || this.#deps.store.isPaused) {
      const fix = stripe === null ? 'enter your Stripe API key first' : 'resume the paused shop first'
      throw new BazaarError('INVALID', `${subject} can't be checked with Stripe; ${fix}`)
    }

    const { currency, stripeTax } = settings
    try {
      await openAndExpireSession(stripe, { currency, stripeTax, allowsPromotionCodes: false }, code)
    } catch (error) {
      if (!(error instanceof StripeError)) throw error

      // Neither another code nor another try helps with a key that Stripe refuses.
      if (error.status === 401 || error.status === 403) {
        const fix = 'the owner must fix the Stripe API key first'
        throw new BazaarError('INVALID', `${subject} can't be checked with Stripe; ${fix}`)
      }

      const details = { cause: 'tax-code', name: sku }
      if (error.isRejection) throw new BazaarError('INVALID', `${subject} was rejected. ${error.message}`, details)
      throw new BazaarError('PAYMENT_DOWN', `${subject} couldn't be checked; try again. ${error.message}`, details)
    }
  }
}
