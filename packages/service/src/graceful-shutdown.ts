import type { Server, ServerResponse } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyInstance } from 'fastify'
import type { FairScheduler } from './fair-scheduler.ts'

/** How long a stopping service keeps answering with `Connection: close`, so that keep-alive clients can leave cleanly. */
const lastRequestsMs = 900

/** How long a stopping service holds back responses before it closes its port. Waiting clients open no new connections. */
const heldMs = 100

/** How long idle connections stay open after the port is closed, because a request may be on its way. */
const idleMs = 150

/** How long clients that have just connected may take to send their first request after the port is closed. */
const firstRequestsMs = 1000
const sweepIntervalMs = 10

/** Stops a service without losing a request, even if the request is still on its way, or its client is just connecting. */
export class GracefulShutdown {
  #hasBegun = false
  #held: (() => void)[] | null = null

  /** Handles a request at once, or, if the port is just about to close, as soon as the port has closed. */
  handleRequest(answer: ServerResponse, carryOut: () => void): void {
    if (this.#hasBegun) answer.setHeader('connection', 'close')
    if (this.#held === null) carryOut()
    else this.#held.push(carryOut)
  }

  /** Adds shutdown hooks that close each connection after its last response. Node itself would close only idle connections. */
  attach(service: Pick<FastifyInstance, 'server' | 'addHook'>, turns: FairScheduler): void {
    const { server } = service
    let sweep: NodeJS.Timeout | undefined
    service.addHook('preClose', async () => {
      this.#hasBegun = true
      turns.resumeAll()
      const isPublic = typeof server.address() === 'object'

      if (isPublic && (await openConnections(server)) > 0) {
        await eventLoopTurns(lastRequestsMs)
        // A client that connects just as the port closes gets a connection reset. Clients reconnect after each response now,
        // so delaying the responses keeps them from connecting at that moment.
        this.#held = []
        await eventLoopTurns(heldMs)
      }

      const closeIdle = server.closeIdleConnections.bind(server)
      let closedMs = isPublic ? 0 : firstRequestsMs

      // Disables Node's own closing of idle connections, which would lose requests that are still in transit.
      if (isPublic) server.closeIdleConnections = () => {}
      sweep = setInterval(() => {
        if (server.listening) return
        this.#release()
        closedMs += sweepIntervalMs
        if (closedMs > idleMs) closeIdle()
        if (closedMs > firstRequestsMs) turns.closeUnusedConnections()
      }, sweepIntervalMs)
    })

    service.addHook('onClose', async () => clearInterval(sweep))
  }

  #release(): void {
    const held = this.#held ?? []
    this.#held = null
    for (const carryOut of held) carryOut()
  }
}

/** Sleeps for `ms` in short steps, so that incoming requests are read in between. A busy process may take twice as long. */
async function eventLoopTurns(ms: number): Promise<void> {
  const latestMs = performance.now() + 2 * ms
  for (let sleptMs = 0; sleptMs < ms && performance.now() < latestMs; sleptMs += sweepIntervalMs) {
    await sleep(sweepIntervalMs)
  }
}

function openConnections(server: Server): Promise<number> {
  return new Promise(resolve => server.getConnections((_error, count) => resolve(count)))
}
