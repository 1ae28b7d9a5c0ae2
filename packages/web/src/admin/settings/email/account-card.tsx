import type { MailAccount } from '@bazaar/contract'
import { type MailCaveat, type MailPreset, mailPresets } from '@bazaar/contract/store/email'
import { signal } from '@preact/signals'
import { useState } from 'preact/hooks'
import { ApiRequestError } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { useAction } from '../../../shared/ui/hooks.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { TextField } from '../../ui/fields.tsx'
import { ErrorAlert } from '../../ui/form.tsx'
import { Card, Notice } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast-state.ts'
import { SelectField, type SelectOption } from '../form/controls.tsx'
import { unsafeSecretMessage, useCredentialsForm } from '../form/credentials-form.ts'
import { emailPattern, type FieldErrors } from '../form/form-values.ts'
import { type OwnerSettings, type SectionProps, saveStoreSettings } from '../form/store-settings.ts'
import { explainMailError } from './mail-errors.ts'

type AccountDraft = Record<'from' | 'host' | 'port' | 'user' | 'password', string>
type SavedAccount = OwnerSettings['mail']

/** The form's input outlasts a visit to another screen. It holds a password, so it stays out of browser storage. */
const accountDraft = signal<AccountDraft | null>(null)

export function AccountCard({ store, onClose }: SectionProps & { onClose: () => void }) {
  const saved = store.mail
  const { draft, errors, error, isBusy, update, close, submit } = useCredentialsForm({
    input: accountDraft,
    initial: toAccountDraft(saved),
    save: entered => saveAccount(entered, saved),
    onClose,
  })

  return (
    <Card title={saved ? t('Edit email account') : t('Set up email')}>
      {!saved && (
        <p>
          {t(
            'Customers won’t get any emails until you connect an account. In the EU, an order confirmation is required by law.',
          )}
        </p>
      )}
      <form class="stack" noValidate onSubmit={submit}>
        <AccountFields draft={draft} saved={saved} errors={errors} onChange={update} />
        <ErrorAlert error={error} />
        <div class="row wrap">
          <Button
            type="submit"
            variant="primary"
            disabled={isBusy}
            label={isBusy ? t('Checking the account…') : t('Save account')}
          />
          {saved && <Button onClick={close} label={t('Cancel')} />}
          {saved && <DisconnectButton onDisconnected={close} />}
        </div>
      </form>
    </Card>
  )
}

function toAccountDraft(saved: SavedAccount): AccountDraft {
  const { from = '', host = '', port = 587, user = '' } = saved ?? {}
  return { from, host, port: String(port), user: user === from ? '' : user, password: '' }
}

/** The server reuses the saved password only for the host that it was entered for. */
const keepsPassword = (draft: AccountDraft, saved: SavedAccount): boolean =>
  Boolean(saved?.user) && draft.host.trim().toLowerCase() === saved?.host.toLowerCase()

interface AccountFieldsProps {
  draft: AccountDraft
  saved: SavedAccount
  errors: FieldErrors
  onChange: (change: Partial<AccountDraft>) => void
}

function AccountFields({ draft, saved, errors, onChange }: AccountFieldsProps) {
  const preset = mailPresets.find(({ host }) => host === draft.host)
  const toServer = (chosen: MailPreset | undefined) => ({ host: chosen?.host ?? '', port: String(chosen?.port ?? 587) })

  const bind = (name: keyof AccountDraft) => ({
    value: draft[name],
    error: errors[name],
    spellcheck: false,
    onValueChange: (text: string) => onChange({ [name]: text }),
  })

  const changeSender = (from: string) => {
    const domain = from.trim().toLowerCase().split('@')[1] ?? ''
    const suggestion = mailPresets.find(({ domains }) => domains.includes(domain))
    onChange(suggestion && draft.host === '' ? { from, ...toServer(suggestion) } : { from })
  }

  return (
    <>
      <div class="pair">
        <TextField label={t('Sender address')} type="email" {...bind('from')} onValueChange={changeSender} />
        <SelectField
          label={t('Provider')}
          options={[['', t('Other')], ...mailPresets.map(({ host, name }): SelectOption => [host, name])]}
          value={preset?.host ?? ''}
          onChange={chosenHost => onChange(toServer(mailPresets.find(({ host }) => host === chosenHost)))}
        />
      </div>
      {preset && preset.caveats.length > 0 && (
        <Notice isNeutral={!preset.caveats.includes('unsupported')}>
          {preset.caveats.map(caveat => describeCaveat(caveat, preset)).join(' ')}
        </Notice>
      )}
      <div class="pair">
        <TextField label={t('Outgoing mail server (SMTP)')} placeholder="smtp.example.org" {...bind('host')} />
        <TextField label={t('Port')} inputMode="numeric" maxLength={5} {...bind('port')} />
      </div>
      <div class="pair">
        <TextField
          label={t('User name')}
          hint={t('Leave empty if it’s the sender address.')}
          maxLength={320}
          {...bind('user')}
        />
        <TextField
          class="secret"
          label={t('Password')}
          hint={
            keepsPassword(draft, saved)
              ? t('Leave empty to keep the saved password.')
              : t(
                  'Stored encrypted. Anyone who controls this server, or has both a backup and the owner’s token, can read it.',
                )
          }
          maxLength={1000}
          {...bind('password')}
        />
      </div>
    </>
  )
}

