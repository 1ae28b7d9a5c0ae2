import { maxListingsPerRequest } from '@bazaar/contract/store/listing-rules'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { apiGetAll } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { ErrorAlert } from '../ui/form.tsx'
import { Icon } from '../ui/icon.tsx'
import { type BulkPlan, type BulkResult, listSkippedFiles, runBulkUpload } from './bulk-upload.ts'
import { ChooseImagesButton, useImageDrop } from './file-input.tsx'
import { matchFiles } from './match-files.ts'
import { SkippedFiles } from './skipped-files.tsx'

/** A button for adding images to many products by file name. While it's shown, images can be dropped on the page. */
export function BulkImageDrop({ onDone }: { onDone?: () => unknown }) {
  const [files, setFiles] = useState<readonly File[] | null>(null)

  // A second drop must not replace an upload that is running.
  useImageDrop(dropped => setFiles(current => current ?? dropped))

  return (
    <>
      <ChooseImagesButton class="button" onFiles={setFiles}>
        <Icon name="image" />
        {t('Add images')}
      </ChooseImagesButton>
      {files && <BulkImageDialog files={files} onDone={() => onDone?.()} onClose={() => setFiles(null)} />}
    </>
  )
}

type BulkImageDialogProps = { files: readonly File[]; onDone: () => void; onClose: () => void }

function BulkImageDialog({ files, onDone, onClose }: BulkImageDialogProps) {
  const [plan, setPlan] = useState<BulkPlan | null>(null)
  const [doneCount, setDoneCount] = useState<number | null>(null)
  const [result, setResult] = useState<BulkResult | null>(null)
  const stopper = useMemo(() => new AbortController(), [])
  const { run, error } = useAction()

  useEffect(() => {
    void run(async () => setPlan(matchFiles(files, await apiGetAll(`/listings?limit=${maxListingsPerRequest}`))))
    return () => stopper.abort()
  }, [])

  const upload = async (confirmedPlan: BulkPlan) => {
    setDoneCount(0)
    setResult(await runBulkUpload(confirmedPlan, () => setDoneCount(count => (count ?? 0) + 1), stopper.signal))
    onDone()
  }

  const total = plan?.matches.reduce((sum, match) => sum + match.files.length, 0) ?? 0
  const isUploading = doneCount !== null && result === null
  const stop = () => stopper.abort()

  const renderStep = () => {
    if (result !== null) return <Outcome result={result} onClose={onClose} />
    if (doneCount !== null) return <UploadProgress done={doneCount} total={total} onStop={stop} />
    if (plan !== null) return <Preview plan={plan} total={total} onConfirm={() => upload(plan)} onCancel={onClose} />

    return (
      <>
        {error === null ? <p role="status">{t('Matching files to products…')}</p> : <ErrorAlert error={error} />}
        <DialogActions onCancel={onClose} />
      </>
    )
  }

  return (
    <Dialog title={t('Add images to products')} onClose={isUploading ? stop : onClose} isWide>
      {renderStep()}
    </Dialog>
  )
}

type PreviewProps = { plan: BulkPlan; total: number; onConfirm: () => void; onCancel: () => void }

function Preview({ plan, total, onConfirm, onCancel }: PreviewProps) {
  const skipped = listSkippedFiles(plan)

  return (
    <>
      <p class="quiet">
        {t('Files are matched by SKU or title, as in tour-shirt.jpg and tour-shirt-2.jpg. Existing images stay.')}
      </p>
      {total > 0 && (
        // biome-ignore lint/a11y/noNoninteractiveTabindex: The list scrolls, which has to work by keyboard.
        <ul class="image-matches" tabIndex={0} aria-label={t('Matching products')}>
          {plan.matches.map(({ listing, files }) => (
            <li key={listing.id}>
              <b>{listing.title}</b>
              <small>{files.map(({ file }) => file.name).join(', ')}</small>
            </li>
          ))}
        </ul>
      )}
      <SkippedFiles title={t('{count} files will be skipped', { count: skipped.length })} files={skipped} />
      <DialogActions onCancel={onCancel}>
        {total > 0 && (
          <Button variant="primary" onClick={onConfirm} label={t('Add {count} images', { count: total })} />
        )}
      </DialogActions>
    </>
  )
}

const UploadProgress = ({ done, total, onStop }: { done: number; total: number; onStop: () => void }) => (
  <>
    <label class="image-progress">
      {t('{done} of {total} uploaded. Keep this page open.', { done, total })}
      <progress value={done} max={total} />
    </label>
    <div class="row end">
      <Button onClick={onStop} label={t('Stop')} />
    </div>
  </>
)

const Outcome = ({ result: { addedCount, skipped }, onClose }: { result: BulkResult; onClose: () => void }) => (
  <>
    <p role="status">{t('{count} images added.', { count: addedCount })}</p>
    <SkippedFiles title={t('{count} files weren’t added', { count: skipped.length })} files={skipped} />
    <DialogActions onCancel={onClose} />
  </>
)
