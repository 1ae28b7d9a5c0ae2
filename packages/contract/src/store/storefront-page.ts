/** What the frontend hands to the storefront's components. The same data is embedded in the page for hydration. */

import type { ListingImage } from './image.ts'
import type { ListingFieldValues } from './listing-rules.ts'
import type { BrandImage, PublicStoreSettings } from './store-settings.ts'
import type { TileShape } from './tile-shape.ts'

export interface StorefrontLink {
  readonly title: string
  /** Relative to the shop's URL. */
  readonly link: string
}

/** The public settings without the policies' text, which has pages of its own. */
export interface StorefrontInfo extends Omit<PublicStoreSettings, 'pages'> {
  readonly state: 'none' | 'closed' | 'soon' | 'open' | 'down'
  readonly isTest: boolean
  readonly policies: readonly StorefrontLink[]
  readonly logo: BrandImage | null
  readonly header: BrandImage | null
  readonly guarantee: BrandImage | null
}

/** Parsed Markdown. Strings are always text, so no markup of the seller's reaches a page. */
export type RichTextNode = string | RichTextElement

export interface RichTextElement {
  readonly tag: string
  readonly attributes?: { readonly href?: string; readonly start?: number; readonly value?: number }
  readonly children: RichTextNode[]
}

export interface StockLevel {
  readonly available: number
  /** The units that are held while other customers pay. */
  readonly inCarts: number
  readonly price: number
}

/** A listing in a grid. Its prices leave out sold-out variants, unless all are sold out. */
export interface ProductTile extends StorefrontLink, StockLevel {
  readonly id: string
  readonly image: ListingImage | null
  readonly maxPrice: number
  readonly opens: string | null
}

export interface BrowseContent {
  readonly kind: 'home' | 'category' | 'search'
  /** The category or the search text, or '' on the home page. */
  readonly subject: string
  /** The path without a query, for links to other pages of the results. */
  readonly link: string
  readonly tiles: readonly ProductTile[]
  /** The same on every page of the store. */
  readonly tileShape: TileShape
  readonly page: number
  readonly pageCount: number
  readonly categories: readonly StorefrontLink[]
  /** False if the store is too small to need a search field. */
  readonly hasSearch: boolean
}

export interface ProductPageVariant extends StockLevel {
  readonly name: string
  readonly values: readonly string[]
  readonly image?: string | undefined
  /** The most units that one order may have. Only set if the variant has a purchase limit. */
  readonly limit?: number | undefined
}

export interface ProductContent extends StorefrontLink, Readonly<ListingFieldValues> {
  readonly kind: 'product'
  readonly id: string
  /** Identifies the variants and their order, which stock polls rely on. */
  readonly revision: string
  readonly category: StorefrontLink | null
  readonly description: readonly RichTextNode[]
  readonly delivery: 'ship' | 'pickup' | 'none'
  readonly options: readonly { readonly name: string; readonly values: readonly string[] }[]
  readonly variants: readonly ProductPageVariant[]
  readonly images: readonly ListingImage[]
  /** The variants' images that aren't among `images`. The gallery shows one while its variant is selected. */
  readonly variantImages: readonly ListingImage[]
  /** For each option, the value that the URL selects, or null. */
  readonly selection: readonly (string | null)[]
}

export interface PolicyContent extends StorefrontLink {
  readonly kind: 'policy'
  readonly text: readonly RichTextNode[]
}

export type CheckoutPageKind = 'cart' | 'order' | 'withdraw'

/**
 * A new page needs its data here and in `apps/frontend/src/features/online-store/storefront/page-data.ts`, its URL in
 * `apps/frontend/src/features/online-store/routes/storefront.ts`, and its component in
 * `packages/web/src/storefront/storefront.tsx`. Components also run on the server, so use the browser's globals only in
 * effects and event handlers.
 */
export type StorefrontContent =
  | BrowseContent
  | ProductContent
  | PolicyContent
  | { readonly kind: CheckoutPageKind }
  | { readonly kind: 'not-found' }
  | { readonly kind: 'unavailable' }

export interface StorefrontPageData {
  readonly store: StorefrontInfo
  readonly content: StorefrontContent
  /** The page's path and query, relative to the shop's URL and without `lang`. */
  readonly link: string
  /** Whether the visitor chose the language with `?lang=`, in which case links keep it. */
  readonly keepsLanguage: boolean
}

/** What each language's server bundle exports. */
export interface StorefrontRenderer {
  /** Returns the page's title as text, and its body as HTML. */
  renderStorefront(data: StorefrontPageData): { title: string; body: string }
}
