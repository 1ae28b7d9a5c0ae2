import type { Command, LogEntry, OrderDetails, OrderState } from '@bazaar/contract'
import { checkLinearizability, type ShopCall, type ShopOutcome } from '@bazaar/lab'
import t from 'tap'
import { buildLog, cancelled, expired, held, paid, setupEvents } from './log-fixtures.ts'

const openers = ['tux', 'kite'].map((key, at) => {
  const product = { name: at === 0 ? 'Tux' : 'Kite', price: at === 0 ? 1 : 3, quantity: at === 0 ? 5 : 2 }
  return call({ type: 'product', key, ...product }, -2, -1, { done: true })
})

const lines = [
  { name: 'Tux', quantity: 2 },
  { name: 'Kite', quantity: 1 },
]

const basket: Command = { type: 'order', key: 'a', lines, hold: 2 }
const payment: Command = { type: 'change', key: 'b', number: 1, change: { state: 'placed' } }
const cancellation: Command = { type: 'change', key: 'c', number: 1, change: { state: 'cancelled' } }

function call(
  asked: ShopCall['request'],
  invoked: number,
  returned: number | null,
  outcome: ShopOutcome | null,
): ShopCall {
  return { client: 'c', frontend: 'f', request: asked, invoked, returned, outcome }
}

/** The order as its customer sees it. */
function shown(state: OrderState, until = 3000): { order: OrderDetails } {
  const expiresAt = state === 'held' || state === 'expired' ? new Date(until).toISOString() : null
  const bought = lines.map(({ name, quantity }) => ({ name, quantity, price: name === 'Tux' ? 1 : 3, returned: 0 }))
  const createdAt = new Date(1000).toISOString()
  return { order: { number: 1, state, createdAt, expiresAt, lines: bought, total: 5, refunded: 0 } }
}

const buyTux = (key: string, quantity: number): Command => ({ type: 'buy', key, name: 'Tux', quantity })
const shortOfTux = (stock: number): ShopOutcome => ({ refused: 'OUT_OF_STOCK', short: [{ name: 'Tux', stock }] })
const read = (invoked: number, outcome: ShopOutcome) =>
  call({ number: 1, withKey: true }, invoked, invoked + 1, outcome)

const paidLog = buildLog(...setupEvents, held, paid)
const expiredLog = buildLog(...setupEvents, held, expired)
const holding = call(basket, 0, 10, shown('held'))

t.test('what clients may see', async t => {
  const histories: Record<string, [log: LogEntry[], calls: ShopCall[]]> = {
    'a hold, its payment, and both read in between': [
      paidLog,
      [
        holding,
        read(11, shown('held')),
        call(payment, 20, 30, shown('placed')),
        read(21, shown('held')),
        read(31, shown('placed')),
      ],
    ],
    'a payment whose answer was lost, and its repetition': [
      paidLog,
      [holding, call(payment, 20, null, null), call(payment, 30, 40, shown('placed'))],
    ],
    'a second payment, which changes nothing': [
      paidLog,
      [holding, call(payment, 20, 30, shown('placed')), call({ ...payment, key: 'z' }, 31, 40, shown('placed'))],
    ],
    'a basket asked for again after its time': [expiredLog, [holding, call(basket, 50, 60, shown('expired'))]],
    'a basket read while its first attempt is open': [
      expiredLog,
      [call(basket, 0, null, null), read(1, shown('held'))],
    ],
    'too little while units are held, and enough when they are back': [
      buildLog(...setupEvents, held, expired, {
        type: 'buy',
        number: 2,
        name: 'Tux',
        quantity: 5,
        price: 1,
        at: 3001,
        key: 'd',
      }),
      [holding, call(buyTux('d', 5), 11, 12, shortOfTux(3)), call(buyTux('d', 5), 50, null, null)],
    ],
    'the key of another command': [
      paidLog.slice(0, 5),
      [holding, call(buyTux('a', 1), 11, 12, { refused: 'KEY_REUSED' })],
    ],
    'a payment of what there is not': [buildLog(...setupEvents), [call(payment, 0, 1, { refused: 'ORDER_NOT_FOUND' })]],
    'a price of before': [
      buildLog(...setupEvents),
      [
        call({ ...buyTux('p', 1), price: 2 } as Command, 0, 1, {
          refused: 'PRICE_CHANGED',
          prices: [{ name: 'Tux', price: 1 }],
        }),
      ],
    ],
    'a page of the list, and its end': [
      paidLog,
      [
        holding,
        call(payment, 20, 30, shown('placed')),
        call({ limit: 1, state: 'held' }, 11, 12, { orders: [shown('held').order], next: null }),
        call({ limit: 9, state: 'held' }, 31, 32, { orders: [], next: null }),
        call({ limit: 9, before: 2 }, 31, 32, { orders: [shown('placed').order], next: null }),
      ],
    ],
    'an order by its key': [
      paidLog.slice(0, 5),
      [holding, call({ key: 'a' }, 11, 12, shown('held')), call({ key: 'b' }, 11, 12, { order: null })],
    ],
  }

  for (const [name, [log, calls]] of Object.entries(histories)) {
    t.strictSame(checkLinearizability(log, [...openers, ...calls]), { ok: true }, name)
  }
})

