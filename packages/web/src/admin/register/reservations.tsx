import type { OrderDetails } from '@bazaar/contract'
import { useEffect, useRef } from 'preact/hooks'
import { serverNow } from '../../shared/clock.ts'
import { t } from '../../shared/i18n.ts'
import { formatCountdown, formatCurrency } from '../state/format.ts'
import { Button } from '../ui/button.tsx'
import {
  cancelReservation,
  dismissReservation,
  formatLines,
  isRegisterBusy,
  newReservationNumber,
  registerReservations,
  renewReservation,
} from './cart.ts'
import { payReservation } from './sales.ts'

export const Reservations = () => (
  <>
    {registerReservations.value.map(order => (
      <ReservationCard key={order.number} order={order} />
    ))}
  </>
)

function ReservationCard({ order }: { order: OrderDetails }) {
  const { number } = order
  const remainingMs = Date.parse(order.expiresAt ?? '') - serverNow.value
  const isExpired = order.state === 'expired' || remainingMs <= 0
  const isBusy = isRegisterBusy.value
  const isNew = newReservationNumber.value === number
  const headingRef = useRef<HTMLHeadingElement>(null)

  // On a phone, the card appears above the products, which may be far off the screen.
  useEffect(() => {
    if (!isNew) return
    headingRef.current?.focus({ preventScroll: true })
    headingRef.current?.closest('section')?.scrollIntoView({ block: 'center' })
    newReservationNumber.value = null
  }, [isNew])

  return (
    <section class="card padded stack reservation" aria-label={t('Order #{number}', { number })}>
      <div class="row between">
        <h2 ref={headingRef} tabIndex={-1}>
          {isExpired ? t('Order #{number} expired', { number }) : t('Order #{number} is reserved', { number })}
        </h2>
        <b class="money" role="timer">
          {formatCountdown(remainingMs)}
        </b>
      </div>
      <p>
        {formatLines(order.lines)} · <b class="money">{formatCurrency(order.total)}</b>
        {isExpired && <small>{t('The items are back in stock.')}</small>}
      </p>
      {isExpired ? (
        <div class="row wrap">
          <Button
            variant="primary"
            disabled={isBusy}
            onClick={() => renewReservation(order)}
            label={t('Reserve again')}
          />
          <Button onClick={() => dismissReservation(order)} label={t('Dismiss')} />
        </div>
      ) : (
        <div class="row wrap">
          <Button
            variant="primary"
            disabled={isBusy}
            onClick={() => payReservation(order, 'cash')}
            label={t('Paid in cash')}
          />
          <Button
            variant="primary"
            disabled={isBusy}
            onClick={() => payReservation(order, 'card')}
            label={t('Paid by card')}
          />
          <Button disabled={isBusy} onClick={() => cancelReservation(order)} label={t('Release')} />
        </div>
      )}
    </section>
  )
}
