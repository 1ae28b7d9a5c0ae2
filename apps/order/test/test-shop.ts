import type { Command, CommandResult } from '@bazaar/contract'
import { FakeClock } from '../../../packages/contract/test/fake-clock.ts'
import type { InternalCommand } from '../src/domain/commands/command-processor.ts'
import { Ledger } from '../src/domain/state/ledger.ts'
import { Sequencer } from '../src/sequencer.ts'
import { MemoryLog } from './memory-log.ts'

/** The price of a shop's first product. */
export const testPrice = 25.99

/** The price of its second product. */
export const secondPrice = 14.35

/** The products get these prices in turn. */
const prices = [testPrice, secondPrice, 61.07]

/** When the shop starts. In its time zone, Berlin, it's already January 1, 2026. */
export const startTime = '2025-12-31T23:12:34.567Z'

/** A shop on a single-member log, with the given stock of each product. */
export async function createTestShop(stock: Readonly<Record<string, number>>, format: 1 | 2 | 3 | 4 | 5 | 6 | 7 = 2) {
  const log = new MemoryLog()
  const reads = { fail: false }
  const clock = new FakeClock()

  /** The leader's wall-clock time when the fake clock reads 0, in Unix ms. */
  const wallTime = { start: Date.parse(startTime) }
  const wallClock = () => wallTime.start + clock.now()
  const ledger = new Ledger(index => {
    if (reads.fail) throw new Error(`log.jsonl is corrupt at index ${index}`)
    return log.readLines(index, index)
  }, 3)
  const listeners = {
    onApplied: () => {},
    onFatalError: (error: Error): void => {
      throw error
    },
  }

  /** The log may be upgraded up to this format when a feature needs it. */
  const formatLimit = { maxVersion: format, isUpgrading: false }
  const formatPolicy = {
    canUpgradeTo: (version: number) => version <= formatLimit.maxVersion,
    isUpgrading: () => formatLimit.isUpgrading,
    zone: 'Europe/Berlin',
  }
  const sequencer = new Sequencer({
    log,
    ledger,
    onApplied: () => listeners.onApplied(),
    onFatalError: error => listeners.onFatalError(error),
    wallClock,
    formatPolicy,
  })
  log.becomeLeader()

  const products = Object.entries(stock).map(([name, quantity], position): Command => {
    return { type: 'product', key: `seed:${name}`, name, price: prices[position % prices.length] as number, quantity }
  })
  await sequencer.execute(products)
  if (format > 1) await sequencer.execute([{ type: 'format', version: 2 }])
  const execute = (...commands: (Command | InternalCommand)[]): Promise<CommandResult[]> => sequencer.execute(commands)

  return {
    log,
    formatLimit,
    formatPolicy,
    reads,
    clock,
    wallTime,
    wallClock,
    ledger,
    sequencer,
    listeners,
    execute,
  }
}
