import type { Command, CommandResult } from '@bazaar/contract'
import { FakeClock } from '../../../packages/contract/test/fake-clock.ts'
import type { InternalCommand } from '../src/domain/commands/command-processor.ts'
import { Ledger } from '../src/domain/state/ledger.ts'
import { Sequencer } from '../src/sequencer.ts'
import { MemoryLog } from './memory-log.ts'

/** The price of every test product. */
export const testPrice = 25.99

/** A shop on a single-member log, with the given stock of each product. */
export async function createTestShop(stock: Readonly<Record<string, number>>, format: 1 | 2 | 3 | 4 | 5 | 6 | 7 = 2) {
  const log = new MemoryLog()
  const reads = { fail: false }
  const clock = new FakeClock()

  /** The leader's wall-clock time when the fake clock reads 0, in Unix ms. */
  const wallTime = { start: Date.UTC(2026, 0, 1) }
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

  const products = Object.entries(stock).map(([name, quantity]): Command => {
    return { type: 'product', key: `seed:${name}`, name, price: testPrice, quantity }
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
