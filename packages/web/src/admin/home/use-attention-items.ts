import type { Sales } from '@bazaar/client'
import { sumAmounts } from '@bazaar/contract/api/money'
import { useEffect, useState } from 'preact/hooks'
import { apiGet, startPolling } from '../../shared/api.ts'
import { dayMs } from '../../shared/clock.ts'
import { loadOrdersAwaitingRefund, loadOrdersToShip, ordersAwaitingRefund } from '../orders/order-cache.ts'
import { missingProducts } from '../shipping/packing-claims.ts'
import { alerts, refreshAlerts } from '../state/alerts.ts'
import { today, userCan } from '../state/shop-state.ts'
import { type AttentionItem, type LostDispute, listAttentionItems } from './attention-items.ts'
import { usePolledData } from './use-polled-data.ts'

/** A lost dispute can't be resolved, so it leaves the list after this many days. */
const lostDisputeDays = 3

/** Gathers the server's alerts, and what only the orders and the sales report tell. */
export function useAttentionItems(): AttentionItem[] {
  const hasOrders = userCan('orders')
  useEffect(() => void refreshAlerts(), [])
  usePolledData(async () => hasOrders && Promise.all([loadOrdersAwaitingRefund(), loadOrdersToShip()]), [hasOrders])
  const lostDisputes = useLostDisputes(hasOrders)

  return listAttentionItems({
    alerts: alerts.value,
    owedOrders: hasOrders ? ordersAwaitingRefund.value : [],
    missingProducts: hasOrders ? missingProducts.value : [],
    lostDisputes: hasOrders ? lostDisputes : [],
  })
}

/** The pause after the lost disputes couldn't be loaded. */
const disputeRetryIntervalMs = 5000

function useLostDisputes(isEnabled: boolean): readonly LostDispute[] {
  const [disputes, setDisputes] = useState<readonly LostDispute[]>([])
  const openDisputes = alerts.value.filter(({ kind }) => kind === 'dispute').map(({ order }) => order)
  const date = today.value

  // A report over several days is too costly to poll, so it's read again only when a dispute opens or closes.
  useEffect(() => {
    if (!isEnabled) return

    const stopRetrying = startPolling(disputeRetryIntervalMs, async () => {
      setDisputes(await loadLostDisputes(date))
      stopRetrying()
    })
    return stopRetrying
  }, [isEnabled, date, openDisputes.join()])

  return disputes
}

async function loadLostDisputes(to: string): Promise<LostDispute[]> {
  const from = new Date(Date.parse(to) - lostDisputeDays * dayMs).toISOString().slice(0, 10)
  const path = `/sales?from=${from}&to=${to}`
  if (!(await apiGet<Sales>(path)).chargedBack) return []

  const { payments = [] } = await apiGet<Sales>(`${path}&payments`)
  const chargebacks = payments.filter(({ kind }) => kind === 'chargeback' || kind === 'reversed chargeback')

  return [...Map.groupBy(chargebacks, ({ order }) => order)]
    .map(([order, entries]) => ({ order, amount: -sumAmounts(entries.map(({ amount }) => amount)) }))
    .filter(({ amount }) => amount > 0)
}
