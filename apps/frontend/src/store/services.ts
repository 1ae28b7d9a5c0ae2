import { type Clock, sleep } from '@bazaar/contract'
import type { SharedState } from '../records/shared-state.ts'
import { Checkout } from './checkout.ts'
import { ProductDescriptions } from './descriptions.ts'
import { ProductImages } from './images.ts'
import type { LegacyStoreFiles } from './legacy-files.ts'
import { LegacyImport } from './legacy-import.ts'
import { Letters } from './letters.ts'
import { OnlineStore } from './online-store.ts'
import { type ShopParts, StoreOrders } from './orders.ts'
import { Payments } from './payments.ts'
import { RefundRequests } from './refund-requests.ts'
import { SettingsEditor } from './settings-editor.ts'
import { StoreUpkeep } from './upkeep.ts'

/** How often the background work checks whether the records are loaded, so that it can start. */
const loadCheckIntervalMs = 50

export interface StoreOptions {
  readonly stripeUrl: string
  /** The `store/` directory of an older release, if it has yet to be imported. */
  readonly legacyFiles: LegacyStoreFiles | null
}

export interface StoreServicesDeps extends StoreOptions, ShopParts {
  readonly shared: SharedState
  /** The `--currency` option, or '' if it wasn't given. */
  readonly currency: string
  readonly clock: Clock
  readonly warn: (message: string) => void
}

export interface StoreServices {
  readonly store: OnlineStore
  readonly editor: SettingsEditor
  readonly images: ProductImages
  readonly descriptions: ProductDescriptions
  readonly letters: Letters
  readonly payments: Payments
  readonly checkout: Checkout
  readonly refunds: RefundRequests
  /** Does the store's background work until `signal` aborts. */
  run(signal: AbortSignal): Promise<void>
}

export function createStoreServices(deps: StoreServicesDeps): StoreServices {
  const { shared, clock, stripeUrl, currency, warn } = deps
  const { records, jobs } = shared

  const legacy = new LegacyImport(deps.legacyFiles, { shared, clock, warn })
  const store = new OnlineStore({ shared, legacy, clock, stripeUrl, currency })
  const orders = new StoreOrders(deps)
  const letters = new Letters({ store, orders, warn })
  const payments = new Payments({ store, orders, letters })
  const refunds = new RefundRequests({ shared, orders, payments, clock, warn })
  const upkeep = new StoreUpkeep({ store, orders, payments, isMultiServer: () => records.isMultiServer, warn })

  return {
    store,
    editor: new SettingsEditor({ store, shared, legacy, stripeUrl }),
    images: new ProductImages(records, legacy),
    descriptions: new ProductDescriptions(records, legacy),
    letters,
    payments,
    checkout: new Checkout({ store, orders, payments, letters }),
    refunds,
    async run(signal) {
      while (!shared.isLoaded && !signal.aborted) await sleep(clock, loadCheckIntervalMs, signal)

      await Promise.all([
        legacy.run(signal),
        store.follow(signal),
        upkeep.pruneUnpaid(signal),
        jobs.run(jobSignal => upkeep.run(jobSignal), signal),
        jobs.run(jobSignal => refunds.run(jobSignal), signal),
      ])
    },
  }
}
