import t from 'tap'
import { formatUnits, listItemStates, listUnits } from '../src/rules/item-states.ts'

const stateNames = ['waiting', 'kept', 'away', 'writtenOff', 'exchanged', 'returned', 'notSent'] as const
const canceled = { state: 'cancelled' }
const unshipped = { packed: false }

/** Order 1 has shipped Ms and a cap. */
function sale({ quantity = 1, returned = 0, caps = 0, ...details } = {}) {
  const lines = [
    { name: 'M', price: 30, quantity, returned },
    { name: 'Cap', price: 12, quantity: 1, returned: caps },
  ]
  return { number: 1, state: 'placed', packed: true, lines, ...details }
}

/** By default, order 2 has shipped an L for an M that isn't back. */
function replacement(old: object = {}, { name = 'L', quantity = 1, returned = 0, ...details } = {}) {
  const replaces = { order: 1, items: [{ from: 1, sku: 'M', back: 0, ...old }] }
  const lines = [{ name, price: 0, quantity, returned }]
  return { number: 2, state: 'placed', packed: true, lines, replaces, ...details }
}

const back = { back: 1 }
const writtenOff = { back: 1, writtenOff: 1 }
const returnedFirst = { back: 1, wasReturned: true }
const secondS = { number: 3, name: 'S' }

const cases: Record<string, [orders: object[], expected: string]> = {
  'a plain return': [[sale({ quantity: 2, returned: 1 })], 'kept 1 × M, 1 × Cap; returned 1 × M'],
  'the L waits': [[sale(), replacement({}, unshipped)], 'waiting 1 × L; kept 1 × Cap; away 1 × M'],
  'the M is back': [[sale(), replacement(back)], 'kept 1 × L, 1 × Cap; exchanged 1 × M'],
  'the L is returned': [
    [sale({ returned: 1 }), replacement(back, { returned: 1 })],
    'kept 1 × Cap; exchanged 1 × M; returned 1 × L',
  ],
  'the L and the cap are returned': [
    [sale({ returned: 1, caps: 1 }), replacement(back, { returned: 1 })],
    'exchanged 1 × M; returned 1 × L, 1 × Cap',
  ],
  'the waiting L is refunded': [
    [sale({ returned: 1 }), replacement({}, { ...unshipped, returned: 1 })],
    'kept 1 × Cap; away 1 × M; notSent 1 × L',
  ],
  'one of two waiting Ls is refunded': [
    [sale({ quantity: 2, returned: 1 }), replacement(back, { ...unshipped, quantity: 2, returned: 1 })],
    'waiting 1 × L; kept 1 × Cap; away 1 × M; exchanged 1 × M; notSent 1 × L',
  ],
  'the replacement is canceled with the M away': [
    [sale(), replacement({}, { ...unshipped, ...canceled })],
    'kept 1 × M, 1 × Cap',
  ],
  'the replacement is canceled with the M back': [
    [sale({ returned: 1 }), replacement(back, { ...unshipped, ...canceled })],
    'kept 1 × Cap; exchanged 1 × M; notSent 1 × L',
  ],
  'the M is written off, and the L returned': [
    [sale({ returned: 1 }), replacement(writtenOff, { returned: 1 })],
    'kept 1 × Cap; writtenOff 1 × M; returned 1 × L',
  ],
  'the M is written off, and an integration cancels the original': [
    [sale(canceled), replacement(writtenOff)],
    'kept 1 × L; writtenOff 1 × M; returned 1 × Cap',
  ],
  'an integration returns the M that is back': [
    [sale({ returned: 1 }), replacement(back)],
    'kept 1 × L, 1 × Cap; returned 1 × M',
  ],
  'the return came first': [
    [sale({ returned: 1 }), replacement(returnedFirst)],
    'kept 1 × L, 1 × Cap; exchanged 1 × M',
  ],
  'the return came first, and the L is returned': [
    [sale({ returned: 1 }), replacement(returnedFirst, { returned: 1 })],
    'kept 1 × Cap; exchanged 1 × M; returned 1 × L',
  ],
  'one M is returned, and another is exchanged and returned': [
    [sale({ quantity: 3, returned: 2 }), replacement(back, { returned: 1 })],
    'kept 1 × M, 1 × Cap; exchanged 1 × M; returned 1 × M, 1 × L',
  ],
  'the L is exchanged again': [
    [sale(), replacement(back), replacement({ from: 2, sku: 'L' }, secondS)],
    'kept 1 × S, 1 × Cap; away 1 × L; exchanged 1 × M',
  ],
  'the L is returned, and then replaced after all': [
    [sale({ returned: 1 }), replacement(back, { returned: 1 }), replacement(returnedFirst, secondS)],
    'kept 1 × S, 1 × Cap; exchanged 1 × M, 1 × L',
  ],
}

for (const [title, [[original, ...replacements], expected]] of Object.entries(cases)) {
  t.test(`the states of the units when ${title}`, async t => {
    const states = listItemStates(original as never, replacements as never)
    const lists = stateNames.map(name => [name, formatUnits(listUnits(states, name))]).filter(([, units]) => units)
    t.equal(lists.map(list => list.join(' ')).join('; '), expected)
  })
}
