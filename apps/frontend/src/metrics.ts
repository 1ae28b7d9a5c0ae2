import { X509Certificate } from 'node:crypto'
import { readFileSync, statSync } from 'node:fs'
import { expectFailure, type KeyPairFiles, lastCopyFile } from '@bazaar/contract'
import type { Metrics } from '@bazaar/service'
import type { ClusterOverview } from './cluster-overview.ts'

/** How long a process may take to tell its metrics. After that it counts as down. Prometheus itself waits for 10 s. */
const metricsTimeoutMs = 1000

export interface MetricsSource {
  metrics(options: { timeoutMs: number }): Promise<string>
}

const beginOfSample = /^([^#\s{][^\s{]*)(?:\{(.*)\})? (?=\S+$)/

/**
 * The metrics of all processes in one text. Each metric has its process as a label. Takes at most `metricsTimeoutMs`.
 *
 * @param own the name of this front-end, for the metrics about the whole shop
 */
export async function mergedMetrics(
  processes: ReadonlyMap<string, MetricsSource>,
  cluster: ClusterOverview,
  own: string,
): Promise<string> {
  const asked = Array.from(processes, async ([name, process]) => {
    const text = await process.metrics({ timeoutMs: metricsTimeoutMs }).catch(expectFailure)
    return { name, text }
  })
  const [status, obstacle, ...all] = await Promise.all([cluster.status(), cluster.obstacle(), ...asked])
  const metrics = new Map<string, string[]>()
  for (const { name, text = '' } of all) addTo(metrics, name, text)
  const up = all.map(({ name, text }) => ({ name, value: text === undefined ? 0 : 1 }))
  const lags = [...status.replicas, ...status.catalogs].flatMap(process =>
    process.role === 'down' || !processes.has(process.name) ? [] : [{ name: process.name, value: process.lag }],
  )
  const one = (value: boolean) => [{ name: own, value: value ? 1 : 0 }]
  return [
    gauge('bazaar_ready', '1 while the shop answers look-ups and orders.', one(obstacle === null)),
    gauge('bazaar_standby', '1 while another machine sells.', one(obstacle?.reason === 'STANDBY')),
    gauge('bazaar_process_up', '1 while the process answers.', up),
    gauge('bazaar_log_lag', 'Log entries that the process is behind the longest log.', lags),
    ...[...metrics.values()].flat(),
    '',
  ].join('\n')
}

/** Adds the metrics of a process. Prometheus wants all samples of a metric together, below one description. */
function addTo(metrics: Map<string, string[]>, process: string, text: string): void {
  for (const metric of text.split(/^(?=# HELP )/m)) {
    const [, name] = /^# HELP (\S+)/.exec(metric) ?? []
    if (name === undefined) continue
    const lines = metric.trim().split('\n')
    const labelled = lines.map(line =>
      line.replace(beginOfSample, (_, sample, labels) => `${sample}{process="${process}"${labels ? `,${labels}` : ''}} `),
    )
    const known = metrics.get(name)
    if (known === undefined) metrics.set(name, labelled)
    else known.push(...labelled.filter(line => !line.startsWith('#')))
  }
}

function gauge(metric: string, help: string, values: readonly { name: string; value: number }[]): string {
  const samples = values.map(({ name, value }) => `${metric}{process="${name}"} ${value}`)
  return [`# HELP ${metric} ${help}`, `# TYPE ${metric} gauge`, ...samples].join('\n')
}

/** Metrics about the TLS certificate and the last backup. Each is missing if the shop has no certificate or no backup. */
export function careMetrics({ gauge }: Pick<Metrics, 'gauge'>, keyPair: KeyPairFiles | null): void {
  const certificate = () => new X509Certificate(readFileSync(keyPair?.cert ?? ''))
  const begin = (): number => Date.parse(certificate().validFrom)
  const end = (): number => Date.parse(certificate().validTo)
  const lastCopy = (): number => statSync(lastCopyFile).mtimeMs
  gauge('bazaar_certificate_begin_timestamp_seconds', 'Since when the certificate holds.', () => momentOf(begin))
  gauge('bazaar_certificate_end_timestamp_seconds', 'When the certificate ends.', () => momentOf(end))
  gauge('bazaar_last_backup_timestamp_seconds', 'When bazaar backup made its last copy.', () => momentOf(lastCopy))
}

/** The value of a metric that is a time, in seconds since 1970. The metric has no value if the file with the time is missing. */
function momentOf(read: () => number): { labels: Record<string, never>; value: number }[] {
  try {
    return [{ labels: {}, value: read() / 1000 }]
  } catch {
    return []
  }
}
