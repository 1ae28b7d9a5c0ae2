import { type IncomingMessage, ServerResponse } from 'node:http'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'

/** The upper limits of the buckets for request durations, in seconds. Most requests take less than a millisecond. */
const bounds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

/** A histogram for Prometheus metrics: counts how many values fall into each bucket. */
export class Histogram {
  /** The highest value of each bucket, in rising order. Higher values are counted in one more bucket. */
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

interface TimedRoute {
  readonly method: string
  readonly route: string
  readonly byStatus: Map<number, Histogram>
}

/** A response that records the request's duration at `end()`. The `finish` event would include the client's download time. */
export class TimedResponse<Request extends IncomingMessage = IncomingMessage> extends ServerResponse<Request> {
  readonly #beganAt = performance.now()
  timedRoute: TimedRoute | null = null

  // biome-ignore lint/suspicious/noExplicitAny: Node's method has three signatures
  override end(...parts: any[]): this {
    if (this.timedRoute !== null) {
      const { byStatus } = this.timedRoute
      let durations = byStatus.get(this.statusCode)
      if (durations === undefined) {
        durations = new Histogram(bounds)
        byStatus.set(this.statusCode, durations)
      }

      durations.observe((performance.now() - this.#beganAt) / 1000)
      this.timedRoute = null
    }

    return super.end(...parts)
  }
}

/** Measures how long requests take, by route and status. Streams that never end are left out. */
export class RequestDurationMetrics {
  readonly #routes: TimedRoute[] = []

  /** Call this before the routes are added, because only routes that are added later are measured. */
  attach(app: Pick<FastifyInstance, 'addHook'>): void {
    app.addHook('onRoute', route => {
      const timedRoute: TimedRoute = { method: String(route.method), route: route.url, byStatus: new Map() }
      this.#routes.push(timedRoute)

      const begin = (_request: FastifyRequest, reply: FastifyReply, done: () => void): void => {
        ;(reply.raw as TimedResponse).timedRoute = timedRoute
        done()
      }

      route.onRequest = [begin, ...[route.onRequest ?? []].flat()]
    })
  }

  /** The duration histograms by route and status, labelled with OpenTelemetry's attribute names. */
  get values(): LabeledValue[] {
    return this.#routes.flatMap(({ method, route, byStatus }) =>
      Array.from(byStatus, ([status, value]) => ({
        labels: { http_request_method: method, http_route: route, http_response_status_code: status },
        value,
      })),
    )
  }
}
