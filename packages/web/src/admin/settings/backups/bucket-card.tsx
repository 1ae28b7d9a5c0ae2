import type { BackupBucket } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { ApiRequestError } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { Button } from '../../ui/button.tsx'
import { TextField } from '../../ui/fields.tsx'
import { ErrorAlert } from '../../ui/form.tsx'
import { Card, Notice } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast-state.ts'
import { SelectField, type SelectOption } from '../form/controls.tsx'
import { unsafeSecretMessage, useCredentialsForm } from '../form/credentials-form.ts'
import type { FieldErrors } from '../form/form-values.ts'
import { adviceByField, findBucketErrors } from './backup-problems.ts'
import { changeBackups } from './backup-status.ts'
import { detectProvider, type StorageProvider, type StorageProviderId, storageProviders } from './providers.ts'

type BucketValues = BackupBucket & { secretAccessKey: string }
type BucketDraft = BucketValues & { provider: StorageProviderId }

const emptyValues: BucketValues = {
  endpoint: '',
  region: '',
  bucket: '',
  prefix: '',
  accessKeyId: '',
  secretAccessKey: '',
}

/** The form's input outlasts a visit to another screen. It holds a secret, so it stays out of browser storage. */
const bucketDraft = signal<BucketDraft | null>(null)

export function BucketCard({ saved, onClose }: { saved: BackupBucket | null; onClose: () => void }) {
  const provider = saved === null ? 'backblaze' : detectProvider(saved)
  const { draft, errors, error, isBusy, update, close, submit } = useCredentialsForm({
    input: bucketDraft,
    initial: { ...emptyValues, ...saved, provider },
    save: entered => saveBucket(entered, saved),
    onClose,
  })

  return (
    <Card title={saved ? t('Edit bucket') : t('Back up to cloud storage')}>
      {!saved && (
        <p>
          {t(
            'As they change, the shop saves your orders, products, images, and settings in a bucket, which is a private folder at a storage provider.',
          )}
        </p>
      )}
      <form class="stack" noValidate onSubmit={submit}>
        <BucketFields draft={draft} saved={saved} errors={errors} onChange={update} />
        <ErrorAlert error={error} />
        <div class="row wrap">
          <Button
            type="submit"
            variant="primary"
            disabled={isBusy}
            label={isBusy ? t('Testing the bucket…') : t('Save bucket')}
          />
          {saved && <Button onClick={close} label={t('Cancel')} />}
        </div>
      </form>
    </Card>
  )
}

interface BucketFieldsProps {
  draft: BucketDraft
  saved: BackupBucket | null
  errors: FieldErrors
  onChange: (change: Partial<BucketDraft>) => void
}

function BucketFields({ draft, saved, errors, onChange }: BucketFieldsProps) {
  const { instructions, examples }: StorageProvider = storageProviders[draft.provider]

  const bind = (name: keyof BucketValues, maxLength: number) => ({
    value: draft[name],
    error: errors[name],
    maxLength,
    spellcheck: false,
    autocapitalize: 'off' as const,
    onValueChange: (text: string) => onChange({ [name]: text }),
  })

  return (
    <>
      <SelectField
        label={t('Provider')}
        options={Object.entries(storageProviders).map(([id, { name }]): SelectOption => [id, name])}
        value={draft.provider}
        onChange={id => onChange({ provider: id as StorageProviderId, endpoint: '', region: '' })}
      />
      <Notice isNeutral>{instructions}</Notice>
      <div class="pair">
        <TextField label={t('Bucket name')} {...bind('bucket', 255)} />
        <TextField label={t('Folder (optional)')} {...bind('prefix', 300)} />
      </div>
      {examples.endpoint && (
        <TextField label={t('Endpoint')} inputMode="url" placeholder={examples.endpoint} {...bind('endpoint', 300)} />
      )}
      {examples.region && (
        <TextField label={t('Region (optional)')} placeholder={examples.region} {...bind('region', 64)} />
      )}
      <div class="pair">
        <TextField label={t('Access key ID')} {...bind('accessKeyId', 256)} />
        <TextField
          class="secret"
          label={t('Secret access key')}
          hint={
            keepsSecret(draft, saved)
              ? t('Leave empty to keep the saved key.')
              : t(
                  'Stored encrypted and not shown again, so keep your own copy. Anyone who controls this server, or has both a backup and the owner’s token, can read it.',
                )
          }
          {...bind('secretAccessKey', 256)}
        />
      </div>
    </>
  )
}

/** The server reuses the saved secret only with the endpoint and key ID that it was entered for. */
const keepsSecret = ({ endpoint, accessKeyId }: BucketDraft, saved: BackupBucket | null): boolean =>
  Boolean(saved?.accessKeyId) && endpoint.trim() === saved?.endpoint && accessKeyId.trim() === saved.accessKeyId

/** Returns the errors by field, or none if the bucket was saved. @throws ApiRequestError for any other problem */
async function saveBucket(draft: BucketDraft, saved: BackupBucket | null): Promise<FieldErrors> {
  const { examples }: StorageProvider = storageProviders[draft.provider]
  const change = {
    endpoint: draft.endpoint.trim(),
    region: draft.region.trim(),
    bucket: draft.bucket.trim(),
    prefix: draft.prefix.trim(),
    accessKeyId: draft.accessKeyId.trim(),
    secretAccessKey: draft.secretAccessKey.trim() || undefined,
  }

  const errors: FieldErrors = {}
  if (change.bucket === '') errors.bucket = adviceByField.bucket
  if (examples.endpoint && change.endpoint === '') errors.endpoint = adviceByField.endpoint
  if (change.accessKeyId === '') errors.accessKeyId = t('Enter the access key ID.')
  if (!change.secretAccessKey && !keepsSecret(draft, saved)) errors.secretAccessKey = t('Enter the secret access key.')
  if (change.secretAccessKey && !isSecureContext) errors.secretAccessKey = unsafeSecretMessage
  if (Object.keys(errors).length > 0) return errors

  try {
    await changeBackups('PUT', '/backups/destination', change)
  } catch (error) {
    if (!(error instanceof ApiRequestError && error.reason === 'INVALID')) throw error

    const found = findBucketErrors(error.details)
    const isHidden = (field: string) => (field === 'endpoint' || field === 'region') && !examples[field]
    if (found === null || Object.keys(found).some(isHidden)) throw error
    return found
  }

  showToast(t('Bucket saved. A backup is starting.'))
  return {}
}
