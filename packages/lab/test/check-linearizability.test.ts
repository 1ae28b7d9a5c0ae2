import type { Command, LogEntry, OrderDetails, OrderState } from '@bazaar/contract'
import { checkLinearizability, type ShopCall, type ShopOutcome } from '@bazaar/lab'
import t from 'tap'
import { buildLog, cancelled, expired, held, paid, prices, setupEvents } from './log-fixtures.ts'

const setupCalls = [
  call({ type: 'product', key: 'tux', name: 'Tux', price: prices.Tux, quantity: 5 }, -2, -1, { done: true }),
  call({ type: 'product', key: 'kite', name: 'Kite', price: prices.Kite, quantity: 4 }, -2, -1, { done: true }),
]

const lines = [
  { name: 'Tux', quantity: 2 },
  { name: 'Kite', quantity: 1 },
]

const cart: Command = { type: 'order', key: 'a', lines, hold: 2 }
const payment: Command = { type: 'change', key: 'b', number: 1, change: { state: 'placed' } }
const cancellation: Command = { type: 'change', key: 'c', number: 1, change: { state: 'cancelled' } }

function call(
  request: ShopCall['request'],
  invoked: number,
  returned: number | null,
  outcome: ShopOutcome | null,
): ShopCall {
  return { client: 'c', frontend: 'f', request, invoked, returned, outcome }
}

/** The order as its customer sees it. */
function orderIn(state: OrderState, until = 3000): { order: OrderDetails } {
  const expiresAt = state === 'held' || state === 'expired' ? new Date(until).toISOString() : null
  const pricedLines = lines.map(({ name, quantity }) => ({
    name,
    quantity,
    price: prices[name],
    returned: 0,
  }))
  const createdAt = new Date(1000).toISOString()
  const total = 2 * prices.Tux + prices.Kite
  return { order: { number: 1, state, createdAt, expiresAt, lines: pricedLines, total, refunded: 0 } }
}

const buyTux = (key: string, quantity: number): Command => ({ type: 'buy', key, name: 'Tux', quantity })
const outOfTux = (stock: number): ShopOutcome => ({ refused: 'OUT_OF_STOCK', short: [{ name: 'Tux', stock }] })
const read = (invoked: number, outcome: ShopOutcome) =>
  call({ number: 1, withKey: true }, invoked, invoked + 1, outcome)

const paidLog = buildLog(...setupEvents, held, paid)
const expiredLog = buildLog(...setupEvents, held, expired)
const reservation = call(cart, 0, 10, orderIn('held'))

t.test('linearizable histories are accepted', async t => {
  const histories: Record<string, [log: LogEntry[], calls: ShopCall[]]> = {
    'a reservation and its payment, with reads in between': [
      paidLog,
      [
        reservation,
        read(11, orderIn('held')),
        call(payment, 20, 30, orderIn('placed')),
        read(21, orderIn('held')),
        read(31, orderIn('placed')),
      ],
    ],
    'a payment whose response was lost, and its retry': [
      paidLog,
      [reservation, call(payment, 20, null, null), call(payment, 30, 40, orderIn('placed'))],
    ],
    'a second payment, which changes nothing': [
      paidLog,
      [
        reservation,
        call(payment, 20, 30, orderIn('placed')),
        call({ ...payment, key: 'z' }, 31, 40, orderIn('placed')),
      ],
    ],
    'a cart retried after it expired': [expiredLog, [reservation, call(cart, 50, 60, orderIn('expired'))]],
    'a cart read while its first attempt is in flight': [
      expiredLog,
      [call(cart, 0, null, null), read(1, orderIn('held'))],
    ],
    'out of stock while units are reserved, and in stock after they are released': [
      buildLog(...setupEvents, held, expired, {
        type: 'buy',
        number: 2,
        name: 'Tux',
        quantity: 5,
        price: prices.Tux,
        at: 3001,
        key: 'd',
      }),
      [reservation, call(buyTux('d', 5), 11, 12, outOfTux(3)), call(buyTux('d', 5), 50, null, null)],
    ],
    'a key reused for another command': [
      paidLog.slice(0, 5),
      [reservation, call(buyTux('a', 1), 11, 12, { refused: 'KEY_REUSED' })],
    ],
    'a payment for a missing order': [buildLog(...setupEvents), [call(payment, 0, 1, { refused: 'ORDER_NOT_FOUND' })]],
    'an outdated price': [
      buildLog(...setupEvents),
      [
        call({ ...buyTux('p', 1), price: 2 } as Command, 0, 1, {
          refused: 'PRICE_CHANGED',
          prices: [{ name: 'Tux', price: prices.Tux }],
        }),
      ],
    ],
    'a page of the list, and its end': [
      paidLog,
      [
        reservation,
        call(payment, 20, 30, orderIn('placed')),
        call({ limit: 1, state: 'held' }, 11, 12, { orders: [orderIn('held').order], next: null }),
        call({ limit: 9, state: 'held' }, 31, 32, { orders: [], next: null }),
        call({ limit: 9, before: 2 }, 31, 32, { orders: [orderIn('placed').order], next: null }),
      ],
    ],
    'an order by its key': [
      paidLog.slice(0, 5),
      [reservation, call({ key: 'a' }, 11, 12, orderIn('held')), call({ key: 'b' }, 11, 12, { order: null })],
    ],
  }

  for (const [name, [log, calls]] of Object.entries(histories)) {
    t.strictSame(checkLinearizability(log, [...setupCalls, ...calls]), { ok: true }, name)
  }
})

