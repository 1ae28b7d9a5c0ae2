import type { Command, CommandResult } from '@bazaar/contract'
import { FakeClock } from '../../../packages/contract/test/fake-clock.ts'
import { Sequencer } from '../src/sequencer.ts'
import type { OwnCommand } from '../src/shop/judge.ts'
import { Ledger } from '../src/shop/ledger.ts'
import { MemoryLog } from './memory-log.ts'

/** What the products of a test cost. */
export const price = 25.99

/** A shop over a log of one member, with so many units of each product in stock. */
export async function openShop(stock: Readonly<Record<string, number>>, format: 1 | 2 | 3 | 4 | 5 = 2) {
  const log = new MemoryLog()
  const reads = { fail: false }
  const clock = new FakeClock()

  /** What o'clock the leader believes it to be at the clock's 0, in ms since 1970. */
  const wall = { start: Date.UTC(2026, 0, 1) }
  const wallClock = () => wall.start + clock.now()
  const ledger = new Ledger(index => {
    if (reads.fail) throw new Error(`log.jsonl is bad at index ${index}`)
    return log.lines(index, index)
  }, 3)
  const hears = { applied: () => {} }

  /** Formats up to this one may begin when something needs them. */
  const may = { begin: format }
  const formats = { mayBegin: (version: number) => version <= may.begin, zone: 'Europe/Berlin' }
  const sequencer = new Sequencer({ log, ledger, onApplied: () => hears.applied(), wallClock, formats })
  log.lead()

  const products = Object.entries(stock).map(([name, quantity]): Command => {
    return { type: 'product', key: `seed:${name}`, name, price, quantity }
  })
  await sequencer.execute(products)
  if (format > 1) await sequencer.execute([{ type: 'format', version: 2 }])
  const execute = (...commands: (Command | OwnCommand)[]): Promise<CommandResult[]> => sequencer.execute(commands)

  return { log, may, formats, reads, clock, wall, wallClock, ledger, sequencer, hears, execute }
}
