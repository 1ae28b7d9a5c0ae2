import { dayMs, recordPaths } from '@bazaar/contract'
import { SharedValue, type ValueRecords } from '../storage/shared-value.ts'
import type { StripePermission } from '../stripe/gateway.ts'
import type { StripeError } from '../stripe/types.ts'

/** Stripe allows 500 reads per sale, and at least 10,000, within any 30 days. */
const allowance = { windowDays: 30, minReads: 10_000, readsPerSale: 500 }

/** Optional reads stop at this share of the allowance, which leaves the rest for the reads that payments depend on. */
const optionalShare = 0.5

/** The counts are saved after this many reads, so that a crash forgets only a few. */
const readsPerSave = 25

interface Usage {
  readonly reads: number
  readonly sales: number
}

const noUsage: Usage = { reads: 0, sales: 0 }

/** Counts the reads that all of the shop's servers send to Stripe. */
export class ReadAllowance {
  readonly #wallClock: () => number
  /** By the number of days since 1970. */
  readonly #usageByDay: SharedValue<Record<string, Usage>>
  #unsaved = noUsage

  constructor(records: ValueRecords, wallClock: () => number) {
    this.#wallClock = wallClock
    this.#usageByDay = new SharedValue(records, recordPaths.stripeUsage, {})
  }

  /** Whether the store can afford reads that only make it notice a payment sooner. */
  get hasSpareReads(): boolean {
    const newestFirst = Object.values(this.#dropOldDays(this.#usageByDay.get())).reverse()

    // A sale pays only for the reads up to its own day, because it leaves the 30 days before any later read does.
    let usage = this.#unsaved
    for (const day of newestFirst) {
      usage = addUsage(usage, day)
      if (!isWithinOptionalShare(usage)) return false
    }

    return isWithinOptionalShare(usage)
  }

  observeResponse(permission: StripePermission, error: StripeError | null): void {
    const hasReachedAccount = error?.status !== null && error?.status !== 401
    if (permission.endsWith('Read') && hasReachedAccount)
      this.#unsaved = addUsage(this.#unsaved, { reads: 1, sales: 0 })
  }

  countSale(): void {
    this.#unsaved = addUsage(this.#unsaved, { reads: 0, sales: 1 })
  }

  async saveIfDue(): Promise<void> {
    const saving = this.#unsaved
    if (saving.reads < readsPerSave && saving.sales === 0) return

    const today = Math.floor(this.#wallClock() / dayMs)
    await this.#usageByDay.update(days => ({
      ...this.#dropOldDays(days),
      [today]: addUsage(days[today] ?? noUsage, saving),
    }))
    this.#unsaved = addUsage(this.#unsaved, { reads: -saving.reads, sales: -saving.sales })
  }

  #dropOldDays(days: Record<string, Usage>): Record<string, Usage> {
    const today = Math.floor(this.#wallClock() / dayMs)
    const isRecent = (day: number) => day > today - allowance.windowDays && day <= today + 1
    return Object.fromEntries(Object.entries(days).filter(([day]) => isRecent(Number(day))))
  }
}

function isWithinOptionalShare({ reads, sales }: Usage): boolean {
  return reads < optionalShare * Math.max(allowance.minReads, sales * allowance.readsPerSale)
}

function addUsage(a: Usage, b: Usage): Usage {
  return { reads: a.reads + b.reads, sales: a.sales + b.sales }
}
