import type { BackupStatus } from '@bazaar/contract'
import { shellQuote } from '@bazaar/contract/util/text'
import { useEffect, useState } from 'preact/hooks'
import { startPolling } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { useAction } from '../../../shared/ui/hooks.ts'
import { describeAlert, getAlertKey } from '../../home/alert-wording.ts'
import { alerts, refreshAlerts } from '../../state/alerts.ts'
import { Button } from '../../ui/button.tsx'
import { CopyableText } from '../../ui/copyable-text.tsx'
import { ErrorAlert } from '../../ui/form.tsx'
import { Badge, Card, EmptyState, Notice } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast-state.ts'
import { backupStatus, changeBackups, loadBackupStatus } from './backup-status.ts'
import { BucketCard } from './bucket-card.tsx'
import { DestinationCard, formatDayAndTime } from './destination-card.tsx'
import { downloadBackup } from './download-backup.ts'

/** Short enough that the owner sees a backup finish. */
const pollIntervalMs = 2000

export function BackupsSection() {
  const status = backupStatus.value
  const [isEditing, setEditing] = useState(false)
  useEffect(() => startPolling(pollIntervalMs, loadBackupStatus), [])

  const failureTimes = status?.destinations.map(({ lastError }) => lastError?.at).join()
  useEffect(() => void refreshAlerts(), [status?.lastAt, failureTimes])

  if (status === null) return <EmptyState text={t('Loading…')} />

  const { destinations, isPaused } = status
  const inAdmin = destinations.find(({ source }) => source === 'admin')
  const onServer = destinations.find(({ source }) => source === 'option')

  return (
    <>
      {isPaused && <Notice>{t('This shop is paused. Backups start once you confirm it.')}</Notice>}
      <AlertNotices />
      <SummaryCard {...status} />
      {inAdmin && !isEditing && <DestinationCard destination={inAdmin} onEdit={() => setEditing(true)} />}
      {onServer && <DestinationCard destination={onServer} />}
      {(isEditing || !inAdmin) && <BucketCard saved={inAdmin?.bucket ?? null} onClose={() => setEditing(false)} />}
      <RecoveryCard location={destinations[0]?.location ?? 'FILE'} />
    </>
  )
}

/** Shows the alerts that a destination's card doesn't explain. */
function AlertNotices() {
  const listed = alerts.value.filter(({ kind, cause }) => kind === 'backup-conflict' || cause === 'option-lost')

  return listed.map(alert => {
    const { title, text } = describeAlert(alert, undefined)
    return (
      <Notice key={getAlertKey(alert)} title={title}>
        {text}
      </Notice>
    )
  })
}

function SummaryCard({ lastAt, destinations, isPaused }: BackupStatus) {
  const backup = useAction()
  const download = useAction()
  const isOverdue = alerts.value.some(({ kind }) => kind === 'backup-missing')
  const isRunning = backup.isBusy || destinations.some(({ isRunning }) => isRunning)

  const saveDownload = async () => {
    if (await downloadBackup()) showToast(t('Backup downloaded. It contains customers’ addresses, so keep it private.'))
  }

  return (
    <Card title={t('Backups')} action={isOverdue && <Badge tone="warn">{t('Backup needed')}</Badge>}>
      <p>
        {lastAt === null
          ? t('No backup yet. If this server is lost, your orders are lost with it.')
          : t('Last backup: {time}', { time: formatDayAndTime(lastAt) })}
      </p>
      <ErrorAlert error={backup.error} />
      <ErrorAlert error={download.error} />
      <div class="row wrap">
        {destinations.length > 0 && (
          <Button
            disabled={isRunning || isPaused}
            onClick={() => backup.run(() => changeBackups('POST', '/backups/run'))}
            label={t('Back up now')}
          />
        )}
        <Button
          disabled={download.isBusy}
          onClick={() => download.run(saveDownload)}
          label={download.isBusy ? t('Downloading…') : t('Download backup')}
        />
      </div>
    </Card>
  )
}

const RecoveryCard = ({ location }: { location: string }) => (
  <Card title={t('If you lose this server')}>
    <p>
      {t(
        '<b>Save the owner’s token now,</b> along with your bucket’s access key, for example in a password manager. It’s in the file <code>admin-token</code> in the server’s data directory. Without it, you can still restore, but must enter your Stripe API key and email password again.',
      )}
    </p>
    <p>{t('To restore, run this on a new server before you start the shop there:')}</p>
    <CopyableText text={`sudo ./bin/bazaar restore ${shellQuote(location)}`} />
    <p class="quiet">
      {t(
        'For the full steps, including those for Docker and AWS, see <code>docs/operations/restore.md</code> in Bazaar’s repository or installed package.',
      )}
    </p>
  </Card>
)
