import type { OrderChange, OrderDetails } from '@bazaar/contract'
import { ask, ShopRefusal } from '../api.ts'
import { now } from '../clock.ts'
import { send } from '../outbox.ts'
import { say } from '../say.ts'
import { stateOf, stateWords } from './order.ts'
import { readOrder, takeIn } from './orders.ts'

/** Changes an order, unless somebody else has changed it since the user saw it: then the shop refuses with `CHANGED`. */
export const changeSeen = async (order: OrderDetails, change: OrderChange): Promise<void> =>
  takeIn([await sendChange(order, change)])

export async function sendChange({ number, version }: OrderDetails, change: OrderChange): Promise<OrderDetails> {
  return (await send<{ data: OrderDetails }>(wordsFor(change, number), 'PATCH', `/orders/${number}`, change, version))
    .data
}

function wordsFor({ state, packed, lines, refunded }: OrderChange, number: number): string {
  if (state) {
    return state === 'placed' ? say('Order {number} paid', { number }) : say('Order {number} cancelled', { number })
  }
  if (packed) return say('Order {number} packed', { number })
  if (packed === false) return say('Order {number} put on the packing list', { number })
  if (lines) return say('Order {number} partly taken back', { number })

  return refunded ? say('Order {number} noted as refunded', { number }) : say('Order {number} changed', { number })
}

/** Refunds through Stripe. `total` includes all earlier refunds. With `cancel`, the order is also cancelled. */
export async function payBack(
  { number, version }: OrderDetails,
  body: { total: number; cancel: boolean },
): Promise<void> {
  if ((await readOrder(number)).version !== version) throw new ShopRefusal('CHANGED', '')
  // Needs no idempotency key: `total` is cumulative, so a retry cannot refund twice.
  takeIn([(await ask<{ data: OrderDetails }>('POST', `/orders/${number}/refund`, { body })).data])
}

/** For each order state, the words that fill the gap in “Order 7 was … just now.” */
const made = {
  unpaid: say('held again'),
  paid: say('paid'),
  packed: say('packed'),
  cancelled: say('cancelled'),
  late: say('given up'),
}

/** Says what somebody else has done to an order since the user saw it. */
export function whatHappened(before: OrderDetails, after: OrderDetails): string {
  const [was, is] = [stateOf(before), stateOf(after)]
  const { number } = after
  const ago = agoOf(after)
  if (was === is) return say('Order {number} was changed {ago}. Look at it again.', { number, ago })

  const done = was === 'packed' && is === 'paid' ? say('unpacked') : made[is]
  const state = stateWords[was].toLowerCase()
  return say('Order {number} was {done} {ago}. It was {state} when you opened it.', { number, done, ago, state })
}

function agoOf({ updatedAt }: OrderDetails): string {
  const seconds = Math.max(0, Math.round((now.value - Date.parse(updatedAt ?? '')) / 1000))
  if (seconds < 2) return say('just now')
  if (seconds < 120) return say('{count} seconds ago', { count: seconds })
  return seconds < 7200 ? say('{count} minutes ago', { count: Math.round(seconds / 60) }) : say('some time ago')
}

/** Says why an order is not to be packed any more. */
export function endOf(order: OrderDetails): string {
  const ago = agoOf(order)
  return stateOf(order) === 'packed' ? say('Packed {ago}.', { ago }) : say('Cancelled {ago}. Do not pack it.', { ago })
}
