import { type IncomingMessage, ServerResponse } from 'node:http'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'

/** The upper limits of the buckets for request durations, in seconds. Most requests take less than a millisecond. */
const durationBucketsSeconds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

/**
 * A request counts as slow if its response takes this long to begin. Only the beginning is timed, because a stream or
 * a download can last for minutes without anything being wrong.
 */
const slowRequestMs = 1000

/** A histogram for Prometheus metrics: counts how many values fall into each bucket. */
export class Histogram {
  /** The upper bound of each bucket, in ascending order. Larger values are counted in an extra bucket. */
  readonly bounds: readonly number[]
  readonly counts: number[]
  sum = 0

  constructor(bounds: readonly number[]) {
    this.bounds = bounds
    this.counts = Array(bounds.length + 1).fill(0)
  }

  observe(value: number): void {
    const { bounds } = this
    let bucket = 0
    while (bucket < bounds.length && value > (bounds[bucket] as number)) bucket++

    this.counts[bucket] = (this.counts[bucket] as number) + 1
    this.sum += value
  }
}

export interface LabeledValue {
  readonly labels: Readonly<Record<string, string | number>>
  readonly value: number | Histogram
}

interface SlowRequests {
  add(reply: FastifyReply, durationMs: number): void
}

interface TimedRoute {
  readonly method: string
  readonly route: string
  readonly byStatus: Map<number, Histogram>
  readonly slowRequests: SlowRequests
}

/** A response that records its duration at `end()`. The `finish` event would include the client's download time. */
export class TimedResponse<Request extends IncomingMessage = IncomingMessage> extends ServerResponse<Request> {
  readonly #startedAt = performance.now()
  timedRoute: TimedRoute | null = null
  reply: FastifyReply | null = null

  // biome-ignore lint/suspicious/noExplicitAny: Node's method has two signatures
  override writeHead(statusCode: number, ...args: any[]): this {
    const durationMs = performance.now() - this.#startedAt
    if (durationMs >= slowRequestMs && this.reply) this.timedRoute?.slowRequests.add(this.reply, Math.round(durationMs))

    return super.writeHead(statusCode, ...args)
  }

  // biome-ignore lint/suspicious/noExplicitAny: Node's method has three signatures
  override end(...args: any[]): this {
    if (this.timedRoute !== null) {
      this.#recordDuration(this.timedRoute)
      this.timedRoute = null
    }

    return super.end(...args)
  }

  #recordDuration({ byStatus }: TimedRoute): void {
    let histogram = byStatus.get(this.statusCode)
    if (histogram === undefined) {
      histogram = new Histogram(durationBucketsSeconds)
      byStatus.set(this.statusCode, histogram)
    }

    histogram.observe((performance.now() - this.#startedAt) / 1000)
  }
}

/** Measures how long requests take, by route and status. Streams that never end are left out. */
export class RequestDurationMetrics {
  readonly #routes: TimedRoute[] = []

  /** Call this before the routes are added, because only routes that are added later are measured. */
  attach(app: Pick<FastifyInstance, 'addHook'>, slowRequests: SlowRequests): void {
    app.addHook('onRoute', route => {
      const timedRoute: TimedRoute = {
        method: String(route.method),
        route: route.url,
        byStatus: new Map(),
        slowRequests,
      }
      this.#routes.push(timedRoute)

      const tagResponse = (_request: FastifyRequest, reply: FastifyReply, done: () => void): void => {
        const response = reply.raw as TimedResponse
        response.timedRoute = timedRoute
        response.reply = reply
        done()
      }

      const existingHooks = [route.onRequest ?? []].flat()
      route.onRequest = [tagResponse, ...existingHooks]
    })
  }

  /** The duration histograms by route and status, labeled with OpenTelemetry's attribute names. */
  get values(): LabeledValue[] {
    return this.#routes.flatMap(({ method, route, byStatus }) =>
      Array.from(byStatus, ([status, value]) => ({
        labels: { http_request_method: method, http_route: route, http_response_status_code: status },
        value,
      })),
    )
  }
}
