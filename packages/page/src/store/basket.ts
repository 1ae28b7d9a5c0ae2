import { computed, signal } from '@preact/signals'
import { attempt, delay, isWorthRepeating, newKey, ShopRefusal } from '../api.ts'
import { say } from '../say.ts'
import { keptSignal, ofBrowser, storageKeyOf } from '../storage.ts'
import { type Delivery, type Piece, pieces, readPieces, readStore, storeFacts } from './goods.ts'

/** How long the request for a Stripe payment page is retried, in ms. In a rush, a customer may have to wait a minute. */
const orderPatienceMs = 90_000

/** How long an unanswered order is resent with the same idempotency key, in ms. After that, it is sent as a new order. */
const sentMaxMs = 10 * 60_000

/** If the payment page takes longer than this many ms to open, the customer sees a message asking him to wait. */
const slowAfterMs = 1_500

type Units = Readonly<Record<string, number>>

interface Wish {
  readonly units: Units
  readonly delivery?: string
  /** The id of a Stripe payment page that the customer left without paying. */
  readonly page?: string
  /** The units that are still reserved for the customer, who went to the payment page but has not paid. */
  readonly kept?: Units
  /** The checkout request that has no response yet. A retry reuses its idempotency key, so that no second order is made. */
  readonly sent?: { readonly key: string; readonly body: object; readonly at: number }
}

export const wish = keptSignal<Wish>('store', { units: {} }, ofBrowser)

function note(change: Partial<Wish>): void {
  wish.value = { ...wish.value, ...change }
}

/** Forgets a closed Stripe payment page, and the units that were reserved for that payment. */
export const forgetPage = (): void => note({ page: undefined, kept: undefined, sent: undefined })

/** A message that the customer has to read before he can go on */
export const trouble = signal('')
const priceChanged = say('A price has just changed. Please look at the total again.')
export const orderStep = signal<'none' | 'asking' | 'waiting'>('none')

/** How many units this customer can order, including those already reserved for him */
export const available = ({ name, quantity }: Piece): number => quantity + (wish.value.kept?.[name] ?? 0)

export function want(changes: Units): void {
  const units = Object.entries({ ...wish.value.units, ...changes }).filter(([, quantity]) => quantity > 0)
  note({ units: Object.fromEntries(units), sent: undefined })
  trouble.value = ''
}

export const deliver = ({ title }: Delivery): void => note({ delivery: title, sent: undefined })

export const basketLines = computed(() =>
  Object.entries(wish.value.units).flatMap(([name, wanted]) => {
    const piece = pieces.value.get(name)
    return piece === undefined ? [] : [{ piece, wanted, quantity: Math.min(wanted, available(piece)) }]
  }),
)

/** The basket items of which the customer wants more units than are still available */
export const shortLines = computed(() => basketLines.value.filter(({ wanted, quantity }) => quantity < wanted))

export const goodsSum = computed(() =>
  basketLines.value.reduce((sum, { piece, quantity }) => sum + quantity * piece.price, 0),
)

export const way = computed((): Delivery | undefined => {
  const ways = storeFacts.value?.delivery ?? []
  return ways.find(({ title }) => title === wish.value.delivery) ?? ways[0]
})

export const basketSum = computed(() => goodsSum.value + (way.value?.price ?? 0))

/** The online store's URL. With `page`, the id of a Stripe payment page, returns the URL of that order's confirmation. */
export function storeAddress(page?: string): string {
  const url = new URL(location.href)
  url.searchParams.delete('paid')
  if (page !== undefined) url.searchParams.set('paid', page)
  url.hash = ''

  return url.href
}

export async function order(): Promise<void> {
  if (orderStep.value !== 'none') return

  orderStep.value = 'asking'
  trouble.value = ''
  const timer = setTimeout(() => {
    orderStep.value = 'waiting'
  }, slowAfterMs)

  try {
    const total = basketSum.value
    const opened = await openPage()
    note({ page: opened.page, kept: wish.value.units, sent: undefined })
    if (Math.abs(opened.total - total) < 0.005) return location.assign(opened.url)

    await Promise.all([readStore(), readPieces()])
    trouble.value = priceChanged
  } catch (error) {
    if (!(error instanceof ShopRefusal)) throw error
    await refused(error)
  } finally {
    clearTimeout(timer)
  }

  orderStep.value = 'none'
}

async function openPage() {
  // Reads browser storage directly: if another tab has just sent this order, its idempotency key must be reused.
  const { page: instead, sent: last } = JSON.parse(ofBrowser.getItem(storageKeyOf('store')) ?? '{}') as Partial<Wish>
  const lines = basketLines.value.map(({ piece: { name, price }, quantity }) => ({ name, quantity, price }))
  const body = { lines, delivery: way.value?.title, home: storeAddress(), instead }
  const isSame = last !== undefined && Date.now() - last.at < sentMaxMs
  const sent = isSame ? last : { key: newKey('store'), body, at: Date.now() }
  note({ sent })

  const deadline = performance.now() + orderPatienceMs
  type Opened = { data: { page: string; url: string; total: number } }
  for (;;) {
    const answer = await attempt<Opened>('POST', '/checkout', { key: sent.key, body: sent.body, as: null })
    if (!(answer instanceof ShopRefusal)) return answer.data
    const isOver = isNo(answer) || answer.reason === 'TOO_MANY_REQUESTS' || performance.now() > deadline
    if (isOver) throw answer
    await delay(500 + 1000 * Math.random())
  }
}

/** Whether this error proves that no order was created. After a timeout, for example, an order may exist. */
const isNo = (refusal: ShopRefusal): boolean => refusal.reason === 'PAYMENT_DOWN' || !isWorthRepeating(refusal)

const reasons: Readonly<Record<string, string>> = {
  OUT_OF_STOCK: '',
  PRICE_CHANGED: priceChanged,
  STORE_CLOSED: say('The shop is closed right now. You have not paid anything.'),
  PAYMENT_DOWN: say('The shop cannot take money right now. You have not paid anything, and your basket stays.'),
  TOO_MANY_REQUESTS: say('Too many people order from your network. Please try again in a few minutes.'),
  UNREACHABLE: say('The shop does not answer. Please try again: it stays one order.'),
}

async function refused(refusal: ShopRefusal): Promise<void> {
  const { reason, details } = refusal
  if (reason === 'ALREADY_PAID') return location.assign(storeAddress(wish.value.page))

  const kept = { ...wish.value.kept }
  const news = new Map(pieces.value)

  const change = (name: string, changed: Partial<Piece>) => {
    const piece = news.get(name)
    if (piece !== undefined) news.set(name, { ...piece, ...changed })
  }

  for (const { name, price } of details.prices ?? []) change(name, { price })
  for (const { name, stock } of details.short ?? []) {
    // Splits the reported `stock` into the units reserved for this customer (`kept`) and the rest, which anyone can buy.
    kept[name] = Math.min(kept[name] ?? 0, stock)
    change(name, { quantity: stock - kept[name] })
  }

  pieces.value = news
  note({ kept, sent: isNo(refusal) ? undefined : wish.value.sent })
  const isKnown = reasons[reason] !== undefined
  trouble.value = reasons[reason] ?? say('Something has changed in the shop. Please look at your basket again.')
  if (!isKnown || reason === 'STORE_CLOSED') await Promise.all([readStore(), readPieces()])
}
