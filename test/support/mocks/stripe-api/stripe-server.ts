import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { StripeMock, type StripeMockOptions } from './stripe-mock.ts'

const host = '127.0.0.1'

/** The Stripe mock on loopback. Give its `url` to a shop as `BAZAAR_STRIPE_URL`, or its `sdkOptions` to the SDK. */
export class StripeServer extends StripeMock {
  readonly #server = createServer((request, response) => {
    this.#serve(request, response).catch(() => response.destroy())
  })
  #port = 0

  /** Without a port, it takes a free one. */
  static async start({ port = 0, ...options }: StripeMockOptions & { port?: number } = {}): Promise<StripeServer> {
    const stripe = new StripeServer(options)
    await once(stripe.#server.listen(port, host), 'listening')
    stripe.#port = (stripe.#server.address() as AddressInfo).port

    return stripe
  }

  get url(): string {
    return `http://${host}:${this.#port}`
  }

  get sdkOptions(): { host: string; port: number; protocol: 'http'; telemetry: false } {
    return { host, port: this.#port, protocol: 'http', telemetry: false }
  }

  async stop(): Promise<void> {
    const closed = once(this.#server.close(), 'close')
    this.#server.closeAllConnections()
    await closed
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const result = await this.fetch(this.url + request.url, {
      method: request.method,
      headers: request.headers as Record<string, string>,
      body: (await text(request)) || null,
    })

    response.writeHead(result.status, Object.fromEntries(result.headers))
    response.end(await result.text())
  }
}
