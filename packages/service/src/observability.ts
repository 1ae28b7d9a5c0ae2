import { bazaarVersion } from '@bazaar/contract'
import { Histogram, type LabeledValue } from './request-durations.ts'
import type { Service } from './service.ts'

export function getRssMiB(): number {
  return Math.round(getRssBytes() / 2 ** 20)
}

/** Returns the resident memory in bytes. Reading it needs a file descriptor; if none is free, returns the peak. */
function getRssBytes(): number {
  try {
    return process.memoryUsage.rss()
  } catch (error) {
    if (!['EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
    return process.resourceUsage().maxRSS * 1024
  }
}

export function registerHealthRoute(app: Service): void {
  app.get('/health', () => ({ status: 'ok' }))
}

type Labels = LabeledValue['labels']
type MetricValue = number | Histogram | readonly LabeledValue[]
type AddMetric<Value extends MetricValue> = (name: string, help: string, read: () => Value | Promise<Value>) => void

/** Adds metrics to `GET /metrics`. A metric is computed only when it is read, so it doesn't slow other requests. */
export interface MetricsRegistry {
  gauge: AddMetric<number | readonly LabeledValue[]>
  counter: AddMetric<number>
  histogram: AddMetric<Histogram | readonly LabeledValue[]>
}

interface Metric {
  type: keyof MetricsRegistry
  name: string
  help: string
  read: () => MetricValue | Promise<MetricValue>
}

/** Adds `GET /metrics` in the Prometheus text format (0.0.4). Use it only on internal sockets. */
export function registerMetricsRoute(app: Service): MetricsRegistry {
  const metrics: Metric[] = []
  const registry: MetricsRegistry = {
    gauge: (name, help, read) => metrics.push({ type: 'gauge', name, help, read }),
    counter: (name, help, read) => metrics.push({ type: 'counter', name, help, read }),
    histogram: (name, help, read) => metrics.push({ type: 'histogram', name, help, read }),
  }
  registerProcessMetrics(registry)

  app.get('/metrics', async (_request, reply) => {
    reply.header('content-type', 'text/plain; version=0.0.4; charset=utf-8')
    const lines = await Promise.all(metrics.map(formatMetric))
    return `${lines.flat().join('\n')}\n`
  })

  return registry
}

function registerProcessMetrics({ gauge, counter }: MetricsRegistry): void {
  gauge('bazaar_build_info', 'Always 1. The label has the version that the process runs.', () => [
    { labels: { version: bazaarVersion }, value: 1 },
  ])
  gauge('process_resident_memory_bytes', 'Resident memory in bytes.', getRssBytes)
  counter('process_cpu_seconds_total', 'User and system CPU time in seconds.', getCpuSeconds)
  gauge('process_uptime_seconds', 'Seconds since the process started.', () => process.uptime())
  gauge(
    'nodejs_eventloop_utilization',
    'Fraction of the time since startup that the event loop was busy, from 0 to 1.',
    () => performance.eventLoopUtilization().utilization,
  )
}

async function formatMetric({ type, name, help, read }: Metric): Promise<string[]> {
  const reading = await read()
  const isUnlabeled = typeof reading === 'number' || reading instanceof Histogram
  const series = isUnlabeled ? [{ labels: {}, value: reading }] : reading
  const samples = series.flatMap(({ labels, value }) =>
    value instanceof Histogram ? formatHistogram(name, labels, value) : formatSample(name, labels, value),
  )

  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...samples]
}

/** Formats a histogram for Prometheus, where each bucket's count includes all smaller buckets. */
function formatHistogram(name: string, labels: Labels, { bounds, counts, sum }: Histogram): string[] {
  let cumulativeCount = 0
  const buckets = counts.map((bucketCount, index) => {
    cumulativeCount += bucketCount
    return formatSample(`${name}_bucket`, { ...labels, le: bounds[index] ?? '+Inf' }, cumulativeCount)
  })

  return [...buckets, formatSample(`${name}_sum`, labels, sum), formatSample(`${name}_count`, labels, cumulativeCount)]
}

/** Formats one line of `GET /metrics`. Names and labels come from the shop's own code, so they need no escaping. */
function formatSample(name: string, labels: Labels, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${text}"`)
  const labelSet = pairs.length === 0 ? '' : `{${pairs.join(',')}}`
  return `${name}${labelSet} ${value}`
}

function getCpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}
