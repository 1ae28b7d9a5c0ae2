import type { Listing } from '@bazaar/contract'
import { type ApiRequestError, catchApiError, isRetryableApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { getErrorMessages } from '../ui/error-messages.ts'
import { addImagesToListing, type ImageAddition } from './add-to-listing.ts'
import { uploadImage } from './image-api.ts'
import type { FileMatches } from './match-files.ts'
import { describeFullListing, type SkippedFile } from './skipped-files.tsx'

export type BulkPlan = FileMatches<File, Listing>
export type BulkResult = { addedCount: number; skipped: SkippedFile[] }

type Upload = ImageAddition & { name: string }

export function listSkippedFiles({ skipped }: BulkPlan): SkippedFile[] {
  const problems = {
    unmatched: t('No product has this SKU or title.'),
    ambiguous: t('Several products match. Name the file after a SKU.'),
    full: describeFullListing(),
  }

  return skipped.map(({ file, reason }) => ({ name: file.name, problem: problems[reason] }))
}

/**
 * Uploads the files one at a time, and saves each listing as soon as it has its images, so an interruption loses
 * little.
 */
export async function runBulkUpload(plan: BulkPlan, onFileDone: () => void, signal: AbortSignal): Promise<BulkResult> {
  const result: BulkResult = { addedCount: 0, skipped: listSkippedFiles(plan) }

  // After an outage or a full disk, every remaining file would wait for its retries and then fail too.
  let lastingProblem: string | null = null
  const skip = (name: string, error: ApiRequestError) => {
    const problem = getErrorMessages(error).join(' ')
    result.skipped.push({ name, problem })
    if (isRetryableApiError(error)) lastingProblem = problem
  }

  for (const { listing, files } of plan.matches) {
    const uploads: Upload[] = []

    for (const { file, sku } of files) {
      const { name } = file
      const problem = signal.aborted ? t('You stopped the upload.') : lastingProblem
      if (problem !== null) {
        result.skipped.push({ name, problem })
        continue
      }

      const error = await catchApiError(async () => uploads.push({ id: (await uploadImage(file)).id, sku, name }))
      if (error !== null) skip(name, error)
      onFileDone()
    }
    if (uploads.length === 0) continue

    const error = await catchApiError(async () => {
      const leftOverIds = await addImagesToListing(listing.id, uploads)
      const leftOver = uploads.filter(({ id }) => leftOverIds.includes(id))

      result.addedCount += uploads.length - leftOver.length
      result.skipped.push(...leftOver.map(({ name }) => ({ name, problem: describeFullListing() })))
    })
    if (error !== null) for (const { name } of uploads) skip(name, error)
  }

  return result
}
