import Type, { type Static, type TProperties, type TSchema } from 'typebox'
import type { PublicAttributeName } from '../api/product-attributes.ts'
import { member, nullable, optional } from '../util/schema.ts'
import type { ListingImage } from './image.ts'
import type { ListingDelivery, ListingOption } from './listing.ts'
import { type ListingFieldValues, maxSkuDescriptionLength, maxStockPollItems } from './listing-rules.ts'
import { StoreResponse } from './store-settings.ts'

// Listings as customers see them: without drafts and inactive SKUs, and with current prices and stock.

/** The totals of a listing's variants. It is sold out only if both `available` and `inCarts` are 0. */
export const ListingStock = Type.Object(
  {
    available: member(Type.Integer(), 'Units that can be ordered now.'),
    inCarts: Type.Integer({ description: 'Units reserved by unpaid orders, in the online store or elsewhere.' }),
    price: Type.Number({
      description: 'The lowest price of a variant. Sold-out variants count only if all are sold out.',
    }),
    maxPrice: member(Type.Number(), 'The highest price among the same variants.'),
  },
  { examples: [{ available: 78, inCarts: 2, price: 25, maxPrice: 25 }] },
)

export type ListingStock = Static<typeof ListingStock>

const PolledListing = Type.Object(
  { ...ListingStock.properties, opens: optional(nullable(Type.String()), "The listing's launch time, or null.") },
  { examples: [{ available: 78, inCarts: 2, price: 25, maxPrice: 25 }] },
)

export type SkuStock = [available: number, inCarts: number, price: number]

const SkuStockOrNull = Type.Unsafe<SkuStock | null>(
  Type.Union([
    Type.Array(Type.Number(), { description: '`[available, inCarts, price]`', examples: [[78, 2, 25]] }),
    Type.Null(),
  ]),
)

/** The response to `GET /store/stock`. The arrays follow the order of the query, with null for what isn't for sale. */
export const StockPoll = Type.Object(
  {
    state: StoreResponse.properties.state,
    opens: optional(Type.String(), "The store's launch time, while `state` is `soon`."),
    listings: member(
      Type.Array(Type.Union([PolledListing, Type.Null()])),
      "The totals for each `listing` in the query, or null if it isn't for sale.",
    ),
    products: member(
      Type.Array(SkuStockOrNull),
      "The stock for each `name` in the query, or null if it isn't for sale.",
    ),
    variants: member(
      Type.Union([
        Type.Object({
          revision: Type.String({
            description: 'Changes when variants are added, removed, or reordered, and with `opens`.',
            examples: ['5d41402a'],
          }),
          stock: member(Type.Array(SkuStockOrNull), 'The stock of each active variant.'),
        }),
        Type.Null(),
      ]),
      'The variants of the listing in the `variants` parameter.',
    ),
  },
  { title: 'StockPoll' },
)

export type StockPoll = Static<typeof StockPoll>

const PollItems = Type.Union([Type.String(), Type.Array(Type.String(), { maxItems: maxStockPollItems })], {
  expected: `given at most ${maxStockPollItems} times`,
})

export const StockPollQuery = Type.Object({
  listing: optional(
    PollItems,
    'The ID of a listing whose totals you want. Repeat it for more: `?listing=a&listing=b`.',
  ),
  name: optional(PollItems, "A SKU's name. Repeat it for more."),
  variants: optional(Type.String(), 'The ID of a listing, to get the stock of each active variant.'),
})

export type StockPollQuery = Static<typeof StockPollQuery>

export const StoreProduct = Type.Object(
  {
    name: member(Type.String(), "The SKU's name."),
    title: optional(Type.String(), 'The title that customers see.'),
    price: member(Type.Number(), 'The price of one unit.'),
    quantity: ListingStock.properties.available,
    perCustomer: optional(Type.Integer(), 'The most units that one customer can buy.'),
    inBaskets: ListingStock.properties.inCarts,
    picture: optional(Type.String(), "The URL of the variant's image or the cover, relative to the shop's."),
    link: member(Type.String(), "The product page's URL, relative to the shop's."),
    text: optional(Type.String(), `The description, cut to ${maxSkuDescriptionLength} characters.`),
  } satisfies Record<PublicAttributeName, TSchema> & TProperties,
  {
    title: 'StoreProduct',
    examples: [{ name: 'TS-M', price: 25, quantity: 38, inBaskets: 2, link: 'p/tour-t-shirt' }],
  },
)

export type StoreProduct = Static<typeof StoreProduct>

export const StoreProductList = Type.Object({
  data: member(Type.Array(StoreProduct), 'The active SKUs outside drafts.'),
  state: StoreResponse.properties.state,
  now: StoreResponse.properties.now,
})

export type StoreProductList = Static<typeof StoreProductList>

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
