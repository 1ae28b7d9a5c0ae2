import type { Product } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { ApiRequestError, apiGet, requestWithRetry, toRelativeUrl } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { Button } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import type { StorefrontProduct } from '../../storefront/catalog.ts'
import { ErrorAlert, Form } from '../ui/form.tsx'
import { getProductPath } from './inline-edit.tsx'

const sideMax = 1200

type Shown = Pick<StorefrontProduct, 'name' | 'text' | 'picture'>

/** Edits a product's description and picture for the online store. */
export function StoreListingEditor({ product: { name, title = name } }: { product: Product }) {
  const [shown, setShown] = useState<Shown | null>(null)
  const { run, error: refusal } = useAction()
  useEffect(() => {
    // `at` bypasses the browser's cache, because the owner may just have changed the product.
    const list = apiGet<{ data: Shown[] }>(`/store/products?at=${Date.now()}`)
    void list.then(({ data }) => setShown(data.find(each => each.name === name) ?? { name }))
  }, [])
  if (shown === null) return null

  const put = async (what: 'text' | 'picture', body: unknown, next: Partial<Shown>) => {
    await requestWithRetry(body === undefined ? 'DELETE' : 'PUT', `${getProductPath(name)}/${what}`, { body })
    setShown({ ...shown, ...next })
  }

  const show = async (file?: File) => {
    const picture = file && `${getProductPath(name)}/picture?v=${Date.now()}`.slice(1)
    await run(async () => put('picture', file && (await smaller(file)), { picture }))
  }

  return (
    <section class="cut">
      <h2>{t('In the store')}</h2>
      <label class="picture">
        {shown.picture ? (
          <img src={toRelativeUrl(`/${shown.picture}`)} alt={t('Picture of {title}', { title })} />
        ) : (
          t('Choose a picture, or drop it here')
        )}
        <input
          type="file"
          accept="image/*"
          aria-label={t('Another picture')}
          // Stops the drop here, or the page would try to import the picture as a product file.
          onDragOver={event => event.stopPropagation()}
          onDrop={event => event.stopPropagation()}
          onChange={event => show(event.currentTarget.files?.[0])}
        />
      </label>
      <ErrorAlert error={refusal} />
      {shown.picture && <Button onClick={() => show()} label={t('Take the picture away')} />}
      <Form draftKey={`text ${name}`} onSubmit={field => put('text', { text: field('text') }, { text: field('text') })}>
        <label>
          {t('Text')}
          <textarea name="text" maxLength={2000} defaultValue={shown.text} />
        </label>
        <Button type="submit" label={t('Save')} />
      </Form>
    </section>
  )
}

/** Scales a picture down. This also removes camera metadata such as the location. */
async function smaller(file: File): Promise<Blob> {
  const picture = await createImageBitmap(file).catch(() => {
    throw new ApiRequestError('INVALID', t('this browser cannot read {name} as a picture', { name: file.name }))
  })
  const scale = Math.min(1, sideMax / Math.max(picture.width, picture.height))
  const [width, height] = [Math.ceil(picture.width * scale), Math.ceil(picture.height * scale)]
  const canvas = new OffscreenCanvas(width, height)
  const context = canvas.getContext('2d') as OffscreenCanvasRenderingContext2D

  // JPEG has no transparency, and would show transparent parts in black.
  context.fillStyle = 'white'
  context.fillRect(0, 0, width, height)
  context.imageSmoothingQuality = 'high'
  context.drawImage(picture, 0, 0, width, height)

  return canvas.convertToBlob({ type: 'image/jpeg', quality: 0.85 })
}
