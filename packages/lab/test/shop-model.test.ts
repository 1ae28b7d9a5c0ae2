import type { LogEntry, LogEvent, OrderLogEvent } from '@bazaar/contract'
import { ShopModel } from '@bazaar/lab'
import t from 'tap'
import { assertShape } from '../../../test/support/assert-shape.ts'
import { buildLine, buildLog, buildOrderUpdate, cancelled, expired, held, paid, setupEvents } from './log-fixtures.ts'

/** Applies a log and returns the violations that the model finds. */
function findViolations(log: readonly LogEntry[]): string[] {
  const shop = new ShopModel()
  return log.flatMap(entry => shop.apply(entry)?.text ?? [])
}

const linesTakingStock = [buildLine('Tux', 2, -2), buildLine('Kite', 1, -1)]
const tuxReturn = { lines: [{ name: 'Tux', returned: 1 }] }

const returned = buildOrderUpdate({
  ...paid,
  held: 0,
  returned: 1,
  key: 'c',
  before: 6,
  change: tuxReturn,
  lines: [buildLine('Tux', 2, 1, 1), buildLine('Kite', 1, 0)],
})

t.test('the model accepts every valid order lifecycle', async t => {
  const lifecycles: Record<string, OrderLogEvent[]> = {
    'reserved, paid, and returned': [held, paid, returned],
    'partly returned, then canceled': [
      held,
      paid,
      returned,
      { ...cancelled, key: 'd', before: 7, lines: [buildLine('Tux', 2, 1, 1), buildLine('Kite', 1, 1)] },
    ],
    'canceled while reserved, without restocking': [
      held,
      buildOrderUpdate({
        ...cancelled,
        lines: buildOrderUpdate({}).lines,
        change: { state: 'cancelled', restock: false },
      }),
    ],
    'expired and never paid': [held, expired],
    'paid late': [held, expired, { ...paid, at: 4000, held: 0, before: 6, lines: linesTakingStock }],
    'reserved again after expiring, then expired again': [
      held,
      expired,
      buildOrderUpdate({ at: 4000, until: 5000, held: 3, before: 6, lines: linesTakingStock, change: { hold: 1 } }),
      { ...expired, until: 5000, at: 5000, before: 7 },
    ],
    'reservation extended': [
      held,
      buildOrderUpdate({ until: 6000, change: { hold: 4 } }),
      { ...expired, until: 6000, at: 6000, before: 6 },
    ],
  }

  for (const [name, events] of Object.entries(lifecycles))
    t.strictSame(findViolations(buildLog(...setupEvents, ...events)), [], name)
})

t.test('the model reports units that appear or vanish, and entries out of sequence', async t => {
  const plain = { type: 'buy', number: 1, name: 'Tux', quantity: 2, price: 7.5, key: 'a' } as const
  const invalidLogs: Record<string, [events: LogEvent[], message: RegExp]> = {
    'an oversold product': [[{ ...plain, quantity: 6 }], /Tux has -1 units in stock at index 5/],
    'an unknown product': [[{ ...plain, name: 'Fox' }], /Fox is not a product/],
    'a skipped order number': [[{ ...plain, number: 2 }], /order 2 follows order 0/],
    'a duplicate key': [[plain, { ...plain, number: 2 }], /key a at index 6/],
    'a partly reserved cart': [
      [{ ...held, lines: [buildLine('Tux', 2, -2), buildLine('Kite', 1, 0)] }],
      /the stock of Kite by 0, not -1/,
    ],
    'an expiry that keeps the units': [
      [held, { ...expired, lines: buildOrderUpdate({}).lines }],
      /the stock of Tux by 0, not 2/,
    ],
    'a timely payment that takes the stock again': [
      [held, { ...paid, lines: linesTakingStock }],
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
    'a duplicate return': [
      [held, paid, returned, { ...returned, before: 7, key: 'd' }],
      /the stock of Tux by 1, not 0/,
    ],
    'damaged items that are restocked': [
      [held, paid, { ...returned, change: { ...tuxReturn, restock: false } }],
      /by 1, not 0/,
    ],
  }

  for (const [name, [events, message]] of Object.entries(invalidLogs)) {
    const [first, ...rest] = findViolations(buildLog(...setupEvents, ...events))
    t.match(first, message, name)
    t.strictSame(rest, [], `${name}: once`)
  }

  assertShape(t, findViolations(buildLog(...setupEvents).toSpliced(2, 1)), [/doesn't continue from index 2/])
})

t.test('only a count creates a shortage, and an open order fills it even without restocking', async t => {
  const check = (...events) => findViolations(buildLog(...setupEvents, held, ...events)).join()
  const count = { type: 'stock', name: 'Tux', quantity: -4, counted: 1, shortage: 1, key: 'count' }
  const cancel = restocked => ({
    ...cancelled,
    change: { state: 'cancelled', restock: false },
    lines: [buildLine('Tux', 2, restocked), buildLine('Kite', 1, 0)],
  })

  t.equal(check(count, cancel(1)), '')
  t.match(check(count, cancel(0)), 'changes the stock of Tux by 0, not 1')
  t.match(check(count, cancel(2)), 'changes the stock of Tux by 2, not 1')
  t.match(check({ ...count, counted: undefined }), 'Tux has -1 units in stock')
  t.match(check({ ...count, shortage: 2 }), 'Tux has -1 units in stock')
})
