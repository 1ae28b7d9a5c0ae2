import type { OrderDetails } from '@bazaar/contract'
import { apiGet } from '../../../shared/api.ts'
import { useAsyncData } from '../../../shared/ui/hooks.ts'

/**
 * Returns the order with the discount and tax of its pending bank debit, which only Stripe knows. `isEstimated` is true
 * until they have loaded, and if Stripe can't be reached.
 */
export function useDebitAmounts(order: OrderDetails): OrderDetails & { isEstimated: boolean } {
  const { number, payment } = order
  const isPending = payment?.status === 'processing'
  const load = async () => (isPending ? { number, ...(await apiGet(`/page/orders/${number}/debit`)) } : null)
  const { data: loaded } = useAsyncData(load, [number, isPending])

  const amounts = isPending && loaded?.number === number ? loaded.data : null
  return { ...order, ...amounts, isEstimated: isPending && amounts === null }
}
