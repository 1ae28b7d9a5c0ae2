/** What `#platform` is in Node.js. `platform-web.ts` has the same exports. Shared code imports nothing from `node:`. */

import { setMaxListeners } from 'node:events'
import { Pool } from 'undici'
import { isLocalMachineAddress } from './addresses.ts'
import type { Dispatcher, PoolLimits } from './dispatcher.ts'
import { createPooledConnection } from './pooled-connection.ts'

export { randomUUID as createKey } from 'node:crypto'

/** @param target an origin, or the path of a Unix socket */
export function createDispatcher(target: string, limits: PoolLimits): Dispatcher {
  const options = {
    ...limits,
    factory: createPooledConnection,
    // One request per connection at a time, so `connections` also limits the requests in flight.
    pipelining: 1,
    allowH2: false,
    // undici's own timeouts are off, because `Deadline` limits the whole request.
    headersTimeout: 0,
    bodyTimeout: 0,
  }
  if (/^https?:\/\//.test(target)) return new Pool(target, { ...options, ...getTlsOptions(target) })
  return new Pool('http://localhost', { ...options, socketPath: target })
}

/** Skips certificate verification for a server on this computer, because the traffic never leaves it. */
function getTlsOptions(url: string): Pool.Options {
  const isLocalHttps = url.startsWith('https:') && isLocalMachineAddress(new URL(url).hostname)
  return isLocalHttps ? { connect: { rejectUnauthorized: false } } : {}
}

/**
 * Delays a timeout's callback until pending I/O is read. A busy process could otherwise overlook a response. Returns a
 * function that cancels the callback.
 */
export function afterPendingIO(callback: () => void): () => void {
  const immediate = setImmediate(callback)
  return () => clearImmediate(immediate)
}

export const allowManyListeners = (signal: AbortSignal): void => setMaxListeners(0, signal)

/** Ends the message of a request that got no response. */
export const noResponseAdvice: string = ''

export const toBytes = (buffer: ArrayBuffer): Buffer => Buffer.from(buffer)
