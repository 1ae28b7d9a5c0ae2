import type { LogEntry, LogEvent, OrderLine, OrderLogEvent } from '@bazaar/contract'

/** A log of these facts, from index 1 on. */
export function buildLog(...facts: readonly LogEvent[]): LogEntry[] {
  return facts.map((fact, at) => ({ index: at + 1, term: 1, ...fact }))
}

/** Index 1 to 4: five Tux at 1, two Kite at 3, and the format that knows baskets. */
export const setupEvents: readonly LogEvent[] = [
  { type: 'noop' },
  { type: 'product', name: 'Tux', price: 1, quantity: 5, key: 'tux' },
  { type: 'product', name: 'Kite', price: 3, quantity: 2, key: 'kite' },
  { type: 'format', version: 2, key: 'format 2' },
]

type Line = OrderLine & { stock: number }

/** A line as an entry has it: units, how many have come back, and what the entry adds to the stock. */
export function buildLine(name: 'Tux' | 'Kite', quantity: number, stock: number, returned = 0): Line {
  return { name, quantity, price: name === 'Tux' ? 1 : 3, returned, stock }
}

/** Two Tux and a Kite, held at 1000 for two seconds: an entry for index 5. */
export const held: OrderLogEvent = {
  type: 'order',
  number: 1,
  state: 'held',
  until: 3000,
  at: 1000,
  held: 3,
  expired: 0,
  returned: 0,
  key: 'a',
  lines: [buildLine('Tux', 2, -2), buildLine('Kite', 1, -1)],
  created: 1000,
  hold: 2,
}

/** What became of that order, told at index 6 or after `before`. */
export function buildOrderUpdate(of: Partial<OrderLogEvent>): OrderLogEvent {
  const { hold: _, ...same } = held
  const lines = [buildLine('Tux', 2, 0), buildLine('Kite', 1, 0)]
  return { ...same, at: 2000, held: 0, key: 'b', orderKey: 'a', before: 5, lines, ...of }
}

const back = [buildLine('Tux', 2, 2), buildLine('Kite', 1, 1)]
export const paid = buildOrderUpdate({ state: 'placed', until: 0, held: -3, change: { state: 'placed' } })
export const expired = buildOrderUpdate({ state: 'expired', at: 3000, held: -3, expired: 3, key: '', lines: back })

export const cancelled: OrderLogEvent = {
  ...expired,
  ...{ state: 'cancelled', until: 0, at: 2000, expired: 0, key: 'c', change: { state: 'cancelled' } },
}
