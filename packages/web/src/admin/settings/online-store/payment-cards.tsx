import type { ReconciliationResult } from '@bazaar/contract'
import { useState } from 'preact/hooks'
import { ApiRequestError, requestOnce } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { Button } from '../../../shared/ui/components.tsx'
import { useAction } from '../../../shared/ui/hooks.ts'
import { ErrorAlert } from '../../ui/form.tsx'
import { saveStoreSettings } from './store-settings.ts'

/** How long the admin waits for a reconciliation. A large store needs many requests to Stripe. */
const reconcileTimeoutMs = 10 * 60_000

/** Asks the owner of a live store what to do with the test orders that still count. */
export function TestOrdersCard() {
  const { run, isBusy, error } = useAction()
  const decide = (voidTestOrders: boolean) => run(() => saveStoreSettings({ voidTestOrders }))

  return (
    <section class="card">
      <h2>{t('Test orders')}</h2>
      <p>
        {t(
          'Test orders still count in your stock and sales. Voiding them restocks their items, so keep them if you’ve already corrected your stock.',
        )}
      </p>
      <ErrorAlert error={error} />
      <div class="row next">
        <Button class="main" disabled={isBusy} onClick={() => decide(true)} label={t('Void test orders')} />
        <Button disabled={isBusy} onClick={() => decide(false)} label={t('Keep test orders')} />
      </div>
    </section>
  )
}

export function ReconcileCard() {
  const { run, isBusy, error } = useAction()
  const [result, setResult] = useState<ReconciliationResult | null>(null)

  const reconcile = async () => {
    setResult(null)

    const options = { timeoutMs: reconcileTimeoutMs }
    const response = await requestOnce<{ data: ReconciliationResult }>('POST', '/store/reconcile', options)
    if (response instanceof ApiRequestError) throw response
    setResult(response.data)
  }

  return (
    <section class="card">
      <h2>{t('Reconciliation')}</h2>
      <p class="quiet">{t('Once a day, the shop compares its orders with your payments in Stripe.')}</p>
      <Button disabled={isBusy} onClick={() => run(reconcile)} label={t('Reconcile with Stripe')} />
      <p class="note" role="status">
        {isBusy && t('Comparing with Stripe…')}
        {result && t('Payments checked: {checked}. Orders updated: {updated}. Orders rebuilt: {rebuilt}.', result)}
      </p>
      <ErrorAlert error={error} />
    </section>
  )
}
