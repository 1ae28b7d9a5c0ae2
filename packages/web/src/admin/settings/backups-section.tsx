import { useEffect, useState } from 'preact/hooks'
import { apiGet, startPolling } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { alerts, refreshAlerts } from '../alerts.ts'
import { formatLongDate, formatTimeOfDay, toShopDate } from '../format.ts'
import { Badge, Card, ListRow } from '../ui/layout.tsx'
import { CopyableText } from './controls.tsx'

/** Short enough that the owner sees a backup arrive while they follow the steps. */
const pollIntervalMs = 5000

type BackupStatus = { lastAt: string | null }

export function BackupsSection() {
  const [status, setStatus] = useState<BackupStatus | null>(null)
  const load = async () => setStatus((await apiGet<{ data: BackupStatus }>('/page/backup')).data)
  useEffect(() => startPolling(pollIntervalMs, load), [])

  useEffect(() => void refreshAlerts(), [status?.lastAt])

  const isOverdue = alerts.value.some(({ kind }) => kind === 'backup-missing')

  return (
    <>
      <Card isList title={t('Backups')} action={isOverdue && <Badge tone="warn">{t('Backup needed')}</Badge>}>
        <ListRow title={t('Last backup')} hint={describeLastBackup(status)} />
      </Card>
      <Card title={t('Make a backup')}>
        <p>
          {t(
            'A backup is one file with your orders, products, images, and settings. The shop keeps selling meanwhile.',
          )}
        </p>
        <ol class="steps">
          <li>
            {t(
              'Run this in a terminal on your server. If you start the shop with <code>--data</code>, add that here too.',
            )}
            <CopyableText text="./bin/bazaar backup shop.backup" />
          </li>
          <li>
            {t('Copy the file to another computer or drive. It contains customers’ addresses, so keep it private.')}
          </li>
          <li>
            {t(
              'Keep the owner’s token in a safe place too. It’s in the file <code>admin-token</code> in the data directory, and unlocks your Stripe API key and email password after a restore.',
            )}
          </li>
        </ol>
        <p class="quiet">
          {t(
            'The shop doesn’t make backups by itself. Schedule the command to run every night, for example with cron.',
          )}
        </p>
      </Card>
      <Card title={t('Restore a backup')}>
        <p>
          {t(
            'Restoring creates a new shop from the file. It starts paused, until you confirm that the old one is gone.',
          )}
        </p>
        <CopyableText text={'./bin/bazaar restore shop.backup --data ./restored\n./bin/bazaar up --data ./restored'} />
      </Card>
    </>
  )
}

function describeLastBackup(status: BackupStatus | null): string {
  if (status === null) return t('Loading…')
  if (status.lastAt === null) return t('None yet. If this server is lost, your orders are lost with it.')

  return `${formatLongDate(toShopDate(status.lastAt))}, ${formatTimeOfDay(status.lastAt)}`
}
