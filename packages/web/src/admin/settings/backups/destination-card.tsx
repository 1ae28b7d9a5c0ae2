import type { BackupDestinationStatus, BackupFailure, BackupListEntry } from '@bazaar/contract'
import { useState } from 'preact/hooks'
import { t } from '../../../shared/i18n.ts'
import { useAction } from '../../../shared/ui/hooks.ts'
import { alerts } from '../../state/alerts.ts'
import { formatInteger, formatLongDate, formatTimeOfDay, toShopDate } from '../../state/format.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { ErrorAlert } from '../../ui/form.tsx'
import { Badge, Card, ListRow, Notice } from '../../ui/layout.tsx'
import { explainBackupFailure } from './backup-problems.ts'
import { changeBackups } from './backup-status.ts'

/** How many backups are listed until the owner asks for all of them. */
const collapsedBackupCount = 3

/** A working destination is only seconds behind, so a longer wait needs the owner's attention. */
const maxUsualLagSeconds = 60

interface DestinationCardProps {
  destination: BackupDestinationStatus
  onEdit?: () => void
}

export function DestinationCard({ destination, onEdit }: DestinationCardProps) {
  const { location, bucket, lastError, nextAt, isRunning, isOnDataDisk, lagSeconds, backups } = destination

  return (
    <>
      {lastError && <FailureNotice failure={lastError} />}
      {isBehind(destination) && <LagNotice {...destination} />}
      {isOnDataDisk && (
        <Notice title={t('The last backup is on the same disk as the shop’s data')}>
          {t('If that disk fails, you lose both. Check that the backup disk is mounted, then start a backup.')}
        </Notice>
      )}
      <Card
        isList
        class="backup-destination"
        title={bucket ? t('Automatic backups') : t('Automatic backups set on the server')}
        action={<StateBadge {...destination} />}
      >
        <ListRow
          title={location}
          hint={
            bucket
              ? bucket.endpoint || 'Amazon S3'
              : t('To change this, set the option --backup-to to a different value.')
          }
        >
          {bucket && <Button variant="link" onClick={onEdit} label={t('Edit')} />}
          {bucket && <RemoveButton />}
        </ListRow>
        {lagSeconds !== null && (
          <ListRow title={t('Latest changes')} hint={describeLag(lagSeconds, hasAlert(destination))} />
        )}
        {nextAt !== null && !isRunning && (
          <ListRow title={lastError ? t('Next attempt') : t('Next backup')} hint={formatDayAndTime(nextAt)} />
        )}
        <StoredBackups backups={backups} verifiedAt={destination.lastSuccessAt} />
      </Card>
    </>
  )
}

export const formatDayAndTime = (timestamp: string): string =>
  `${formatLongDate(toShopDate(timestamp))}, ${formatTimeOfDay(timestamp)}`

const isBehind = ({ lagSeconds, lagCause, lagMessage }: BackupDestinationStatus): boolean =>
  lagSeconds !== null && ((lagCause ?? lagMessage ?? null) !== null || lagSeconds > maxUsualLagSeconds)

const hasAlert = ({ lastError, location }: BackupDestinationStatus): boolean =>
  lastError !== null || alerts.value.some(({ kind, subject }) => kind === 'backup-conflict' && subject === location)

function describeLag(seconds: number, needsAttention: boolean): string {
  if (seconds === 0) return needsAttention ? t('Needs attention') : t('All backed up')
  if (seconds <= maxUsualLagSeconds) return t('{seconds} s behind', { seconds: formatInteger(seconds) })
  return t('{minutes} min behind', { minutes: formatInteger(Math.floor(seconds / 60)) })
}

const FailureNotice = ({ failure: { cause, message, at } }: { failure: BackupFailure }) => (
  <Notice title={cause === 'cleanup-failed' ? t('Old backups can’t be deleted') : t('The last backup failed')}>
    {explainBackupFailure(cause)}
    <p>
      <small>{t('Details ({time}): {message}', { time: formatDayAndTime(at), message })}</small>
    </p>
  </Notice>
)

function LagNotice({ lagCause, lagMessage, lastError }: BackupDestinationStatus) {
  const isExplained = lastError?.cause === lagCause
  const explanation = isExplained ? undefined : explainBackupFailure(lagCause ?? 'other')

  return (
    <Notice title={t('Recent changes aren’t backed up')}>
      {explanation ?? t('The shop keeps trying. If this lasts, start a backup.')}
      {lagMessage && !isExplained && (
        <p>
          <small>{t('Reason: {message}', { message: lagMessage })}</small>
        </p>
      )}
    </Notice>
  )
}

function StateBadge(destination: BackupDestinationStatus) {
  const { isRunning, isOnDataDisk, lastSuccessAt } = destination
  if (isRunning) return <Badge tone="todo">{t('Backing up…')}</Badge>
  if (hasAlert(destination) || isOnDataDisk || isBehind(destination)) {
    return <Badge tone="warn">{t('Needs attention')}</Badge>
  }
  return lastSuccessAt === null ? null : <Badge tone="open">{t('Verified')}</Badge>
}

function StoredBackups({ backups, verifiedAt }: { backups: BackupListEntry[]; verifiedAt: string | null }) {
  const [isExpanded, setExpanded] = useState(false)
  const listed = isExpanded ? backups : backups.slice(0, collapsedBackupCount)

  return (
    <>
      <ListRow title={t('Last verified backup')} hint={verifiedAt ? formatDayAndTime(verifiedAt) : t('None yet')} />
      {backups.length > 0 && (
        <div class="stack">
          <b>{t('Stored backups')}</b>
          <ul aria-label={t('Stored backups')}>
            {listed.map(({ name, madeAt, size }) => (
              <li key={name} class="row between">
                <span>{formatDayAndTime(madeAt)}</span>
                <span class="money quiet">{formatFileSize(size)}</span>
              </li>
            ))}
          </ul>
          {backups.length > collapsedBackupCount && (
            <div class="row">
              <Button
                variant="link"
                onClick={() => setExpanded(!isExpanded)}
                label={isExpanded ? t('Show fewer') : t('Show all')}
              />
            </div>
          )}
        </div>
      )}
    </>
  )
}

function formatFileSize(bytes: number): string {
  return bytes < 1e6 ? `${formatInteger(Math.ceil(bytes / 1e3))} kB` : `${formatInteger(Math.round(bytes / 1e6))} MB`
}

function RemoveButton() {
  const [isConfirming, setConfirming] = useState(false)
  const { run, isBusy, error } = useAction()
  const close = () => setConfirming(false)
  const remove = () => run(() => changeBackups('DELETE', '/backups/destination'))

  return (
    <>
      <Button variant="link" onClick={() => setConfirming(true)} label={t('Remove')} />
      {isConfirming && (
        <Dialog title={t('Stop backing up to this bucket?')} onClose={close}>
          <p>{t('The shop deletes its copy of the access key. The backups in the bucket stay there.')}</p>
          <ErrorAlert error={error} />
          <DialogActions onCancel={close}>
            <Button variant="danger" disabled={isBusy} onClick={remove} label={t('Stop backups')} />
          </DialogActions>
        </Dialog>
      )}
    </>
  )
}
