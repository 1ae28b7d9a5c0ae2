/** The Register takes real money in test mode too, so only the owner can tell which of its sales were practice. */
import type { OrderDetails } from '@bazaar/contract'
import { isVoidPracticeSale, voidPracticeSaleData } from '@bazaar/contract/api/order-status'
import { apiGet, requestConcurrently } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { useAsyncData } from '../../../shared/ui/hooks.ts'
import { planCancellation } from '../../orders/cancel-order.ts'
import { cacheOrders, loadOrder } from '../../orders/order-cache.ts'
import { isRegisterOrder } from '../../orders/order-helpers.ts'
import { sendOrderUpdate } from '../../orders/order-updates.ts'
import { hasBeenCharged } from '../../orders/refund-plan.ts'
import { formatCurrency, formatDateTime } from '../../state/format.ts'
import { Checkbox } from '../../ui/form.tsx'
import { Notice } from '../../ui/layout.tsx'
import { showToast } from '../../ui/toast-state.ts'

/** How many of the newest orders are searched for Register sales. */
const maxSearchedOrders = 200

async function fetchRegisterSales(since: string): Promise<OrderDetails[]> {
  const query = `before=${Number.MAX_SAFE_INTEGER}&limit=${maxSearchedOrders}&abandoned=false`
  const { data } = await apiGet(`/orders?${query}`)

  const isCounted = (order: OrderDetails) => hasBeenCharged(order) && !isVoidPracticeSale(order)
  return data.filter(order => isRegisterOrder(order) && isCounted(order) && (order.createdAt ?? '') >= since)
}

interface PracticeSalesProps {
  /** When the test key was entered. */
  since: string
  selected: readonly number[]
  onChange: (numbers: readonly number[]) => void
}

export function PracticeSales({ since, selected, onChange }: PracticeSalesProps) {
  const { data: sales, error } = useAsyncData(() => fetchRegisterSales(since), [since])
  if (error !== null) return <Notice isAlert title={t('Couldn’t check for practice sales in the Register')} />
  if (!sales?.length) return null

  const toggle = (number: number) =>
    onChange(selected.includes(number) ? selected.filter(other => other !== number) : [...selected, number])

  return (
    <>
      <p>{t('Register sales are kept. To void those that were only practice, select them:')}</p>
      {sales.map(({ number, createdAt, total }) => (
        <Checkbox
          key={number}
          checked={selected.includes(number)}
          onChange={() => toggle(number)}
          label={`#${number} · ${formatDateTime(createdAt)} · ${formatCurrency(total)}`}
        />
      ))}
    </>
  )
}

/** Cancels and refunds each sale, and then takes it out of the reports. It's safe to repeat after a failure. */
export const voidPracticeSales = (numbers: readonly number[]): Promise<void> =>
  requestConcurrently(numbers, async number => {
    let order: OrderDetails = await loadOrder(number)
    if (order.state !== 'cancelled') {
      const { change, warning } = await planCancellation(order)
      order = await sendOrderUpdate(order, change)
      if (warning !== null) showToast(warning)
    }
    if ((order.refunded ?? 0) < order.total) order = await sendOrderUpdate(order, { refunded: order.total })
    cacheOrders([await sendOrderUpdate(order, { data: voidPracticeSaleData })])
  })
