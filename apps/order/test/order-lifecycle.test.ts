import { BazaarError, type OrderChange, type OrderRecord, type OrderState } from '@bazaar/contract'
import t from 'tap'
import { changeOrder, expireOrder, type OrderTransition, type ProductResolver } from '../src/domain/order-lifecycle.ts'

const now = 1_000_000

/** Everything costs 5. */
const shelf: ProductResolver = { resolveName: name => name, requireActiveProduct: () => ({ price: 5 }) }

/** Two Tux and one Kite, held until a minute from now where they are held. */
const order = (state: OrderState, rest: Partial<OrderRecord> = {}): OrderRecord => ({
  ...{ number: 7, state, created: 1, key: 'k', until: state === 'held' || state === 'expired' ? now + 60_000 : 0 },
  lines: [
    { name: 'Tux', quantity: 2, price: 25.99, returned: 0 },
    { name: 'Kite', quantity: 1, price: 12, returned: 0 },
  ],
  ...rest,
})

/** What a change makes of an order, in a line: units by the counters, then by what goes into the stock. */
function say(change: () => OrderTransition | null): string {
  try {
    const step = change()
    if (step === null) return 'as it is'

    const { state, until, lines } = step
    const counters = (['held', 'expired', 'returned'] as const).filter(name => step[name] !== 0)
    const counted = counters.map(name => `, ${name} ${step[name]}`).join('')
    const stock = lines.filter(({ stock }) => stock !== 0).map(({ name, stock }) => `, ${name} ${stock}`)

    return `${state}${until === 0 ? '' : ` until ${(until - now) / 1000} s`}${counted}${stock.join('')}`
  } catch (error) {
    if (error instanceof BazaarError) return `${error.reason}: ${error.message}`
    throw error
  }
}

const paid: OrderChange = { state: 'placed' }
const longer: OrderChange = { hold: 900 }
const cancelled: OrderChange = { state: 'cancelled' }
const broken: OrderChange = { state: 'cancelled', restock: false }
const back: OrderChange = { lines: [{ name: 'Tux', returned: 1 }] }
const backBroken: OrderChange = { ...back, restock: false }
const noneBack: OrderChange = { lines: [{ name: 'Tux', returned: 0 }] }

const packed: OrderChange = { packed: true }
const refunded: OrderChange = { refunded: 63.98 }
const extras: OrderChange = { extras: [{ title: 'Shipping', price: 4.9 }] }

const paidOthers: OrderChange = {
  ...{ state: 'placed', extras: [], data: { payment: 'pi' } },
  lines: [
    { name: 'Tux', quantity: 1 },
    { name: 'Kite', quantity: 0 },
    { name: 'Fox', quantity: 3 },
  ],
}

const lives: Record<OrderState, [change: OrderChange, becomes: string][]> = {
  held: [
    [packed, 'WRONG_STATE: order 7 is held, and cannot be packed'],
    [refunded, 'WRONG_STATE: order 7 is held, and cannot be refunded: it was not paid'],
    [extras, 'held until 60 s'],
    [paidOthers, 'placed, held -3, Tux 1, Kite 1, Fox -3'],
    [paid, 'placed, held -3'],
    [longer, 'held until 900 s'],
    [cancelled, 'cancelled, held -3, Tux 2, Kite 1'],
    [broken, 'cancelled, held -3'],
    [back, 'WRONG_STATE: order 7 is held, and cannot be returned'],
    [noneBack, 'as it is'],
  ],
  placed: [
    [packed, 'placed'],
    [refunded, 'placed'],
    [{ refunded: 63.99 }, 'INVALID: refunded must be at most 63.98, the total, got 63.99'],
    [{ refunded: 0 }, 'as it is'],
    [extras, 'WRONG_STATE: order 7 is placed, and cannot be given other units or extras: only a held order can'],
    [paidOthers, 'WRONG_STATE: order 7 is placed, and cannot be given other units or extras: only a held order can'],
    [{ state: 'placed', data: { payment: 'pi' } }, 'placed'],
    [paid, 'as it is'],
    [longer, 'WRONG_STATE: order 7 is placed, and cannot be held'],
    [cancelled, 'cancelled, Tux 2, Kite 1'],
    [broken, 'cancelled'],
    [back, 'placed, returned 1, Tux 1'],
    [backBroken, 'placed, returned 1'],
    [noneBack, 'as it is'],
  ],
  expired: [
    [packed, 'WRONG_STATE: order 7 is expired, and cannot be packed'],
    [extras, 'WRONG_STATE: order 7 is expired, and cannot be given other units or extras: only a held order can'],
    [paidOthers, 'placed, Tux -1, Fox -3'],
    [paid, 'placed, Tux -2, Kite -1'],
    [longer, 'held until 900 s, held 3, Tux -2, Kite -1'],
    [cancelled, 'cancelled'],
    [broken, 'cancelled'],
    [back, 'WRONG_STATE: order 7 is expired, and cannot be returned'],
    [noneBack, 'as it is'],
  ],
  cancelled: [
    [packed, 'WRONG_STATE: order 7 is cancelled, and cannot be packed'],
    [paidOthers, 'WRONG_STATE: order 7 is cancelled, and cannot be placed'],
    [paid, 'WRONG_STATE: order 7 is cancelled, and cannot be placed'],
    [longer, 'WRONG_STATE: order 7 is cancelled, and cannot be held'],
    [cancelled, 'as it is'],
    [broken, 'as it is'],
    [back, 'WRONG_STATE: order 7 is cancelled, and cannot be returned'],
    [noneBack, 'as it is'],
  ],
}

