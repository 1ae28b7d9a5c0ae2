import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

/** With this many requests in one event loop turn, the server is busy, and pauses each connection after its response. */
const crowdMin = 256

/** How many paused connections are resumed per event loop turn. */
const wokenTogether = 16

/** How many paused connections are resumed per event loop turn while new clients are connecting. Low, to favour new clients. */
const wokenBesideNewcomers = 4

/** When measuring how busy the server is, a new connection counts as this many requests: more are often waiting behind it. */
const requestsPerNewcomer = 32

/** How long an overloaded server may pause a connection. After that, an overload error is better than more waiting. */
const restMaxMs = 2000
const lookMs = 5

type Resting = Map<Socket, number>

/** Keeps a busy server fair: after its response, a connection is paused until the other connections have had their turn. */
export class FairScheduler {
  readonly #hasRoom: () => boolean
  #begun = 0
  #hasNewcomers = false
  /** Connections without any request so far. Browsers open some in advance. */
  readonly #silent = new Set<Socket>()
  readonly #pausedReaders: Resting = new Map()
  readonly #pausedWriters: Resting = new Map()
  #isWaking = false

  constructor(hasRoom: () => boolean) {
    this.#hasRoom = hasRoom
  }

  onConnection(socket: Socket): void {
    this.#silent.add(socket)
    socket.once('close', () => this.#silent.delete(socket))
    this.#count(requestsPerNewcomer)
    this.#hasNewcomers = true
  }

  onRequest({ method, socket }: IncomingMessage, response: ServerResponse): void {
    this.#count(1)
    if (this.#silent.size > 0) this.#silent.delete(socket)
    const isReader = method === 'GET' || method === 'HEAD'
    const resting = isReader ? this.#pausedReaders : this.#pausedWriters
    if (resting.size === 0 && this.#begun < crowdMin && (isReader || this.#hasRoom())) return

    response.once('finish', () => this.#rest(socket, resting))
  }

  /** Resumes all paused connections, so that a stopping server can answer their last requests. */
  resumeAll(): void {
    for (const resting of [this.#pausedReaders, this.#pausedWriters]) wake(resting, Number.POSITIVE_INFINITY)
  }

  /** Closes the connections on which no request has come. Otherwise, Node would wait for them when the server stops. */
  closeUnusedConnections(): void {
    for (const socket of this.#silent) socket.destroy()
  }

  #count(requests: number): void {
    if (this.#begun === 0) setImmediate(this.#endTurn)
    this.#begun += requests
  }

  #endTurn = (): void => {
    this.#begun = 0
  }

  #rest(socket: Socket, resting: Resting): void {
    if (socket.destroyed) return
    socket.pause()
    resting.set(socket, performance.now())
    if (!this.#isWaking) this.#wakeSoon()
  }

  #wakeSoon(): void {
    this.#isWaking = true
    if (this.#pausedReaders.size > 0 || this.#hasRoom()) setImmediate(this.#wake)
    else setTimeout(this.#wake, lookMs)
  }

  #wake = (): void => {
    const longSince = performance.now() - restMaxMs
    const count = this.#hasNewcomers ? wokenBesideNewcomers : wokenTogether
    this.#hasNewcomers = false
    wake(this.#pausedReaders, count)
    wake(this.#pausedWriters, count, this.#hasRoom() ? Number.POSITIVE_INFINITY : longSince)
    this.#isWaking = false
    if (this.#pausedReaders.size + this.#pausedWriters.size > 0) this.#wakeSoon()
  }
}

/** Resumes up to `count` paused connections, oldest first. Skips connections that were paused after the time `before`. */
function wake(resting: Resting, count: number, before = Number.POSITIVE_INFINITY): void {
  let left = count
  for (const [socket, since] of resting) {
    if (left-- === 0 || since > before) return
    resting.delete(socket)
    socket.resume()
  }
}
