import type { Socket } from 'node:net'

/** How long after a flood of pipelined requests new connections are still throttled. */
const throttleDurationMs = 60_000

/** How many connections may have unparsed requests at once. Each buffers up to two reads of 64 KiB. */
const maxWaitingConnections = 512

/** How many bytes a throttled connection passes to the HTTP parser at once. */
const maxSliceBytes = 2048

/** The blank line after a request's headers. Older versions of Node also accept lines that end in a bare LF. */
const endOfHeadersPattern = /[^\r\n]\r?\n\r?\n/

/**
 * Passes requests to Node's HTTP parser one at a time, so that the rest wait in the kernel.
 *
 * Node parses everything that it reads, even after the socket is paused or destroyed, and one read of 64 KiB can turn
 * into megabytes of request objects. Throttling prevents that, but it bypasses Node's native read path, which is
 * faster. So it only starts when a client floods the server, and then applies to every connection.
 */
export class ReadThrottle {
  readonly #isReadyForInput: (socket: Socket) => boolean
  readonly #unthrottledSockets = new Set<Socket>()
  /** The connections that have unparsed requests, starting with the one that has waited longest. */
  readonly #waitingSockets = new Set<Socket>()
  #activeUntil = 0

  constructor(isReadyForInput: (socket: Socket) => boolean) {
    this.#isReadyForInput = isReadyForInput
  }

  /** Call this after Node's HTTP server has set up the connection. */
  onConnection(socket: Socket): void {
    socket.once('close', () => {
      this.#unthrottledSockets.delete(socket)
      this.#waitingSockets.delete(socket)
    })

    if (performance.now() < this.#activeUntil) this.#throttle(socket)
    else this.#unthrottledSockets.add(socket)
  }

  /** Throttles all open connections until they close, and those that open within `throttleDurationMs`. */
  activate(): void {
    this.#activeUntil = performance.now() + throttleDurationMs
    for (const socket of this.#unthrottledSockets) this.#throttle(socket)
    this.#unthrottledSockets.clear()
  }

  /** Continues with a connection's unparsed requests, if it has any. */
  resume(socket: Socket): void {
    if (this.#waitingSockets.has(socket)) socket.resume()
  }

  /** Puts a listener in front of the HTTP parser's. With a new `data` listener, Node stops reading natively. */
  #throttle(socket: Socket): void {
    const listeners = socket.listeners('data') as ((slice: Buffer) => void)[]
    const parse = (slice: Buffer) => {
      for (const listener of listeners) listener.call(socket, slice)
    }

    socket.removeAllListeners('data')
    socket.on('data', (chunk: Buffer) => this.#onData(socket, chunk, parse))

    // An empty push ends the stream's pending read. Otherwise, a socket that is paused now would never read again.
    socket.push(Buffer.alloc(0))
  }

  #onData(socket: Socket, chunk: Buffer, parse: (slice: Buffer) => void): void {
    this.#waitingSockets.delete(socket)

    // Once nothing more can be sent, the input is discarded.
    let unparsed = chunk
    while (unparsed.length > 0 && socket.writable) {
      const mustWait = socket.isPaused() || !this.#isReadyForInput(socket)
      if (mustWait) {
        this.#wait(socket, unparsed)
        return
      }

      const sliceLength = findSliceLength(unparsed)
      parse(unparsed.subarray(0, sliceLength))
      unparsed = unparsed.subarray(sliceLength)
    }
  }

  #wait(socket: Socket, unparsed: Buffer): void {
    socket.pause()
    socket.unshift(unparsed)

    // A socket that is only waiting for its request's body to be consumed is resumed by Node.
    if (this.#isReadyForInput(socket)) return

    this.#waitingSockets.add(socket)
    this.activate()
    if (this.#waitingSockets.size <= maxWaitingConnections) return

    const [longestWaiting] = this.#waitingSockets
    this.#waitingSockets.delete(longestWaiting as Socket)
    longestWaiting?.destroy()
  }
}

/** How many bytes can be parsed without starting more than one request. */
function findSliceLength(input: Buffer): number {
  const text = input.toString('latin1', 0, maxSliceBytes)
  const match = endOfHeadersPattern.exec(text)

  return match === null ? text.length : match.index + match[0].length
}
