import type { Fact, LogEntry, OrderFact } from '@bazaar/contract'
import { LoggedShop } from '@bazaar/lab'
import t from 'tap'
import { cancelled, expired, held, line, logOf, opening, paid, step } from './order-log.ts'

/** What is wrong with a log, entry by entry. */
function faultsOf(log: readonly LogEntry[]): string[] {
  const shop = new LoggedShop()
  return log.flatMap(entry => shop.apply(entry)?.text ?? [])
}

const taken = [line('Tux', 2, -2), line('Kite', 1, -1)]
const tuxBack = { lines: [{ name: 'Tux', returned: 1 }] }

const returned = step({
  ...paid,
  held: 0,
  returned: 1,
  key: 'c',
  before: 6,
  change: tuxBack,
  lines: [line('Tux', 2, 1, 1), line('Kite', 1, 0)],
})

t.test('lives that an order may have', async t => {
  const lives: Record<string, OrderFact[]> = {
    'held, paid, returned': [held, paid, returned],
    'returned, and cancelled for the rest': [
      held,
      paid,
      returned,
      { ...cancelled, key: 'd', before: 7, lines: [line('Tux', 2, 1, 1), line('Kite', 1, 1)] },
    ],
    'cancelled while it was held, and broken': [
      held,
      step({ ...cancelled, lines: step({}).lines, change: { state: 'cancelled', restock: false } }),
    ],
    'expired and forgotten': [held, expired],
    'paid late': [held, expired, { ...paid, at: 4000, held: 0, before: 6, lines: taken }],
    'held again after its time, and expired once more': [
      held,
      expired,
      step({ at: 4000, until: 5000, held: 3, before: 6, lines: taken, change: { hold: 1 } }),
      { ...expired, until: 5000, at: 5000, before: 7 },
    ],
    'held for longer': [
      held,
      step({ until: 6000, change: { hold: 4 } }),
      { ...expired, until: 6000, at: 6000, before: 6 },
    ],
  }

  for (const [name, life] of Object.entries(lives)) t.strictSame(faultsOf(logOf(...opening, ...life)), [], name)
})

t.test('units that appear or vanish, and entries out of place, are told', async t => {
  const plain = { type: 'buy', number: 1, name: 'Tux', quantity: 1, price: 1, key: 'a' } as const
  const wrong: Record<string, [facts: Fact[], told: RegExp]> = {
    'more than there is': [[{ ...plain, quantity: 6 }], /Tux has -1 units in stock at index 5/],
    'a product that there is not': [[{ ...plain, name: 'Fox' }], /Fox is no product/],
    'a number left out': [[{ ...plain, number: 2 }], /order 2 follows order 0/],
    'a key twice': [[plain, { ...plain, number: 2 }], /key a at index 6/],
    'half a basket': [[{ ...held, lines: [line('Tux', 2, -2), line('Kite', 1, 0)] }], /the stock of Kite by 0, not -1/],
    'an end that keeps the units': [[held, { ...expired, lines: step({}).lines }], /the stock of Tux by 0, not 2/],
    'a payment in time that takes the stock again': [
      [held, { ...paid, lines: taken }],
      /the stock of Tux by -2, not 0/,
    ],
    'a late payment that takes nothing': [
      [held, expired, { ...paid, held: 0, before: 6 }],
      /the stock of Tux by 0, not -2/,
    ],
    'a late payment that takes twice': [
      [held, expired, { ...paid, held: 0, before: 6, lines: [line('Tux', 2, -4), line('Kite', 1, -1)] }],
      /the stock of Tux by -4, not -2/,
    ],
    'a return twice': [[held, paid, returned, { ...returned, before: 7, key: 'd' }], /the stock of Tux by 1, not 0/],
    'broken goods on the shelf': [[held, paid, { ...returned, change: { ...tuxBack, restock: false } }], /by 1, not 0/],
  }

  for (const [name, [facts, told]] of Object.entries(wrong)) {
    const [first, ...more] = faultsOf(logOf(...opening, ...facts))
    t.match(first, told, name)
    t.strictSame(more, [], `${name}: once`)
  }

  t.match(faultsOf(logOf(...opening).toSpliced(2, 1)), [/goes on after index 2/])
})
