import { isLocalMachineAddress } from '@bazaar/client'
import { ConnectionError } from '@bazaar/contract'
import { Client } from 'undici'
import { type Connection, type HttpRequest, type HttpResponse, httpResponseTimeoutMs } from './http-connection.ts'

/** Leaves room for the product list of a very large shop. */
const maxResponseBytes = 256 * 1024 * 1024

/**
 * A keep-alive connection to a shop that the benchmark didn't start. Any proxy may be in front of such a shop, so this
 * uses a complete HTTP client. It reconnects when needed, but never retries.
 */
export class RemoteConnection implements Connection {
  readonly #client: Client
  readonly #timeoutMs: number

  constructor(url: string, timeoutMs = httpResponseTimeoutMs) {
    const connect = { timeout: timeoutMs, rejectUnauthorized: !isLocalMachineAddress(new URL(url).hostname) }
    this.#client = new Client(url, { connect, maxResponseSize: maxResponseBytes })
    this.#timeoutMs = timeoutMs
  }

  async send({ method, path, json, key, token }: HttpRequest): Promise<HttpResponse> {
    const headers = {
      // Some firewalls reject requests without a user agent.
      'user-agent': 'bazaar-bench',
      'content-type': json && 'application/json',
      'idempotency-key': key,
      authorization: token && `Bearer ${token}`,
    }
    const timeout = new AbortController()
    const timer = setTimeout(() => timeout.abort(), this.#timeoutMs)

    try {
      const response = await this.#client.request({ method, path, headers, body: json, signal: timeout.signal })
      const retryAfterSeconds = Number(response.headers['retry-after'])
      return {
        status: response.statusCode,
        cacheStatus: String(response.headers['cache-status'] ?? ''),
        retryAfterMs: retryAfterSeconds > 0 ? retryAfterSeconds * 1000 : undefined,
        body: await response.body.text(),
      }
    } catch (cause) {
      // If all IP addresses of a host name fail, Node's error has no message, only a code.
      const { message, code } = cause as NodeJS.ErrnoException
      const reason = timeout.signal.aborted ? `no response within ${this.#timeoutMs / 1000} s` : message || code
      throw new ConnectionError(`${method} ${path}: ${reason}`, { cause })
    } finally {
      clearTimeout(timer)
    }
  }

  close(): void {
    void this.#client.destroy()
  }
}
