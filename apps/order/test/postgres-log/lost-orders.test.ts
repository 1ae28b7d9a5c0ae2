import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encodeLogEvent, encodeLogLine, LineCursor, type LogEvent } from '@bazaar/contract'
import t from 'tap'
import { createTempDirectory } from '../../../../test/support/temp-directory.ts'
import { Ledger } from '../../src/domain/state/ledger.ts'
import { addLostOrders, describeLostOrders } from '../../src/postgres-log/lost-entries/lost-orders.ts'

const toLines = (events: LogEvent[]) => events.map((event, row) => encodeLogLine(row + 1, 1, encodeLogEvent(event)))

function order(number: number, key = `key-${number}`, fields = {}): LogEvent {
  const lines = [{ name: 'Tux', quantity: 1, price: 1, returned: 0, stock: -1 }]
  const counters = { until: 0, at: 1, created: 1, held: 0, expired: 0, returned: 0 }
  return { type: 'order', state: 'placed', number, key, lines, ...counters, ...fields }
}

/** Describes the orders in these files of lost entries, given the orders that the log has now. */
async function describe(files: LogEvent[][], logged: LogEvent[] = []) {
  const lines = toLines([{ type: 'product', name: 'Tux', price: 1, quantity: 100, key: 'tux' }, ...logged])
  const ledger = new Ledger(index => Buffer.from(lines[index - 1]), 1)
  const cursor = new LineCursor(Buffer.from(lines.join('')))
  while (cursor.next()) ledger.apply(cursor)

  const path = join(createTempDirectory(), 'lost.jsonl')
  let lost: Parameters<typeof addLostOrders>[0] = { orders: [] }
  for (const events of files) {
    writeFileSync(path, toLines(events).join(''))
    lost = await addLostOrders(lost, path, ledger)
  }
  return { ...describeLostOrders(lost, ledger), watched: lost.orders.length }
}

t.test('orders that were sent again or rebuilt are left out, and reused numbers are named', async t => {
  const lost = [order(1), order(2), order(3, 'store a'), order(4, 'store b')]
  const logged = [order(1, 'other', { reference: '4' }), order(2), order(3, 'store rebuilt cs_1', { reference: '3' })]
  t.strictSame(await describe([lost], logged), { numbers: '1, 4', reusedNumbers: '1', watched: 2 })
})

t.test("a lost change isn't a lost order, and an order in two files counts once", async t => {
  const files = [
    [order(1, 'change', { before: 1 }), order(2)],
    [order(2), order(3)],
  ]
  t.strictSame(await describe(files), { numbers: '2, 3', reusedNumbers: '', watched: 2 })
})

t.test('after an archive, only the orders from after the backup are lost', async t => {
  const archive: LogEvent = { type: 'restored', lastOrder: 3, position: 10, since: '2026-01-01', key: '' }
  // An order without a key can't be found by it, like one whose key has expired.
  const logged = [order(1, ''), archive, order(4)]
  const oldCache = [order(1, ''), order(2), order(3), order(4), order(5)]
  t.strictSame(await describe([oldCache], logged), { numbers: '5', reusedNumbers: '', watched: 1 })
})

t.test('a large loss is named in a bounded number of ranges', async t => {
  const many = Array.from({ length: 2500 }, (_, offset) => order(offset + 1))
  t.strictSame(await describe([many]), { numbers: '1–2000, 2001–2500', reusedNumbers: '', watched: 2000 })

  const scattered = Array.from({ length: 60 }, (_, offset) => order(2 * offset + 1))
  t.match((await describe([scattered])).numbers, /^1, 3, .*, 97, 99, and more up to 119$/)
})
