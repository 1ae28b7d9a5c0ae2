import { sumAmounts } from '@bazaar/contract/rules/money'
import { computed, signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { apiGet, startPolling } from '../../shared/api.ts'
import { dayMs } from '../../shared/clock.ts'
import {
  hasMoreAwaitingReturn,
  ordersAwaitingRefund,
  ordersAwaitingReturn,
  ordersToShip,
} from '../orders/model/order-cache.ts'
import { shortages } from '../orders/model/shortages.ts'
import { alerts, refreshAlerts } from '../state/alerts.ts'
import { route } from '../state/router.ts'
import { userCan } from '../state/shop-info.ts'
import { today } from '../state/time-zone.ts'
import { type AttentionItem, type LostDispute, listAttentionItems } from './attention-items.ts'

/** A lost dispute can't be resolved, so it leaves the list after this many days. */
const lostDisputeDays = 3

const lostDisputes = signal<readonly LostDispute[]>([])

/** Gathers the server's alerts, and what only the orders and the sales report tell. */
const attentionItems = computed(() => {
  const hasOrders = userCan('orders')
  return listAttentionItems({
    alerts: alerts.value,
    owedOrders: hasOrders ? ordersAwaitingRefund.value : [],
    shortages: hasOrders || userCan('stock') ? shortages.value.values() : [],
    ordersToShip: ordersToShip.value,
    lostDisputes: hasOrders ? lostDisputes.value : [],
    awaitingReturn: hasOrders ? ordersAwaitingReturn.value : [],
    hasMoreAwaitingReturn: hasMoreAwaitingReturn.value,
  })
})
const attentionCount = computed(() => attentionItems.value.length)

/** Returns the number of rows for Home's badge, and keeps them loaded on every screen. */
export function useAttentionCount(): number {
  useLostDisputes(userCan('orders'))

  return attentionCount.value
}

export function useAttentionItems(): AttentionItem[] {
  useEffect(() => void refreshAlerts(), [])

  return attentionItems.value
}

const openDisputes = computed(() => alerts.value.flatMap(({ kind, order }) => (kind === 'dispute' ? order : [])).join())

/** The pause after the lost disputes couldn't be loaded. */
const disputeRetryIntervalMs = 5000

function useLostDisputes(isEnabled: boolean): void {
  const isHome = route.value.view === 'home'
  const date = today.value

  // A report over several days is too costly to poll, so it's read again only when Home or a dispute opens or closes.
  useEffect(() => {
    if (!isEnabled) return

    const stopRetrying = startPolling(disputeRetryIntervalMs, async () => {
      lostDisputes.value = await loadLostDisputes(date)
      stopRetrying()
    })
    return stopRetrying
  }, [isEnabled, date, isHome, openDisputes.value])
}

async function loadLostDisputes(to: string): Promise<LostDispute[]> {
  const from = new Date(Date.parse(to) - lostDisputeDays * dayMs).toISOString().slice(0, 10)
  const path = `/sales?from=${from}&to=${to}` as const
  if (!(await apiGet(path)).chargedBack) return []

  const { payments = [] } = await apiGet(`${path}&payments`)
  const chargebacks = payments.filter(({ kind }) => kind === 'chargeback' || kind === 'reversed chargeback')

  return [...Map.groupBy(chargebacks, ({ order }) => order)]
    .map(([order, entries]) => ({ order, amount: -sumAmounts(entries.map(({ amount }) => amount)) }))
    .filter(({ amount }) => amount > 0)
}
