import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { ReadThrottle } from './read-throttle.ts'
import { TimedResponse } from './request-durations.ts'

/** With this many pipelined requests queued on all connections together, the server throttles its reading. */
const throttleThreshold = 128

/**
 * How many pipelined requests may queue in total. This is far above `throttleThreshold`, because a single read from a
 * socket can bring 2,500 requests before the throttling starts.
 */
const maxQueuedTotal = 4096

/** How long a client may stop reading a large response before it is disconnected, to free the response's memory. */
const stallTimeoutMs = 5000

/** `stallTimeoutMs` applies only to responses with more than this many bytes still buffered. */
const stallThresholdBytes = 16 * 1024

interface PendingRequest {
  readonly response: ServerResponse
  readonly handle: () => void
}

/**
 * Limits HTTP pipelining. The requests of a connection are handled one at a time, each once the previous response has
 * been sent, so a client that reads nothing holds only one response in memory.
 */
export class PendingRequestTracker {
  /** The pending requests of each connection, oldest first. The first is in progress, and the rest are queued. */
  readonly #requestsBySocket = new WeakMap<Socket, PendingRequest[]>()
  readonly #throttle = new ReadThrottle(socket => this.#isReadyForInput(socket))
  /** The queued requests of all connections together. */
  #queuedCount = 0

  onConnection(socket: Socket): void {
    const requests: PendingRequest[] = []
    this.#requestsBySocket.set(socket, requests)
    this.#throttle.onConnection(socket)

    socket.once('close', () => {
      this.#queuedCount -= countQueued(requests)
      requests.length = 0
    })
  }

  /** Calls `handle` when it's the request's turn. Returns false if too many requests are queued already. */
  add({ socket }: IncomingMessage, response: ServerResponse, handle: () => void): boolean {
    const requests = this.#requestsBySocket.get(socket) as PendingRequest[]
    const mustQueue = requests.length > 0
    if (mustQueue) {
      if (this.#queuedCount >= throttleThreshold) this.#throttle.activate()
      if (this.#queuedCount >= maxQueuedTotal) return false
      this.#queuedCount++
    }

    requests.push({ response, handle })
    response.on('finish', () => this.#finishOldest(socket, requests))
    if (!mustQueue) handle()

    return true
  }

  /** The last pending response on a connection. Skips incomplete requests, because they never get a response. */
  findLastPendingResponse(socket: Socket): ServerResponse | undefined {
    return this.#requestsBySocket.get(socket)?.findLast(({ response }) => response.req.complete)?.response
  }

  /** Removes the request that was in progress. The next one, if any, leaves the queue to take its place. */
  #finishOldest(socket: Socket, requests: PendingRequest[]): void {
    requests.shift()

    const next = requests[0]
    if (next !== undefined) {
      this.#queuedCount--
      // Other connections get their turn first.
      setImmediate(next.handle)
    }

    if (this.#isReadyForInput(socket)) this.#throttle.resume(socket)
  }

  /** Whether a connection is idle, or its only request is still receiving its body. */
  #isReadyForInput(socket: Socket): boolean {
    const requests = this.#requestsBySocket.get(socket) as PendingRequest[]
    return requests.length === 0 || requests[0]?.response.req.complete === false
  }
}

/** How many of a connection's pending requests are waiting behind the one in progress. */
function countQueued(requests: readonly PendingRequest[]): number {
  return Math.max(0, requests.length - 1)
}

const customStallTimeoutsMs = new WeakMap<ServerResponse, number>()

/** Replaces `stallTimeoutMs` for one response. Call it before sending, and only for a trusted client. */
export function setStallTimeout(response: ServerResponse, timeoutMs: number): void {
  customStallTimeoutsMs.set(response, timeoutMs)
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
    socket.setTimeout(customStallTimeoutsMs.get(this) ?? stallTimeoutMs)

    // Node sets its keep-alive timeout in its own 'finish' listener, so the old timeout must be restored before that.
    return this.prependOnceListener('finish', () => socket.setTimeout(previousTimeoutMs))
  }
}
