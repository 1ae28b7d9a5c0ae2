import type { WithdrawalReceipt } from '@bazaar/contract'
import { maxWithdrawnItemsLength } from '@bazaar/contract/api/storefront-limits'
import { sumAmounts } from '@bazaar/contract/rules/money'
import type { ComponentProps } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { type ApiRequestError, catchApiError, requestWithRetry } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { toStoreUrl } from '../state/store-info.ts'
import { checkoutOrder, getCheckoutSessionId, isOrderMissing, pollCheckoutOrder } from './order-data.ts'
import { describeWithdrawalReceipt } from './order-wording.ts'

type Receipt = WithdrawalReceipt & {
  name: string
  /** Whether the customer asked for part of an order that they had already withdrawn from as a whole. */
  isAlreadyCovered: boolean
}

/** `required` accepts text that is only spaces, and blank items would mean the whole order. */
const notBlank = { required: true, pattern: '[\\s\\S]*[^\\s\\p{Cc}][\\s\\S]*', title: t('Enter more than spaces.') }

/**
 * The form for withdrawing from a purchase. EU law (Directive 2011/83/EU, Article 11a) requires two steps: a link that
 * is always visible and leads here, then a confirmation.
 */
export function WithdrawalPage() {
  const [receipt, setReceipt] = useState<Receipt | null>(null)
  const [error, setError] = useState<ApiRequestError | null>(null)
  const [isSending, setSending] = useState(false)

  // With a broken order link, the customer can still name the order themselves.
  useEffect(() => void pollCheckoutOrder(getCheckoutSessionId()), [])
  const sessionId = isOrderMissing.value ? null : getCheckoutSessionId()
  const order = checkoutOrder.value

  if (receipt !== null) return <ReceiptView receipt={receipt} sessionId={sessionId} />

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)

    setError(null)
    setSending(true)
    setError(await catchApiError(async () => setReceipt(await sendWithdrawal(fields, sessionId))))
    setSending(false)
  }

  return (
    <form class="page narrow stack roomy" onSubmit={submit}>
      <h1>{t('Withdraw from contract')}</h1>
      <p class="quiet">{t('You don’t need to give a reason. You’ll get a confirmation with the date and time.')}</p>
      <Field label={t('Name')} name="name" autocomplete="name" maxLength={200} {...notBlank} />
      {sessionId === null ? (
        <>
          <Field label={t('Order number')} name="number" inputMode="numeric" pattern=" *#?[1-9]\d{0,14} *" required />
          <Field
            label={t('Email used for the order')}
            name="email"
            type="email"
            autocomplete="email"
            maxLength={320}
            required
          />
        </>
      ) : (
        <Field key="known number" label={t('Order number')} value={order?.number ?? ''} readOnly />
      )}
      <ExtentChoice />
      <div>
        <div role="alert">{error && <p class="notice problem">{describeWithdrawalError(error)}</p>}</div>
        <button type="submit" class="button primary large" disabled={isSending}>
          {t('Confirm withdrawal')}
        </button>
      </div>
    </form>
  )
}

/** Nothing is preselected, so that Enter in an earlier field can't withdraw from more than the customer meant to. */
function ExtentChoice() {
  const [extent, setExtent] = useState<'all' | 'some' | null>(null)
  const radio = { type: 'radio', name: 'extent', autocomplete: 'off', required: true } as const

  return (
    <>
      <fieldset>
        <legend class="field">{t('What are you withdrawing from?')}</legend>
        <label class="method row">
          <input {...radio} checked={extent === 'all'} onChange={() => setExtent('all')} />
          {t('The whole order')}
        </label>
        <label class="method row">
          <input {...radio} checked={extent === 'some'} onChange={() => setExtent('some')} />
          {t('Only some items')}
        </label>
      </fieldset>
      {extent === 'some' && (
        <Field label={t('Which items?')} name="items" maxLength={maxWithdrawnItemsLength} {...notBlank} />
      )}
    </>
  )
}

const Field = ({ label, ...inputProps }: ComponentProps<'input'> & { label: string }) => (
  <label class="field">
    {label}
    <input autocomplete="off" {...inputProps} />
  </label>
)

async function sendWithdrawal(fields: FormData, sessionId: string | null): Promise<Receipt> {
  // Text that is pasted from an email can have tabs.
  const read = (field: string) =>
    String(fields.get(field) ?? '')
      .replace(/\p{Cc}+/gu, ' ')
      .trim()

  const name = read('name')
  const order =
    sessionId === null ? { number: Number(read('number').replace('#', '')), email: read('email') } : { page: sessionId }
  const body = { ...order, name, items: read('items') || undefined }

  const { data } = await requestWithRetry('POST', '/withdrawals', {
    body,
    authToken: null,
    isRepeatable: true,
  })
  return { ...data, name, isAlreadyCovered: body.items !== undefined && !data.isPartial }
}

function describeWithdrawalError({ reason, details }: ApiRequestError): string {
  if (reason === 'ORDER_NOT_FOUND') return t('We couldn’t find an order with this number and email address.')
  if (reason === 'WRONG_STATE') {
    return t('This order wasn’t paid or was already canceled, so there is nothing to withdraw from.')
  }
  if (details.cause === 'withdrawal-limit') {
    return t('This order has too many withdrawals. Please write to us.')
  }

  return t('We couldn’t confirm your withdrawal. Please try again, or write to us.')
}

function ReceiptView({ receipt, sessionId }: { receipt: Receipt; sessionId: string | null }) {
  const [time, statement] = describeWithdrawalReceipt(receipt, receipt.number)
  const order = checkoutOrder.value
  const isRefunded = order !== null && sumAmounts([order.refunded, order.pendingRefunds ?? 0]) >= order.total

  // The form that had the focus is gone, and a screen reader should announce what replaced it.
  const heading = useRef<HTMLHeadingElement>(null)
  useEffect(() => heading.current?.focus(), [])

  return (
    <div class="page narrow stack roomy">
      <h1 ref={heading} tabIndex={-1}>
        {t('We received your withdrawal')}
      </h1>
      {receipt.isAlreadyCovered && (
        <p class="notice problem" role="alert">
          {t(
            'You had already withdrawn from the whole order, so this request changes nothing. To keep some items, please write to us.',
          )}
        </p>
      )}
      <p class="notice">
        <b>{time}</b>
        <br />
        {statement}
        <br />
        {receipt.name}
      </p>
      <p>
        {receipt.isMailed && !receipt.isAlreadyCovered
          ? t('We’re emailing you a copy.')
          : t('Please print or save this page.')}{' '}
        {!isRefunded &&
          t('We’ll be in touch about any refund that is due, and about returning anything that has already shipped.')}
      </p>
      <div class="row wrap">
        <button type="button" class="button" onClick={() => print()}>
          {t('Print')}
        </button>
        {sessionId !== null && (
          <a class="button" href={toStoreUrl('order', { paid: sessionId })}>
            {t('View order')}
          </a>
        )}
      </div>
    </div>
  )
}
