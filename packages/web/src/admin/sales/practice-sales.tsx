/** The Register takes real money in test mode too, so only the owner can tell which of its sales were practice. */
import type { OrderDetails } from '@bazaar/contract'
import { mayBeSample } from '@bazaar/contract/rules/samples'
import { getVoidReason } from '@bazaar/contract/rules/void-orders'
import { apiGet } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { useAsyncData } from '../../shared/ui/hooks.ts'
import { getLineTitle, isRegisterOrder, paymentMethodLabels } from '../orders/model/order-helpers.ts'
import { hasBeenCharged } from '../orders/model/refund-plan.ts'
import { formatCurrency, formatDateTime } from '../state/format.ts'
import { Checkbox } from '../ui/form.tsx'
import { Notice } from '../ui/layout.tsx'

/** How many of the newest orders are searched for Register sales. */
const maxSearchedOrders = 200

/** How many pages are read for each payment method. A page can come back short if the shop has many other orders. */
const maxSearchedPages = 20

/** Returns the Register's sales from test mode, and its sales of samples from any date, newest first. */
async function fetchPracticeSales(since: string | undefined): Promise<OrderDetails[]> {
  const found = await Promise.all([
    since === undefined ? [] : fetchOrdersSince(since),
    ...[...paymentMethodLabels.keys(), 'other'].map(fetchSampleSales),
  ])

  const sales = found.flat().filter(order => isRegisterOrder(order) && hasBeenCharged(order) && !getVoidReason(order))
  return [...new Map(sales.map(sale => [sale.number, sale])).values()].sort((a, b) => b.number - a.number)
}

async function fetchOrdersSince(since: string): Promise<OrderDetails[]> {
  const { data } = await apiGet(`/orders?before=${Number.MAX_SAFE_INTEGER}&limit=${maxSearchedOrders}&abandoned=false`)
  return data.filter(({ createdAt }) => (createdAt ?? '') >= since)
}

/** Starts with the oldest orders, because a shop tries the samples first. */
async function fetchSampleSales(method: string): Promise<OrderDetails[]> {
  const sales: OrderDetails[] = []
  let after: number | null = 0
  for (let page = 0; page < maxSearchedPages && after !== null; page++) {
    const query: string = `payment=${method}&after=${after}&limit=${maxSearchedOrders}`
    const { data, next } = await apiGet(`/orders?${query}`)
    sales.push(...data.filter(({ lines }) => lines.every(mayBeSample)))
    after = next
  }

  return sales
}

interface PracticeSalesProps {
  /** When the test key was entered. Undefined if the store has none. */
  since: string | undefined
  selected: readonly number[]
  onChange: (numbers: readonly number[]) => void
  /** Shown if there are no such sales. */
  emptyText?: string
}

export function PracticeSales({ since, selected, onChange, emptyText }: PracticeSalesProps) {
  const { data: sales, error } = useAsyncData(() => fetchPracticeSales(since), [since])
  if (error !== null) return <Notice isAlert title={t('Couldn’t check for practice sales in the Register')} />
  if (!sales?.length) return emptyText === undefined ? null : <p>{sales === null ? t('Loading…') : emptyText}</p>

  const toggle = (number: number) =>
    onChange(selected.includes(number) ? selected.filter(other => other !== number) : [...selected, number])

  return (
    <>
      <p>{t('To void Register sales that were only practice, select them. The others are kept.')}</p>
      {sales.map(({ number, createdAt, total, lines }) => (
        <Checkbox
          key={number}
          checked={selected.includes(number)}
          onChange={() => toggle(number)}
          label={`#${number} · ${formatDateTime(createdAt)} · ${formatCurrency(total)} · ${lines.map(getLineTitle).join(', ')}`}
        />
      ))}
    </>
  )
}
