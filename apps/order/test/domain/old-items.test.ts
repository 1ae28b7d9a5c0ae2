import type { OrderPage } from '@bazaar/contract'
import t from 'tap'
import { OrderReader } from '../../src/order-reader.ts'
import { sellShirts } from '../fixtures/shirt-sale.ts'

const shipped = { packed: true }
const writeOff = (total: number) => ({ back: [total], restock: false })

t.test('a replacement awaits its old items until each is back or written off', async t => {
  const { replace, change, readFigures, listAwaitingReturn } = await sellShirts({ quantity: 3 })
  await replace({ quantity: 3 }, shipped)
  t.strictSame(await listAwaitingReturn(), [2])

  await change(2, writeOff(1))
  await change(2, { back: [2] })
  t.strictSame([readFigures(), await listAwaitingReturn()], [['5/3/2', 0], [2]])

  const { replaces } = await change(2, writeOff(3))
  t.strictSame(replaces?.items, [{ from: 1, sku: 'M', back: 3, writtenOff: 2 }])
  t.strictSame([readFigures(), await listAwaitingReturn()], [['5/3/2', 0], []])
})

t.test('an old item that was written off is not restocked later, and the reverse', async t => {
  const { replace, read, readFigures } = await sellShirts({ quantity: 2 })
  await replace({}, writeOff(1), { back: [1] })
  t.strictSame(readFigures(), ['5/3/4', 0])

  await replace({}, { back: [1] }, writeOff(1))
  t.strictSame(readFigures(), ['5/4/3', 0])
  t.strictSame(read(3).replaces?.items, [{ from: 1, sku: 'M', back: 1 }])
})

t.test('nothing is awaited after a return that came first, or once a waiting replacement is canceled', async t => {
  const { replace, change, listAwaitingReturn } = await sellShirts({ quantity: 3 })
  await change(1, { lines: [{ name: 'M', returned: 1 }] })
  await replace({ wasReturned: true })
  await replace({}, { state: 'cancelled' })
  const canceledAfterShipping = await replace({}, shipped, { state: 'cancelled' })
  t.strictSame(await listAwaitingReturn(), [canceledAfterShipping])
})

t.test(
  "the list of replacements has those in any state, but not an integration's order with their reference",
  async t => {
    const { log, ledger, run, change, replace } = await sellShirts({ quantity: 3 })
    const settled = await replace({}, shipped, { back: [1] })
    const canceled = await replace({}, { state: 'cancelled' })

    const order = { type: 'order', lines: [{ name: 'L', quantity: 1 }], packed: false, reference: 'R-1' } as const
    await run({ ...order, key: 'integration' })
    await run({ ...order, key: 'page-replace-1-from-version-1.8' })
    await change(5, shipped)

    const { orders } = (await new OrderReader(log, ledger).read({ limit: 100, replacement: true })) as OrderPage
    t.strictSame(
      orders.map(({ number }) => number),
      [settled, canceled, 5],
    )
  },
)
