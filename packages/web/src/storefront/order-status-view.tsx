import type { Extra, OrderDetails } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { catchApiError, delay } from '../shared/api.ts'
import { dateLocale, t } from '../shared/i18n.ts'
import { Link } from '../shared/ui/components.tsx'
import { cart, clearCheckoutSession, getStorefrontUrl } from './cart.ts'
import { formatStorePrice, getAnonymously, type StorefrontProduct, storefrontProducts } from './catalog.ts'
import { LineItemRow, SummaryRow } from './components.tsx'

/** How often the page asks about an order, in ms: while the payment is being confirmed, and after that */
const pauses = { unpaid: 2_000, later: 60_000 }

interface CheckoutOrder extends Pick<OrderDetails, 'number' | 'total'> {
  state: 'unpaid' | 'paid' | 'packed' | 'refunded' | 'ended'
  /** The customer pays by a bank debit, which takes some days. */
  isSlow: boolean
  lines: readonly Pick<StorefrontProduct, 'name' | 'title' | 'quantity' | 'price'>[]
  extras: readonly Extra[]
  refunded: number
  withdrawnAt: string | null
}

export const checkoutOrder = signal<CheckoutOrder | null>(null)
const isUnknown = signal(false)

/** True if the customer paid so late that the goods had gone to somebody else, and got his money back. */
const isLate = signal(false)

const readOrder = async (page: string): Promise<CheckoutOrder> =>
  (await getAnonymously<{ data: CheckoutOrder }>(`/checkout/${page}`)).data

export async function pollCheckoutOrder(page: string): Promise<void> {
  const read = async () => {
    const order = await readOrder(page)
    if ((order.isSlow || order.state !== 'unpaid') && page === cart.value.page) {
      isLate.value = order.state === 'refunded'
      cart.value = { units: {} }
    }

    checkoutOrder.value = order
  }

  while (!isUnknown.value) {
    isUnknown.value = !document.hidden && (await catchApiError(read))?.reason === 'ORDER_NOT_FOUND'
    const isWaiting =
      checkoutOrder.value === null || (checkoutOrder.value.state === 'unpaid' && !checkoutOrder.value.isSlow)
    await delay(isWaiting ? pauses.unpaid : pauses.later)
  }
}

/** Checks the Stripe checkout that the customer last left. If he did pay there, redirects to the order confirmation. */
export async function checkPreviousCheckout(): Promise<void> {
  const { page } = cart.value
  if (page === undefined) return
  const order = await readOrder(page).catch(() => null)
  if (order?.state === 'ended') clearCheckoutSession()
  else if (order !== null && (order.state !== 'unpaid' || order.isSlow)) location.replace(getStorefrontUrl(page))
}

export function OrderStatusView() {
  const order = checkoutOrder.value
  if (isUnknown.value) return <h1>{t('This shop has no such order.')}</h1>
  if (order === null) return <h1>{t('One moment…')}</h1>

  const { lines, extras, total, refunded, withdrawnAt, state } = order
  const [head, more] = wordsFor(order)
  return (
    <section>
      <div role="status">
        <h1>{head}</h1>
        <p class="why">{more}</p>
      </div>
      {withdrawnAt && (
        <p class="tell">
          {t('You have withdrawn from the contract on {date}.', { date: formatLongDateTime(withdrawnAt) })}
        </p>
      )}
      <ul class="pieces">
        {lines.map(({ name, title = name, quantity, price }) => (
          <LineItemRow
            key={name}
            imageSrc={storefrontProducts.value.get(name)?.picture}
            title={title}
            sum={formatStorePrice(quantity * price)}
          >
            {quantity > 1 && t('{count} pieces', { count: quantity })}
          </LineItemRow>
        ))}
      </ul>
      {extras.map(({ title, price }) => (
        <SummaryRow key={title} label={title} amount={price} />
      ))}
      <SummaryRow label={state === 'unpaid' || state === 'ended' ? t('Total') : t('Paid')} amount={total} isTotal />
      {refunded > 0 && <SummaryRow label={t('Given back')} amount={refunded} />}
      <Link
        to="#all"
        label={state === 'refunded' || state === 'ended' ? t('Look what is left') : t('Back to the shop')}
      />
    </section>
  )
}

export const formatLongDateTime = (at: string): string =>
  new Intl.DateTimeFormat(dateLocale, { dateStyle: 'long', timeStyle: 'medium' }).format(new Date(at))

function wordsFor({ number, state, isSlow, total, refunded }: CheckoutOrder): readonly [string, string] {
  const sum = formatStorePrice(refunded || total)
  const late = isLate.value ? t('Your payment came too late, and others have bought the pieces.') : ''
  const back = t('{sum} are on their way back to you. Banks need up to ten days.', { sum })
  const words = {
    unpaid: [t('One moment…'), t('Your payment is being confirmed.')],
    slow: [
      t('Thank you, we have order {number}.', { number }),
      t('Your bank needs some days. The pieces are kept for you.'),
    ],
    paid: [
      t('Thank you, order {number} is yours.', { number }),
      t('Keep this link. It shows when your order is packed.'),
    ],
    packed: [t('Order {number} is packed.', { number }), t('It is on its way, or ready for you.')],
    refunded: [t('You get your money back.'), `${late} ${back}`],
    ended: [t('Order {number} has ended.', { number }), t('You have not paid anything.')],
  } as const

  return words[isSlow && state === 'unpaid' ? 'slow' : state]
}