t.test('non-linearizable histories are rejected with an explanation', async t => {
  const pay = call(payment, 20, 30, orderIn('placed'))
  const histories: Record<string, [log: LogEntry[], calls: ShopCall[], explanation: RegExp]> = {
    'an acknowledged reservation that is missing from the log': [
      buildLog(...setupEvents),
      [reservation],
      /"key":"a".*\nmatches no log state from index 3 on/,
    ],
    'an order that differs from the request': [
      paidLog.slice(0, 5),
      [call({ ...cart, lines: lines.slice(1) } as Command, 0, 10, orderIn('held'))],
      /no client requested/,
    ],
    'a price that its customer did not accept': [
      paidLog.slice(0, 5),
      [call({ ...cart, lines: lines.map(line => ({ ...line, price: 3 })) } as Command, 0, 10, orderIn('held'))],
      /PRICE_CHANGED, Tux now costs 7\.5/,
    ],
    'a payment that no client requested': [paidLog, [reservation], /no client requested .*"state":"placed"/],
    'still reserved after its payment was acknowledged': [
      paidLog,
      [reservation, pay, read(31, orderIn('held'))],
      /from index 6 on/,
    ],
    'a payment seen before it was made': [
      paidLog,
      [reservation, read(11, orderIn('placed')), pay],
      /requested later, at 20/,
    ],
    'an order that disappears after it was seen': [
      paidLog.slice(0, 5),
      [call(cart, 0, null, null), read(1, orderIn('held')), read(3, { order: null })],
      /from index 5 on/,
    ],
    'rejected despite enough stock': [
      paidLog.slice(0, 5),
      [reservation, call(buyTux('d', 3), 11, 12, outOfTux(3))],
      /short/,
    ],
    'rejected with the wrong stock level': [
      paidLog.slice(0, 5),
      [reservation, call(buyTux('d', 4), 11, 12, outOfTux(2))],
      /short/,
    ],
    'rejected because of its own reservation': [
      paidLog.slice(0, 5),
      [call(cart, 0, null, null), call(cart, 1, 2, outOfTux(3))],
      /short/,
    ],
    'a page that leaves an order out': [
      paidLog.slice(0, 5),
      [reservation, call({ limit: 9 }, 11, 12, { orders: [], next: null })],
      /limit/,
    ],
    'an index from before the response was true': [
      paidLog,
      [reservation, call(payment, 20, 30, { ...orderIn('placed'), index: 5 })],
      /"index":5}\nmatches no log state/,
    ],
    'an early expiry': [
      expiredLog.with(5, { ...expiredLog[5], at: 2999 } as LogEntry),
      [reservation],
      /"expired".* but the shop's rules give no entry/,
    ],
    'a reservation with the wrong length': [
      expiredLog.with(4, { ...expiredLog[4], until: 3001 } as LogEntry),
      [reservation],
      /"until":3001,.* but the shop's rules give .*"until":3000,/,
    ],
    'a price that differs from the reserved one': [
      buildLog(...setupEvents, held, { ...paid, lines: paid.lines.map(line => ({ ...line, price: 2 })) }),
      [reservation, pay],
      /"price":2,.* but the shop's rules give .*"price":7\.5,/,
    ],
    'a payment for a canceled order': [
      buildLog(...setupEvents, held, cancelled, { ...paid, held: 0, before: 6, lines: held.lines }),
      [reservation, call(cancellation, 11, 12, orderIn('cancelled')), pay],
      /but the shop's rules give WRONG_STATE, order 1 is cancel/,
    ],
  }

  for (const [name, [log, calls, explanation]] of Object.entries(histories)) {
    const result = checkLinearizability(log, [...setupCalls, ...calls])
    t.match(result.ok ? 'linearizable' : result.explanation, explanation, name)
  }
})
