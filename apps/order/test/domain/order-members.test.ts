import { Command, LineCursor } from '@bazaar/contract'
import t from 'tap'
import { Ledger } from '../../src/domain/state/ledger.ts'
import { createTestShop, startTime, testPrice } from '../fixtures/test-shop.ts'

const line = { name: 'Tux', quantity: 1, price: testPrice }

/**
 * For each member of the order command: a value, and a request that differs in it.
 * `stored` is what the order then has, if not the member itself. A new member needs a new log format, which
 * `getMinFormatVersion` must return for it.
 */
const members = {
  lines: { value: [line], other: { lines: [{ ...line, quantity: 2 }] } },
  keepPrices: { value: true, other: { lines: [{ ...line, price: 1 }] }, stored: { lines: [line] } },
  hold: { value: 60, other: { hold: 61 }, stored: { until: Date.parse(startTime) + 60_000 } },
  reference: { value: 'A-1', other: { reference: 'A-2' } },
  customer: { value: 'c1', other: { customer: 'c2' } },
  data: { value: { gift: 'yes' }, other: { data: { gift: 'no' } } },
  extras: { value: [{ title: 'Shipping', price: 5 }], other: { extras: [] } },
  packed: { value: false, other: { packed: true } },
  replaces: {
    value: { order: 1, items: [{ from: 1, sku: 'Tux', back: 0 }] },
    other: { replaces: undefined },
  },
}

t.test('the table has every member of the order command', async t => {
  const { properties } = Command.anyOf.find(({ properties }) => properties.type.const === 'order')
  t.strictSame(['type', 'key', ...Object.keys(members)].sort(), Object.keys(properties).sort())
})

for (const [member, { value, other, stored = { [member]: value } }] of Object.entries(members)) {
  t.test(`${member} survives the order's creation, a change, a retry, and a replay`, async t => {
    const { execute, ledger, log } = await createTestShop({ Tux: 9 })
    await execute({ type: 'order', key: 'original', lines: [line], packed: true })
    const command = { type: 'order', key: 'order', lines: [line], [member]: value }

    const [created] = await execute(command)
    t.hasStrict(created.record, stored, 'createCartOrder and toLoggedOrder keep it')

    const [changed] = await execute({ type: 'change', key: 'change', number: 2, change: { data: { note: 'x' } } })
    t.hasStrict(changed.record, stored, 'createChangeEvent keeps it')

    const [retried, reused] = await execute(command, { ...command, ...other })
    t.hasStrict(retried.record, { number: 2, ...stored })
    t.equal(reused.error?.reason, 'KEY_REUSED', 'normalizeOrder compares it')

    const replayed = new Ledger(index => log.readLines(index, index), 0)
    for (const cursor = new LineCursor(log.readLines(1, ledger.appliedIndex)); cursor.next();) replayed.apply(cursor)
    t.hasStrict(replayed.readOrder(2), stored)
  })
}
