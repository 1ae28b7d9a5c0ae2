/** Remembers what the packing slips printed from this browser say, to tell when one is no longer right. */
import type { OrderWithBuyer } from '@bazaar/contract'
import { useEffect } from 'preact/hooks'
import { catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { persistedSignal, safeLocalStorage } from '../../shared/storage.ts'
import { cachedOrders, loadOrdersByNumber } from '../orders/model/order-cache.ts'
import { getUnreturnedLines } from '../orders/model/order-helpers.ts'
import { Button } from '../ui/button.tsx'
import { Notice } from '../ui/layout.tsx'
import { getAddressChecksum } from './address-checksum.ts'
import { canShip, formatOrderNumbers, isHeldReplacement } from './ship-orders.ts'

const printedContents = persistedSignal<ReadonlyMap<number, string>>('printed', new Map(), safeLocalStorage)

export function rememberPrintedSlips(orders: readonly OrderWithBuyer[]): void {
  const contents = orders.filter(hasSlip).map(order => [order.number, serializeContent(order)] as const)
  printedContents.value = new Map([...printedContents.peek(), ...contents])
}

/** Tells the packer which printed slips to throw away. */
export function OutdatedSlipsNotice() {
  useEffect(() => void forgetShippedOrders(), [])

  const printedOrders = [...printedContents.value.keys()].flatMap(number => cachedOrders.value.get(number) ?? [])
  const outdated = printedOrders.filter(isOutdated)
  if (outdated.length === 0) return null

  return (
    <Notice isAlert title={t('{count} printed packing slips are out of date', { count: outdated.length })}>
      <p>{t('Throw away {numbers}, and check any labels you bought.', { numbers: formatOrderNumbers(outdated) })}</p>
      <Button variant="link" onClick={() => forget(outdated.map(({ number }) => number))} label={t('Done')} />
    </Notice>
  )
}

const hasSlip = (order: OrderWithBuyer): boolean => canShip(order) || isHeldReplacement(order)

const isShipped = ({ state, packed }: OrderWithBuyer): boolean => state === 'placed' && packed === true

function isOutdated(order: OrderWithBuyer): boolean {
  if (isShipped(order)) return false
  return !hasSlip(order) || printedContents.value.get(order.number) !== serializeContent(order)
}

/** Loads the printed orders that have left the list, since they may have been canceled instead of shipped. */
async function forgetShippedOrders(): Promise<void> {
  const numbers = [...printedContents.peek().keys()]
  const uncached = numbers.filter(number => !cachedOrders.peek().has(number))
  const error = await catchApiError(() => loadOrdersByNumber(uncached))

  // An order that the shop no longer has was archived. After a failed read, it may still be there.
  const isFinished = (order: OrderWithBuyer | undefined) => (order ? isShipped(order) : error === null)
  forget(numbers.filter(number => isFinished(cachedOrders.peek().get(number))))
}

function forget(numbers: readonly number[]): void {
  const forgotten = new Set(numbers)
  printedContents.value = new Map([...printedContents.peek()].filter(([number]) => !forgotten.has(number)))
}

function serializeContent(order: OrderWithBuyer): string {
  const addressChecksum = order.buyer?.address ? [getAddressChecksum(order)] : []
  const lines = getUnreturnedLines(order).map(({ name, units }) => ({ name, units }))
  const hold = isHeldReplacement(order) ? ['held'] : []
  return JSON.stringify([order.data?.note, lines, ...addressChecksum, ...hold])
}
