import { maxSearchLength } from '@bazaar/contract/api/limits'
import { useLayoutEffect, useState } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { buildHref } from '../state/router.ts'
import { SearchField } from '../ui/fields.tsx'
import { Tabs } from '../ui/layout.tsx'
import { openAndFocusPanel } from '../ui/split-view.tsx'
import {
  hasMoreAwaitingReturn,
  listedOrderNumbers,
  ordersAwaitingRefund,
  ordersAwaitingReturn,
} from './model/order-cache.ts'
import { orderCounts, orderQuery, updateOrderQuery } from './model/order-list.ts'
import { getAlertedOrderNumbers, type OrderListFilter, type OrderTab } from './model/order-query.ts'

const tabLabels: Record<OrderTab, string> = {
  all: t('All'),
  unfulfilled: t('Unfulfilled'),
  unpaid: t('Unpaid'),
  attention: t('Needs attention'),
  'awaiting-return': t('Awaiting return'),
  fulfilled: t('Shipped or sold'),
  refunded: t('Refunded'),
  canceled: t('Canceled'),
}

const periodLabels: Record<OrderListFilter['period'], string> = {
  any: t('Any date'),
  today: t('Today'),
  thisMonth: t('This month'),
  lastMonth: t('Last month'),
}

const channelLabels: Record<OrderListFilter['channel'], string> = {
  all: t('All channels'),
  online: t('Online'),
  register: t('Register'),
}

export function OrderTabs() {
  const { toShip = 0, onHold = 0, unpaid = 0 } = orderCounts.value ?? {}
  const owedNumbers = ordersAwaitingRefund.value.map(({ number }) => number)
  const attention = new Set([...getAlertedOrderNumbers(), ...owedNumbers]).size
  const awaited = ordersAwaitingReturn.value.length
  const counts: Record<string, number> = { unfulfilled: toShip + onHold, unpaid, attention, 'awaiting-return': awaited }

  const { text, tab: selectedTab } = orderQuery.value
  const currentTab = text === '' ? selectedTab : 'all'
  const tabs = Object.entries(tabLabels)
    .filter(([tab]) => tab !== 'awaiting-return' || awaited > 0 || tab === currentTab)
    .map(([tab, label]) => ({
      href: buildHref('orders', tab),
      label,
      count: counts[tab],
      hasMore: tab === 'awaiting-return' && hasMoreAwaitingReturn.value,
      isCurrent: tab === currentTab,
    }))

  return <Tabs label={t('Order status')} tabs={tabs} />
}

export function OrderFilters() {
  const { text, period, channel } = orderQuery.value
  const [typedText, setTypedText] = useState(text)

  // Choosing a tab ends the search. `useEffect` runs later, and could erase the start of the next search.
  useLayoutEffect(() => {
    if (text === '') setTypedText('')
  }, [text])

  const search = (value: string) => {
    setTypedText(value)
    void updateOrderQuery({ text: value.replaceAll(/[\s\p{Cc}\p{Cs}]+/gu, ' ').trim() }, true)
  }

  return (
    <div class="filters row order-filters">
      <SearchField
        label={t('Search orders')}
        placeholder={t('Name, email, street, phone, order, product')}
        maxLength={maxSearchLength}
        value={typedText}
        onValueChange={search}
        onKeyDown={({ key }) => key === 'Enter' && openSingleResult()}
      />
      <Filter
        label={t('Date')}
        options={periodLabels}
        value={period}
        onChange={period => updateOrderQuery({ period })}
      />
      <Filter
        label={t('Channel')}
        options={channelLabels}
        value={channel}
        onChange={channel => updateOrderQuery({ channel })}
      />
    </div>
  )
}

interface FilterProps<Value extends string> {
  label: string
  /** The first option filters nothing. */
  options: Record<Value, string>
  value: Value
  onChange: (value: Value) => unknown
}

const Filter = <Value extends string>({ label, options, value, onChange }: FilterProps<Value>) => (
  <select
    aria-label={label}
    class={value === Object.keys(options)[0] ? 'unset' : undefined}
    value={value}
    onChange={event => onChange(event.currentTarget.value as Value)}
  >
    {Object.entries<string>(options).map(([option, optionLabel]) => (
      <option key={option} value={option}>
        {optionLabel}
      </option>
    ))}
  </select>
)

async function openSingleResult(): Promise<void> {
  await updateOrderQuery({})

  const results = listedOrderNumbers.value ?? []
  if (results.length === 1) openAndFocusPanel(String(results[0]))
}
