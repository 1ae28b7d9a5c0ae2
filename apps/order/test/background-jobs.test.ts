import type { Command } from '@bazaar/contract'
import t, { type Test } from 'tap'
import { BackgroundJobs } from '../src/background-jobs.ts'
import type { InternalCommand } from '../src/domain/command-processor.ts'
import { createTestShop } from './test-shop.ts'

const second = 1000

/** A shop whose leader looks after it, with so many tickets. */
async function keptShop(t: Test, tickets: number, format: 1 | 2 = 2) {
  const shop = await createTestShop({ Ticket: tickets }, format)
  const { ledger, sequencer, clock, wallClock } = shop

  /** What the leader asks of itself, a batch at a time: commands without a key. */
  const asked: (readonly (Command | InternalCommand)[])[] = []
  const execute = sequencer.execute.bind(sequencer)
  sequencer.execute = commands => {
    if (!('key' in (commands[0] as object))) asked.push(commands)
    return execute(commands)
  }

  const upkeep = new BackgroundJobs({ ledger, sequencer, clock, wallClock, formatPolicy: shop.formatPolicy })
  t.teardown(() => upkeep.stop())
  upkeep.schedule()
  let keys = 0

  const hold = async (seconds: number, quantity = 1): Promise<number> => {
    const lines = [{ name: 'Ticket', quantity }]
    const [result] = await shop.execute({ type: 'order', key: `hold-${keys++}`, lines, hold: seconds })
    if (result?.error !== undefined) throw new Error(result.error.message)
    return result?.record?.number as number
  }

  const change = (number: number, change: (Command & { type: 'change' })['change']) =>
    shop.execute({ type: 'change', key: `change-${keys++}`, number, change })
  const stock = (): number | undefined => ledger.product('Ticket')?.quantity
  return { ...shop, upkeep, asked, hold, change, stock }
}

t.test('a hold ends when its time is up, and its units go back', async t => {
  const { clock, ledger, hold, stock, asked } = await keptShop(t, 10)
  const long = await hold(120, 2)
  const short = await hold(60, 3)
  t.same([stock(), ledger.units], [5, { held: 5, expired: 0, returned: 0 }])

  await clock.advance(60 * second - 1)
  t.equal(ledger.getOrderState(short), 'held')
  await clock.advance(1)
  t.same([ledger.getOrderState(short), ledger.getOrderState(long), stock()], ['expired', 'held', 8])

  await clock.advance(60 * second)
  t.same([ledger.getOrderState(long), stock()], ['expired', 10])
  t.same(ledger.units, { held: 0, expired: 5, returned: 0 })

  const askedInAll = asked.length
  await clock.advance(3600 * second)
  t.equal(asked.length, askedInAll, 'then there is nothing to do')
})

t.test('a payment that is judged before the end of its hold wins', async t => {
  const { log, clock, ledger, hold, change, stock } = await keptShop(t, 10)
  const number = await hold(60)
  await clock.advance(60 * second - 1)
  log.isPaused = true

  const busy = hold(600)
  const paid = change(number, { state: 'placed' })
  await clock.advance(1)
  log.resume()
  await Promise.all([busy, paid])
  await clock.advance(second)
  t.same([ledger.getOrderState(number), stock()], ['placed', 8])
})

t.test('a hold that is made longer ends later, and one made shorter sooner', async t => {
  const { clock, ledger, hold, change } = await keptShop(t, 10)
  const [longer, shorter] = [await hold(60), await hold(600)]
  await change(longer, { hold: 600 })
  await change(shorter, { hold: 60 })
  await clock.advance(60 * second)
  t.same([ledger.getOrderState(longer), ledger.getOrderState(shorter)], ['held', 'expired'])

  await clock.advance(540 * second)
  t.equal(ledger.getOrderState(longer), 'expired')
})

t.test('a clock that is set back ends a hold later, and does not forget it', async t => {
  const { clock, wallTime: wall, ledger, hold, asked } = await keptShop(t, 10)
  const number = await hold(60)
  await clock.advance(60 * second - 1)
  const { start } = wall

  // The hold is due when the leader looks, and no more when it judges.
  const looks = ledger.reservations.takeDue.bind(ledger.reservations)
  ledger.reservations.takeDue = (now, max) => {
    const due = looks(now, max)
    if (due.length > 0) wall.start = start - 30 * second
    return due
  }
  await clock.advance(1)
  t.equal(asked.length, 1)
  t.equal(ledger.getOrderState(number), 'held')

  await clock.advance(30 * second)
  t.equal(ledger.getOrderState(number), 'expired')
})

t.test('while nothing can be stored, holds wait, and the leader does not ask for them without a pause', async t => {
  const { log, clock, ledger, hold, asked } = await keptShop(t, 10)
  const number = await hold(1)
  log.isWritable = false
  await clock.advance(11 * second)
  t.equal(ledger.getOrderState(number), 'held')
  t.ok(asked.length > 5 && asked.length < 50, `asked ${asked.length} times in 10 s`)

  log.isWritable = true
  await clock.advance(second)
  t.equal(ledger.getOrderState(number), 'expired')
})

t.test('many holds end some at a time, with orders between them', async t => {
  const { clock, ledger, hold, stock, asked } = await keptShop(t, 1000)
  for (let order = 0; order < 1000; order++) await hold(60)
  await clock.advance(60 * second)
  t.same([stock(), ledger.units.expired], [1000, 1000])
  t.same(
    asked.map(({ length }) => length),
    Array(20).fill(50),
  )
})

t.test('a new leader ends the holds that another one began', async t => {
  const { log, clock, ledger, hold } = await keptShop(t, 10)
  const number = await hold(60)
  log.stepDown()
  await clock.advance(90 * second)
  t.equal(ledger.getOrderState(number), 'held', 'without a leader nothing ends')

  log.becomeLeader()
  await clock.advance(second)
  t.equal(ledger.getOrderState(number), 'expired')
})

t.test('every log comes to have format 2 once that may begin', async t => {
  const { log, clock, ledger, formatLimit: may, asked, execute } = await keptShop(t, 10, 1)
  await clock.advance(10 * second)
  t.same([asked.length, ledger.format], [0, 1])

  may.maxVersion = 3
  await clock.advance(second)
  t.same([asked.length, ledger.format, ledger.times.zone], [1, 2, null])

  log.stepDown()
  log.becomeLeader()
  await clock.advance(10 * second)
  t.equal(asked.length, 1, 'and only once')

  const lines = [{ name: 'Ticket', quantity: 1 }]
  t.match(await execute({ type: 'order', key: 'a', lines }), [{ record: { number: 1, state: 'placed' } }])
})
