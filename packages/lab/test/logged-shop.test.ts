import type { LogEntry, LogEvent, OrderLogEvent } from '@bazaar/contract'
import { ShopModel } from '@bazaar/lab'
import t from 'tap'
import { buildLine, buildLog, buildOrderUpdate, cancelled, expired, held, paid, setupEvents } from './log-fixtures.ts'

/** What is wrong with a log, entry by entry. */
function faultsOf(log: readonly LogEntry[]): string[] {
  const shop = new ShopModel()
  return log.flatMap(entry => shop.apply(entry)?.text ?? [])
}

const taken = [buildLine('Tux', 2, -2), buildLine('Kite', 1, -1)]
const tuxBack = { lines: [{ name: 'Tux', returned: 1 }] }

const returned = buildOrderUpdate({
  ...paid,
  held: 0,
  returned: 1,
  key: 'c',
  before: 6,
  change: tuxBack,
  lines: [buildLine('Tux', 2, 1, 1), buildLine('Kite', 1, 0)],
})

t.test('lives that an order may have', async t => {
  const lives: Record<string, OrderLogEvent[]> = {
    'held, paid, returned': [held, paid, returned],
    'returned, and cancelled for the rest': [
      held,
      paid,
      returned,
      { ...cancelled, key: 'd', before: 7, lines: [buildLine('Tux', 2, 1, 1), buildLine('Kite', 1, 1)] },
    ],
    'cancelled while it was held, and broken': [
      held,
      buildOrderUpdate({
        ...cancelled,
        lines: buildOrderUpdate({}).lines,
        change: { state: 'cancelled', restock: false },
      }),
    ],
    'expired and forgotten': [held, expired],
    'paid late': [held, expired, { ...paid, at: 4000, held: 0, before: 6, lines: taken }],
    'held again after its time, and expired once more': [
      held,
      expired,
      buildOrderUpdate({ at: 4000, until: 5000, held: 3, before: 6, lines: taken, change: { hold: 1 } }),
      { ...expired, until: 5000, at: 5000, before: 7 },
    ],
    'held for longer': [
      held,
      buildOrderUpdate({ until: 6000, change: { hold: 4 } }),
      { ...expired, until: 6000, at: 6000, before: 6 },
    ],
  }

  for (const [name, life] of Object.entries(lives)) t.strictSame(faultsOf(buildLog(...setupEvents, ...life)), [], name)
})

t.test('units that appear or vanish, and entries out of place, are told', async t => {
  const plain = { type: 'buy', number: 1, name: 'Tux', quantity: 1, price: 1, key: 'a' } as const
  const wrong: Record<string, [facts: LogEvent[], told: RegExp]> = {
    'more than there is': [[{ ...plain, quantity: 6 }], /Tux has -1 units in stock at index 5/],
    'a product that there is not': [[{ ...plain, name: 'Fox' }], /Fox is no product/],
    'a number left out': [[{ ...plain, number: 2 }], /order 2 follows order 0/],
    'a key twice': [[plain, { ...plain, number: 2 }], /key a at index 6/],
    'half a basket': [
      [{ ...held, lines: [buildLine('Tux', 2, -2), buildLine('Kite', 1, 0)] }],
      /the stock of Kite by 0, not -1/,
    ],
    'an end that keeps the units': [
      [held, { ...expired, lines: buildOrderUpdate({}).lines }],
      /the stock of Tux by 0, not 2/,
    ],
    'a payment in time that takes the stock again': [
      [held, { ...paid, lines: taken }],
      /the stock of Tux by -2, not 0/,
    ],
    'a late payment that takes nothing': [
      [held, expired, { ...paid, held: 0, before: 6 }],
      /the stock of Tux by 0, not -2/,
    ],
    'a late payment that takes twice': [
      [held, expired, { ...paid, held: 0, before: 6, lines: [buildLine('Tux', 2, -4), buildLine('Kite', 1, -1)] }],
      /the stock of Tux by -4, not -2/,
    ],
    'a return twice': [[held, paid, returned, { ...returned, before: 7, key: 'd' }], /the stock of Tux by 1, not 0/],
    'broken goods on the shelf': [[held, paid, { ...returned, change: { ...tuxBack, restock: false } }], /by 1, not 0/],
  }

  for (const [name, [facts, told]] of Object.entries(wrong)) {
    const [first, ...more] = faultsOf(buildLog(...setupEvents, ...facts))
    t.match(first, told, name)
    t.strictSame(more, [], `${name}: once`)
  }

  t.match(faultsOf(buildLog(...setupEvents).toSpliced(2, 1)), [/goes on after index 2/])
})
