import { BazaarError, type OrderDetails } from '@bazaar/contract'
import type { LookupOperation, ShopCall } from '../consistency/shop-call.ts'
import type { InjectedFault } from './fault-injector.ts'

export interface AcknowledgedOrder {
  order: OrderDetails
  key: string
  /** When the first attempt to place this order began. From then on, other clients may have seen the order. */
  invoked: number
  returned: number
}

export type ChaosRequestKind = 'lookup' | 'query' | 'order'

const maxFailureMessages = 10

/** How long after the end of a fault a request may still fail because of it. */
const graceMs = 250

/** The faults of a chaos run, every request its clients sent, and the shop's responses. */
export class ChaosHistory {
  /** The faults injected so far, including the one in progress, whose end time is filled in later. */
  readonly faults: InjectedFault[] = []
  readonly calls: ShopCall[] = []
  readonly lookups: LookupOperation[] = []
  readonly acknowledged: AcknowledgedOrder[] = []
  requests = 0
  /** How many requests failed with no injected fault to explain it. Rejections such as OUT_OF_STOCK don't count. */
  failed = 0
  /** How many requests had to be retried for a good reason: the frontend was down, or the disk was full. */
  retried = 0
  readonly failures: string[] = []

  /** Identifies the current frontend process. Lookups are checked for stale reads only within one process. */
  getFrontendInstanceId(): string {
    return `frontend-1, start ${this.faults.filter(killsFrontend).length + 1}`
  }

  /**
   * Counts a failed request. Only two failures are expected: a lost connection while the frontend is down, and status
   * 503 for an order while the disk is full. Clients must not notice any other fault.
   */
  recordFailure(kind: ChaosRequestKind, request: unknown, error: unknown, invoked: number): void {
    const activeFaults = this.faults.filter(({ endedAt }) => endedAt + graceMs >= invoked)
    const isDiskFull = kind === 'order' && activeFaults.some(({ fault }) => fault === 'enospc')
    const isExpected =
      error instanceof BazaarError ? error.code === 503 && isDiskFull : activeFaults.some(killsFrontend)
    if (isExpected) {
      this.retried += 1
      return
    }

    this.failed += 1
    if (this.failures.length < maxFailureMessages) {
      const elapsedMs = (performance.now() - invoked).toFixed(0)
      this.failures.push(`${kind} ${JSON.stringify(request)}: ${error} after ${elapsedMs} ms`)
    }
  }
}

const killsFrontend = ({ fault, processNames }: InjectedFault): boolean =>
  fault !== 'pause' && processNames[0] === 'frontend-1'

type RequestTiming = Pick<AcknowledgedOrder, 'invoked' | 'returned'>

/** How long after the end of a fault a slow response is still blamed on that fault, in ms. */
const aftermathMs = 1_000

/** For each fault, computes the longest time in ms without an acknowledged order, during the fault or just after it. */
export function computeStallTimes(
  faults: readonly InjectedFault[],
  orders: readonly RequestTiming[],
  runEndedAt: number,
): number[] {
  const responseTimes = orders.map(order => order.returned).sort((a, b) => a - b)

  return faults.map((fault, index) => {
    const windowEnd = faults[index + 1]?.startedAt ?? runEndedAt
    const responsesInWindow = responseTimes.filter(time => time > fault.startedAt && time < windowEnd)

    let longestGap = 0
    let gapStart = fault.startedAt
    for (const gapEnd of [...responsesInWindow, windowEnd]) {
      if (gapStart <= fault.endedAt + aftermathMs) longestGap = Math.max(longestGap, gapEnd - gapStart)
      gapStart = gapEnd
    }

    return longestGap
  })
}

/** For each leader kill, computes the time in ms until a newly sent order is acknowledged, or null if none was. */
export function computeFailoverTimes(
  faults: readonly InjectedFault[],
  orders: readonly RequestTiming[],
): (number | null)[] {
  const byResponseTime = orders.toSorted((a, b) => a.returned - b.returned)
  const kills = faults.filter(fault => fault.leaderKilled)
  return kills.map(({ startedAt }) => {
    const firstOrder = byResponseTime.find(order => order.invoked >= startedAt)
    return firstOrder === undefined ? null : firstOrder.returned - startedAt
  })
}

/** For each fault, computes the latency in ms of the slowest lookup during or just after it, or null if none ran. */
export function computeMaxLookupLatencies(
  faults: readonly InjectedFault[],
  lookups: readonly RequestTiming[],
): (number | null)[] {
  return faults.map(({ startedAt, endedAt }) => {
    const affected = lookups.filter(
      ({ invoked, returned }) => returned >= startedAt && invoked <= endedAt + aftermathMs,
    )
    if (affected.length === 0) return null

    return affected.reduce((slowest, { invoked, returned }) => Math.max(slowest, returned - invoked), 0)
  })
}
