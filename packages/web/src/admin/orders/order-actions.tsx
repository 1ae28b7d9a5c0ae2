import type { OrderChange, OrderDetails, OrderWithBuyer } from '@bazaar/contract'
import { isPickup } from '@bazaar/contract/rules/order-status'
import { t } from '../../shared/i18n.ts'
import { buildHref } from '../state/router.ts'
import { Button, ButtonLink } from '../ui/button.tsx'
import { type DialogName, openDialog } from './components/order-dialog.tsx'
import { listCustomerLinks } from './dialogs/links-dialog.tsx'
import { getAvailableActions } from './model/available-actions.ts'
import type { OrderControls } from './model/order-controls.ts'
import { isOnlineOrder, isRegisterOrder } from './model/order-helpers.ts'
import { shipOrder, updateOrderIfUnchanged } from './model/order-updates.ts'
import { markAsPickedUp } from './model/pickups.ts'
import { isUnshipped } from './model/refund-plan.ts'

type ActionsProps = { order: OrderWithBuyer; replacements: readonly OrderDetails[]; controls: OrderControls }

export function OrderActions({ order, replacements, controls }: ActionsProps) {
  const can = getAvailableActions(order, replacements)
  const nextStep = can.hasProblem ? undefined : 'primary'

  const button = (label: string, onClick: () => unknown, variant?: 'primary' | 'link') => (
    <Button key={label} variant={variant} disabled={controls.isBusy} onClick={onClick} label={label} />
  )
  const update = (change: OrderChange) => () => controls.run(() => updateOrderIfUnchanged(order, change))
  const open = (name: DialogName) => () => openDialog(order, name)
  const markPaid = isRegisterOrder(order) ? open('paid') : update({ state: 'placed' })
  const ship = isPickup(order) ? () => controls.run(() => shipOrder(order)) : open('tracking')
  const shipLabel = isPickup(order) ? t('Mark as ready for pickup') : t('Mark as shipped')
  const reserveLabel = order.state === 'held' ? t('Extend reservation') : t('Reserve again')

  // A lone button below a warning would look like the way to resolve it.
  const isSlipProminent = can.ship || !(can.hasProblem || can.shipAnyway)
  const slipLink = { href: buildHref('ship', 'slips', order.number), label: t('Packing slip') }

  return (
    <>
      {order.packed && order.state === 'placed' && !isPickup(order) && <TrackingLine order={order} />}
      <div class="row wrap order-actions">
        {can.markPaid && button(t('Mark as paid'), markPaid, isOnlineOrder(order) ? undefined : nextStep)}
        {can.reserve && button(reserveLabel, open('reserve'))}
        {can.ship && button(shipLabel, ship, nextStep)}
        {can.handOver && button(t('Mark as picked up'), () => controls.run(() => markAsPickedUp(order)), nextStep)}
        {can.refund && button(t('Refund'), open('refund'))}
        {can.print && isSlipProminent && <ButtonLink {...slipLink} />}
      </div>
      <div class="row wrap order-actions more-actions">
        {can.shipAnyway && button(shipLabel, ship, 'link')}
        {can.print && !isSlipProminent && <ButtonLink {...slipLink} variant="link" />}
        {can.addToShip && button(t('Add to orders to ship'), update({ packed: false }), 'link')}
        {can.unship &&
          button(
            isPickup(order) ? t('Mark as not ready') : t('Mark as not shipped'),
            order.tracking ? open('unship') : update({ packed: false }),
            'link',
          )}
        {can.return && button(isUnshipped(order) ? t('Remove items') : t('Return items'), open('return'), 'link')}
        {can.replace && button(t('Send a replacement'), open('replace'), 'link')}
        {order.waived !== undefined && button(t('Mark as not settled'), update({ waived: 0 }), 'link')}
        {can.cancel && button(t('Cancel order'), open('cancel'), 'link')}
        {isOnlineOrder(order) && button(t('Email customer'), open('message'), 'link')}
        {listCustomerLinks(order).length > 0 && button(t('Copy links'), open('links'), 'link')}
      </div>
    </>
  )
}

function TrackingLine({ order }: { order: OrderDetails }) {
  const { carrier, number, url } = order.tracking ?? {}
  const trackingNumber = url ? (
    <a href={url} target="_blank" rel="noreferrer">
      {number}
    </a>
  ) : (
    number
  )

  return (
    <div class="row between">
      <p class="user-text">
        {carrier ? t('Shipped with {carrier}', { carrier }) : t('Shipped')}
        {number && <> · {trackingNumber}</>}
      </p>
      <Button
        variant="link"
        aria-label={number ? t('Edit tracking') : undefined}
        onClick={() => openDialog(order, 'tracking')}
        label={number ? t('Edit') : t('Add tracking')}
      />
    </div>
  )
}
