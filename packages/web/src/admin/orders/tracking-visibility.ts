import type { OrderWithBuyer } from '@bazaar/contract'
import { getReplacedOrderNumber } from '@bazaar/contract/api/replacements'
import { apiGet } from '../../shared/api.ts'
import { shopInfo } from '../state/shop-info.ts'

/**
 * Whether a tracking number that is saved now reaches the customer. An online order shows it on its order page. A
 * replacement for one has only its shipping email, which is sent once. Other orders have neither.
 */
export async function willCustomerSeeTracking({ payment, key, packed, buyer }: OrderWithBuyer): Promise<boolean> {
  if (payment !== undefined) return true

  const replacedNumber = getReplacedOrderNumber(key)
  const sendsEmail = shopInfo.value?.sendsEmail && !shopInfo.value.isPaused
  if (replacedNumber === null || packed || !buyer?.email || !sendsEmail) return false

  const { data: original } = await apiGet(`/orders/${replacedNumber}`)
  return original.payment !== undefined
}
