import { chmod } from 'node:fs/promises'
import { createServer, type Server } from 'node:net'
import { removeStaleSocket } from '@bazaar/data-directory'
import closeWithGrace from 'close-with-grace'
import type { Service } from './service.ts'
import { withSourceLines } from './source-lines.ts'
import { watchSupervisor } from './supervisor-pipe.ts'

/** How long a process may take to stop, in ms. After that it exits with status 1. */
export const gracefulShutdownTimeoutMs = 5_000

/**
 * The signals of a crash, which must kill the process. With a listener, Node would return to the instruction that
 * failed, and the process would spin forever.
 */
const crashSignals: closeWithGrace.Signals[] = ['SIGSEGV', 'SIGBUS', 'SIGFPE', 'SIGILL', 'SIGTRAP', 'SIGABRT']

/** How many new connections may wait to be accepted. This is the most that Linux allows by default. */
const backlog = 4096

/** Inherited sockets come right after standard input, output and error. */
const firstInheritedFd = 3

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
 * Starts the services, and sets up a graceful shutdown on SIGTERM, SIGINT or, if `isSupervised`, the end of standard
 * input. An uncaught error is logged and exits the process with status 1.
 */
export async function startService({ listeners, isSupervised, onStop }: StartServiceOptions): Promise<void> {
  // Every file and socket that the process creates is private to its user.
  process.umask(0o077)

  const { log } = listeners[0].app
  let shutdown: Promise<void> | undefined
  const grace = closeWithGrace(
    { delay: gracefulShutdownTimeoutMs, logger: log, skip: crashSignals },
    async ({ err }) => {
      if (err !== undefined) {
        log.fatal({ err: withSourceLines(err) })
        process.exit(1)
      }

      // A signal and the end of standard input often arrive together, but the shutdown must run only once.
      if (shutdown === undefined) log.info('stopping')
      shutdown ??= Promise.all(listeners.map(({ app }) => app.close())).then(() => onStop?.())
      await shutdown
    },
  )

  if (isSupervised) watchSupervisor(grace.close)
  for (const listener of listeners) await listen(listener.app, listener.listen)
}

/** Where a service listens. `inherited` is the number of inherited sockets, starting at file descriptor 3. */
export type ListenAddress = { socket: string } | { host: string; port: number } | { inherited: number }

/** Fastify logs this text for each address that it listens on. */
const listenTextResolver = (address: string): string => `started on ${address}`

async function listen(app: Service, address: ListenAddress): Promise<void> {
  if ('port' in address) await app.listen({ ...address, backlog, listenTextResolver })
  else if ('inherited' in address) await listenOnInherited(app, address.inherited)
  else await listenOnSocket(app, address.socket)
}

async function listenOnSocket(app: Service, socket: string): Promise<void> {
  const isFree = await removeStaleSocket(socket)
  if (!isFree) throw new Error(`${socket}: another process is already listening on this socket`)

  await app.listen({ path: socket, listenTextResolver })
  // The umask has already made the socket owner-only (0o700). This drops the execute bit, which sockets don't use.
  await chmod(socket, 0o600)
}

/**
 * Listens on `count` inherited sockets. Node accepts only one connection per socket in each event loop turn, so several
 * sockets accept a burst of clients faster.
 */
async function listenOnInherited(app: Service, count: number): Promise<void> {
  const { server } = app

  // For a file descriptor, Node takes the backlog only as a second argument, which Fastify doesn't pass.
  const listenOnServer = server.listen.bind(server)
  server.listen = () => listenOnServer({ fd: firstInheritedFd }, backlog)

  // `host` is a dummy. With its default, `localhost`, Fastify would also bind localhost's other addresses, such as ::1.
  await app.listen({ fd: firstInheritedFd, host: '127.0.0.1', listenTextResolver } as object)

  const otherFds = Array.from({ length: count - 1 }, (_, index) => firstInheritedFd + 1 + index)
  const acceptors = await Promise.all(otherFds.map(fd => startAcceptor(server, fd)))
  closeTogether(server, acceptors)
}

/** Listens on `fd` and hands each connection to `server`. */
async function startAcceptor(server: Server, fd: number): Promise<Server> {
  const acceptor = createServer({ allowHalfOpen: true, noDelay: true }, socket => server.emit('connection', socket))
  const { promise, resolve, reject } = Promise.withResolvers<void>()
  acceptor.once('error', reject)
  acceptor.listen({ fd }, backlog, resolve)
  await promise

  return acceptor
}

/** Makes `server.close` also close the other listening sockets, and wait for the connections that they accepted. */
function closeTogether(server: Server, acceptors: readonly Server[]): void {
  const close = server.close.bind(server)
  server.close = callback => {
    const closed = acceptors.map(acceptor => new Promise(resolve => acceptor.close(resolve)))
    return close(error => Promise.all(closed).then(() => callback?.(error)))
  }
}
