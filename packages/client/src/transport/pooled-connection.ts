import { Client, type Dispatcher as Undici } from 'undici'
import { type DispatchOptions, QueueTimeoutError } from './dispatcher.ts'

/**
 * Creates a connection for undici's `Pool`. It drops a request that waited too long in the pool's queue, and records
 * when a request is sent.
 *
 * It patches `dispatch`, because a subclass of `Client` would load undici even for a client that uses `fetch`.
 */
export function createPooledConnection(origin: URL, clientOptions: Client.Options): Undici {
  const client = new Client(origin, clientOptions)
  const dispatch = client.dispatch.bind(client)

  client.dispatch = (options, handler) => {
    const { delivery } = options as DispatchOptions
    if (delivery === undefined) return dispatch(options, handler)

    if (performance.now() > delivery.sendBy) {
      // An unsent request has no controller. undici's own pool passes null here too, despite its types.
      handler.onResponseError?.(null as never, new QueueTimeoutError())
      return true
    }

    // undici calls this once it has a connection, right before it writes the request.
    const onRequestStart = handler.onRequestStart?.bind(handler)
    handler.onRequestStart = (controller, context) => {
      delivery.isSent = true
      onRequestStart?.(controller, context)
    }

    return dispatch(options, handler)
  }

  return client
}
