import type { MessageResult } from '@bazaar/contract'
import { maxMessageLength } from '@bazaar/contract/store/email'
import { useEffect, useState } from 'preact/hooks'
import { type ApiRequestError, catchApiError, delay } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import type { Slots } from '../../../shared/ui/components.tsx'
import { useAction } from '../../../shared/ui/hooks.ts'
import { limitLength } from '../../../shared/ui/length-limit.ts'
import { formatInteger } from '../../state/format.ts'
import { Button } from '../../ui/button.tsx'
import { Dialog, DialogActions } from '../../ui/dialog.tsx'
import { Field } from '../../ui/fields.tsx'
import { Notice } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast-state.ts'
import { ActionError, type DialogState } from '../components/order-dialog.tsx'
import { renderEmailLine } from '../components/timeline-section.tsx'
import { previewMessage, type SkippedOrder, sendMessage } from '../model/messages.ts'

/** How long typing has to pause before the preview is updated. */
const previewDelayMs = 400

/** The warning starts at this share of the provider's daily limit, because the day's other emails count too. */
const dailyLimitWarningShare = 0.8

const skipReasons: Record<SkippedOrder['reason'], string> = {
  'not-online': t('Not from the online store'),
  voided: t('Voided test order'),
  erased: t('Personal data erased'),
  'no-address': t('No email address'),
  duplicate: t('Already has this message'),
  full: t('No room for more messages'),
}

export interface MessageDraft extends MessageResult {
  /** The text as it was typed. */
  readonly input: string
  readonly setInput: (input: string) => void
  /** The text as it will be sent. It's empty if email isn't set up, since the field is then hidden. */
  readonly text: string
  readonly recipientCount: number
  /** Whether there is a text, and email isn't known to be off. Sending checks the recipients again. */
  readonly canSend: boolean
  readonly error: ApiRequestError | null
}

/** Holds a message while it's written, and keeps its preview and recipients up to date. */
export function useMessageDraft(orderNumbers: readonly number[], initialText = ''): MessageDraft {
  const [input, setInput] = useState(initialText)
  const [result, setResult] = useState<MessageResult>({ skipped: [] })
  const [error, setError] = useState<ApiRequestError | null>(null)

  // Text that is pasted from a word processor can have control characters, which the server rejects.
  const cleanInput = input.replace(/(?![\n\t])[\p{Cc}\p{Cs}]/gu, ' ').trim()
  const text = result.preview?.hasMailAccount === false ? '' : cleanInput

  useEffect(() => {
    const controller = new AbortController()
    const { signal } = controller

    void catchApiError(async () => {
      if (text !== '') await delay(previewDelayMs)
      const latest = await previewMessage(text, orderNumbers, signal)
      if (!signal.aborted) setResult(latest)
    }).then(failure => signal.aborted || setError(failure))

    return () => controller.abort()
  }, [text, orderNumbers.join()])

  const { preview } = result
  const skipped = result.skipped.filter(({ number }) => orderNumbers.includes(number))
  const recipientCount = orderNumbers.length - skipped.length
  const canSend = text !== ''

  return { input, setInput, text, preview, skipped, recipientCount, canSend, error }
}

interface MessageComposerProps {
  draft: MessageDraft
  label: string
  /** How many other emails the same action sends, such as those about refunds. */
  extraEmailCount?: number
  /** An optional message takes little room until it has a text. */
  isRequired?: boolean
}

