import { Histogram, type LabeledValue } from './request-durations.ts'
import type { Service } from './service.ts'

export function getRssMiB(): number {
  return Math.round(rssBytes() / 2 ** 20)
}

/** Returns the resident memory in bytes. Reading it needs a file descriptor; if none is free, returns the peak value instead. */
function rssBytes(): number {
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
type Measured = number | Histogram | readonly LabeledValue[]
type AddMetric<Value extends Measured> = (name: string, help: string, read: () => Value) => void

/** Functions that add metrics to `GET /metrics`. A metric is computed only when read, so it does not slow other requests. */
export interface MetricsRegistry {
  gauge: AddMetric<number | readonly LabeledValue[]>
  counter: AddMetric<number>
  histogram: AddMetric<Histogram | readonly LabeledValue[]>
}

/** Adds `GET /metrics` in the text format of Prometheus (0.0.4). Use it only on internal sockets, and not for the public. */
export function registerMetricsRoute(app: Service): MetricsRegistry {
  const metrics: { type: keyof MetricsRegistry; name: string; help: string; read: () => Measured }[] = []

  const add =
    (type: keyof MetricsRegistry): AddMetric<Measured> =>
    (name, help, read) =>
      metrics.push({ type, name, help, read })

  const [gauge, counter, histogram] = [add('gauge'), add('counter'), add('histogram')]
  gauge('process_resident_memory_bytes', 'Resident memory in bytes.', rssBytes)
  counter('process_cpu_seconds_total', 'User and system CPU time in seconds.', cpuSeconds)
  gauge('process_uptime_seconds', 'Seconds since the process started.', () => process.uptime())
  gauge(
    'nodejs_eventloop_utilization',
    'Share of the time that the event loop was busy, 0..1, since the start.',
    () => performance.eventLoopUtilization().utilization,
  )
  app.get('/metrics', async (_request, reply) => {
    reply.header('content-type', 'text/plain; version=0.0.4; charset=utf-8')
    const lines = metrics.flatMap(({ type, name, help, read }) => [
      `# HELP ${name} ${help}`,
      `# TYPE ${name} ${type}`,
      ...samplesOf(name, read()),
    ])

    return `${lines.join('\n')}\n`
  })

  return { gauge, counter, histogram }
}

function samplesOf(name: string, measured: Measured): string[] {
  const isAlone = typeof measured === 'number' || measured instanceof Histogram
  return (isAlone ? [{ labels: {}, value: measured }] : measured).flatMap(({ labels, value }) =>
    value instanceof Histogram ? samplesOfHistogram(name, labels, value) : sample(name, labels, value),
  )
}

/** Formats a histogram for Prometheus, where each bucket's count includes all smaller buckets. */
function samplesOfHistogram(name: string, labels: Labels, { bounds, counts, sum }: Histogram): string[] {
  let count = 0
  const buckets = counts.map((more, place) => {
    count += more
    return sample(`${name}_bucket`, { ...labels, le: bounds[place] ?? '+Inf' }, count)
  })

  return [...buckets, sample(`${name}_sum`, labels, sum), sample(`${name}_count`, labels, count)]
}

/** Returns one line of the answer to `GET /metrics`. Names and labels come from the shop's own code, so they need no escaping. */
function sample(name: string, labels: Labels, value: number): string {
  const pairs = Object.entries(labels).map(([label, text]) => `${label}="${text}"`)
  return `${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}`
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1e6
}