t.test('what clients may not see', async t => {
  const pay = call(payment, 20, 30, shown('placed'))
  const histories: Record<string, [log: LogEntry[], calls: ShopCall[], told: RegExp]> = {
    'an acknowledged hold that is not there': [
      buildLog(...setupEvents),
      [holding],
      /"key":"a".*\nfits no state of the log from index 3 on/,
    ],
    'an order that is not what was asked for': [
      paidLog.slice(0, 5),
      [call({ ...basket, lines: lines.slice(1) } as Command, 0, 10, shown('held'))],
      /nobody asked for/,
    ],
    'a price that its customer did not accept': [
      paidLog.slice(0, 5),
      [call({ ...basket, lines: lines.map(line => ({ ...line, price: 3 })) } as Command, 0, 10, shown('held'))],
      /PRICE_CHANGED, Tux costs 1 now/,
    ],
    'an order that nobody asked for': [paidLog, [holding], /nobody asked for .*"state":"placed"/],
    'held after its payment was acknowledged': [paidLog, [holding, pay, read(31, shown('held'))], /from index 6 on/],
    'a payment seen before it was made': [paidLog, [holding, read(11, shown('placed')), pay], /asked for later, at 20/],
    'there, and then not yet there': [
      paidLog.slice(0, 5),
      [call(basket, 0, null, null), read(1, shown('held')), read(3, { order: null })],
      /from index 5 on/,
    ],
    'refused although there is enough': [
      paidLog.slice(0, 5),
      [holding, call(buyTux('d', 3), 11, 12, shortOfTux(3))],
      /short/,
    ],
    'refused with another stock than there is': [
      paidLog.slice(0, 5),
      [holding, call(buyTux('d', 4), 11, 12, shortOfTux(2))],
      /short/,
    ],
    'refused for its own hold': [
      paidLog.slice(0, 5),
      [call(basket, 0, null, null), call(basket, 1, 2, shortOfTux(3))],
      /short/,
    ],
    'a page that leaves an order out': [
      paidLog.slice(0, 5),
      [holding, call({ limit: 9 }, 11, 12, { orders: [], next: null })],
      /limit/,
    ],
    'an index from before the answer was true': [
      paidLog,
      [holding, call(payment, 20, 30, { ...shown('placed'), index: 5 })],
      /"index":5}\nfits no state/,
    ],
    'an end before its time': [
      expiredLog.with(5, { ...expiredLog[5], at: 2999 } as LogEntry),
      [holding],
      /"expired".* but by the rules it is no entry/,
    ],
    'a hold of another length': [
      expiredLog.with(4, { ...expiredLog[4], until: 3001 } as LogEntry),
      [holding],
      /"until":3001,.* but by the rules it is .*"until":3000,/,
    ],
    'another price than the order was held at': [
      buildLog(...setupEvents, held, { ...paid, lines: paid.lines.map(line => ({ ...line, price: 2 })) }),
      [holding, pay],
      /"price":2,.* but by the rules it is .*"price":1,/,
    ],
    'a payment of a cancelled order': [
      buildLog(...setupEvents, held, cancelled, { ...paid, held: 0, before: 6, lines: held.lines }),
      [holding, call(cancellation, 11, 12, shown('cancelled')), pay],
      /but by the rules it is WRONG_STATE, order 1 is cancelled/,
    ],
  }

  for (const [name, [log, calls, told]] of Object.entries(histories)) {
    const verdict = checkLinearizability(log, [...openers, ...calls])
    t.match(verdict.ok ? 'all is well' : verdict.explanation, told, name)
  }
})
