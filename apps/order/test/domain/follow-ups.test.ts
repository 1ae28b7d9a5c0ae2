import { BazaarError, type Command } from '@bazaar/contract'
import t from 'tap'
import { orderRules } from '../../src/domain/commands/order-rules.ts'
import { sellShirts } from '../fixtures/shirt-sale.ts'

const shipped = { packed: true }
const note = { data: { note: 'Customer called' } }
const capOrder: Command = { type: 'buy', key: 'cap', name: 'Cap', quantity: 1 }

function createReturn(returned = 1): Command {
  const change = { lines: [{ name: 'L', returned }], updateOriginal: true as const }
  return { type: 'change', key: '@mara the-key', number: 2, change }
}

/** An M was exchanged for an L. The log has the L's return, but not the follow-up that makes the refund due. */
async function cutReturn({ wasReturnedFirst = false } = {}) {
  const sale = await sellShirts()
  if (wasReturnedFirst) {
    await sale.change(1, { lines: [{ name: 'M', returned: 1 }] })
    await sale.replace({ wasReturned: true }, shipped)
    await sale.change(1, { waived: 30 })
  } else {
    await sale.replace({}, shipped, { back: [1] })
  }

  sale.cutNextBatch(1)
  await sale.run(createReturn())
  return sale
}

t.test("a new leader logs the lost follow-up before any client's command, and only once", async t => {
  for (const wasReturnedFirst of [false, true]) {
    const { run, change, readFigures, log, ledger } = await cutReturn({ wasReturnedFirst })
    t.strictSame(readFigures(), ['5/5/5', 0])

    // The first new leader fails before it's ready. The log gains two no-ops, the follow-up, and the note.
    const lastIndex = ledger.appliedIndex + 4
    log.becomeLeader()
    log.becomeLeader()
    const [, retry] = await Promise.all([change(1, note), run(createReturn())])

    t.strictSame([readFigures(), ledger.appliedIndex], [['5/5/5', 30], lastIndex])
    t.hasStrict(retry, { index: lastIndex, record: { number: 2 } })
    t.hasStrict(ledger.readEntry(lastIndex - 1), { number: 1, key: '@mara +1 the-key' })
  }
})

t.test('leaders need no client to finish a command, even if each of them commits only one entry', async t => {
  const { run, replace, cutNextBatch, failOver, readFigures, ledger } = await sellShirts({ quantity: 2 })
  const from = await replace({ quantity: 2 }, shipped, { back: [2] })
  await replace({ name: 'S', from, sku: 'L' }, shipped)
  cutNextBatch(1)
  await run(createReturn(2))
  const cutIndex = ledger.appliedIndex

  for (const [stock, addedEntries] of [
    ['4/5/4', 2],
    ['4/5/5', 4],
    ['4/5/5', 5],
  ]) {
    const election = failOver()
    cutNextBatch(1)
    await election
    t.strictSame([readFigures(), ledger.appliedIndex - cutIndex], [[stock, 30], addedEntries])
  }
})

t.test("a command is finished after a restore, and after an older leader's unrelated entries", async t => {
  const { execute, failOver, readFigures } = await cutReturn()
  await execute({ type: 'skip', key: 'a', number: 50 }, capOrder)
  t.strictSame(readFigures(), ['5/5/5', 0])

  await failOver()
  t.strictSame(readFigures(), ['5/5/5', 30])
})

t.test("a new leader doesn't restock an item that staff have put back under an older leader", async t => {
  for (const type of ['stock', 'sell'] as const) {
    const { run, replace, cutNextBatch, failOver, readStock } = await sellShirts({ quantity: 2 })
    const from = await replace({ quantity: 2 }, shipped, { back: [2] })
    await replace({ name: 'S', from, sku: 'L' }, shipped)
    cutNextBatch(1)
    await run(createReturn(2))
    await run({ type, key: 'correction', name: 'L', quantity: 1 })
    t.equal(readStock('L'), 5)

    await failOver()
    t.equal(readStock('L'), 5, `put back with ${type}`)
  }
})

t.test('a new leader adds nothing if staff recorded the return under an older leader', async t => {
  const { change, failOver, ledger } = await cutReturn()
  const { index } = await change(1, { lines: [{ name: 'M', returned: 1 }], restock: false })

  await failOver()
  t.equal(ledger.appliedIndex, index + 1)
})

t.test("a finished command isn't finished again once its idempotency keys have expired", async t => {
  const { failOver, ledger } = await cutReturn()
  await failOver()
  const index = ledger.appliedIndex

  ledger.findEntryByKey = () => null
  await failOver()
  t.equal(ledger.appliedIndex, index + 1)
})

t.test("if the new leader can't write or read for a while, the follow-up still comes first", async t => {
  const { change, failOver, readFigures, log, reads } = await cutReturn()
  const { propose } = log
  log.propose = () => Promise.reject(new BazaarError('OVERLOADED', 'the disk is full'))
  await failOver()
  log.propose = propose

  reads.fail = true
  await t.rejects(change(1, note), /corrupt/)
  reads.fail = false

  await change(1, note)
  t.strictSame(readFigures(), ['5/5/5', 30])
})

t.test("a leader that can't read the command reports that, keeps selling, and leaves it to the next", async t => {
  const { run, failOver, readFigures, reads, listeners, ledger } = await cutReturn()
  const cause = `Error: log.jsonl is corrupt at index ${ledger.appliedIndex}`
  const errors: string[] = []
  listeners.onError = message => errors.push(message)

  reads.fail = true
  await failOver()
  t.hasStrict(await run(capOrder), { order: { number: 3 } })
  t.strictSame(errors, [`cannot check whether the last return of a replacement is complete: ${cause}`])

  reads.fail = false
  await failOver()
  t.strictSame(readFigures(), ['5/5/5', 30])
})

t.test('a follow-up that a rule refuses is reported, and fails no other command', async t => {
  const { execute, replace, listeners } = await sellShirts()
  await replace({}, shipped, { back: [1] })
  const errors: string[] = []
  listeners.onError = message => errors.push(message)

  const { changeOrder } = orderRules
  t.teardown(() => Object.assign(orderRules, { changeOrder }))
  orderRules.changeOrder = (order, ...rest) => {
    if (order.number === 1) throw new BazaarError('WRONG_STATE', 'too late')
    return changeOrder(order, ...rest)
  }

  const results = await execute(createReturn(), capOrder, { type: 'change', key: '+1', number: 1, change: note })
  t.hasStrict(results, [{ record: { number: 2 } }, { order: { number: 3 } }, { error: { reason: 'WRONG_STATE' } }])
  t.strictSame(errors, [
    'order 1 lacks the follow-up {"lines":[{"name":"M","returned":1}],"restock":false}, which a rule refused: too late',
  ])
})