t.test('what each change makes of an order in each state', async t => {
  for (const [state, changes] of Object.entries(lives)) {
    for (const [change, becomes] of changes) {
      t.equal(
        say(() => changeOrder(order(state as OrderState), change, now, shelf)),
        becomes,
        `${state}, ${JSON.stringify(change)}`,
      )
    }
  }
})

t.test('only a hold ends by itself, and only when its time is up', async t => {
  const until = now + 60_000
  t.equal(
    say(() => expireOrder(order('held'), until - 1)),
    'as it is',
  )
  t.equal(
    say(() => expireOrder(order('held'), until)),
    'expired until 60 s, held -3, expired 3, Tux 2, Kite 1',
  )

  for (const state of ['placed', 'expired', 'cancelled'] as const) {
    t.equal(
      say(() => expireOrder(order(state), until + 1)),
      'as it is',
      state,
    )
  }
})

t.test('returns say how many have come back in all, and never fewer', async t => {
  const lines = [
    { name: 'Tux', quantity: 2, price: 25.99, returned: 1 },
    { name: 'Kite', quantity: 3, price: 12, returned: 0 },
    { name: 'Zoë', quantity: 1, price: 1, returned: 0 },
  ]
  const placed = order('placed', { lines })

  const returned = (...back: [name: string, returned: number][]): string => {
    const change = { lines: back.map(([name, returned]) => ({ name, returned })) }
    return say(() => changeOrder(placed, change, now, shelf))
  }

  t.equal(returned(['Tux', 2], ['Kite', 2]), 'placed, returned 3, Tux 1, Kite 2')
  t.equal(returned(['Tux', 1], ['Kite', 1]), 'placed, returned 1, Kite 1', 'what has come back already is no news')
  t.equal(returned(['Tux', 1]), 'as it is')
  t.equal(returned(['Zoe\u0308 ', 1]), 'placed, returned 1, Zoë 1', 'a name that reads the same')
  t.equal(returned(['Tux', 0], ['Kite', 1]), 'WRONG_STATE: order 7: 1 Tux came back already, and never fewer')
  t.equal(returned(['Tux', 3]), 'INVALID: lines.returned must be 0..2 for Tux, got 3')
  t.equal(returned(['Fox', 1]), 'INVALID: order 7 has no line for "Fox"')
  t.equal(returned(['Tux', 1], ['Tux', 2]), 'INVALID: lines must name Tux once')
  t.equal(returned(['Zoë', 1], ['Zoe\u0308', 1]), 'INVALID: lines must name Zoë once')

  const step = changeOrder(placed, { lines: [{ name: 'Kite', returned: 3 }] }, now, shelf)
  t.same(step?.lines, [
    { ...lines[0], stock: 0 },
    { ...lines[1], returned: 3, stock: 3 },
    { ...lines[2], stock: 0 },
  ])
  t.equal(
    say(() => changeOrder(placed, cancelled, now, shelf)),
    'cancelled, Tux 1, Kite 3, Zoë 1',
    'what came back before does not come back again',
  )
})

t.test('an order that bought goods from the customer stays as it is', async t => {
  const [line] = order('placed').lines
  const sell = order('placed', { plain: 'sell', lines: [line as OrderRecord['lines'][0]] })
  t.equal(
    say(() => changeOrder(sell, cancelled, now, shelf)),
    'WRONG_STATE: order 7 bought goods back, and cannot be cancelled',
  )
  t.equal(
    say(() => changeOrder(sell, back, now, shelf)),
    'WRONG_STATE: order 7 bought goods back, and cannot be returned',
  )
  t.equal(
    say(() => changeOrder(sell, longer, now, shelf)),
    'WRONG_STATE: order 7 bought goods back, and cannot be held',
  )
  t.equal(
    say(() => changeOrder(sell, paid, now, shelf)),
    'as it is',
  )
})
