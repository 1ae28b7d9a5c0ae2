import { BazaarError, type Command, createShortCountError } from '@bazaar/contract'
import t from 'tap'
import { asJson } from '../../../../test/support/as-json.ts'
import { assertShape } from '../../../../test/support/assert-shape.ts'
import { CommandSender } from '../../src/orders/command-sender.ts'
import { submitWithOlderFallback } from '../../src/orders/older-leader.ts'
import { OrderQueries } from '../../src/orders/queries.ts'
import { createDeps } from '../fixtures/older-leader.ts'

t.test("a tracking number that the leader can't take doesn't fail the orders in its batch", async t => {
  const sender = new CommandSender({ ...createDeps(), onResult: () => {} })
  const buy = (key: string) => sender.submit({ type: 'buy', key, name: 'Tux', quantity: 1 })
  const change = { packed: true, tracking: { carrier: 'DHL', number: '1' } }

  const requests = [buy('a'), buy('b'), sender.submit({ type: 'change', key: 'c', number: 1, change }), buy('d')]
  const fulfilled = { status: 'fulfilled' }
  assertShape(t, await Promise.allSettled(requests), [
    fulfilled,
    fulfilled,
    { reason: { reason: 'UPGRADING' } },
    fulfilled,
  ])
})

t.test('a price above the old limit waits for the upgrade, wherever a command has it', async t => {
  const sender = new CommandSender({ ...createDeps(), onResult: () => {} })
  const line = { name: 'Tux', quantity: 1 }
  const price = 2_000_000
  const commands: Command[] = [
    { type: 'product', key: 'a', name: 'Tux', price },
    { type: 'buy', key: 'b', ...line, price },
    { type: 'order', key: 'c', lines: [{ ...line, price }] },
    { type: 'change', key: 'd', number: 1, change: { extras: [{ title: 'Discount', price: -price }] } },
    { type: 'change', key: 'e', number: 1, change: { refunded: price } },
  ]

  const rejections = commands.map(command => t.rejects(sender.submit(command), { reason: 'UPGRADING' }))
  await t.resolves(sender.submit({ type: 'buy', key: 'f', ...line, price: 1_000_000 }))
  await Promise.all(rejections)
})

t.test('a command that no release would take gets a 400, and fails nothing else in its batch', async t => {
  const sender = new CommandSender({ ...createDeps(/-1/), onResult: () => {} })
  const buy = (key: string, quantity: number) => sender.submit({ type: 'buy', key, name: 'Tux', quantity })

  const fulfilled = { status: 'fulfilled' }
  const outcomes = await Promise.allSettled([buy('a', 2), buy('b', 2), buy('c', -1), buy('d', 2)])
  assertShape(t, outcomes, [fulfilled, fulfilled, { reason: { reason: 'INVALID' } }, fulfilled])
})

t.test('a stock count waits for the upgrade instead of losing its precondition', async t => {
  const sender = new CommandSender({ ...createDeps(), onResult: () => {} })
  const count = { type: 'stock', key: 'a', name: 'Tux', quantity: 2, ifCorrections: 0 } as const
  await t.rejects(sender.submit(count), { reason: 'UPGRADING' })
})

t.test("a query that the leader rejects waits for the upgrade if it's valid, and otherwise gets a 400", async t => {
  const queries = new OrderQueries(createDeps())

  await t.resolves(queries.execute({ limit: 10, owed: true }))
  await t.rejects(queries.execute({ limit: 10, abandoned: false, state: undefined }), { reason: 'UPGRADING' })
  await t.rejects(queries.execute({ orderCounts: true }), { reason: 'UPGRADING' })
  await t.rejects(queries.execute({ limit: 0, abandoned: false }), { reason: 'INVALID' })
})

t.test('a cart that keeps its prices reaches an older leader only at the current ones', async t => {
  const sender = new CommandSender({ ...createDeps(/keepPrices/), onResult: () => {} })
  const sell = (price: number, quantity = 1) =>
    submitWithOlderFallback(
      { type: 'order', key: 'a', lines: [{ name: 'Tux', quantity, price }], keepPrices: true },
      async sent => {
        const result = await sender.submit(sent)
        if (price !== 25) throw new BazaarError('PRICE_CHANGED', 'Tux now costs 25')
        if (quantity > 1) throw new BazaarError('OUT_OF_STOCK', 'Tux: 1 in stock')
        return result
      },
    )

  await t.resolves(sell(25))
  await t.rejects(sell(20), { reason: 'UPGRADING' })
  await t.rejects(sell(25, 2), { reason: 'OUT_OF_STOCK' })
})

t.test('a payment with line taxes is logged if an older leader takes over between two attempts', async t => {
  const payment = { sessionId: 'cs_live_1', status: 'paid' as const, isTest: false, lineTaxes: [2] }
  const pay = (rejection?: BazaarError) => {
    const deps = createDeps(/lineTaxes/)
    const replica = deps.replicas.get('order-1')
    const { execute } = replica
    replica.execute = async () => {
      replica.execute = execute
      throw new BazaarError('NOT_LEADER', 'the newer leader stepped down')
    }

    const sender = new CommandSender({ ...deps, onResult: () => {} })
    return submitWithOlderFallback(
      { type: 'payment', key: 'a', number: 1, ifIndex: 1, update: { payment } },
      async sent => {
        const result = await sender.submit(sent)
        if (rejection !== undefined) throw rejection
        return result
      },
    )
  }

  await t.resolves(pay())
  await t.rejects(pay(new BazaarError('OUT_OF_STOCK', 'Tux')), { reason: 'NO_QUORUM' }, 'the first may still be logged')
})

const olderCount = { type: 'stock', key: 'a', name: 'Tux', quantity: -2, counted: 1, ifCorrections: 4 } as const
const newerCount = { ...olderCount, ifCounts: 3, allowShortage: true } as const

/** Submits a count to a leader of version 1.8 that has two units available. Returns the command that it accepts. */
function submitCount(command: Command) {
  const sender = new CommandSender({ ...createDeps(/allowShortage|ifCounts|isByPacker/), onResult: () => {} })
  return submitWithOlderFallback(command, async sent => {
    await sender.submit(sent)
    if (sent.type === 'stock' && sent.quantity < -2) throw new BazaarError('OUT_OF_STOCK', 'Tux: 2 in stock')
    return asJson(sent)
  })
}

t.test('an ordinary count reaches an older leader with the members that it knows', async t => {
  for (const members of [newerCount, { ifCounts: 0 }, { allowShortage: true } as const]) {
    t.strictSame(await submitCount({ ...olderCount, ...members }), olderCount)
  }
})

t.test('a short count waits for the upgrade only if it allows a shortage', async t => {
  await t.rejects(submitCount({ ...newerCount, quantity: -3 }), { reason: 'UPGRADING', details: { cause: 'shortage' } })
  await t.rejects(submitCount({ ...olderCount, quantity: -3, ifCounts: 3 }), { reason: 'OUT_OF_STOCK' })
})

t.test("a packer's count has no older form, and neither has one that only the log's format prevents", async t => {
  for (const [command, error] of [
    [{ ...newerCount, isByPacker: true }, new BazaarError('UPGRADING', 'the leader runs an older release')],
    [newerCount, createShortCountError('Tux')],
  ] as const) {
    const attempts: Command[] = []
    const reject = async (sent: Command) => {
      attempts.push(sent)
      throw error
    }

    t.equal(await submitWithOlderFallback(command, reject).catch(rejection => rejection), error)
    t.strictSame(attempts, [command])
  }
})
