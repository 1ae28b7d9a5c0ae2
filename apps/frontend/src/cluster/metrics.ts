import { statSync } from 'node:fs'
import { rethrowUnexpected } from '@bazaar/contract'
import { lastBackupFile } from '@bazaar/data-directory'
import type { MetricsRegistry } from '@bazaar/service'
import type { CertificateState } from '../http/certificate.ts'
import type { ClusterMonitor } from './monitor.ts'

/** How long to wait for a process's metrics before reporting it as down. Prometheus itself gives up after 10 s. */
const metricsTimeoutMs = 1000

export interface MetricsSource {
  metrics(options: { timeoutMs: number }): Promise<string>
}

const beginOfSample = /^([^#\s{][^\s{]*)(?:\{(.*)\})? (?=\S+$)/

/** Merges the Prometheus metrics of all processes into one text, with a label for the process on each sample. */
export async function collectClusterMetrics(
  processes: ReadonlyMap<string, MetricsSource>,
  cluster: ClusterMonitor,
  own: string,
): Promise<string> {
  const asked = Array.from(processes, async ([name, process]) => {
    const text = await process.metrics({ timeoutMs: metricsTimeoutMs }).catch(rethrowUnexpected)
    return { name, text }
  })
  const [status, obstacle, ...all] = await Promise.all([cluster.status(), cluster.getReadinessError(), ...asked])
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
      line.replace(
        beginOfSample,
        (_, sample, labels) => `${sample}{process="${process}"${labels ? `,${labels}` : ''}} `,
      ),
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

/** Adds gauges for the TLS certificate and the last backup. A gauge is omitted if there is no certificate or no backup. */
export function registerMaintenanceMetrics(
  { gauge }: Pick<MetricsRegistry, 'gauge'>,
  certificate: CertificateState | null,
): void {
  gauge('bazaar_last_backup_timestamp_seconds', 'When bazaar backup made its last copy.', () => {
    const lastCopy = statSync(lastBackupFile, { throwIfNoEntry: false })
    return lastCopy === undefined ? [] : lastCopy.mtimeMs / 1000
  })
  if (certificate === null) return

  const seconds = (time: 'validFrom' | 'validTo') => () => Date.parse(certificate.current[time]) / 1000
  gauge('bazaar_certificate_begin_timestamp_seconds', 'Since when the served certificate holds.', seconds('validFrom'))
  gauge('bazaar_certificate_end_timestamp_seconds', 'When the served certificate ends.', seconds('validTo'))
  gauge('bazaar_certificate_unusable', '1 while certificate and key do not fit.', () =>
    Number(certificate.reloadError !== null),
  )
}
