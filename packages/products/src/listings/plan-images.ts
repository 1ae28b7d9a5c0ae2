import { removeImageExtension } from '@bazaar/contract/store/image-rules'
import { maxListingImages } from '@bazaar/contract/store/listing-rules'
import { describeEmptyCell, fieldLabels, phrase } from '../model/phrase.ts'
import type { ImportedListing, PlannedImage, PlannedListing, ShopListing } from '../model/types.ts'
import { type ImportNote, quoteValue } from '../model/validation.ts'

/** Decides which of a file's images a listing gets, and which of those the shop already has. */
export class ImagePlanner {
  readonly #idsByPath: Map<string, string>
  readonly #replaceImages: boolean
  readonly #notes: ImportNote[]

  /** `notes` gets the listings that keep their images although the file has others, or none. */
  constructor(shopListings: readonly ShopListing[], replaceImages: boolean, notes: ImportNote[]) {
    const images = shopListings.flatMap(listing => listing.images)
    this.#idsByPath = new Map(images.map(({ id, url }) => [url.replace(/^\.?\//, ''), id]))
    this.#replaceImages = replaceImages
    this.#notes = notes
  }

  /** The result has no `images` if the listing keeps the ones it has. */
  plan(imported: ImportedListing, existing?: ShopListing): Pick<PlannedListing, 'images' | 'variants'> {
    const currentIds = existing?.images.map(({ id }) => id) ?? []
    const currentVariantImages = new Map(existing?.variants.map(({ name, image }) => [name, image]))

    const fileImages = [
      ...new Map(imported.imageUrls.map(url => this.#resolve(url)).map(image => [getKey(image), image])).values(),
    ].slice(0, maxListingImages)
    const isReplaced = this.#shouldReplace(imported, fileImages, currentIds)
    const finalKeys = isReplaced ? fileImages.map(getKey) : currentIds

    const variants = imported.variants.map(({ name, values, imageUrl }) => {
      const currentId = currentVariantImages.get(name)
      const candidates = [
        imageUrl === undefined ? undefined : this.#resolve(imageUrl),
        currentId === undefined ? undefined : { id: currentId },
      ]

      const image = candidates.find(image => image !== undefined && finalKeys.includes(getKey(image)))
      return { name, values, ...(image !== undefined && { image }) }
    })

    return isReplaced ? { variants, images: fileImages } : { variants }
  }

  #shouldReplace({ format, title, gaps }: ImportedListing, fileImages: PlannedImage[], currentIds: string[]): boolean {
    const keys = fileImages.map(getKey)
    const isEmptied = keys.length === 0 && gaps.gallery === 'empty' && currentIds.length > 0
    if (isEmptied) this.#notes.push([describeEmptyCell(fieldLabels.images), quoteValue(title)])
    if (keys.length === 0 || keys.join() === currentIds.join()) return false
    if (this.#replaceImages || format === 'bazaar') return true

    // The seller has added or reordered images since the file was last imported.
    if (keys.every(key => currentIds.includes(key))) return false
    if (keys.length > currentIds.length || fileImages.some(image => 'id' in image)) return true

    this.#notes.push([phrase('existing images kept (use --replace-images to replace them)'), quoteValue(title)])
    return false
  }

  /** The shop's own images are recognized by their path, because a shop may be reachable under several URLs. */
  #resolve(url: string): PlannedImage {
    for (const { index } of url.matchAll(/\//g)) {
      const id = this.#idsByPath.get(removeImageExtension(url.slice(index + 1)))
      if (id !== undefined) return { id }
    }

    return { url }
  }
}

function getKey(image: PlannedImage): string {
  return 'id' in image ? image.id : image.url
}

export const isShopImage = (fileUrl: string, { url }: { url: string }): boolean =>
  fileUrl.endsWith(url.replace(/^\./, ''))
