import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { TimedResponse } from './request-durations.ts'

/** How many pipelined requests may queue on one connection. Node keeps 8 KB of memory for each. */
const waitingMax = 128

/** How many pipelined requests may queue on all connections together. */
const waitingTogetherMax = 4096

/** How long a client may stop reading a large response before it is disconnected, to free the response's memory. */
const unreadMaxMs = 5000

/** The timeout `unreadMaxMs` applies only to responses with more than this many bytes still buffered. */
const unreadBytesMin = 16 * 1024

/** Tracks the pending requests of each connection, to limit HTTP pipelining. */
export class PendingRequestTracker {
  /** The pending responses of each connection, in the order of the requests. */
  readonly #answers = new WeakMap<Socket, ServerResponse[]>()
  #waiting = 0

  /** Registers a request. Returns false if too many pipelined requests are queued already. */
  add({ socket }: IncomingMessage, answer: ServerResponse): boolean {
    const answers = this.#answers.get(socket) ?? this.#follow(socket)
    if (answers.length > 0) {
      if (answers.length > waitingMax || this.#waiting >= waitingTogetherMax) return false
      this.#waiting++
    }

    answers.push(answer)
    answer.on('finish', () => {
      if (answers.length > 1) this.#waiting--
      answers.shift()
    })

    return true
  }

  /** The last pending response on a connection. Requests that have not fully arrived are skipped, as they get no response. */
  lastPendingResponse(socket: Socket): ServerResponse | undefined {
    return this.#answers.get(socket)?.findLast(({ req }) => req.complete)
  }

  #follow(socket: Socket): ServerResponse[] {
    const answers: ServerResponse[] = []
    this.#answers.set(socket, answers)
    socket.once('close', () => {
      this.#waiting -= Math.max(0, answers.length - 1)
      answers.length = 0
    })

    return answers
  }
}

/** A response that closes its connection if the client stops reading it. */
export class StallGuardedResponse<Request extends IncomingMessage = IncomingMessage> extends TimedResponse<Request> {
  // biome-ignore lint/suspicious/noExplicitAny: Node's method has three signatures
  override end(...parts: any[]): this {
    super.end(...parts)
    const { socket } = this
    if (socket === null || socket.writableLength <= unreadBytesMin) return this

    const usualMs = socket.timeout ?? 0
    // An idle timeout: it restarts whenever the client reads something.
    socket.setTimeout(unreadMaxMs)

    // Restores the old timeout. Node sets its keep-alive timeout in its own 'finish' listener, so that listener must run last.
    return this.prependOnceListener('finish', () => socket.setTimeout(usualMs))
  }
}
