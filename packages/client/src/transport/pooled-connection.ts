import { Client, type Dispatcher as Undici } from 'undici'
import type { DispatchOptions } from './dispatcher.ts'

/** A request waited so long for a free connection that it was dropped unsent. */
export class QueueTimeoutError extends Error {}

/**
 * Creates a connection for undici's `Pool`. It drops a request that was aborted or waited too long in the pool's queue.
 * A plain `Client` disconnects when it gets an aborted request, so each one would cost a new connection.
 *
 * It patches `dispatch`, because a subclass of `Client` would load undici even for a client that uses `fetch`.
 */
export function createPooledConnection(origin: URL, clientOptions: Client.Options): Undici {
  const client = new Client(origin, clientOptions)
  const dispatch = client.dispatch.bind(client)

  client.dispatch = (options, handler) => {
    const { signal, delivery } = options as DispatchOptions
    if (signal.aborted || (delivery !== undefined && performance.now() > delivery.sendBy)) {
      // An unsent request has no controller. undici passes null, too, although its types don't say so.
      handler.onResponseError?.(null as never, signal.reason ?? new QueueTimeoutError())
      return true
    }

    if (delivery !== undefined) {
      // undici calls this once it has a connection, right before it writes the request.
      const onRequestStart = handler.onRequestStart?.bind(handler)
      handler.onRequestStart = (controller, context) => {
        delivery.isSent = true
        onRequestStart?.(controller, context)
      }
    }

    return dispatch(options, handler)
  }

  return client
}
