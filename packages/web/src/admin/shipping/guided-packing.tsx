import type { OrderWithBuyer } from '@bazaar/contract'
import { describeObstacle, isForPickup } from '@bazaar/products'
import { useSignalEffect } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { catchApiError } from '../../shared/api.ts'
import { t } from '../../shared/i18n.ts'
import { useAction } from '../../shared/ui/hooks.ts'
import { ShortageNotices } from '../orders/components/shortage-notices.tsx'
import { cachedOrders, loadOrder } from '../orders/model/order-cache.ts'
import { getMissingProducts } from '../orders/model/shortages.ts'
import { buildHref } from '../state/router.ts'
import { Button } from '../ui/button.tsx'
import { ErrorAlert } from '../ui/form.tsx'
import { EmptyState, Notice, PageHeader } from '../ui/layout.tsx'
import { SkippedOrdersNotice } from './notices.tsx'
import { hasStartedPacking, PackingChecklist } from './packing-checklist.tsx'
import {
  activeOrderNumber,
  advanceToNextOrder,
  claimNextOrder,
  getOtherPacker,
  packableOrders,
  releaseOrderClaim,
} from './packing-claims.ts'
import { formatOrderTitle, getShippingMethod, shippableOrders } from './ship-orders.ts'
import { undoShipping, undoWindowMs } from './shipments.ts'

/** Walks a packer through the orders, one at a time. */
export function GuidedPacking() {
  const { run, error } = useAction()
  const [lastShipped, setLastShipped] = useState<number | null>(null)
  const order = activeOrderNumber.value === null ? undefined : cachedOrders.value.get(activeOrderNumber.value)

  useSignalEffect(() => {
    const number = activeOrderNumber.value
    if (number === null) {
      if (packableOrders.value.length > 0) void run(claimNextOrder)
    } else if (!cachedOrders.value.has(number)) {
      void run(() => loadActiveOrder(number))
    }
  })
  useEffect(() => releaseIfNotStarted, [])
  useEffect(() => {
    const timer = setTimeout(() => setLastShipped(null), undoWindowMs)
    return () => clearTimeout(timer)
  }, [lastShipped])

  const undo = async (number: number) => {
    setLastShipped(null)
    await undoShipping([number])
    activeOrderNumber.value = number
  }

  return (
    <div class="packing stack">
      <div class="row between">
        <a class="back" href={buildHref('ship')}>
          ‹ {t('Ship')}
        </a>
        <small>{t('{count} orders to pack', { count: shippableOrders.value.length })}</small>
      </div>
      {lastShipped !== null && (
        <p class="alert neutral row between" role="status">
          {describeShipped(lastShipped)}
          <Button variant="link" onClick={() => undo(lastShipped)} label={t('Undo')} />
        </p>
      )}
      <SkippedOrdersNotice />
      <ErrorAlert error={error} />
      {order ? <ActiveOrder key={order.number} order={order} onShipped={setLastShipped} /> : <NoOrder />}
    </div>
  )
}

function describeShipped(orderNumber: number): string {
  const order = cachedOrders.value.get(orderNumber)
  const number = String(orderNumber)

  return order && isForPickup(order)
    ? t('Order #{number} is ready for pickup.', { number })
    : t('Order #{number} was marked as shipped.', { number })
}

/** After a reload, an order that has since been shipped or canceled doesn't load with the others. */
async function loadActiveOrder(number: number): Promise<void> {
  const error = await catchApiError(() => loadOrder(number))
  if (error?.status === 404) advanceToNextOrder()
  else if (error !== null) throw error
}

/** Releases the current order to other packers, unless this packer has already checked off part of it. */
function releaseIfNotStarted(): void {
  const order = cachedOrders.peek().get(activeOrderNumber.peek() ?? 0)

  // If the release fails, the claim times out instead.
  if (order !== undefined && !hasStartedPacking(order)) void catchApiError(() => releaseOrderClaim(order))
}

function ActiveOrder({ order, onShipped }: { order: OrderWithBuyer; onShipped: (number: number) => void }) {
  const otherPacker = getOtherPacker(order)
  const takeover = otherPacker && t('{name} has taken over this order.', { name: otherPacker })
  const obstacle = describeObstacle(order) ?? takeover
  const subtitle = [order.buyer?.name || order.reference, getShippingMethod(order)].filter(Boolean).join(' · ')

  return (
    <>
      <PageHeader title={formatOrderTitle(order.number)} subtitle={subtitle} />
      {obstacle ? (
        <>
          <Notice isAlert title={t('Stop packing this order')}>
            {obstacle}
          </Notice>
          <div class="row packing-actions">
            <Button variant="primary" onClick={() => advanceToNextOrder()} label={t('Next order')} />
          </div>
        </>
      ) : (
        <PackingChecklist order={order} onShipped={onShipped} />
      )}
    </>
  )
}

function NoOrder() {
  if (packableOrders.value.length > 0) return <PageHeader title={t('Finding the next order…')} />
  if (shippableOrders.value.length === 0) {
    return (
      <>
        <PageHeader title={t('Everything is packed')} />
        <EmptyState text={t('New orders appear here as soon as they’re paid.')} />
      </>
    )
  }

  const isWaiting = shippableOrders.value.some(order => getMissingProducts(order).length > 0)
  return (
    <>
      <PageHeader title={isWaiting ? t('The remaining orders have missing items') : t('Others are packing the rest')} />
      <ShortageNotices />
    </>
  )
}
