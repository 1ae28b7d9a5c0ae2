import Type, { type Static } from 'typebox'

/** The longest URL that the server downloads an image from. Shops' CDN links have a few hundred characters. */
const maxImageUrlLength = 2000

/** A product image. Its content never changes, so both of its URLs can be cached forever. */
export const ListingImage = Type.Object({
  id: Type.String(),
  url: Type.String({ description: "Relative to the shop's URL." }),
  thumbnailUrl: Type.Union([Type.String(), Type.Null()], {
    description: 'A thumbnail of at most 600 pixels on its longer side. Null until the admin has generated one.',
  }),
  width: Type.Integer({ description: 'In pixels, after EXIF rotation.' }),
  height: Type.Integer(),
})
export type ListingImage = Static<typeof ListingImage>

export const ImageDownload = Type.Object(
  { url: Type.String({ minLength: 1, maxLength: maxImageUrlLength, description: 'A public HTTP or HTTPS URL.' }) },
  { additionalProperties: false },
)
export type ImageDownload = Static<typeof ImageDownload>
