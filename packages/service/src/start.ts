import { chmod } from 'node:fs/promises'
import { createServer, type Server } from 'node:net'
import { removeStaleSocket } from '@bazaar/data-directory'
import closeWithGrace from 'close-with-grace'
import type { Service } from './service.ts'

/** How long a process may take to stop, in ms. After that it exits with status 1. */
export const gracefulShutdownTimeoutMs = 5_000

/** How many new connections may wait to be accepted. This is the most that Linux allows by default. */
const backlog = 4096
const firstInherited = 3

export interface ServiceListener {
  app: Service
  listen: ListenAddress
}

export interface StartServiceOptions {
  listeners: readonly [ServiceListener, ...ServiceListener[]]
  /** Stop when standard input closes (`BAZAAR_SUPERVISED=1`), so that the process does not outlive its supervisor. */
  isSupervised: boolean
  onStop?: () => Promise<void>
}

/**
 * Starts the services, and sets up a graceful shutdown on SIGTERM, SIGINT or, if `supervised`, the end of standard input. An
 * uncaught error is logged, and exits the process with status 1.
 */
export async function startService({ listeners, isSupervised, onStop }: StartServiceOptions): Promise<void> {
  process.umask(0o077)
  const { log } = listeners[0].app
  let stopping: Promise<void> | undefined
  const grace = closeWithGrace({ delay: gracefulShutdownTimeoutMs, logger: log }, async ({ err }) => {
    if (err !== undefined) {
      log.fatal({ err })
      process.exit(1)
    }

    // `??=` makes the shutdown run only once, because a signal and the end of standard input often arrive together.
    stopping ??= Promise.all(listeners.map(({ app }) => app.close())).then(() => onStop?.())
    await stopping
  })

  if (isSupervised) stopWithStandardInput(grace.close)
  for (const { app, listen: where } of listeners) await listen(app, where)
}

function stopWithStandardInput(stop: () => void): void {
  process.stdin.once('end', stop)
  process.stdin.once('error', stop)
  process.stdin.resume()
}

/** Where a service listens. `inherited` is the number of sockets that the process has inherited, from file descriptor 3 on. */
export type ListenAddress = { socket: string } | { host: string; port: number } | { inherited: number }

async function listen(app: Service, where: ListenAddress): Promise<void> {
  if ('port' in where) await app.listen({ ...where, backlog })
  else if ('inherited' in where) await listenOnInherited(app, where.inherited)
  else await listenOnSocket(app, where.socket)
}

async function listenOnSocket(app: Service, socket: string): Promise<void> {
  if (!(await removeStaleSocket(socket))) throw new Error(`${socket}: another process listens there`)
  await app.listen({ path: socket })
  // The umask has already made the socket owner-only (0o700). This only drops the execute bit, which sockets do not use.
  await chmod(socket, 0o600)
}

/**
 * Listens on `count` inherited sockets. Node accepts only one connection per socket in each event loop turn, so several sockets
 * accept a burst of clients faster.
 */
async function listenOnInherited(app: Service, count: number): Promise<void> {
  const { server } = app
  // `host` is a dummy. With its default, `localhost`, Fastify would also bind localhost's other addresses, such as ::1.
  await app.listen({ fd: firstInherited, host: '127.0.0.1' } as object)
  const others = Array.from({ length: count - 1 }, (_, at) => firstInherited + 1 + at)
  const acceptors = await Promise.all(others.map(fd => acceptFor(server, fd)))
  closeTogether(server, acceptors)
}

async function acceptFor(server: Server, fd: number): Promise<Server> {
  const acceptor = createServer({ allowHalfOpen: true, noDelay: true }, socket => server.emit('connection', socket))
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  acceptor.once('error', reject)
  acceptor.listen({ fd }, backlog, resolve)
  await promise

  return acceptor
}

/** Makes `server.close` also close the service's other sockets, and wait for the connections that they have accepted. */
function closeTogether(server: Server, acceptors: readonly Server[]): void {
  const close = server.close.bind(server)
  server.close = callback => {
    const closed = acceptors.map(acceptor => new Promise(done => acceptor.close(done)))
    return close(error => Promise.all(closed).then(() => callback?.(error)))
  }
}
