import type { BasketRequest, OrderDetails, OrderRequest } from '@bazaar/contract'
import { computed, signal } from '@preact/signals'
import { refusalOf, type ShopRefusal, together } from '../api.ts'
import { may, products, titleOf } from '../live.ts'
import { changeSeen } from '../orders/change.ts'
import { unitsOf } from '../orders/order.ts'
import { orders, readOrder, takeIn } from '../orders/orders.ts'
import { isAsking, send, whenKnown } from '../outbox.ts'
import { say } from '../say.ts'
import { keptSignal } from '../storage.ts'
import { count, duration, money, timeOf } from '../words.ts'

export const holdSeconds = 900
export const basket = keptSignal<ReadonlyMap<string, number>>('basket', new Map())

/** The numbers of the unpaid orders (reservations) made in this tab, newest first */
const heldHere = keptSignal<readonly number[]>('holds', [])
const holdsKept = 20

export const refusal = signal<ShopRefusal | null>(null)

/** This tab's unpaid orders, newest first. An expired order stays listed until the user dismisses it. */
export const holds = computed(() =>
  heldHere.value.filter(isUnsettled).flatMap(number => orders.value.get(number) ?? []),
)

export const news = signal<{ head: string; why: string } | null>(null)
export const isBusy = computed(() => isAsking('/orders'))

/** Sets quantities in the basket; 0 removes the product. */
function refill(quantities: readonly (readonly [name: string, quantity: number])[]): void {
  const next = new Map([...basket.value, ...quantities])
  basket.value = new Map([...next].filter(([, quantity]) => quantity > 0))
}

export function put(name: string, quantity: number): void {
  // Users without the `orders` permission can order only one product at a time, so the basket is emptied first.
  if (!may('orders')) basket.value = new Map()
  refill([[name, quantity]])
  refusal.value = null
  news.value = null
}

export const inBasket = (name: string): number => basket.value.get(name) ?? 0

export function takeWhatIsThere(): void {
  refill((refusal.value?.details.short ?? []).map(({ name, stock }) => [name, stock]))
  refusal.value = null
}

/** Places an order for the basket. The whole order fails if a product lacks stock or its price has changed. */
async function order(options?: Partial<BasketRequest>): Promise<OrderDetails> {
  const all = Array.from(basket.value, ([name, quantity]) => ({
    name,
    quantity,
    price: products.value.get(name)?.price,
  }))

  // Visitors who are not signed in may order only one product at a time. Their "Buy" button passes no `options`.
  const lines = options === undefined ? all.slice(0, 1) : all
  const body = options === undefined ? lines[0] : { ...options, lines }
  const what = say('{products} ordered', { products: wordsOf(lines) })
  return (await send<{ data: OrderDetails }>(what, 'POST', '/orders', body)).data
}

export const hold = (): Promise<void> => acting(() => order({ hold: holdSeconds }))

/** Sells the basket at the counter. `change` is the money handed back to the customer. */
export const sell = (payment: 'cash' | 'card', change = 0): Promise<void> =>
  acting(async () => {
    const { number, total } = await order({ data: { payment } })
    const head = say('Order {number} is paid: {total}.', { number, total: money(total) })
    news.value = { head, why: change > 0 ? say('Give back {change}.', { change: money(change) }) : '' }
  })

/** Reserves the basket for a customer who pays later, as with an order by telephone. Once paid, the order can be packed. */
export async function keepFor(reference: string, note: string, days: number): Promise<void> {
  const more = { ...(reference !== '' && { reference }), ...(note !== '' && { data: { note } }) }
  const { number, expiresAt } = await order({ hold: days * 86_400, packed: false, ...more })
  const why = say('You find it among the unpaid orders. Mark it as paid there, and it waits to be packed.')
  news.value = { head: say('Order {number} is kept until {until}.', { number, until: timeOf(expiresAt) }), why }
}

export const buy = (): Promise<void> =>
  acting(async beganMs => {
    const { number, total, lines } = await order()
    tell(
      say('{products}, {total}: order {number}.', { products: wordsOf(lines), total: money(total), number }),
      beganMs,
    )
  })

export const pay = (order: OrderDetails): Promise<void> =>
  acting(async beganMs => {
    await changeSeen(order, { state: 'placed' })
    tell(say('Order {number} is paid.', { number: order.number }), beganMs)
  })

export const release = (order: OrderDetails): Promise<void> =>
  acting(async () => {
    await changeSeen(order, { state: 'cancelled' })
    const why = say('{count} units went back into stock.', { count: unitsOf(order) })
    news.value = { head: say('Order {number} is released.', { number: order.number }), why }
  })

export const holdAgain = (order: OrderDetails): Promise<void> => acting(() => changeSeen(order, { hold: holdSeconds }))

export function forget({ number }: OrderDetails): void {
  heldHere.value = heldHere.value.filter(other => other !== number)
}

/** Refetches this tab's unpaid orders, which may have been paid or cancelled elsewhere, or have expired. */
export const readHolds = (): Promise<void> => together(heldHere.peek().filter(isUnsettled), readOrder)

const isUnsettled = (number: number): boolean => ['held', 'expired'].includes(orders.value.get(number)?.state ?? 'held')

whenKnown.push(({ method, path, body }, answer) => {
  const order = (answer as { data?: OrderDetails } | null)?.data
  if (order === undefined || !path.startsWith('/orders')) return

  if (method === 'POST') {
    const { lines = [body as OrderRequest], hold } = body as Partial<BasketRequest>
    // Removes only the ordered units. Units that were added to the basket during the request stay.
    refill(lines.map(({ name, quantity }) => [name, inBasket(name) - quantity]))
    if (hold === holdSeconds && order.number) {
      heldHere.value = [order.number, ...heldHere.value.filter(isUnsettled)].slice(0, holdsKept)
    }
  }

  if (heldHere.value.includes(order.number)) takeIn([order])
})

const wordsOf = (lines: readonly { name: string; quantity: number }[]): string =>
  lines.map(({ name, quantity }) => `${count(quantity)} ${titleOf(name)}`).join(', ')

function tell(head: string, beganMs: number): void {
  const time = duration(performance.now() - beganMs)
  news.value = { head, why: say('Two of three disks have it, so it counts. This took {time}.', { time }) }
}

/** Runs a button's action, and shows the error if the server rejects it. Does nothing while an order request is pending. */
async function acting(action: (beganMs: number) => Promise<unknown>): Promise<void> {
  if (isBusy.value) return

  refusal.value = null
  news.value = null
  refusal.value = await refusalOf(() => action(performance.now()))

  // `CHANGED` means that somebody else has paid or cancelled the reserved order, so the reservations are reloaded.
  if (refusal.value?.reason === 'CHANGED') await readHolds()
}