function describeCaveat(caveat: MailCaveat, { name, dailyLimit = 0 }: MailPreset): string {
  return {
    'app-password': t(
      '{name} needs an app password instead of your usual one. Create it in your account’s security settings.',
      { name },
    ),
    'daily-limit': t('This provider allows about {count} emails a day, then blocks sending for up to 24 hours.', {
      count: dailyLimit,
    }),
    'enable-smtp': t('First allow sending from other programs (SMTP) in your {name} settings.', { name }),
    'smtp-credentials': t(
      'Use the SMTP user name and password from your {name} dashboard, and verify your sender address there.',
      { name },
    ),
    unsupported: t('{name} no longer accepts passwords from other programs, so it won’t work. Use another provider.', {
      name,
    }),
  }[caveat]
}

/** Returns the errors by field, or none if the account was saved. @throws ApiRequestError for any other problem */
async function saveAccount(draft: AccountDraft, saved: SavedAccount): Promise<FieldErrors> {
  const { account, errors } = parseAccount(draft, saved)
  if (Object.keys(errors).length > 0) return errors

  try {
    await saveStoreSettings({ mail: account })
  } catch (error) {
    if (!(error instanceof ApiRequestError && error.reason === 'INVALID' && error.details.cause)) throw error

    const [field, message] = explainMailError(error.details.cause, error.message, account.host)
    return { [field]: message }
  }

  showToast(t('Email account saved. Send a test email to try it.'))
  return {}
}

function parseAccount(draft: AccountDraft, saved: SavedAccount): { account: MailAccount; errors: FieldErrors } {
  const from = draft.from.trim()
  const host = draft.host.trim()
  const port = /^\d+$/.test(draft.port.trim()) ? Number(draft.port) : 0
  const hasPassword = draft.password !== '' || keepsPassword(draft, saved)
  const needsPassword =
    draft.user.trim() !== '' || Boolean(saved?.user) || mailPresets.some(preset => preset.host === host)

  const errors: FieldErrors = {}
  if (from !== saved?.from && !emailPattern.test(from)) {
    errors.from = t('Enter an email address, such as shop@example.org.')
  }
  if (!/^[\w.:-]{1,253}$/.test(host)) errors.host = t('Enter the server’s name, such as smtp.example.org.')
  if (port < 1 || port > 65_535) errors.port = t('Enter a port number, usually 465 or 587.')
  if (needsPassword && !hasPassword) errors.password = t('Enter the password for this mail server.')
  if (draft.password !== '' && !isSecureContext) errors.password = unsafeSecretMessage

  // A relay in the seller's own network may need no sign-in at all.
  const user = hasPassword ? draft.user.trim() || from : undefined
  return { account: { from, host, port, user, password: draft.password || undefined }, errors }
}

function DisconnectButton({ onDisconnected }: { onDisconnected: () => void }) {
  const [isConfirming, setConfirming] = useState(false)
  const { run, isBusy, error } = useAction()
  const close = () => setConfirming(false)
  const disconnect = () => run(() => saveStoreSettings({ mail: null }).then(close).then(onDisconnected))

  return (
    <>
      <Button variant="link" class="push-right" onClick={() => setConfirming(true)} label={t('Disconnect')} />
      {isConfirming && (
        <Dialog title={t('Disconnect this email account?')} onClose={close}>
          <p>{t('The shop will stop emailing you and your customers, and delete the saved password.')}</p>
          <ErrorAlert error={error} />
          <DialogActions onCancel={close}>
            <Button variant="danger" disabled={isBusy} onClick={disconnect} label={t('Disconnect')} />
          </DialogActions>
        </Dialog>
      )}
    </>
  )
}
