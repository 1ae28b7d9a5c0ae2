// The changes that no order rule may refuse, however old the order is.
import type { Command } from '@bazaar/contract'
import t from 'tap'
import { sellShirts } from '../fixtures/shirt-sale.ts'

const tenYearsMs = 10 * 365 * 86_400_000
const shipped = { packed: true }
const lines = [{ name: 'M', quantity: 1, price: 30 }]
const returnOfM = { lines: [{ name: 'M', returned: 1 }] }
const seeStep = (step: number) => `see step ${step} in apps/order/src/domain/commands/order-changes.ts`

t.test(`no rule refuses a change that has no effect: ${seeStep(1)}`, async t => {
  const { change, wallTime } = await sellShirts()
  await change(1, returnOfM)

  wallTime.start += tenYearsMs
  t.hasStrict(await change(1, returnOfM), returnOfM)
})

t.test(`no rule refuses to remove an item that hasn't shipped: ${seeStep(1)}`, async t => {
  const { run, change, wallTime } = await sellShirts()
  await run({ type: 'order', key: 'preorder', lines, keepPrices: true, packed: false })

  wallTime.start += tenYearsMs
  t.hasStrict(await change(2, returnOfM), returnOfM)
})

t.test(`no rule refuses a follow-up: ${seeStep(2)}, or step 1 if the rule runs inside changeOrder`, async t => {
  for (const wasReturned of [undefined, true] as const) {
    const { change, replace, cutNextBatch, failOver, readFigures, wallTime, listeners } = await sellShirts()
    listeners.onError = message => t.fail(message)
    if (wasReturned) await change(1, returnOfM)
    await replace({ wasReturned }, shipped, { back: [1] })
    if (wasReturned) await change(1, { waived: 30 })

    // The cut makes only the follow-up late, so that a rule has no reason to refuse the client's own change.
    cutNextBatch(1)
    await change(2, { lines: [{ name: 'L', returned: 1 }], updateOriginal: true })
    wallTime.start += tenYearsMs
    await failOver()
    t.strictSame(readFigures(), ['5/5/5', 30])
  }
})

t.test(`no rule refuses a refund or a cancellation that Stripe reports: ${seeStep(1)}`, async t => {
  for (const change of [undefined, { state: 'cancelled' }] as const) {
    const sale = await sellShirts()
    const payment = { sessionId: 'cs_1', status: 'paid', isTest: false, amount: 30 } as const
    await sale.run({ type: 'rebuild', key: 'store a', lines, extras: [], payment } as Command)
    const { index } = await sale.change(2, shipped)

    sale.wallTime.start += tenYearsMs
    const update = { change, refunded: 30, payment: { ...payment, refunded: 30 } }
    const result = await sale.run({ type: 'payment', key: 'store b', number: 2, ifIndex: index, update })
    t.hasStrict(result, { record: { refunded: 30, state: change?.state ?? 'placed' } })
  }
})
