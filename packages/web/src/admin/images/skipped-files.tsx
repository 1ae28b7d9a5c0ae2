import { maxListingImages } from '@bazaar/contract/store/listing-rules'
import { t } from '../../shared/i18n.ts'
import { Notice } from '../ui/layout.tsx'

export type SkippedFile = { readonly name: string; readonly problem: string }

export const describeFullListing = (): string => t('A product can have up to {max} images.', { max: maxListingImages })

/** Lists file names under the reason why they were left out. */
export function SkippedFiles({ title, files }: { title: string; files: readonly SkippedFile[] }) {
  if (files.length === 0) return null

  const groups = [...Map.groupBy(files, ({ problem }) => problem)]
  return (
    <Notice title={title} isAlert>
      {groups.map(([problem, group]) => (
        <p key={problem} class="skipped-files">
          {problem} <small>{group.map(({ name }) => name).join(', ')}</small>
        </p>
      ))}
    </Notice>
  )
}
