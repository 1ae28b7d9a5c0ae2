/** Tells the customer why they can't check out, and what to do about it. */

import { type ApiRequestError, isRetryableApiError } from '../../shared/api.ts'
import { dateLocale, t } from '../../shared/i18n.ts'
import { formatStorePrice, storefrontInfo, storeState } from '../state/store-info.ts'
import { type CartLine, cartLines, upcomingLine } from './cart-items.ts'

const paymentDownMessage = t('We can’t take payments right now. Your cart is saved, so try again in a few minutes.')

export function describeCheckoutError(error: ApiRequestError): string {
  const { reason, message, details } = error
  const title = getTitle(details.name)

  switch (details.cause ?? reason) {
    // The cart itself names what is short, and says when the store is closed. These are for a change that didn't last.
    case 'OUT_OF_STOCK':
      return t('“{title}” was out of stock a moment ago. Please try again.', {
        title: getTitle(details.short?.[0]?.name),
      })
    case 'PRODUCT_NOT_FOUND':
      return t('An item in your cart is no longer available.')
    case 'STORE_CLOSED':
      return t('The store is closed right now. Your cart is saved.')
    case 'before-launch':
      return t('“{title}” wasn’t on sale yet. Your cart is saved.', { title })
    case 'CUSTOMER_LIMIT':
    case 'quantity-limit':
      return t('Your cart is over the per-order limit for “{title}”.', { title })
    case 'PRICE_CHANGED':
      return (details.prices ?? []).map(describePriceChange).join(' ')
    case 'country':
    case 'delivery':
    case 'pickup-only':
      return t('The shipping options have changed. Please review them.')
    case 'minimum-total':
      return t('Your total is below the minimum that we can charge. Add something to your cart.')
    case 'maximum-total':
      return t('Your total is above the maximum that we can charge. Split it into several orders.')
    case 'unpaid-carts':
      return t('Your network has too many unpaid carts. Pay for one, or try again in a few minutes.')
    case 'unpaid-items':
      return t('Your network already has “{title}” in unpaid carts. Pay for those, or try again in a few minutes.', {
        title,
      })
    case 'abandoned-item':
      return t('Your network reserved “{title}” and didn’t pay, so others get a turn first. Try again later.', {
        title,
      })
    case 'public-url':
      return t(
        'This store’s checkout isn’t set up for this web address. Your cart is saved. If you run the store, restart it with --public-url.',
      )
    case 'PAYMENT_DOWN':
      return paymentDownMessage
    case 'ALREADY_PAID':
      return t('You’ve already paid for this order.')
    case 'WRONG_STATE':
    case 'KEY_REUSED':
      return t('Your last checkout has expired, and you weren’t charged. Please try again.')
    case 'UNREACHABLE':
      return t('We can’t reach the store. Check your connection and try again. Your order won’t be placed twice.')
  }

  if (isRetryableApiError(error)) return t('The store is busy. Please try again. Your order won’t be placed twice.')

  // The request's schema rejects this, and its errors have no cause.
  if (/different products|^lines must/.test(message)) {
    return t('Your cart has too many different products. Split it into several orders.')
  }
  return t('We couldn’t start your checkout: {message}', { message })
}

/** Returns '' while the store takes orders. */
export function describeStoreState(): string {
  const state = storeState.value
  if (state === 'open') return ''
  if (state === 'down') return paymentDownMessage
  if (state !== 'soon') return t('The store is closed right now. Your cart is saved.')

  return t('You can check out from {time}. Your cart is saved.', { time: formatLaunchTime(storefrontInfo.value.opens) })
}

/** Returns '' if everything in the cart is on sale. */
export function describeUpcomingLine(): string {
  const { title = '', item } = upcomingLine.value ?? {}
  if (!item) return ''

  const time = formatLaunchTime(item.opens)
  return t('“{title}” goes on sale {time}. To order other items before then, remove it.', { title, time })
}

function formatLaunchTime(opens: string | null): string {
  return new Date(opens ?? '').toLocaleString(dateLocale, { dateStyle: 'long', timeStyle: 'short' })
}

/** Explains why the customer can have only `max` units. */
export function describeShortage({ item, title, max }: Pick<CartLine, 'item' | 'title' | 'max'>): string {
  if (item === null) return t('“{title}” is no longer available.', { title })
  if (max === item.limit) return t('You can buy at most {count} of “{title}” at a time.', { count: max, title })
  if (max > 0) return t('Only {count} of “{title}” are left.', { count: max, title })

  return item.inCarts > 0
    ? t('“{title}” is reserved for another order. If that isn’t paid, it becomes available again.', { title })
    : t('“{title}” is sold out.', { title })
}

function describePriceChange({ name, price }: { name: string; price: number }): string {
  return t('The price of “{title}” has changed to {price}.', { title: getTitle(name), price: formatStorePrice(price) })
}

function getTitle(name = ''): string {
  return cartLines.value.find(line => line.name === name)?.title ?? name
}
