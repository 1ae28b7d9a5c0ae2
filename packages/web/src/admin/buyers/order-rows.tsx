/** The layout that the list of buyers and the refund dialog share. */
import type { OrderWithBuyer } from '@bazaar/contract'
import { t } from '../../shared/i18n.ts'
import type { Slots } from '../../shared/ui/components.tsx'
import { describeUnknownCustomer } from '../orders/components/order-labels.tsx'
import { getCustomerName } from '../orders/model/order-helpers.ts'
import { getNotes } from '../shipping/ship-orders.ts'
import { buildHref } from '../state/router.ts'

type OrderSectionProps = Slots<'checkbox' | 'children'> & { title: string; count: number }

export function OrderSection({ title, count, checkbox, children }: OrderSectionProps) {
  if (count === 0) return null

  return (
    <section class="card buyer-orders">
      <div class="row">
        {checkbox}
        <h2>
          {title} <span class="quiet">{count}</span>
        </h2>
      </div>
      <ul>{children}</ul>
    </section>
  )
}

type OrderRowProps = Slots<'checkbox' | 'children'> & { order: OrderWithBuyer; detail: string }

export const OrderRow = ({ order, checkbox, detail, children }: OrderRowProps) => (
  <li class="row">
    {checkbox}
    <a href={buildHref('orders', order.number)}>#{order.number}</a>
    <span class="grow">
      <bdi>{getCustomerName(order) ?? describeUnknownCustomer(order)}</bdi>
      <small>{detail}</small>
      <OrderNotes order={order} />
    </span>
    {children}
  </li>
)

export const OrderNotes = ({ order }: { order: OrderWithBuyer }) => (
  <>
    {getNotes(order).map(note => (
      <small key={note} class="user-text order-note">
        {t('Note: {note}', { note })}
      </small>
    ))}
  </>
)
