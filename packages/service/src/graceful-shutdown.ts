import type { Server } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyInstance } from 'fastify'
import type { FairScheduler } from './fair-scheduler.ts'

/** How long the service keeps responding with `Connection: close`, so that clients and load balancers can leave. */
export const drainMs = 900

/** How long the service defers requests before it closes its port. Waiting clients open no new connections. */
const deferMs = 100

/** How long idle connections stay open after the port is closed, because a request may be on its way. */
const idleGraceMs = 150

/** How long clients that have just connected may take to send their first request after the port is closed. */
const firstRequestGraceMs = 1000

/** How long requests may keep waiting for others once the shutdown has begun. That leaves them time to respond. */
export const shutdownDeadlineMs = 3500

/** How often a server that is shutting down looks for connections that it can close. */
const sweepIntervalMs = 10

/** Stops a service without losing a request, even one that is still in transit or whose client is just connecting. */
export class GracefulShutdown {
  readonly #isBehindProxy: boolean
  #isShuttingDown = false
  /** Handlers that wait for the port to close. Null while requests are handled immediately. */
  #deferred: (() => void)[] | null = null

  constructor({ isBehindProxy }: { isBehindProxy: boolean }) {
    this.#isBehindProxy = isBehindProxy
  }

  get isShuttingDown(): boolean {
    return this.#isShuttingDown
  }

  /** Handles a request immediately or, if the port is about to close, as soon as it has closed. */
  handleRequest(handle: () => void): void {
    if (this.#deferred === null) handle()
    else this.#deferred.push(handle)
  }

  /** Adds hooks that close each connection after its last response. Node itself would close only idle connections. */
  attach(
    service: Pick<FastifyInstance, 'server' | 'addHook'>,
    scheduler: FairScheduler,
    onDeadline?: () => void,
  ): void {
    const { server } = service
    const countConnections = trackConnections(server)
    let sweepTimer: NodeJS.Timeout | undefined

    service.addHook('preClose', async () => {
      this.#isShuttingDown = true
      scheduler.resumeAll()
      if (onDeadline !== undefined) setTimeout(onDeadline, shutdownDeadlineMs).unref()

      // An internal service listens on a Unix socket, whose address is a string.
      const isPublic = typeof server.address() === 'object'
      // Some proxies connect for each request, so even a busy server may have no connection right now.
      const expectsRequests = this.#isBehindProxy || countConnections() > 0
      if (isPublic && server.listening && expectsRequests) await this.#drain()
      sweepTimer = this.#startSweeping(server, scheduler, isPublic)
    })

    service.addHook('onClose', async () => clearInterval(sweepTimer))
  }

  async #drain(): Promise<void> {
    await sleepInSteps(drainMs)

    // A client that connects just as the port closes gets a connection reset. By now, clients reconnect after each
    // response, so delaying the responses keeps them from connecting at that moment.
    this.#deferred = []
    await sleepInSteps(deferMs)
  }

  /** Once the port is closed, runs the deferred handlers and closes the remaining connections as they time out. */
  #startSweeping(server: Server, scheduler: FairScheduler, isPublic: boolean): NodeJS.Timeout {
    const closeIdleConnections = server.closeIdleConnections.bind(server)
    // Node's own closing of idle connections would lose requests that are still in transit.
    if (isPublic) server.closeIdleConnections = () => {}

    // Internal clients get no grace period, so their clock starts at its end.
    let elapsedMs = isPublic ? 0 : firstRequestGraceMs
    return setInterval(() => {
      if (server.listening) return

      this.#runDeferred()
      elapsedMs += sweepIntervalMs
      if (elapsedMs > idleGraceMs) closeIdleConnections()
      if (elapsedMs > firstRequestGraceMs) scheduler.closeUnusedConnections()
    }, sweepIntervalMs)
  }

  #runDeferred(): void {
    const handlers = this.#deferred ?? []
    this.#deferred = null
    for (const handle of handlers) handle()
  }
}

/** Sleeps for `ms` in short steps, so that requests are read in between. A busy process may take twice as long. */
async function sleepInSteps(ms: number): Promise<void> {
  const deadline = performance.now() + 2 * ms
  for (let sleptMs = 0; sleptMs < ms && performance.now() < deadline; sleptMs += sweepIntervalMs) {
    await sleep(sweepIntervalMs)
  }
}

/** Unlike `server.getConnections`, this also counts the connections that other listening sockets hand to the server. */
function trackConnections(server: Server): () => number {
  let count = 0
  server.on('connection', socket => {
    count++
    socket.once('close', () => count--)
  })

  return () => count
}
