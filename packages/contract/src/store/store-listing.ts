import Type, { type Static } from 'typebox'
import type { ListingImage } from './image.ts'
import type { ListingDelivery, ListingOption } from './listing.ts'
import type { ListingFieldValues } from './listing-rules.ts'

// Listings as customers see them: without drafts and inactive SKUs, and with current prices and stock.

/** The totals of a listing's variants. It is sold out only if both `available` and `inCarts` are 0. */
export const ListingStock = Type.Object({
  available: Type.Integer(),
  inCarts: Type.Integer({ description: 'Units that are reserved for customers who are paying right now.' }),
  price: Type.Number({
    description: 'The lowest price of a variant. Sold-out variants count only if all are sold out.',
  }),
  maxPrice: Type.Number(),
})

export type ListingStock = Static<typeof ListingStock>

export type SkuStock = [available: number, inCarts: number, price: number]

const SkuStockOrNull = Type.Unsafe<SkuStock | null>(
  Type.Union([Type.Array(Type.Number(), { description: '`[available, inCarts, price]`' }), Type.Null()]),
)

/** The response to `GET /store/stock`. The arrays follow the order of the query, with null for what isn't for sale. */
export const StockPoll = Type.Object({
  state: Type.String({ description: "The store's state, as in `GET /store`." }),
  listings: Type.Array(Type.Union([ListingStock, Type.Null()])),
  products: Type.Array(SkuStockOrNull),
  variants: Type.Union([
    Type.Object({
      revision: Type.String({
        description: 'Changes when variants are added, removed, or reordered, and with `opens`.',
      }),
      stock: Type.Array(SkuStockOrNull),
    }),
    Type.Null(),
  ]),
})

export type StockPoll = Static<typeof StockPoll>

export interface StoreCategory {
  readonly name: string
  /** Unique, and may have letters of any script, so encode it for a URL. */
  readonly slug: string
  readonly count: number
}

export interface ListingTile extends ListingStock {
  readonly id: string
  readonly link: string
  readonly title: string
  readonly image: ListingImage | null
  readonly variantCount: number
  readonly opens: string | null
}

export interface StoreVariant {
  readonly name: string
  /** The SKU's complete title, as in orders. */
  readonly title: string
  readonly values: readonly string[]
  readonly price: number
  readonly available: number
  readonly inCarts: number
  readonly perCustomer: number | null
  /** The variant's own image. It doesn't have to be one of the listing's. */
  readonly image: ListingImage | null
}

export interface StoreListing extends ListingTile, Readonly<ListingFieldValues> {
  readonly description: string
  readonly category: StoreCategory | null
  readonly delivery: ListingDelivery
  /** Only the values that an active variant has. */
  readonly options: readonly ListingOption[]
  readonly variants: readonly StoreVariant[]
  /** Matches `variants.revision` of a stock poll for as long as the poll has these variants, in this order. */
  readonly revision: string
  readonly images: readonly ListingImage[]
}

export interface ListingTilePage {
  readonly tiles: readonly ListingTile[]
  /** How many listings match, on all pages. */
  readonly total: number
  /** Starts at 1. */
  readonly page: number
  readonly pageCount: number
}
