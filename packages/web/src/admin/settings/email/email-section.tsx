import type { EmailKind, EmailPreview } from '@bazaar/contract'
import { useEffect, useState } from 'preact/hooks'
import { type ApiRequestError, apiGet, catchApiError } from '../../../shared/api.ts'
import { language, t } from '../../../shared/i18n.ts'
import { useAction } from '../../../shared/ui/hooks.ts'
import { alerts, refreshAlerts } from '../../state/alerts.ts'
import { buildHref } from '../../state/router.ts'
import { isEuStore } from '../../state/store-info.ts'
import { Button, ButtonLink } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { getErrorMessages } from '../../ui/error-messages.ts'
import { ErrorAlert } from '../../ui/form.tsx'
import { Badge, Card, ListRow, Notice } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast-state.ts'
import { loadStoreSettings, type OwnerSettings, postOnce, type SectionProps } from '../form/store-settings.ts'
import { AccountCard } from './account-card.tsx'
import { explainMailError, explainQueueProblem } from './mail-errors.ts'

/** How long the admin waits for a test email. A mail server may take its time to accept one. */
const sendTimeoutMs = 90_000

export function EmailSection({ store }: SectionProps) {
  const [isEditing, setEditing] = useState(false)
  const contactEmail = store.contactEmail ?? store.mail?.from

  return (
    <>
      {store.mail === null || isEditing ? (
        <AccountCard store={store} onClose={() => setEditing(false)} />
      ) : (
        <SendingCard mail={store.mail} onEdit={() => setEditing(true)} />
      )}
      <BuyerEmailsCard />
      <Card isList title={t('Emails to you')}>
        <ListRow
          title={t('New orders, and anything that needs attention')}
          hint={
            contactEmail
              ? t('Sent to {email}. When there are many, you get a summary.', { email: contactEmail })
              : t('Sent to your contact email.')
          }
        >
          <ButtonLink variant="link" href={buildHref('settings', 'store')} label={t('Change address')} />
        </ListRow>
      </Card>
    </>
  )
}

type TestResult = { isSent: boolean; message: string }

function SendingCard({ mail, onEdit }: { mail: NonNullable<OwnerSettings['mail']>; onEdit: () => void }) {
  const [isSending, setSending] = useState(false)
  const [result, setResult] = useState<TestResult | null>(null)
  const hasFailedEmails = alerts.value.some(({ kind }) => kind === 'email-failed')
  const problem =
    result?.isSent === false ? result.message : mail.trouble && explainQueueProblem(mail.cause, mail.trouble, mail.host)

  const sendTest = async () => {
    setResult(null)
    setSending(true)

    const error = await catchApiError(async () => {
      const { to } = await postOnce('/store/test-email', sendTimeoutMs)
      setResult({
        isSent: true,
        message: t('Test email sent to {to}. If it doesn’t arrive, check your spam folder.', { to }),
      })
    })
    setSending(false)

    if (error === null) return void loadStoreSettings()
    setResult({ isSent: false, message: explainTestError(error, mail.host) })
  }

  const badge = problem ? <Badge tone="warn">{t('Problem')}</Badge> : <Badge tone="open">{t('Connected')}</Badge>

  return (
    <Card isList title={t('Sending')} action={badge}>
      <div class="stack">
        <ListRow title={mail.from} hint={t('Sent through {host}', { host: mail.host })}>
          <Button disabled={isSending} onClick={sendTest} label={isSending ? t('Sending…') : t('Send test email')} />
          <Button variant="link" onClick={onEdit} label={t('Edit')} />
        </ListRow>
        {problem && (
          <Notice isAlert title={t('Emails aren’t being sent')}>
            {problem}
          </Notice>
        )}
        {result?.isSent && (
          <Notice isAlert isNeutral>
            {result.message}
          </Notice>
        )}
      </div>
      {hasFailedEmails && <ResendRow />}
    </Card>
  )
}

function explainTestError({ reason, message, details }: ApiRequestError, host: string): string {
  if (reason === 'STORE_CLOSED') return t('This shop is paused, so it isn’t sending emails.')
  return details.cause ? explainMailError(details.cause, message, host)[1] : message
}

function ResendRow() {
  const { run, isBusy, error } = useAction()

  const resend = async () => {
    await postOnce('/store/emails/resend', sendTimeoutMs)
    showToast(t('The failed emails are being sent again.'))
    await Promise.all([refreshAlerts(), loadStoreSettings()])
  }

  return (
    <div class="stack">
      <ListRow
        title={t('Some emails weren’t sent')}
        hint={t('If a customer’s address is wrong, correct it in their order first.')}
      >
        <Button disabled={isBusy} onClick={() => run(resend)} label={t('Resend failed emails')} />
      </ListRow>
      <ErrorAlert error={error} />
    </div>
  )
}

type AutomaticKind = Exclude<EmailKind, 'message'>

const buyerEmails: Readonly<Record<AutomaticKind, { title: string; hint: string }>> = {
  confirmation: { title: t('Order confirmation'), hint: t('With the delivery time and your legal pages') },
  received: { title: t('Order received'), hint: t('While a bank debit is pending') },
  'payment-failed': { title: t('Payment failed'), hint: t('When a bank debit fails') },
  shipped: { title: t('Order shipped'), hint: t('With the tracking link') },
  pickup: { title: t('Ready for pickup'), hint: t('With the pickup location and hours') },
  refunded: { title: t('Refund'), hint: t('With the amount') },
  canceled: { title: t('Order cancellation'), hint: t('Unless a refund email says so') },
  withdrawal: { title: t('Withdrawal received'), hint: t('With the date and time') },
}

function BuyerEmailsCard() {
  const [previewKind, setPreviewKind] = useState<AutomaticKind | null>(null)
  const emails = Object.entries(buyerEmails).filter(([kind]) => kind !== 'withdrawal' || isEuStore.value)

  return (
    <>
      <Card isList title={t('Emails to customers')}>
        {emails.map(([kind, { title, hint }]) => (
          <ListRow key={kind} title={title} hint={hint}>
            <Button
              variant="link"
              aria-label={t('Preview: {name}', { name: title })}
              onClick={() => setPreviewKind(kind as AutomaticKind)}
              label={t('Preview')}
            />
          </ListRow>
        ))}
      </Card>
      {previewKind && <PreviewDialog kind={previewKind} onClose={() => setPreviewKind(null)} />}
    </>
  )
}

function PreviewDialog({ kind, onClose }: { kind: AutomaticKind; onClose: () => void }) {
  const [preview, setPreview] = useState<EmailPreview | null>(null)
  const { run, error } = useAction()

  const load = async () => setPreview((await apiGet(`/store/emails/${kind}?language=${language}`)).data)
  useEffect(() => void run(load), [kind])

  return (
    <Dialog isWide title={buyerEmails[kind].title} onClose={onClose}>
      <small>
        {t('This is the plain-text version, with a sample order. Customers get it in the language they shopped in.')}
      </small>
      {error && <Notice isAlert>{getErrorMessages(error).join(' ')}</Notice>}
      {preview && (
        <div class="email-preview">
          <b>{preview.subject}</b>
          {preview.text}
        </div>
      )}
      <DialogActions onCancel={onClose} />
    </Dialog>
  )
}
