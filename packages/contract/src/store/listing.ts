import Type, { type Static } from 'typebox'
import { Name, Price, strictObject } from '../api/api.ts'
import { ListingImage } from './image.ts'
import {
  listingFieldRules,
  listingIdPattern,
  mapListingTexts,
  maxListingDescriptionLength,
  maxListingIdLength,
  maxListingImages,
  maxListingLabelLength,
  maxListingOptions,
  maxListingPosition,
  maxListingVariants,
} from './listing-rules.ts'

// A listing is what the storefront shows as one product. It groups SKUs, which keep their own price and stock.

const ListingId = Type.String({
  pattern: listingIdPattern,
  maxLength: maxListingIdLength,
  expected: 'lowercase letters and digits with single hyphens between them, such as tour-t-shirt',
})

const Label = Type.String({
  maxLength: maxListingLabelLength,
  pattern: '^[^\\p{Cc}\\p{Cs}]*$',
  expected: 'one line of text',
})

const longText = (maxLength: number) => Type.String({ maxLength, pattern: '^\\P{Cs}*$', expected: 'text' })

const ImageReference = Type.String({ pattern: '^[\\w.-]{1,100}$', expected: 'the id of an image' })

const ImageSources = Type.Record(Type.String({ pattern: '^[0-9a-f]{16}$' }), ImageReference, {
  maxProperties: maxListingImages + maxListingVariants,
  additionalProperties: false,
  expected: 'an object with image ids by 16 hexadecimal digits, with at most one for each image and variant',
})

/** How a listing's items reach the customer: shipped or picked up, pickup only, or not at all (such as tickets). */
export const ListingDelivery = Type.Union([Type.Literal('ship'), Type.Literal('pickup'), Type.Literal('none')])
export type ListingDelivery = Static<typeof ListingDelivery>

export const ListingOption = strictObject({
  name: Label,
  values: Type.Array(Name, { minItems: 1, maxItems: maxListingVariants }),
})

export type ListingOption = Static<typeof ListingOption>

/** `name` is the SKU's product name, and `values` has one value for each of the listing's options. */
export const ListingVariant = strictObject({
  name: Name,
  values: Type.Array(Name, { maxItems: maxListingOptions }),
  image: Type.Optional(ImageReference),
})

export type ListingVariant = Static<typeof ListingVariant>

export const Listing = Type.Object({
  id: Type.String({ description: 'Never changes.' }),
  link: Type.String({ description: "The product page's URL, relative to the store's." }),
  title: Type.String(),
  description: Type.String({ description: 'Markdown with links, bold, italics, and lists. HTML is shown as text.' }),
  category: Type.Union([Type.String(), Type.Null()]),
  position: Type.Number({
    description: 'Listings are sorted by position, lowest first, and then by age, oldest first. Defaults to 0.',
  }),
  isDraft: Type.Boolean({ description: "A draft is hidden from the storefront and can't be checked out." }),
  delivery: ListingDelivery,
  options: Type.Array(ListingOption),
  variants: Type.Array(ListingVariant),
  images: Type.Array(ListingImage),
  ...mapListingTexts((_name, { description }) => Type.String(description ? { description } : {})),
  opens: Type.Union([Type.String(), Type.Null()], { description: listingFieldRules.opens.description }),
  extraShipping: Type.Number({ description: listingFieldRules.extraShipping.description }),
  imageSources: Type.Record(Type.String(), Type.String(), {
    description: "For imports: each downloaded image's id by a hash of its URL, so that it isn't downloaded again.",
  }),
  version: Type.Integer({
    description: 'Send this as `If-Match`. It is 0 until the listing is saved for the first time.',
  }),
})

export type Listing = Static<typeof Listing>

const changeMembers = {
  title: Type.Optional(Name),
  description: Type.Optional(longText(maxListingDescriptionLength)),
  category: Type.Optional(Type.Union([Label, Type.Null()])),
  position: Type.Optional(Type.Number({ minimum: -maxListingPosition, maximum: maxListingPosition })),
  isDraft: Type.Optional(Type.Boolean()),
  delivery: Type.Optional(ListingDelivery),
  options: Type.Optional(Type.Array(ListingOption, { maxItems: maxListingOptions })),
  variants: Type.Optional(Type.Array(ListingVariant, { minItems: 1, maxItems: maxListingVariants })),
  images: Type.Optional(Type.Array(ImageReference, { maxItems: maxListingImages })),
  ...mapListingTexts((_name, { max }) => Type.Optional(longText(max))),
  opens: Type.Optional(Type.Union([Type.String(), Type.Null()])),
  extraShipping: Type.Optional(Price),
  imageSources: Type.Optional(ImageSources),
}

/** The body of `PUT /listings/:id` and `POST /listings`. Omitted members stay. A new listing needs `variants`. */
export const ListingChange = strictObject(changeMembers)
export type ListingChange = Static<typeof ListingChange>

/**
 * One listing of `PUT /listings`. With `id`, it updates that listing or creates it. Without, it updates the saved
 * listing that has no other SKUs than these, or else creates one. `version` works like `If-Match`.
 */
export const BulkListingChange = strictObject({
  id: Type.Optional(ListingId),
  version: Type.Optional(Type.Integer({ minimum: 0 })),
  ...changeMembers,
})

export type BulkListingChange = Static<typeof BulkListingChange>

/** What became of one listing of `PUT /listings`. `id` is null if a listing without one was rejected. */
export const BulkListingResult = Type.Object({
  id: Type.Union([Type.String(), Type.Null()]),
  version: Type.Optional(Type.Integer()),
  error: Type.Optional(Type.Object({ code: Type.Integer(), reason: Type.String(), message: Type.String() })),
})

export type BulkListingResult = Static<typeof BulkListingResult>
