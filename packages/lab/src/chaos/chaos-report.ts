import { getProcessName } from '@bazaar/contract'
import { alignLeft, formatCount, formatMs, formatTextTable, pluralize, roundDeep } from '@bazaar/terminal'
import { createLabReport, type LabReport } from '../bench/report.ts'
import { summarizeLatencies } from '../workload/statistics.ts'
import type { ChaosResult } from './run-chaos.ts'

interface Check {
  name: string
  result: string
  passed: boolean
}

/** How one fault affected the clients. */
interface FaultImpact {
  /** The fault and its target, separated by a space. */
  label: string
  stallMs: number
  slowestLookupMs: number | null
}

export function buildChaosReport(result: ChaosResult): LabReport {
  const { history, options, elapsedMs } = result
  const checks = buildChecks(result)
  const checkRows = checks.map(check => [check.name, check.result, check.passed ? 'ok' : 'FAILED'])
  const details = collectFailureDetails(result)

  return createLabReport({
    sections: [
      `Bazaar chaos · ${pluralize(options.clients, 'client')} · ${(elapsedMs / 1000).toFixed(0)} s · ` +
        `${pluralize(history.faults.length, 'fault')} · seed ${options.seed}`,
      `Client wait times (ms)\n\n${formatWaitTable(result)}`,
      ...formatFailoverSummary(result),
      formatTextTable([alignLeft('check'), alignLeft('result'), alignLeft('')], checkRows),
      ...(details.length === 0 ? [] : [details.join('\n')]),
      formatConclusion(result),
    ],
    failures: checks.every(check => check.passed) ? [] : [`to reproduce, rerun with --seed ${options.seed}`],
    json: buildJson(result),
  })
}

const areReplicasIdentical = ({ sha256 }: ChaosResult): boolean => new Set(sha256).size === 1

const countWrongOrders = ({ audit, readBack }: ChaosResult): number =>
  audit.wrong + readBack.mismatches + readBack.unread

function buildChecks(result: ChaosResult): Check[] {
  const { history, failoversMs, stock, sha256, linearizability, monotonicReads } = result
  const { requests, failed, retried, acknowledged, calls, lookups } = history
  const { lost, duplicated } = result.audit
  const wrong = countWrongOrders(result)
  const isIdentical = areReplicasIdentical(result)
  const stockMismatch = stock.wrong === 0 ? '' : `, wrong for ${pluralize(stock.wrong, 'product')}`
  const hashSummary = isIdentical ? `sha256 ${sha256[0]?.slice(0, 16)}…` : 'differ'

  const checks: Check[] = [
    {
      name: 'requests',
      result: `${formatCount(requests - failed - retried)} completed, ${failed} failed`,
      passed: failed === 0,
    },
    { name: '  retried', result: `${retried}, while the frontend was down or the disk was full`, passed: true },
    {
      name: 'orders',
      result: `${formatCount(acknowledged.length)} acknowledged: ${lost} lost, ${wrong} wrong, ${duplicated} duplicated`,
      passed: lost + wrong + duplicated === 0,
    },
    {
      name: 'stock',
      result: `${formatCount(stock.actual)} units shown, ${formatCount(stock.expected)} in the log${stockMismatch}`,
      passed: stock.wrong === 0,
    },
    { name: 'replicas', result: `${sha256.length} logs, ${hashSummary}`, passed: isIdentical },
    {
      name: 'linearizable',
      result: `${formatCount(calls.length)} orders, changes, and order queries`,
      passed: linearizability.ok,
    },
    { name: 'monotonic reads', result: `${formatCount(lookups.length)} lookups`, passed: monotonicReads.ok },
  ]

  const unrecoveredCount = failoversMs.filter(time => time === null).length
  if (unrecoveredCount > 0) {
    const message = `no order was acknowledged after ${pluralize(unrecoveredCount, 'leader kill')}`
    checks.push({ name: 'failover', result: message, passed: false })
  }

  return checks
}

