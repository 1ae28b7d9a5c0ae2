import type { BuyerWithdrawal } from '@bazaar/contract'
import { dateLocale, t } from '../../shared/i18n.ts'
import { formatStorePrice } from '../state/store-info.ts'
import { type CheckoutOrder, wasPaidTooLate } from './order-data.ts'

export const formatOrderDate = (timestamp: string): string =>
  new Date(timestamp).toLocaleDateString(dateLocale, { dateStyle: 'long' })

export const isWhollyWithdrawn = ({ withdrawals }: CheckoutOrder): boolean =>
  withdrawals.some(({ isPartial }) => !isPartial)

export function describeOrderStatus(order: CheckoutOrder): [heading: string, detail?: string] {
  const { state, isSlow, delivery, needsShipping } = order
  if (state === 'ended') return [t('This order wasn’t completed'), t('You weren’t charged.')]

  if (state === 'refunded') {
    const lateNote = wasPaidTooLate.value ? t('Your payment arrived too late, and the items had already sold out.') : ''
    return [t('Your order was refunded'), `${lateNote} ${describeRefunds(order)}`]
  }

  if (state === 'unpaid' && !isSlow) return [t('Confirming your payment…')]
  if (isWhollyWithdrawn(order)) return [t('We received your withdrawal')]

  if (state === 'packed' && needsShipping) {
    if (order.isPickedUp) return [t('Your order was picked up')]
    if (delivery?.isPickup) return [t('Your order is ready for pickup'), t('Please bring your order number.')]

    // An order from an older release doesn't record its shipping method, but an address shows that it's shipped.
    const isShipped = delivery !== null || order.shippingAddress !== null || order.tracking !== null
    return [isShipped ? t('Your order is on its way') : t('Your order is packed')]
  }

  const debitNote = t('Your bank needs a few days to process the payment. We hold your items until then.')
  return [t('Thank you! We got your order.'), isSlow ? debitNote : t('Keep this link to check on your order.')]
}

function describeRefunds({ total, refunded, refundedOutside = 0 }: CheckoutOrder): string {
  const throughStripe = (refunded || total) - refundedOutside
  const sentences = [
    refundedOutside > 0 && t('We paid {amount} back to you directly.', { amount: formatStorePrice(refundedOutside) }),
    throughStripe > 0 &&
      t('{amount} is on its way back to you. It can take up to 10 business days.', {
        amount: formatStorePrice(throughStripe),
      }),
  ]
  return sentences.filter(Boolean).join(' ')
}

/** The law wants a receipt to have the statement, and the date and time (Directive 2011/83/EU, Article 11a). */
export function describeWithdrawalReceipt({ at, isPartial, items }: BuyerWithdrawal, number: number): [string, string] {
  const time = new Date(at).toLocaleString(dateLocale, { dateStyle: 'long', timeStyle: 'long' })
  const statement = isPartial
    ? t('You withdrew from part of order #{number}: {items}', { number, items: items ?? '…' })
    : t('You withdrew from the contract for order #{number}.', { number })

  return [t('Received {time}.', { time }), statement]
}
