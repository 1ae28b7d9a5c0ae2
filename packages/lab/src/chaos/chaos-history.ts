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

export type ChaosRequestKind = 'look-up' | 'query' | 'order'

const failuresMax = 10

/** How long after the end of a fault a request may still fail because of it. */
const graceMs = 250

/** The faults of a chaos run, everything that its clients asked for, and what the shop answered. */
export class ChaosHistory {
  /** The faults injected so far, including the one in progress, whose end time is filled in later. */
  readonly faults: InjectedFault[] = []
  readonly calls: ShopCall[] = []
  readonly lookups: LookupOperation[] = []
  readonly acknowledged: AcknowledgedOrder[] = []
  requests = 0
  /** How many requests failed although no injected fault explains it. Valid refusals, such as OUT_OF_STOCK, are not counted. */
  failed = 0
  /** How many requests had to be repeated for a good reason: the front-end was down, or the disk was full. */
  retried = 0
  readonly failures: string[] = []

  /** Identifies the current run of the front-end process. Look-ups are checked for stale reads only within one run. */
  getFrontendInstanceId(): string {
    return `frontend-1, start ${this.faults.filter(killsFrontend).length + 1}`
  }

  /**
   * Counts a failed request. Only two failures are expected: a broken connection while the front-end is down, and status 503 for
   * an order while the disk is full. Clients must not notice any other fault.
   */
  recordFailure(kind: ChaosRequestKind, asked: unknown, error: unknown, invoked: number): void {
    const felt = this.faults.filter(({ endedAt }) => endedAt + graceMs >= invoked)
    const isDiskFull = kind === 'order' && felt.some(({ fault }) => fault === 'enospc')
    const isExcused = error instanceof BazaarError ? error.code === 503 && isDiskFull : felt.some(killsFrontend)
    this[isExcused ? 'retried' : 'failed'] += 1
    if (isExcused || this.failures.length >= failuresMax) return

    this.failures.push(
      `${kind} ${JSON.stringify(asked)}: ${error} after ${(performance.now() - invoked).toFixed(0)} ms`,
    )
  }
}

const killsFrontend = ({ fault, processNames }: InjectedFault): boolean =>
  fault !== 'pause' && processNames[0] === 'frontend-1'

type Answer = Pick<AcknowledgedOrder, 'invoked' | 'returned'>

/** How long after the end of a fault a slow response is still blamed on that fault, in ms. */
const aftermathMs = 1_000

/** For each fault, the longest time in ms that no order was answered, during the fault or shortly after it. */
export function computeStallTimes(
  faults: readonly InjectedFault[],
  answers: readonly Answer[],
  endedAt: number,
): number[] {
  const times = answers.map(answer => answer.returned).sort((a, b) => a - b)
  return faults.map(({ startedAt, endedAt: to }, which) => {
    const nextFrom = faults[which + 1]?.startedAt ?? endedAt
    const ends = [...times.filter(time => time > startedAt && time < nextFrom), nextFrom]
    const gaps = ends.map((end, at) => ({ begin: ends[at - 1] ?? startedAt, end }))
    const felt = gaps.filter(({ begin }) => begin <= to + aftermathMs)

    return felt.reduce((longest, { begin, end }) => Math.max(longest, end - begin), 0)
  })
}

/** The failover times in ms: from each kill of the leader until a newly sent order is answered. Null if none was answered. */
export function computeFailoverTimes(faults: readonly InjectedFault[], answers: readonly Answer[]): (number | null)[] {
  const byAnswer = answers.toSorted((a, b) => a.returned - b.returned)
  const kills = faults.filter(fault => fault.leaderKilled)
  return kills.map(({ startedAt }) => {
    const next = byAnswer.find(answer => answer.invoked >= startedAt)
    return next === undefined ? null : next.returned - startedAt
  })
}

/** For each fault, the latency in ms of the slowest look-up during the fault or within 1 s of its end; null if none ran. */
export function computeMaxLookupLatencies(
  faults: readonly InjectedFault[],
  lookups: readonly Answer[],
): (number | null)[] {
  return faults.map(({ startedAt, endedAt }) => {
    const felt = lookups.filter(({ invoked, returned }) => returned >= startedAt && invoked <= endedAt + aftermathMs)
    const longer = (slowest: number | null, { invoked, returned }: Answer) => Math.max(slowest ?? 0, returned - invoked)
    return felt.reduce(longer, null)
  })
}
