/** Remembers the addresses exported from this browser, to tell when a label was bought for an old one. */
import type { OrderWithBuyer } from '@bazaar/contract'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage } from '../../shared/storage.ts'
import { Button } from '../ui/button.tsx'
import { Notice } from '../ui/layout.tsx'
import { getAddressChecksum } from './address-checksum.ts'
import { formatOrderNumbers, heldOrders, parcelOrders } from './ship-orders.ts'

const exportedChecksums = persistedSignal<ReadonlyMap<number, number>>('exported', new Map(), safeLocalStorage)

/** Also forgets the orders that have been shipped or canceled since their export. */
export function rememberExportedAddresses(orders: readonly OrderWithBuyer[]): void {
  const openNumbers = new Set([...parcelOrders.peek(), ...heldOrders.peek()].map(({ number }) => number))
  const earlier = [...exportedChecksums.peek()].filter(([number]) => openNumbers.has(number))
  const added = orders.map(order => [order.number, getAddressChecksum(order)] as const)

  exportedChecksums.value = new Map([...earlier, ...added])
}

export function hasOutdatedLabel(order: OrderWithBuyer): boolean {
  const checksum = exportedChecksums.value.get(order.number)
  return checksum !== undefined && checksum !== getAddressChecksum(order)
}

/** Covers all orders to ship. With `orders`, it covers only those, and can't be dismissed. */
export function OutdatedLabelsNotice({ orders }: { orders?: readonly OrderWithBuyer[] }) {
  const outdated = (orders ?? parcelOrders.value).filter(hasOutdatedLabel)
  if (outdated.length === 0) return null

  const values = { count: outdated.length, numbers: formatOrderNumbers(outdated) }
  return (
    <Notice isAlert title={t('{count} addresses changed after you exported them', values)}>
      <p>{t('The labels for {numbers} may have the old address. Replace them before you ship.', values)}</p>
      {orders === undefined && (
        <Button variant="link" onClick={() => rememberExportedAddresses(outdated)} label={t('Dismiss')} />
      )}
    </Notice>
  )
}