export function MessageComposer({ draft, label, extraEmailCount = 0, isRequired = false }: MessageComposerProps) {
  const { input, setInput, text, preview, skipped, recipientCount, error } = draft
  const isExpanded = isRequired || text !== ''

  if (preview?.hasMailAccount === false) {
    return (
      <Notice title={t('Email isn’t set up')}>
        {t('To write to customers, the owner needs to add an email account in Settings.')}
      </Notice>
    )
  }

  return (
    <>
      <Field label={label} hint={t('For news about an order, not for newsletters or advertising.')}>
        <textarea
          rows={isExpanded ? 5 : 2}
          {...limitLength(maxMessageLength)}
          autofocus={isRequired}
          value={input}
          onInput={event => setInput(event.currentTarget.value)}
        />
      </Field>
      {isExpanded && <ActionError error={error} />}
      {isExpanded && <SkippedOrders skipped={skipped} />}
      <DailyLimitWarning total={extraEmailCount + (isExpanded ? recipientCount : 0)} limit={preview?.dailyLimit} />
      {isExpanded && preview?.email && (
        <>
          <div class="email-preview">
            <b>{preview.email.subject}</b>
            {preview.email.text
              .trimEnd()
              .split('\n')
              .map(line => (text.includes(line) ? `${line}\n` : renderEmailLine(line)))}
          </div>
          <small>
            {t('Preview as plain text. Each customer gets your words unchanged, and the rest in their own language.')}
          </small>
        </>
      )}
    </>
  )
}

export function SkippedOrders({ skipped }: { skipped: readonly SkippedOrder[] }) {
  if (skipped.length === 0) return null

  const lines = Object.entries(skipReasons).flatMap(([reason, label]) => {
    const numbers = skipped.filter(order => order.reason === reason).map(({ number }) => `#${number}`)
    return numbers.length === 0 ? [] : `${label}: ${numbers.join(', ')}`
  })

  return (
    <Notice title={t('{count} orders get no message', { count: skipped.length })}>
      <span class="user-text">{lines.join('\n')}</span>
    </Notice>
  )
}

function DailyLimitWarning({ total, limit }: { total: number; limit: number | undefined }) {
  if (limit === undefined || total < limit * dailyLimitWarningShare) return null

  return (
    <Notice title={t('Your email provider sends about {limit} emails a day', { limit: formatInteger(limit) })}>
      {t(
        'This sends {total}. Once the limit is reached, all emails wait for up to a day, including order confirmations.',
        { total: formatInteger(total) },
      )}
    </Notice>
  )
}

interface MessageDialogProps extends Slots<'children'> {
  title: string
  orderNumbers: readonly number[]
  onClose: () => void
}

export function MessageDialog({ title, orderNumbers, onClose, children }: MessageDialogProps) {
  const draft = useMessageDraft(orderNumbers)
  const { run, isBusy, error } = useAction()
  const [missed, setMissed] = useState<readonly SkippedOrder[]>([])

  const send = async () => {
    const { sentCount, skipped } = await sendMessage(draft.text, orderNumbers)
    const count = Math.min(sentCount, draft.recipientCount)
    if (count > 0) showToast(t('{count} emails will be sent shortly.', { count }))

    // If an order was left out that the preview didn't name, the dialog stays open to say so.
    const wasAnnounced = ({ number }: SkippedOrder) => draft.skipped.some(other => other.number === number)
    if (skipped.every(wasAnnounced)) onClose()
    else setMissed(skipped)
  }

  const isDone = missed.length > 0
  const hasSendButton = !isDone && draft.recipientCount > 0 && draft.preview?.hasMailAccount !== false

  return (
    <Dialog title={title} onClose={onClose} isWide>
      {!isDone && children}
      {isDone ? <SkippedOrders skipped={missed} /> : <MessageComposer draft={draft} label={t('Message')} isRequired />}
      <div class="stack dialog-footer">
        <ActionError error={error} />
        <DialogActions onCancel={onClose}>
          {hasSendButton && (
            <Button
              variant="primary"
              disabled={isBusy || !draft.canSend}
              onClick={() => run(send)}
              label={t('Send {count} emails', { count: draft.recipientCount })}
            />
          )}
        </DialogActions>
      </div>
    </Dialog>
  )
}

export function OrderMessageDialog({ state }: { state: DialogState }) {
  const { number } = state.order
  const title = t('Email the customer of order #{number}', { number })

  return <MessageDialog title={title} orderNumbers={[number]} onClose={state.close} />
}
