/** The Register takes real money in test mode too, so only the owner can tell which of its sales were practice. */
import type { OrderDetails } from '@bazaar/contract'
import { isVoidPracticeSale } from '@bazaar/contract/rules/order-status'
import { apiGet } from '../../../shared/api.ts'
import { t } from '../../../shared/i18n.ts'
import { useAsyncData } from '../../../shared/ui/hooks.ts'
import { isRegisterOrder } from '../../orders/model/order-helpers.ts'
import { hasBeenCharged } from '../../orders/model/refund-plan.ts'
import { formatCurrency, formatDateTime } from '../../state/format.ts'
import { Checkbox } from '../../ui/form.tsx'
import { Notice } from '../../ui/layout.tsx'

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
