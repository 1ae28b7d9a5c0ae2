import type { BuyerOrder, Extra, OrderLine } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { translateAdjustmentTitle } from '../../shared/adjustments.ts'
import { catchApiError, delay } from '../../shared/api.ts'
import { dateLocale, t } from '../../shared/i18n.ts'
import { Link } from '../../shared/ui/components.tsx'
import { formatStorePrice, getAnonymously, storefrontProducts } from '../catalog.ts'
import { LineItemRow, SummaryRow } from '../components.tsx'
import { cart, clearCheckoutSession, getStorefrontUrl } from './cart.ts'
import { DeliveryDetails } from './delivery-details.tsx'

/** How often an order is polled while its payment is being confirmed, and afterward. */
const pollIntervalsMs = { confirming: 2_000, settled: 60_000 }

type CheckoutOrder = Omit<BuyerOrder, 'lines' | 'extras'> & { lines: readonly OrderLine[]; extras: readonly Extra[] }

export const checkoutOrder = signal<CheckoutOrder | null>(null)
const isNotFound = signal(false)

/** True if the payment arrived after the items had gone to someone else, so it was refunded. */
const wasPaidTooLate = signal(false)

const fetchOrder = async (sessionId: string): Promise<CheckoutOrder> =>
  (await getAnonymously<{ data: CheckoutOrder }>(`/checkout/${sessionId}`)).data

/** Returns whether the customer is done with Stripe Checkout, even if a bank debit is still on its way. */
const isCheckoutOver = (order: CheckoutOrder): boolean => order.isSlow || order.state !== 'unpaid'

export async function pollCheckoutOrder(sessionId: string): Promise<void> {
  const refresh = async () => {
    const order = await fetchOrder(sessionId)
    if (isCheckoutOver(order) && sessionId === cart.value.page) {
      wasPaidTooLate.value = order.state === 'refunded'
      cart.value = { units: {} }
    }

    checkoutOrder.value = order
  }

  while (!isNotFound.value) {
    if (!document.hidden) {
      const error = await catchApiError(refresh)
      isNotFound.value = error?.reason === 'ORDER_NOT_FOUND'
    }

    const isConfirming = checkoutOrder.value === null || !isCheckoutOver(checkoutOrder.value)
    await delay(isConfirming ? pollIntervalsMs.confirming : pollIntervalsMs.settled)
  }
}

/** Checks the Checkout Session that the customer last left. If they did pay, redirects to the order confirmation. */
export async function checkPreviousCheckout(): Promise<void> {
  const { page: sessionId } = cart.value
  if (sessionId === undefined) return

  const error = await catchApiError(async () => {
    const order = await fetchOrder(sessionId)
    if (order.state === 'ended') clearCheckoutSession()
    else if (isCheckoutOver(order)) location.replace(getStorefrontUrl(sessionId))
  })

  if (error?.reason === 'ORDER_NOT_FOUND') clearCheckoutSession()
}

export function OrderStatusView() {
  const order = checkoutOrder.value
  if (isNotFound.value) return <h1>{t('This shop has no such order.')}</h1>
  if (order === null) return <h1>{t('One moment…')}</h1>

  const { lines, extras, total, refunded, withdrawnAt, state } = order
  const [heading, detail] = describeOrderStatus(order)
  return (
    <section>
      <div role="status">
        <h1>{heading}</h1>
        <p class="why">{detail}</p>
      </div>
      {withdrawnAt && (
        <p class="tell">
          {t('You have withdrawn from the contract on {date}.', { date: formatLongDateTime(withdrawnAt) })}
        </p>
      )}
      {state !== 'ended' && <DeliveryDetails order={order} />}
      <ul class="pieces">
        {lines.map(({ name, title = name, quantity, price }) => (
          <LineItemRow
            key={name}
            imageSrc={storefrontProducts.value.get(name)?.picture}
            title={title}
            amount={formatStorePrice(quantity * price)}
          >
            {quantity > 1 && t('{count} pieces', { count: quantity })}
          </LineItemRow>
        ))}
      </ul>
      {extras.map(({ title, price }) => (
        <SummaryRow key={title} label={translateAdjustmentTitle(title)} amount={price} />
      ))}
      <SummaryRow label={state === 'unpaid' || state === 'ended' ? t('Total') : t('Paid')} amount={total} isTotal />
      {refunded > 0 && <SummaryRow label={t('Refunded')} amount={refunded} />}
      <Link
        to="#all"
        label={state === 'refunded' || state === 'ended' ? t('Continue shopping') : t('Back to the shop')}
      />
    </section>
  )
}

export const formatLongDateTime = (timestamp: string): string =>
  new Intl.DateTimeFormat(dateLocale, { dateStyle: 'long', timeStyle: 'medium' }).format(new Date(timestamp))

type StatusText = readonly [title: string, detail: string]

function describeOrderStatus(order: CheckoutOrder): StatusText {
  const { number, state, isSlow, total, refunded, delivery, withdrawnAt } = order
  if (withdrawnAt !== null && (state === 'paid' || state === 'packed')) {
    return [t('We received your withdrawal.'), t('Order {number}.', { number })]
  }

  const sum = formatStorePrice(refunded || total)
  const lateNote = wasPaidTooLate.value ? t('Your payment came too late, and others have bought the pieces.') : ''
  const refundNote = t('{sum} are on their way back to you. Banks need up to ten days.', { sum })

  const messages = {
    unpaid: [t('One moment…'), t('Your payment is being confirmed.')],
    slow: [
      t('Thank you, we have order {number}.', { number }),
      t('Your bank needs some days. The pieces are kept for you.'),
    ],
    paid: [
      t('Thank you, order {number} is yours.', { number }),
      delivery?.isPickup
        ? t('Keep this link. It shows when your order is ready for pickup.')
        : t('Keep this link. It shows when your order has shipped.'),
    ],
    packed: describeShipment(order),
    refunded: [t('You get your money back.'), `${lateNote} ${refundNote}`],
    ended: [t('Order {number} has ended.', { number }), t('You have not paid anything.')],
  } as const

  return messages[isSlow && state === 'unpaid' ? 'slow' : state]
}

function describeShipment({ number, delivery, shippingAddress, tracking, shippedAt }: CheckoutOrder): StatusText {
  if (delivery?.isPickup) {
    return [t('Order {number} is ready for pickup.', { number }), t('Please bring your order number.')]
  }

  // An order from an older release doesn't record its shipping method, but an address shows that it's shipped.
  const isShipped = delivery !== null || shippingAddress !== null || tracking !== null
  if (!isShipped) return [t('Order {number} is packed.', { number }), t('It is on its way, or ready for you.')]

  const date = shippedAt && new Intl.DateTimeFormat(dateLocale, { dateStyle: 'long' }).format(new Date(shippedAt))
  return [t('Order {number} is on its way.', { number }), date ? t('We shipped it on {date}.', { date }) : '']
}