function collectFailureDetails(result: ChaosResult): string[] {
  const { history, audit, readBack, sha256, linearizability, monotonicReads } = result
  const details = [...history.failures, ...audit.examples, ...readBack.examples]

  if (!areReplicasIdentical(result)) {
    details.push(...sha256.map((hash, index) => `${getProcessName('order', index + 1)}: ${hash}`))
  }
  if (!linearizability.ok) details.push(linearizability.explanation)
  if (!monotonicReads.ok) details.push(monotonicReads.explanation)

  return details
}

function buildJson(result: ChaosResult): object {
  const { history, audit, failoversMs } = result
  const faultsByKind = Map.groupBy(history.faults, ({ fault }) => fault)

  return roundDeep({
    faults: Object.fromEntries(Array.from(faultsByKind, ([kind, faults]) => [kind, faults.length])),
    requests: history.requests,
    failed: history.failed,
    retried: history.retried,
    acknowledged: history.acknowledged.length,
    lost: audit.lost,
    wrong: countWrongOrders(result),
    duplicated: audit.duplicated,
    stock: result.stock,
    replicasIdentical: areReplicasIdentical(result),
    sha256: result.sha256,
    linearizable: result.linearizability.ok,
    lookupsNeverBack: result.monotonicReads.ok,
    stallMs: summarizeLatencies(result.stallsMs),
    failoverMs: { ...summarizeLatencies(failoversMs), count: failoversMs.length },
    failures: history.failures,
    seed: result.options.seed,
    seconds: result.elapsedMs / 1000,
  })
}

function formatWaitTable({ history, stallsMs, slowestLookupsMs }: ChaosResult): string {
  const impacts: FaultImpact[] = history.faults.map(({ fault, target }, index) => ({
    label: `${fault} ${fault === 'enospc' ? 'replicas' : target}`,
    stallMs: stallsMs[index] ?? 0,
    slowestLookupMs: slowestLookupsMs[index] ?? null,
  }))

  const groups = [...Map.groupBy(impacts, ({ label }) => label)].sort(([a], [b]) => a.localeCompare(b))
  const rows = groups.map(([label, group]) => [...label.split(' '), ...formatImpactCells(group)])
  rows.push(['all', '', ...formatImpactCells(impacts)])

  const headings = [
    alignLeft('fault'),
    alignLeft('target'),
    'count',
    'order stall p50',
    'p99',
    'max',
    'slowest lookup p50',
    'max',
  ]
  return formatTextTable(headings, rows)
}

function formatImpactCells(impacts: readonly FaultImpact[]): string[] {
  const stalls = summarizeLatencies(impacts.map(({ stallMs }) => stallMs))
  const lookups = summarizeLatencies(impacts.map(({ slowestLookupMs }) => slowestLookupMs))
  const times = [stalls.p50, stalls.p99, stalls.max, lookups.p50, lookups.max]

  return [String(impacts.length), ...times.map(formatMs)]
}

function formatFailoverSummary({ failoversMs }: ChaosResult): string[] {
  const { count, p50, p99, max } = summarizeLatencies(failoversMs)
  if (count === 0) return []

  const times = `p50 ${formatMs(p50)}, p99 ${formatMs(p99)}, max ${formatMs(max)} ms`
  return [`Time to the next acknowledged order after ${pluralize(count, 'leader kill')}: ${times}`]
}

/** Answers two questions: did the clients notice the faults, and did all replicas end up with the same file? */
function formatConclusion(result: ChaosResult): string {
  const { history, stallsMs, sha256 } = result
  const { requests, failed, retried } = history
  const longestStall = formatMs(summarizeLatencies(stallsMs).max)

  const clientAnswer =
    failed === 0
      ? `No: none of ${formatCount(requests)} requests failed; the longest wait for an order was ${longestStall} ms.`
      : `Yes: ${formatCount(failed)} of ${formatCount(requests)} requests failed.`
  const retryNote =
    retried === 0
      ? ''
      : ` ${pluralize(retried, 'request')} had to be retried while the frontend was down or the disk was full.`
  const replicaAnswer = areReplicasIdentical(result)
    ? `Yes: all ${sha256.length} files have the same SHA-256.`
    : `No: the ${sha256.length} files have ${new Set(sha256).size} different SHA-256 hashes.`

  return (
    `Can the clients notice the failures? ${clientAnswer}${retryNote}\n` +
    `Do all the order service replicas end up with the same database file? ${replicaAnswer}`
  )
}
