import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { TimedResponse } from './request-durations.ts'

/** How many pipelined requests may queue on one connection. Node keeps 8 KB of memory for each. */
const maxQueuedPerConnection = 128

/** How many pipelined requests may queue on all connections together. */
const maxQueuedTotal = 4096

/** How long a client may stop reading a large response before it is disconnected, to free the response's memory. */
const stallTimeoutMs = 5000

/** `stallTimeoutMs` applies only to responses with more than this many bytes still buffered. */
const stallThresholdBytes = 16 * 1024

/** Tracks the pending requests of each connection, to limit HTTP pipelining. */
export class PendingRequestTracker {
  /** The pending responses of each connection, oldest first. The first is in progress, and the rest are queued. */
  readonly #responsesBySocket = new WeakMap<Socket, ServerResponse[]>()
  /** The queued responses of all connections together. */
  #queuedCount = 0

  /** Registers a request. Returns false if too many pipelined requests are queued already. */
  add({ socket }: IncomingMessage, response: ServerResponse): boolean {
    const responses = this.#responsesBySocket.get(socket) ?? this.#trackConnection(socket)
    const mustQueue = responses.length > 0
    if (mustQueue) {
      const isQueueFull = countQueued(responses) >= maxQueuedPerConnection || this.#queuedCount >= maxQueuedTotal
      if (isQueueFull) return false
      this.#queuedCount++
    }

    responses.push(response)
    response.on('finish', () => this.#finishOldest(responses))

    return true
  }

  /** The last pending response on a connection. Skips incomplete requests, because they never get a response. */
  findLastPendingResponse(socket: Socket): ServerResponse | undefined {
    return this.#responsesBySocket.get(socket)?.findLast(({ req }) => req.complete)
  }

  /** Removes the response that was in progress. The next one, if any, leaves the queue to take its place. */
  #finishOldest(responses: ServerResponse[]): void {
    if (countQueued(responses) > 0) this.#queuedCount--
    responses.shift()
  }

  #trackConnection(socket: Socket): ServerResponse[] {
    const responses: ServerResponse[] = []
    this.#responsesBySocket.set(socket, responses)
    socket.once('close', () => {
      this.#queuedCount -= countQueued(responses)
      responses.length = 0
    })

    return responses
  }
}

/** How many of a connection's pending responses are waiting behind the one in progress. */
function countQueued(responses: readonly ServerResponse[]): number {
  return Math.max(0, responses.length - 1)
}

/** A response that closes its connection if the client stops reading it. */
export class StallGuardedResponse<Request extends IncomingMessage = IncomingMessage> extends TimedResponse<Request> {
  // biome-ignore lint/suspicious/noExplicitAny: Node's method has three signatures
  override end(...args: any[]): this {
    super.end(...args)
    const { socket } = this
    if (socket === null || socket.writableLength <= stallThresholdBytes) return this

    const previousTimeoutMs = socket.timeout ?? 0
    // An idle timeout: it restarts whenever the client reads something.
    socket.setTimeout(stallTimeoutMs)

    // Node sets its keep-alive timeout in its own 'finish' listener, so the old timeout must be restored before that.
    return this.prependOnceListener('finish', () => socket.setTimeout(previousTimeoutMs))
  }
}
