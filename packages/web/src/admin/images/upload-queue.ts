/** The images that are on their way into a product. They keep uploading after the user leaves its editor. */
import type { ListingImage } from '@bazaar/contract'
import { maxListingImages } from '@bazaar/contract/store/listing-rules'
import { signal } from '@preact/signals'
import { catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { setMapEntry } from '../../shared/storage.ts'
import { getErrorMessages } from '../ui/error-messages.ts'
import { uploadImage } from './image-api.ts'
import { describeFullListing, type SkippedFile } from './skipped-files.tsx'

/** A product's images. Both functions must still work once its editor is closed. */
export interface ImageList {
  /** Identifies the product. */
  readonly key: string
  readonly read: () => readonly ListingImage[]
  readonly write: (images: ListingImage[]) => void
}

interface Uploads {
  readonly pending: readonly File[]
  readonly skipped: readonly SkippedFile[]
}

const uploadsByKey = signal<ReadonlyMap<string, Uploads>>(new Map())

export const getUploads = (key: string): Uploads => uploadsByKey.value.get(key) ?? { pending: [], skipped: [] }

/** Forgets the skipped files once the user has seen all of them. */
export function dismissFinishedUploads(key: string): void {
  if (getUploads(key).pending.length === 0) setMapEntry(uploadsByKey, key, null)
}

/** Uploads files one at a time, and appends each to the list as it is by then. */
export async function queueUploads(list: ImageList, files: readonly File[]): Promise<void> {
  const getCurrent = () => getUploads(list.key)
  const update = (changes: Partial<Uploads>) => setMapEntry(uploadsByKey, list.key, { ...getCurrent(), ...changes })

  const { pending } = getCurrent()
  if (pending.length > 0) return update({ pending: [...pending, ...files] })

  update({ pending: files, skipped: [] })
  try {
    for (let [file] = files; file !== undefined; [file] = getCurrent().pending) {
      const problem = await appendImage(list, file)
      if (problem !== null) update({ skipped: [...getCurrent().skipped, { name: file.name, problem }] })
      update({ pending: getCurrent().pending.slice(1) })
    }
  } finally {
    update({ pending: [] })
  }
}

/** Returns why the file was left out, or null if it was added. */
async function appendImage({ read, write }: ImageList, file: File): Promise<string | null> {
  if (read().length >= maxListingImages) return describeFullListing()

  let problem: string | null = null
  const error = await catchApiError(async () => {
    const image = await uploadImage(file)
    if (read().some(({ id }) => id === image.id)) problem = t('This product already has this image.')
    else write([...read(), image])
  })

  return error === null ? problem : getErrorMessages(error).join(' ')
}

// The files belong to this tab, so closing it would lose them.
addEventListener('beforeunload', event => {
  if ([...uploadsByKey.peek().values()].some(({ pending }) => pending.length > 0)) event.preventDefault()
})
