import type { ListingDelivery, ListingOption, ListingTextName, ListingVariant } from '@bazaar/contract'

export interface StoredVariant extends ListingVariant {
  /** Only in a draft: the SKU was public before, so clients without a token may be told that it's gone. */
  readonly wasPublic?: true | undefined
}

/** A listing without its long texts. Every server keeps all of these in memory. */
export interface StoredListing {
  readonly id: string
  /** The version of its record, or 0 if it has none. */
  readonly version: number
  readonly title: string
  /** Only without options: the SKU's title at the last save. If the SKU is retitled later, the listing follows. */
  readonly skuTitle?: string | undefined
  readonly category: string | null
  readonly position: number
  readonly isDraft: boolean
  readonly delivery: ListingDelivery
  readonly opens: string | null
  readonly extraShipping: number
  readonly taxCode: string | null
  readonly options: readonly ListingOption[]
  readonly variants: readonly StoredVariant[]
  readonly images: readonly string[]
  /** The automatic titles that its inactive SKUs had before a renaming. A renaming retitles only active SKUs. */
  readonly formerTitles?: readonly string[] | undefined
  /** The id of the text pack that has its long texts, if it has any. */
  readonly textPack?: string | undefined
}

/** What is left of a listing that was deleted or merged. Its id stays reserved. */
export interface ListingRedirect {
  /** Some of its SKUs. Its link leads to the listing of the first one that is still active. */
  readonly movedTo: readonly string[]
}

export interface ListingTexts extends Readonly<Partial<Record<ListingTextName, string>>> {
  /** Missing if the listing has no description of its own, and shows those of its SKUs. */
  readonly description?: string | undefined
  readonly imageSources?: Readonly<Record<string, string>> | undefined
}

const noItems: readonly never[] = []

/** These are left out of a record, because the log keeps every version of it. */
const defaults = {
  category: null,
  position: 0,
  isDraft: false,
  delivery: 'ship',
  opens: null,
  extraShipping: 0,
  taxCode: null,
  options: noItems,
  images: noItems,
} as const

/** Returns a listing that has no record yet. */
export function createUnsavedListing(id: string, title: string, variants: readonly ListingVariant[]): StoredListing {
  return { id, version: 0, title, variants, ...defaults }
}

/** Equal listings give equal strings, which is how a save without changes is recognized. */
export function encodeListing(listing: StoredListing): string {
  const { title, skuTitle, category, position, isDraft, delivery, options, variants, images, textPack } = listing

  return JSON.stringify({
    title,
    skuTitle,
    category: category ?? undefined,
    position: position || undefined,
    isDraft: isDraft || undefined,
    delivery: delivery === defaults.delivery ? undefined : delivery,
    opens: listing.opens ?? undefined,
    extraShipping: listing.extraShipping || undefined,
    taxCode: listing.taxCode ?? undefined,
    options: options.length > 0 ? options.map(({ name, values }) => ({ name, values })) : undefined,
    variants: variants.map(({ name, values, image, wasPublic }) => ({ name, values, image, wasPublic })),
    images: images.length > 0 ? images : undefined,
    formerTitles: listing.formerTitles,
    textPack,
  })
}

export function decodeListing(id: string, version: number, value: string): StoredListing | ListingRedirect {
  const stored = JSON.parse(value)
  return 'movedTo' in stored ? stored : { id, version, ...defaults, ...stored }
}

/** Drops the option values that no variant has. */
export function keepUsedValues(
  options: readonly ListingOption[],
  variants: readonly Pick<ListingVariant, 'values'>[],
): ListingOption[] {
  return options.map(({ name, values }, optionIndex) => {
    const usedValues = new Set(variants.map(variant => variant.values[optionIndex]))
    return { name, values: values.filter(value => usedValues.has(value)) }
  })
}

export function listImageIds({ images, variants }: Pick<StoredListing, 'images' | 'variants'>): string[] {
  return [...images, ...variants.flatMap(({ image }) => image ?? [])]
}
