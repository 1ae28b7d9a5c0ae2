import { randomUUID } from 'node:crypto'
import { hostname } from 'node:os'
import {
  BazaarError,
  bodySaltBytes,
  hasRemoteLeader,
  type LostOrdersSummary,
  logFormats,
  type RecordWrite,
  recordPaths,
  sleep,
  systemClock,
} from '@bazaar/contract'
import { pathExists } from '@bazaar/data-directory'
import type { RecordStorage } from '../../records/record-storage.ts'
import type { RecordHost } from '../../records/record-writer.ts'
import type { LostEntryTracker, SavedLoss } from './lost-entries.ts'
import { addLostOrders, describeLostOrders, isBack, type LostOrders, markAsCleared } from './lost-orders.ts'

/** The pause between attempts to report a loss, and between checks for orders that are back. */
const reportIntervalMs = 1000

/** The alert names this many files, the newest ones. */
const maxNamedFiles = 10

interface ReporterDeps extends Pick<RecordHost, 'log' | 'ledger'>, Pick<RecordStorage, 'bodies' | 'writer'> {
  readonly lostEntries: Pick<LostEntryTracker, 'listLosses'>
  readonly warn: (message: string) => void
}

/**
 * Keeps the record behind the alert `orders-lost`, which outlasts every server. Each server adds the orders that it
 * has saved, and the leader removes those that come back.
 */
export class LostOrderReporter {
  readonly #deps: ReporterDeps
  readonly #handledIds = new Set<string>()
  #checkedIndex = 0

  constructor(deps: ReporterDeps) {
    this.#deps = deps
  }

  async run(signal: AbortSignal): Promise<void> {
    let lastWarning = ''
    while (!signal.aborted) {
      await this.update().catch((error: Error) => {
        const hasLostRace = error instanceof BazaarError && ['CHANGED', 'NOT_LEADER'].includes(error.reason)
        if (hasLostRace || error.message === lastWarning) return

        lastWarning = error.message
        this.#deps.warn(`could not update the alert about lost orders yet: ${error.message}`)
      })
      await sleep(systemClock, reportIntervalMs, signal)
    }
  }

  async update(): Promise<void> {
    const { log, lostEntries } = this.#deps
    // A leader on this server reports for its followers, which can't write.
    if (log.leadership.isLeader) await this.#removeReturnedOrders()
    else if (!hasRemoteLeader(log.leadership)) return

    for (const loss of await lostEntries.listLosses()) {
      if (!this.#handledIds.has(loss.id)) await this.#report(loss)
      this.#handledIds.add(loss.id)
    }
  }

  /** The receipt is in the log rather than on this disk, so that a report is repeated if the database loses it too. */
  async #report({ id, path, at }: SavedLoss): Promise<void> {
    const { ledger } = this.#deps
    const receipt = { path: recordPaths.reportedLosses + id, value: String(at) }
    if (ledger.records.get(receipt.path) !== undefined || !pathExists(path)) return

    const { version, summary, lost } = await this.#read()
    const stored = lost ?? { orders: [] }
    const known = summary === null ? markAsCleared(stored) : stored
    const merged = await addLostOrders(known, path, ledger)
    if (JSON.stringify(merged) === JSON.stringify(known)) {
      // A receipt alone isn't worth a log format that would prevent a rollback.
      if (ledger.format >= logFormats.records) await this.#write([receipt])
      return
    }

    const description = describeLostOrders(merged, ledger)
    const files = [...(summary?.files ?? []), `${hostname()}:${path}`].slice(-maxNamedFiles)
    await this.#write([receipt, toWrite(version, { since: summary?.since ?? at, files, ...description }, merged)])
  }

  async #removeReturnedOrders(): Promise<void> {
    const { ledger } = this.#deps
    const { appliedIndex } = ledger
    if (appliedIndex === this.#checkedIndex) return

    const { version, summary, lost } = await this.#read()
    if (summary !== null && lost !== null) {
      const remaining = { ...lost, orders: lost.orders.filter(order => !isBack(order, ledger)) }
      const updated = { ...summary, ...describeLostOrders(remaining, ledger) }
      const hasChanged = remaining.orders.length < lost.orders.length || updated.reusedNumbers !== summary.reusedNumbers
      if (hasChanged) await this.#write([toWrite(version, updated, remaining)])
    }
    this.#checkedIndex = appliedIndex
  }

  async #read(): Promise<{ version: number; summary: LostOrdersSummary | null; lost: LostOrders | null }> {
    const { ledger, bodies } = this.#deps
    const { version = 0, value, body } = ledger.records.get(recordPaths.lostOrders) ?? {}
    const salted = body && (await bodies.read(body))

    return {
      version,
      summary: value ? JSON.parse(value) : null,
      lost: salted ? JSON.parse(salted.toString('utf8', bodySaltBytes)) : null,
    }
  }

  async #write(writes: readonly RecordWrite[]): Promise<void> {
    await this.#deps.writer.write(`records ${randomUUID()}`, writes)
  }
}

/** Deletes the record if no order is missing anymore. */
function toWrite(ifVersion: number, summary: LostOrdersSummary, lost: LostOrders): RecordWrite {
  const target = { path: recordPaths.lostOrders, ifVersion }
  if (summary.numbers === '') return target
  return { ...target, value: JSON.stringify(summary), body: Buffer.from(JSON.stringify(lost)) }
}
