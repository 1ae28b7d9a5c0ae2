import type { OrderWithBuyer } from '@bazaar/contract'
import { isForPickup } from '@bazaar/products'
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { t } from '../../shared/i18n.ts'
import { persistedSignal } from '../../shared/storage.ts'
import { hasParcel } from '../orders/model/parcel-contents.ts'
import { getTracking, isTrackingValid } from '../orders/model/tracking-drafts.ts'
import { Button } from '../ui/button.tsx'
import { Dialog, DialogActions } from '../ui/dialog.tsx'
import { type Shipment, skippedOrderMessages } from './shipments.ts'

/** A seller who mails untracked letters is asked once, not for each of them. */
const hasAcceptedUntracked = persistedSignal('untracked', false)

const question = signal<{ count: number; resolve: (isConfirmed: boolean) => void } | null>(null)

/** Pairs orders with their tracking numbers. Returns null if a number is invalid, or the user wants to add one. */
export async function prepareShipments(orders: readonly OrderWithBuyer[]): Promise<Shipment[] | null> {
  const shipments = orders.map(order => ({ order, tracking: getTracking(order.number) }))

  const invalid = shipments.filter(({ tracking }) => tracking !== undefined && !isTrackingValid(tracking))
  skippedOrderMessages.value = invalid.map(({ order }) =>
    t('Correct the tracking number of order #{number}, then try again.', { number: String(order.number) }),
  )
  if (invalid.length > 0) return null

  const count = shipments.filter(
    ({ order, tracking }) => tracking === undefined && !isForPickup(order) && hasParcel(order),
  ).length
  if (count === 0 || hasAcceptedUntracked.peek()) return shipments

  const isConfirmed = await new Promise<boolean>(resolve => {
    question.value = { count, resolve }
  })
  hasAcceptedUntracked.value = isConfirmed
  return isConfirmed ? shipments : null
}

function answer(isConfirmed: boolean): void {
  question.peek()?.resolve(isConfirmed)
  question.value = null
}

/** Shows the question that `prepareShipments` asks. */
export function UntrackedDialog() {
  useEffect(() => () => answer(false), [])
  if (question.value === null) return null

  const { count } = question.value
  return (
    <Dialog title={t('Ship without tracking?')} onClose={() => answer(false)}>
      <p>{t('{count} orders have no tracking number. Their customers won’t get a tracking link.', { count })}</p>
      <small>{t('You won’t be asked again in this tab.')}</small>
      <DialogActions onCancel={() => answer(false)}>
        <Button variant="primary" onClick={() => answer(true)} label={t('Ship without tracking')} />
      </DialogActions>
    </Dialog>
  )
}
