import type { ApiPath, ListingImage, StoreResponse } from '@bazaar/contract'
import type { CallOptions } from '../transport/request-options.ts'
import { type ApiCaller, slowTimeoutMs } from './api-caller.ts'
import { checkStoreImageKind, encodeSegment } from './arguments.ts'
import { MethodGroup } from './method-group.ts'

export interface ImageFile {
  bytes: Uint8Array
  /** Such as `image/png`. */
  contentType: string
}

export type StoreImageKind = keyof Pick<StoreResponse, 'logo' | 'header' | 'guarantee'>

/** An image's ID comes from its content, so storing it again changes nothing. */
const repeatableTransfer = { isRepeatable: true, minTimeoutMs: slowTimeoutMs } as const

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
  async putImageThumbnail(id: string, bytes: Uint8Array, options?: CallOptions): Promise<ListingImage> {
    return this.apiCaller.data('PUT', `/images/${encodeSegment('id', id)}/thumbnail`, options, {
      body: bytes,
      minTimeoutMs: slowTimeoutMs,
    })
  }

  /** `GET /images/:id`: downloads an image. */
  async getImage(id: string, options?: CallOptions): Promise<ImageFile> {
    return downloadImage(this.apiCaller, `/images/${encodeSegment('id', id)}`, options)
  }

  /** `GET /images/:id/thumbnail`: downloads an image's thumbnail, or the image if it has none. */
  async getImageThumbnail(id: string, options?: CallOptions): Promise<ImageFile> {
    return downloadImage(this.apiCaller, `/images/${encodeSegment('id', id)}/thumbnail`, options)
  }

  /** `GET /products/:name/picture`: downloads a SKU's image. */
  async getProductImage(name: string, options?: CallOptions): Promise<ImageFile> {
    return downloadImage(this.apiCaller, `/products/${encodeSegment('name', name)}/picture`, options)
  }

  /** `PUT /products/:name/picture`: sets a SKU's image. */
  async putProductImage(name: string, bytes: Uint8Array, options?: CallOptions): Promise<void> {
    const path = `/products/${encodeSegment('name', name)}/picture` as const
    await this.apiCaller.call('PUT', path, options, { body: bytes, minTimeoutMs: slowTimeoutMs })
  }

  /** `DELETE /products/:name/picture`: removes a SKU's image. */
  async deleteProductImage(name: string, options?: CallOptions): Promise<void> {
    await this.apiCaller.call('DELETE', `/products/${encodeSegment('name', name)}/picture`, options)
  }

  /** `GET /store/picture`: downloads the product image that represents the store. */
  getCoverImage(options?: CallOptions): Promise<ImageFile> {
    return downloadImage(this.apiCaller, '/store/picture', options)
  }

  /** `GET /store/:kind`: downloads one of the store's own images. */
  async getStoreImage(kind: StoreImageKind, options?: CallOptions): Promise<ImageFile> {
    return downloadImage(this.apiCaller, `/store/${checkStoreImageKind(kind)}`, options)
  }

  /** `PUT /store/:kind`: sets one of the store's own images. `getStore` then has its URL. */
  async putStoreImage(kind: StoreImageKind, bytes: Uint8Array, options?: CallOptions): Promise<void> {
    await this.apiCaller.call('PUT', `/store/${checkStoreImageKind(kind)}`, options, {
      body: bytes,
      minTimeoutMs: slowTimeoutMs,
    })
  }

  /** `DELETE /store/:kind`: removes one of the store's own images. */
  async deleteStoreImage(kind: StoreImageKind, options?: CallOptions): Promise<void> {
    await this.apiCaller.call('DELETE', `/store/${checkStoreImageKind(kind)}`, options)
  }
}

async function downloadImage<Path extends string>(
  apiCaller: ApiCaller,
  path: ApiPath<'GET', Path>,
  options?: CallOptions,
): Promise<ImageFile> {
  const { bytes, headers } = await apiCaller.bytes(path, options, {
    expectedType: 'image/',
    minTimeoutMs: slowTimeoutMs,
  })
  return { bytes, contentType: String(headers['content-type']) }
}
