import { signal } from '@preact/signals'
import { requestWithRetry } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { PlainButton, PlainTextField } from '../../shared/ui/components.tsx'
import { useAction } from '../../shared/ui/hooks.ts'
import { checkoutOrder, formatLongDateTime } from './order-status-view.tsx'

/** The API's confirmation of a withdrawal, which fixes the member names. `at` is when the shop received it. */
type Receipt = { number: number; name: string; at: string; isMailed: boolean }

const receipt = signal<Receipt | null>(null)

const messagesByReason: Readonly<Record<string, string>> = {
  ORDER_NOT_FOUND: t('No order has this number and this e-mail address.'),
  WRONG_STATE: t('This order was not paid, so there is no contract.'),
}

/**
 * The form for withdrawing from a purchase. EU law (Directive 2011/83/EU, Article 11a) requires two steps: a button
 * that is always visible and leads here, then a confirmation. The receipt must show the statement, date, and time.
 */
export function WithdrawalView({ checkoutSessionId }: { checkoutSessionId: string | null }) {
  const { run, error } = useAction()
  if (receipt.value !== null) return <WithdrawalReceipt {...receipt.value} />

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    const name = String(fields.get('name')).trim()
    const orderReference =
      checkoutSessionId === null
        ? { number: Number(fields.get('number')), email: String(fields.get('email')).trim() }
        : { page: checkoutSessionId }

    const { data } = await requestWithRetry<{ data: Omit<Receipt, 'name'> }>('POST', '/withdrawals', {
      body: { ...orderReference, name },
      authToken: null,
    })
    receipt.value = { ...data, name }
  }

  return (
    <form onSubmit={event => run(() => submit(event))}>
      <h1>{t('Withdraw from contract')}</h1>
      <p class="why">
        {checkoutOrder.value && t('Order {number}.', { number: checkoutOrder.value.number })}{' '}
        {t('You need not give a reason.')}
      </p>
      <PlainTextField label={t('Your name')} name="name" autocomplete="name" maxLength={200} required />
      {checkoutSessionId === null && (
        <>
          <PlainTextField
            label={t('Number of the order')}
            name="number"
            inputMode="numeric"
            pattern="[1-9]\d{0,14}"
            required
          />
          <PlainTextField
            label={t('E-mail address that you gave when you paid')}
            name="email"
            type="email"
            autocomplete="email"
            maxLength={320}
            required
          />
        </>
      )}
      <p role="alert">
        {error && (messagesByReason[error.reason] ?? t('The shop does not answer. Please try again.'))}
      </p>
      <PlainButton class="main" type="submit" label={t('Confirm withdrawal')} />
    </form>
  )
}

const WithdrawalReceipt = ({ number, name, at, isMailed }: Receipt) => (
  <section role="status">
    <h1>{t('Your withdrawal has arrived.')}</h1>
    <p class="text why">
      {t('I withdraw from the contract of order {number}.', { number })}
      {`\n${name}\n${formatLongDateTime(at)}`}
    </p>
    <p class="note">
      {isMailed
        ? t('This receipt is also on its way to your e-mail address.')
        : t('Please print or save this receipt.')}
    </p>
    <PlainButton onClick={() => print()} label={t('Print')} />
  </section>
)
