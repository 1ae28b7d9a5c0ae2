import type { Extra, OrderDetails } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { delay, refusalOf } from '../api.ts'
import { dateLanguage, say } from '../say.ts'
import { Go } from '../ui/parts.tsx'
import { forgetPage, storeAddress, wish } from './basket.ts'
import { askShop, inMoney, type Piece, pieces } from './goods.ts'
import { BoughtPiece, SumLine } from './parts.tsx'

/** How often the page asks about an order, in ms: while the payment is being confirmed, and after that */
const pauses = { unpaid: 2_000, later: 60_000 }

interface Bought extends Pick<OrderDetails, 'number' | 'total'> {
  state: 'unpaid' | 'paid' | 'packed' | 'refunded' | 'ended'
  /** The customer pays by a bank debit, which takes some days. */
  isSlow: boolean
  lines: readonly Pick<Piece, 'name' | 'title' | 'quantity' | 'price'>[]
  extras: readonly Extra[]
  refunded: number
  withdrawnAt: string | null
}

export const bought = signal<Bought | null>(null)
const isUnknown = signal(false)

/** True if the customer paid so late that the goods had gone to somebody else, and got his money back. */
const isLate = signal(false)

const readOrder = async (page: string): Promise<Bought> => (await askShop<{ data: Bought }>(`/checkout/${page}`)).data

export async function followOrder(page: string): Promise<void> {
  const read = async () => {
    const order = await readOrder(page)
    if ((order.isSlow || order.state !== 'unpaid') && page === wish.value.page) {
      isLate.value = order.state === 'refunded'
      wish.value = { units: {} }
    }

    bought.value = order
  }

  while (!isUnknown.value) {
    isUnknown.value = !document.hidden && (await refusalOf(read))?.reason === 'ORDER_NOT_FOUND'
    const isWaiting = bought.value === null || (bought.value.state === 'unpaid' && !bought.value.isSlow)
    await delay(isWaiting ? pauses.unpaid : pauses.later)
  }
}

/** Checks the Stripe checkout that the customer last left. If he did pay there, redirects to the order confirmation. */
export async function lookBack(): Promise<void> {
  const { page } = wish.value
  if (page === undefined) return
  const order = await readOrder(page).catch(() => null)
  if (order?.state === 'ended') forgetPage()
  else if (order !== null && (order.state !== 'unpaid' || order.isSlow)) location.replace(storeAddress(page))
}

export function OrderView() {
  const order = bought.value
  if (isUnknown.value) return <h1>{say('This shop has no such order.')}</h1>
  if (order === null) return <h1>{say('One moment…')}</h1>

  const { lines, extras, total, refunded, withdrawnAt, state } = order
  const [head, more] = wordsFor(order)
  return (
    <section>
      <div role="status">
        <h1>{head}</h1>
        <p class="why">{more}</p>
      </div>
      {withdrawnAt && (
        <p class="tell">{say('You have withdrawn from the contract on {date}.', { date: dateOf(withdrawnAt) })}</p>
      )}
      <ul class="pieces">
        {lines.map(({ name, title = name, quantity, price }) => (
          <BoughtPiece key={name} path={pieces.value.get(name)?.picture} title={title} sum={inMoney(quantity * price)}>
            {quantity > 1 && say('{count} pieces', { count: quantity })}
          </BoughtPiece>
        ))}
      </ul>
      {extras.map(({ title, price }) => (
        <SumLine key={title} what={title} sum={price} />
      ))}
      <SumLine what={state === 'unpaid' || state === 'ended' ? say('Total') : say('Paid')} sum={total} isTotal />
      {refunded > 0 && <SumLine what={say('Given back')} sum={refunded} />}
      <Go
        to="#all"
        label={state === 'refunded' || state === 'ended' ? say('Look what is left') : say('Back to the shop')}
      />
    </section>
  )
}

export const dateOf = (at: string): string =>
  new Intl.DateTimeFormat(dateLanguage, { dateStyle: 'long', timeStyle: 'medium' }).format(new Date(at))

function wordsFor({ number, state, isSlow, total, refunded }: Bought): readonly [string, string] {
  const sum = inMoney(refunded || total)
  const late = isLate.value ? say('Your payment came too late, and others have bought the pieces.') : ''
  const back = say('{sum} are on their way back to you. Banks need up to ten days.', { sum })
  const words = {
    unpaid: [say('One moment…'), say('Your payment is being confirmed.')],
    slow: [
      say('Thank you, we have order {number}.', { number }),
      say('Your bank needs some days. The pieces are kept for you.'),
    ],
    paid: [
      say('Thank you, order {number} is yours.', { number }),
      say('Keep this link. It shows when your order is packed.'),
    ],
    packed: [say('Order {number} is packed.', { number }), say('It is on its way, or ready for you.')],
    refunded: [say('You get your money back.'), `${late} ${back}`],
    ended: [say('Order {number} has ended.', { number }), say('You have not paid anything.')],
  } as const

  return words[isSlow && state === 'unpaid' ? 'slow' : state]
}
