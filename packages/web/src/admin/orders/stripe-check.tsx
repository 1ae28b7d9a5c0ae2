/** A dialog that refunds reads Stripe first, because the shop may not have noticed a refund in Stripe's Dashboard. */
import type { OrderDetails } from '@bazaar/contract'
import { sumIssuedRefunds } from '@bazaar/contract/api/money'
import { useEffect, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { formatCurrency } from '../state/format.ts'
import type { DialogState } from './order-dialog.tsx'
import { isPaidThroughStripe } from './order-helpers.ts'
import { settleOrder } from './order-updates.ts'

/** Returns true while Stripe is being read. A failure is only shown, so that staff can still pay back another way. */
export function useStripeCheck({ order, reload }: DialogState): boolean {
  const [isChecking, setChecking] = useState(isPaidThroughStripe(order))

  useEffect(() => {
    if (isChecking) void reload(() => settleOrder(order.number)).then(() => setChecking(false))
  }, [])

  return isChecking
}

export const StripeCheckStatus = () => (
  <p class="quiet" role="status">
    {t('Checking Stripe for earlier refunds…')}
  </p>
)

export function EarlierRefunds({ order }: { order: OrderDetails }) {
  const amount = sumIssuedRefunds(order)
  return amount > 0 ? <p>{t('Already refunded: {amount}', { amount: formatCurrency(amount) })}</p> : null
}
