import type { BrandImage, ListingTile, ListingTilePage, StoreCategory, StoreListing } from '@bazaar/contract'
import type { TileShape } from '@bazaar/contract/store/tile-shape'
import type { OnlineStore } from '../settings/online-store.ts'

/** The parts of the store's services that pages are made from. */
export interface StorefrontSources {
  readonly store: Pick<OnlineStore, 'settings' | 'currency' | 'state' | 'isTest'>
  readonly brandImages: { describe(kind: 'logo' | 'header' | 'guarantee'): BrandImage | null }
  readonly listings: {
    /** Changes with anything that customers see. */
    readonly version: number
    /** Like `version`, but ignores stock unless a listing sells out or comes back. */
    readonly contentVersion: number
    readonly count: number
    readonly categories: readonly StoreCategory[]
    readonly tileShape: TileShape
    get(id: string): Promise<StoreListing | null>
    browse(query: { category?: string; search?: string; page: number }): ListingTilePage
    all(): readonly ListingTile[]
  }
}
