import type { ImageFailure } from '@bazaar/products/apply'
import { t } from '../../shared/i18n.ts'
import { useShowMore } from '../../shared/ui/components.tsx'
import { ShortageNotices } from '../orders/components/shortage-notices.tsx'
import { capitalize, formatInteger } from '../state/format.ts'
import { buildHref } from '../state/router.ts'
import { isOwner, shopInfo, userCan } from '../state/shop-info.ts'
import { baseUrl } from '../state/shop-urls.ts'
import { storeInfo } from '../state/store-info.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { getErrorMessages } from '../ui/error-messages.ts'
import { Card, Notice, PageHeader } from '../ui/layout.tsx'
import { Reminders } from './messages.tsx'
import type { EndedImport, RunningImport } from './run-import.ts'
import { currentUpload } from './upload.ts'

const stepLabels: Record<RunningImport['progress']['step'], string> = {
  products: t('Saving products'),
  listings: t('Saving options and descriptions'),
  stock: t('Updating stock'),
  images: t('Downloading images'),
  thumbnails: t('Creating thumbnails'),
}

export function ImportProgressCard({ run: { progress, stopDownloads } }: { run: RunningImport }) {
  const label = stepLabels[progress.step]
  const counts = 'total' in progress && progress.total > 0 ? progress : null

  return (
    <>
      <PageHeader title={t('Importing products…')} subtitle={t('Keep this tab open until the import is done.')}>
        {progress.step === 'images' && <Button onClick={stopDownloads} label={t('Skip remaining images')} />}
      </PageHeader>
      <Card>
        <div class="row between">
          <b role="status">{label}</b>
          {counts && (
            <span class="money quiet">
              {t('{done} of {total}', { done: formatInteger(counts.done), total: formatInteger(counts.total) })}
            </span>
          )}
        </div>
        {counts ? (
          <progress key="counted" aria-label={label} value={counts.done} max={counts.total} />
        ) : (
          <progress aria-label={label} />
        )}
      </Card>
    </>
  )
}

export function ImportOutcome({ run }: { run: EndedImport }) {
  if (run.state === 'interrupted') {
    return (
      <>
        <PageHeader title={t('Import interrupted')}>
          <RetryLink />
        </PageHeader>
        <Notice isAlert title={getErrorMessages(run.error).join(' ')}>
          {t('Some products may have been saved. Import again to add the rest. Nothing will be duplicated.')}
        </Notice>
      </>
    )
  }

  const { result, productCount, skippedImageCount, reminders } = run
  const { rejections, shortages, imageCount, imageFailures } = result
  const isIncomplete = rejections.length + imageFailures.length + skippedImageCount > 0
  const summary = [
    rejections.length === 0 && t('{count} products saved.', { count: productCount }),
    imageCount > 0 && t('{count} images added.', { count: imageCount }),
    skippedImageCount > 0 && t('{count} images skipped.', { count: skippedImageCount }),
  ]

  return (
    <>
      <PageHeader
        title={rejections.length === 0 ? t('Import complete') : t('Import finished with errors')}
        subtitle={summary.filter(Boolean).join(' ')}
      />
      <div class="stack">
        <NextSteps />
        <Reminders messages={reminders} />
        {shortages.size > 0 && <ShortageNotices />}
        {rejections.length > 0 && <Rejections messages={rejections} />}
        {imageFailures.length > 0 && <ImageFailures failures={imageFailures} />}
        {isIncomplete && (
          <div class="row">
            <RetryLink />
          </div>
        )}
      </div>
    </>
  )
}

/** Leads back to the review, which compares the file with the shop again and so lists only what's missing. */
const RetryLink = () => (
  <ButtonLink
    href={currentUpload.value ? buildHref('import', 'file') : buildHref('import')}
    label={t('Import again')}
  />
)

function NextSteps() {
  const hasStore = shopInfo.value?.hasStore === true
  const canSetUpStore = isOwner.value && storeInfo.value?.state === 'none'

  return (
    <div class="row wrap">
      {hasStore && <ButtonLink variant="primary" icon="out" isExternal href={baseUrl} label={t('View store')} />}
      <ButtonLink variant={hasStore ? undefined : 'primary'} href={buildHref('products')} label={t('View products')} />
      {userCan('orders') && <ButtonLink href={buildHref('register')} label={t('Sell in person')} />}
      {canSetUpStore && <ButtonLink href={buildHref('home', 'setup')} label={t('Continue store setup')} />}
      {isOwner.value && <ButtonLink href={buildHref('settings', 'staff', 'invite')} label={t('Invite staff')} />}
    </div>
  )
}

function Rejections({ messages }: { messages: readonly string[] }) {
  const [visibleMessages, showMoreButton] = useShowMore(messages)

  return (
    <Notice isAlert title={t('{count} changes weren’t saved', { count: messages.length })}>
      <ul class="import-messages">
        {visibleMessages.map((message, index) => (
          <li key={index}>{message}</li>
        ))}
      </ul>
      {showMoreButton}
    </Notice>
  )
}

function ImageFailures({ failures }: { failures: readonly ImageFailure[] }) {
  const [visibleFailures, showMoreButton] = useShowMore(failures)

  return (
    <Notice isAlert title={t('{count} images couldn’t be downloaded', { count: failures.length })}>
      <p>{t('The products were saved without them. Importing again downloads only the missing images.')}</p>
      <ul class="import-messages">
        {visibleFailures.map(({ title, url, problem }, index) => (
          <li key={index}>
            {title}: {capitalize(problem)}
            <small>{url}</small>
          </li>
        ))}
      </ul>
      {showMoreButton}
    </Notice>
  )
}
