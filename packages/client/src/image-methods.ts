import type { ListingImage } from '@bazaar/contract'
import { slowTimeoutMs } from './api-caller.ts'
import { MethodGroup } from './method-group.ts'
import type { CallOptions } from './request-options.ts'

/** An image's ID comes from its content, so storing it again changes nothing. */
const repeatableTransfer = { repeat: 'after-failure', minTimeoutMs: slowTimeoutMs } as const

/** The images of listings, of SKUs, and of the store itself. */
export abstract class ImageMethods extends MethodGroup {
  /** `POST /images`: stores a JPEG, PNG, WebP or GIF file of up to 2 MiB. Put the result's `id` in a listing. */
  uploadImage(bytes: Uint8Array, options?: CallOptions): Promise<ListingImage> {
    return this.apiCaller.data('POST', '/images', options, { ...repeatableTransfer, body: bytes })
  }

  /** `POST /images/download`: has the shop download an image from a public URL and store it. */
  importImage(url: string, options?: CallOptions): Promise<ListingImage> {
    return this.apiCaller.data('POST', '/images/download', options, { ...repeatableTransfer, body: { url } })
  }

  /** `PUT /images/:id/thumbnail`: sets a copy of the image whose longer side has 600 pixels. */
  putImageThumbnail(id: string, bytes: Uint8Array, options?: CallOptions): Promise<ListingImage> {
    return this.apiCaller.data('PUT', `/images/${encodeURIComponent(id)}/thumbnail`, options, {
      ...repeatableTransfer,
      body: bytes,
    })
  }
}
