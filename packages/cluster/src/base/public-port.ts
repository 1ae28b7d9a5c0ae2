import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import net, { type AddressInfo, createServer } from 'node:net'
import { ClusterError } from './errors.ts'

/** How many sockets share the port. After a crash, 10,000 clients may reconnect at once, but a backlog holds 4,096. */
const socketsPerAddress = 8

/** The sockets of the shop's public port. They outlive the frontend, so connections queue up while it restarts. */
export interface PublicPort {
  readonly port: number
  readonly descriptors: readonly number[]
  /** Closes the supervisor's copies of the sockets. The frontend has its own, so the port stays open until it exits. */
  close(): void
}

/** Opens `port`, or any free port if it's 0. Throws `PORT_IN_USE` if the port is taken or off limits to this user. */
export async function openPublicPort(host: string, port: number): Promise<PublicPort> {
  try {
    // The bind below allows port sharing and would succeed on a port that is in use, so check that it's free first.
    const freePort = await checkPortIsFree(host, port)
    const reservation = await reservePort(freePort)

    const [primaryAddress = host, ...otherAddresses] = await resolveAddresses(host)
    const extraSockets = await Promise.all(otherAddresses.map(address => bindIfPossible(address, freePort)))
    const sockets = [...bind(primaryAddress, freePort), ...extraSockets.flat()]

    return {
      port: freePort,
      descriptors: sockets.map(socket => socket.fd()),
      close() {
        for (const socket of sockets.splice(0)) socket.close()
        reservation?.close()
      },
    }
  } catch (error) {
    throw new ClusterError('PORT_IN_USE', `cannot listen on ${host}:${port}: ${describeListenError(error, port)}`)
  }
}

export function buildFrontendUrl(host: string, port: number, isSecure: boolean): string {
  return `${isSecure ? 'https' : 'http'}://${toUrlHost(host)}:${port}`
}

/** Clients can't connect to a wildcard address, so it's replaced by the loopback address. */
function toUrlHost(host: string): string {
  if (host === '0.0.0.0') return '127.0.0.1'
  if (host === '::') return '[::1]'
  return host.includes(':') ? `[${host}]` : host
}

/** The shop listens on both addresses of `localhost`, because some clients use 127.0.0.1 and others ::1. */
async function resolveAddresses(host: string): Promise<string[]> {
  if (host === '127.0.0.1' || host === 'localhost') return ['127.0.0.1', '::1']
  return [(await lookup(host)).address]
}

/** Opens the port on an additional address. Returns [] if the server lacks the address or the port is taken there. */
async function bindIfPossible(host: string, port: number): Promise<net.BoundSocket[]> {
  try {
    await checkPortIsFree(host, port)
    return bind(host, port)
  } catch {
    return []
  }
}

function bind(host: string, port: number): net.BoundSocket[] {
  try {
    return Array.from({ length: socketsPerAddress }, () => new net.BoundSocket({ host, port, reusePort: true }))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOTSUP') throw error
    // Some systems, such as macOS, can't spread a port's connections over several sockets.
    return [new net.BoundSocket({ host, port })]
  }
}

/** Checks that a port is free and returns its number. For port 0, the system picks one. Throws if it's taken. */
async function checkPortIsFree(host: string, port: number): Promise<number> {
  const server = createServer()
  try {
    server.listen({ host, port, exclusive: true })
    await once(server, 'listening')
    return (server.address() as AddressInfo).port
  } finally {
    server.close()
  }
}

/**
 * Reserves the port until the first frontend listens on it. Each shop opens an abstract Unix socket named after its
 * port, which a second shop then can't open. The kernel removes the socket when the process exits.
 */
async function reservePort(port: number): Promise<net.Server | undefined> {
  if (process.platform !== 'linux') return
  const reservation = createServer().listen(`\0bazaar-port-${port}`).unref()
  await once(reservation, 'listening')
  return reservation
}

function describeListenError(error: unknown, port: number): string {
  const { code, message } = error as NodeJS.ErrnoException
  if (code === 'EADDRINUSE') return `the port is in use; choose another with --port`
  if (code === 'EACCES') return `this user may not use port ${port}; choose one above 1023 with --port`
  if (code === 'EADDRNOTAVAIL' || code === 'ENOTFOUND') return "this server doesn't have that address"

  return message
}
