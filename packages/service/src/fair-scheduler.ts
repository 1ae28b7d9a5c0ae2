import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

/** At this many requests in one event loop turn, the server is busy and pauses each connection after its response. */
const busyThreshold = 256

/** How many paused connections are resumed per event loop turn. */
const resumeBatchSize = 16

/** The same, while new clients are connecting. It is lower so that they get accepted sooner. */
const resumeBatchSizeWhileAccepting = 4

/** A new connection adds this many requests to the load, because more connections are often waiting behind it. */
const newConnectionWeight = 32

/** How long an overloaded server may pause a connection. After that, an overload error is better than more waiting. */
const maxPauseMs = 2000

/** How often an overloaded server checks whether it can accept writes again. */
const capacityPollMs = 5

/** Paused connections, oldest first, each with the time at which it was paused. */
type PausedSockets = Map<Socket, number>

/**
 * Keeps a busy server fair and each event loop turn short. After its response, a connection is paused until the others
 * have had their turn. Meanwhile, its next requests wait in the kernel.
 */
export class FairScheduler {
  readonly #hasCapacity: () => boolean
  #loadThisTurn = 0
  #hasNewConnections = false
  /** Connections that haven't sent a request yet. Browsers open some in advance. */
  readonly #unusedSockets = new Set<Socket>()
  readonly #pausedReaders: PausedSockets = new Map()
  readonly #pausedWriters: PausedSockets = new Map()
  #isResumeScheduled = false

  constructor(hasCapacity: () => boolean) {
    this.#hasCapacity = hasCapacity
  }

  onConnection(socket: Socket): void {
    this.#unusedSockets.add(socket)
    socket.once('close', () => this.#unusedSockets.delete(socket))
    this.#addLoad(newConnectionWeight)
    this.#hasNewConnections = true
  }

  onRequest({ method, socket }: IncomingMessage, response: ServerResponse): void {
    this.#addLoad(1)
    if (this.#unusedSockets.size > 0) this.#unusedSockets.delete(socket)

    const isReader = method === 'GET' || method === 'HEAD'
    const paused = isReader ? this.#pausedReaders : this.#pausedWriters
    const isBusy = paused.size > 0 || this.#loadThisTurn >= busyThreshold
    const shouldPause = isBusy || (!isReader && !this.#hasCapacity())
    if (shouldPause) response.once('finish', () => this.#pause(socket, paused))
  }

  /** Resumes all paused connections, so that a server that is shutting down can respond to their last requests. */
  resumeAll(): void {
    resumeOldest(this.#pausedReaders, Number.POSITIVE_INFINITY)
    resumeOldest(this.#pausedWriters, Number.POSITIVE_INFINITY)
  }

  /** Closes the connections that never sent a request. Otherwise, Node would wait for them during shutdown. */
  closeUnusedConnections(): void {
    for (const socket of this.#unusedSockets) socket.destroy()
  }

  #addLoad(requests: number): void {
    if (this.#loadThisTurn === 0) setImmediate(this.#resetLoad)
    this.#loadThisTurn += requests
  }

  #resetLoad = (): void => {
    this.#loadThisTurn = 0
  }

  #pause(socket: Socket, paused: PausedSockets): void {
    if (socket.destroyed) return
    socket.pause()
    paused.set(socket, performance.now())
    if (!this.#isResumeScheduled) this.#scheduleResume()
  }

  #scheduleResume(): void {
    this.#isResumeScheduled = true
    if (this.#pausedReaders.size > 0 || this.#hasCapacity()) setImmediate(this.#resumeBatch)
    else setTimeout(this.#resumeBatch, capacityPollMs)
  }

  #resumeBatch = (): void => {
    const batchSize = this.#hasNewConnections ? resumeBatchSizeWhileAccepting : resumeBatchSize
    this.#hasNewConnections = false

    resumeOldest(this.#pausedReaders, batchSize)
    // Without capacity, only the writers that have been paused for too long are resumed.
    const pausedBefore = this.#hasCapacity() ? Number.POSITIVE_INFINITY : performance.now() - maxPauseMs
    resumeOldest(this.#pausedWriters, batchSize, pausedBefore)

    this.#isResumeScheduled = false
    if (this.#pausedReaders.size + this.#pausedWriters.size > 0) this.#scheduleResume()
  }
}

/** Resumes up to `limit` connections, oldest first, but none that was paused after the time `pausedBefore`. */
function resumeOldest(paused: PausedSockets, limit: number, pausedBefore = Number.POSITIVE_INFINITY): void {
  let resumed = 0
  for (const [socket, pausedAt] of paused) {
    if (resumed === limit || pausedAt > pausedBefore) return
    paused.delete(socket)
    socket.resume()
    resumed++
  }
}
