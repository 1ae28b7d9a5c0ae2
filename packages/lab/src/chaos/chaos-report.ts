import { formatCount, formatMs, formatTextTable, pluralize, roundDeep } from '@bazaar/cli/terminal'
import { createLabReport, type LabReport } from '../bench/report.ts'
import { summarizeLatencies } from '../workload/statistics.ts'
import type { ChaosResult } from './run-chaos.ts'

export function buildChaosReport(result: ChaosResult): LabReport {
  const { record, stallsMs, failoversMs, stock, sha256, options, elapsedMs, orders, lookups, readBack, audit } = result
  const { faults, requests, failed, retried, failures } = record
  const { lost, duplicated } = audit
  const wrong = audit.wrong + readBack.mismatches + readBack.unread
  const isSame = new Set(sha256).size === 1
  const counts = `${lost} lost, ${wrong} wrong, ${duplicated} duplicated`
  const wrongOf = stock.wrong === 0 ? '' : `, wrong for ${pluralize(stock.wrong, 'product')}`
  const units = `${formatCount(stock.actual)} units shown, ${formatCount(stock.expected)} by the log${wrongOf}`
  const hashes = isSame ? `sha256 ${sha256[0]?.slice(0, 16)}…` : 'differ'
  const unanswered = failoversMs.filter(time => time === null).length
  const silence = `after ${pluralize(unanswered, 'kill')} of the leader no order was answered any more`
  const checks: (readonly [what: string, found: string, isRight: boolean])[] = [
    ['requests', `${formatCount(requests - failed - retried)} answered, ${failed} failed`, failed === 0],
    ['  sent again', `${retried}, while the front-end was down or the disk full`, true],
    ['orders', `${formatCount(record.acknowledged.length)} acknowledged: ${counts}`, lost + wrong + duplicated === 0],
    ['stock', units, stock.wrong === 0],
    ['replicas', `${sha256.length} logs, ${hashes}`, isSame],
    ['linearizable', `${formatCount(record.calls.length)} orders, changes and order queries`, orders.ok],
    ['never back in time', `${formatCount(record.lookups.length)} look-ups`, lookups.ok],
    ...(unanswered === 0 ? [] : [['failover', silence, false] as const]),
  ]

  const rows = checks.map(([what, found, isRight]) => [what, found, isRight ? 'ok' : 'FAILED'])
  const details = [
    ...failures,
    ...audit.examples,
    ...readBack.examples,
    ...(isSame ? [] : sha256.map((hash, at) => `order-${at + 1}: ${hash}`)),
    ...[orders, lookups].flatMap(verdict => (verdict.ok ? [] : [verdict.explanation])),
  ]

  return createLabReport({
    sections: [
      `Bazaar chaos · ${pluralize(options.clients, 'client')} · ${(elapsedMs / 1000).toFixed(0)} s · ` +
        `${pluralize(faults.length, 'fault')} · seed ${options.seed}`,
      ...waits(result),
      formatTextTable(['<check', '<found', '<'], rows),
      ...(details.length === 0 ? [] : [details.join('\n')]),
      answers(result, isSame),
    ],
    failures: checks.every(([, , isRight]) => isRight) ? [] : [`run it again with --seed ${options.seed}`],
    json: roundDeep({
      faults: Object.fromEntries(
        [...Map.groupBy(faults, ({ fault }) => fault)].map(([kind, { length }]) => [kind, length]),
      ),
      requests,
      failed,
      retried,
      acknowledged: record.acknowledged.length,
      lost,
      wrong,
      duplicated,
      stock,
      replicasIdentical: isSame,
      sha256,
      linearizable: orders.ok,
      lookupsNeverBack: lookups.ok,
      stallMs: summarizeLatencies(stallsMs),
      failoverMs: { ...summarizeLatencies(failoversMs), count: failoversMs.length },
      failures,
      seed: options.seed,
      seconds: elapsedMs / 1000,
    }),
  })
}

function waits({ record, stallsMs, slowestLookupsMs, failoversMs }: ChaosResult): string[] {
  const felt = record.faults.map(({ fault, target }, at) => {
    const name = `${fault} ${fault === 'enospc' ? 'replicas' : target}`
    return { name, stallMs: stallsMs[at] ?? 0, lookupMs: slowestLookupsMs[at] ?? null }
  })

  const row = (name: string, group: typeof felt): string[] => {
    const { p50, p99, max } = summarizeLatencies(group.map(({ stallMs }) => stallMs))
    const lookups = summarizeLatencies(group.map(({ lookupMs }) => lookupMs))
    return [...name.split(' '), String(group.length), ...[p50, p99, max, lookups.p50, lookups.max].map(formatMs)]
  }

  const groups = [...Map.groupBy(felt, ({ name }) => name)].sort(([a], [b]) => a.localeCompare(b))
  const headings = ['<fault', '<target', 'times', 'no order p50', 'p99', 'max', 'slowest look-up p50', 'max']
  const table = formatTextTable(headings, [...groups.map(([name, group]) => row(name, group)), row('all ', felt)])
  const { count, p50, p99, max } = summarizeLatencies(failoversMs)
  const failover = `p50 ${formatMs(p50)}, p99 ${formatMs(p99)}, max ${formatMs(max)} ms`

  return [
    `How long the clients had to wait (ms)\n\n${table}`,
    ...(count === 0
      ? []
      : [`After ${pluralize(count, 'kill')} of the leader the next order was answered in: ${failover}`]),
  ]
}

/** The report's conclusion: did clients notice the faults, and do all replicas end up with the same file? */
function answers({ record, stallsMs, sha256 }: ChaosResult, isSame: boolean): string {
  const { requests, failed, retried } = record
  const longest = formatMs(summarizeLatencies(stallsMs).max)
  const noticed =
    failed === 0
      ? `No: none of ${formatCount(requests)} requests failed; the longest wait for an order was ${longest} ms.`
      : `Yes: ${formatCount(failed)} of ${formatCount(requests)} requests failed.`
  const sentAgain = ` While the front-end itself was down or the disk full, ${pluralize(retried, 'request')} had to be sent again.`
  const same = isSame
    ? `Yes: all ${sha256.length} files have the same SHA-256.`
    : `No: the ${sha256.length} files have ${new Set(sha256).size} different SHA-256.`

  return (
    `Can the clients notice the failures? ${noticed}${retried === 0 ? '' : sentAgain}\n` +
    `Do all the order service replicas end up with the same database file? ${same}`
  )
}
