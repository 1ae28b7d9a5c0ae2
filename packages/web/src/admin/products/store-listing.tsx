import type { Product } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { ApiRequestError, apiGet, requestWithRetry, toRelativeUrl } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { setMapEntry } from '../../shared/storage.ts'
import type { StorefrontProduct } from '../../shared/store-types.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { productImages } from '../store-info.ts'
import { Button } from '../ui/button.tsx'
import { ErrorAlert, Form } from '../ui/form.tsx'
import { getProductPath } from './product-api.ts'

const maxImageSidePx = 1200

type Listing = Pick<StorefrontProduct, 'name' | 'text' | 'picture'>

/** Edits a product's description and image in the online store. */
export function StoreListingEditor({ product: { name, title = name } }: { product: Product }) {
  const [listing, setListing] = useState<Listing | null>(null)
  const { run, error } = useAction()

  useEffect(() => {
    // The `at` parameter bypasses the browser's cache, because the owner may have just changed the product.
    const request = apiGet<{ data: Listing[] }>(`/store/products?at=${Date.now()}`)
    void request.then(({ data }) => setListing(data.find(product => product.name === name) ?? { name }))
  }, [])

  if (listing === null) return null

  const saveField = async (fieldName: 'text' | 'picture', body: unknown, update: Partial<Listing>) => {
    await requestWithRetry(body === undefined ? 'DELETE' : 'PUT', `${getProductPath(name)}/${fieldName}`, { body })
    setListing({ ...listing, ...update })
    if (fieldName === 'picture') setMapEntry(productImages, name, update.picture ?? null)
  }

  // Without a file, this removes the image.
  const saveImage = async (file?: File) => {
    const picture = file && `${getProductPath(name)}/picture?v=${Date.now()}`.slice(1)
    await run(async () => saveField('picture', file && (await downscaleImage(file)), { picture }))
  }

  return (
    <section class="cut">
      <h2>{t('In the store')}</h2>
      <label class="product-image">
        {listing.picture ? (
          <img src={toRelativeUrl(`/${listing.picture}`)} alt={t('Picture of {title}', { title })} />
        ) : (
          t('Choose an image, or drop it here')
        )}
        <input
          type="file"
          accept="image/*"
          aria-label={t('Another picture')}
          // Stop the drop here, or the admin would try to import the image as a product file.
          onDragOver={event => event.stopPropagation()}
          onDrop={event => event.stopPropagation()}
          onChange={event => saveImage(event.currentTarget.files?.[0])}
        />
      </label>
      <ErrorAlert error={error} />
      {listing.picture && <Button onClick={() => saveImage()} label={t('Remove image')} />}
      <Form
        draftKey={`text ${name}`}
        onSubmit={getField => saveField('text', { text: getField('text') }, { text: getField('text') })}
      >
        <label class="field">
          {t('Text')}
          <textarea name="text" maxLength={2000} defaultValue={listing.text} />
        </label>
        <Button type="submit" label={t('Save')} />
      </Form>
    </section>
  )
}

/** Scales an image down. Re-encoding it also removes camera metadata, such as the location. */
async function downscaleImage(file: File): Promise<Blob> {
  const image = await createImageBitmap(file).catch(() => {
    throw new ApiRequestError('INVALID', t('this browser cannot read {name} as a picture', { name: file.name }))
  })

  const scale = Math.min(1, maxImageSidePx / Math.max(image.width, image.height))
  const width = Math.ceil(image.width * scale)
  const height = Math.ceil(image.height * scale)
  const canvas = new OffscreenCanvas(width, height)
  const context = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D

  // JPEG has no transparency, so transparent areas would turn black.
  context.fillStyle = 'white'
  context.fillRect(0, 0, width, height)
  context.imageSmoothingQuality = 'high'
  context.drawImage(image, 0, 0, width, height)

  return canvas.convertToBlob({ type: 'image/jpeg', quality: 0.85 })
}
