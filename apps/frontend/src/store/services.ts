import { type Clock, sleep } from '@bazaar/contract'
import type { BuyerDirectory } from '../buyers/buyer-directory.ts'
import type { SharedState } from '../records/shared-state.ts'
import { BrandImages } from './brand-images.ts'
import { ProductDescriptions } from './descriptions.ts'
import { EmailSystem, type EmailSystemDeps } from './email/email-system.ts'
import { ImageMaintenance } from './images/image-maintenance.ts'
import { ProductImages } from './images/product-images.ts'
import { SkuPictures } from './images/sku-pictures.ts'
import type { LegacyStoreFiles } from './legacy-files.ts'
import { LegacyImport } from './legacy-import.ts'
import type { CatalogMirror } from './listings/catalog-mirror.ts'
import { Listings } from './listings/listings.ts'
import { OnlineStore } from './online-store.ts'
import { PaymentSystem, type PaymentSystemDeps } from './payments/payment-system.ts'
import { ReadAllowance } from './payments/read-allowance.ts'
import { StripeHealth } from './payments/stripe-health.ts'
import { SettingsEditor } from './settings-editor.ts'

/** How often the background work checks whether the records are loaded, so that it can start. */
const loadCheckIntervalMs = 50

export interface StoreOptions {
  readonly stripeUrl: string
  /** The `store/` directory of an older release, if it has yet to be imported. */
  readonly legacyFiles: LegacyStoreFiles | null
}

export interface StoreServicesDeps
  extends StoreOptions,
    Pick<EmailSystemDeps, 'orderEvents' | 'positions' | 'getTimeZone' | 'listAlerts' | 'publicUrl'>,
    Pick<PaymentSystemDeps, 'commands' | 'queries' | 'cache' | 'getArchiveDate'> {
  readonly shared: SharedState
  readonly buyers: BuyerDirectory
  readonly mirror: CatalogMirror
  /** The `--currency` option, or '' if it wasn't given. */
  readonly currency: string
  readonly clock: Clock
  readonly warn: (message: string) => void
}

export interface StoreServices {
  readonly store: OnlineStore
  readonly editor: SettingsEditor
  readonly images: ProductImages
  readonly pictures: SkuPictures
  readonly brandImages: BrandImages
  readonly descriptions: ProductDescriptions
  readonly listings: Listings
  readonly payments: PaymentSystem
  readonly emails: EmailSystem
  readonly health: StripeHealth
  /** Does the store's background work until `signal` aborts. */
  run(signal: AbortSignal): Promise<void>
}

export function createStoreServices(deps: StoreServicesDeps): StoreServices {
  const { shared, clock, stripeUrl, currency, warn } = deps
  const { records, jobs } = shared

  const legacy = new LegacyImport(deps.legacyFiles, { shared, clock, warn })
  const now = Date.now
  const health = new StripeHealth(records, now)
  const allowance = new ReadAllowance(records, now)
  const store = new OnlineStore({ shared, legacy, health, allowance, clock, stripeUrl, currency })
  const isJobRunner = () => jobs.isActive
  const payments: PaymentSystem = new PaymentSystem({
    ...deps,
    account: store,
    health,
    allowance,
    records,
    isJobRunner,
    now,
    describeItem: name => {
      const { isDraft = false, delivery = 'ship', image = images.findLegacy(name) } = listings.findBySku(name) ?? {}
      return { isDraft, delivery, imageUrl: image?.url }
    },
  })

  const { orders, settler, activeOrders } = payments
  const images = new ProductImages(records, legacy)
  const brandImages = new BrandImages(records, legacy)
  const descriptions = new ProductDescriptions(records, legacy)
  const listings = new Listings({ ...deps, legacy, descriptions, images, activeOrders })
  const pictures = new SkuPictures(images, listings)
  const imageMaintenance = new ImageMaintenance({ records, images, listings, clock, now })
  const emails = new EmailSystem({ ...deps, account: store, orders, settler, images: pictures, brandImages, now })

  return {
    store,
    editor: new SettingsEditor({ store, shared, legacy, payments, health, clock, stripeUrl }),
    images,
    pictures,
    brandImages,
    descriptions,
    listings,
    payments,
    emails,
    health,
    async run(signal) {
      while (!shared.isLoaded && !signal.aborted) await sleep(clock, loadCheckIntervalMs, signal)

      await Promise.all([
        legacy.run(signal),
        store.follow(signal),
        payments.run(signal),
        listings.run(signal),
        jobs.run(jobSignal => imageMaintenance.run(jobSignal), signal),
      ])
    },
  }
}
