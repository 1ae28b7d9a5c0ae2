import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import net, { type AddressInfo, createServer, isIPv6 } from 'node:net'
import { ClusterError } from './errors.ts'

/** How many sockets share the port. After a crash, 10,000 clients may reconnect at once, but a socket's backlog holds 4,096. */
const socketsPerAddress = 8

/** The sockets of the shop's public port. They outlive the front-end process, so connections queue up while it restarts. */
export interface PublicPort {
  readonly port: number
  readonly descriptors: readonly number[]
  /** Closes the supervisor's copies of the sockets. The front-end has its own, so the port stays open until it exits. */
  close(): void
}

/** Opens `port`, or any free port if it is 0. Throws `PORT_IN_USE` if the port is taken or this user may not open it. */
export async function openPublicPort(host: string, port: number): Promise<PublicPort> {
  try {
    // First checks that the port is free, because the later bind allows port sharing and would succeed on a used port.
    const free = await tryPort(host, port)
    const claim = await claimPort(free)
    const [first = host, ...others] = await addressesOf(host)
    const further = await Promise.all(others.map(other => bindIfPossible(other, free)))
    const sockets = [...bind(first, free), ...further.flat()]

    return {
      port: free,
      descriptors: sockets.map(each => each.fd()),
      close() {
        for (const each of sockets.splice(0)) each.close()
        claim?.close()
      },
    }
  } catch (error) {
    throw new ClusterError('PORT_IN_USE', `cannot listen on ${host}:${port}: ${explain(error, port)}`)
  }
}

export function buildFrontendUrl(host: string, port: number, isSecure: boolean): string {
  const reachable = { '0.0.0.0': '127.0.0.1', '::': '[::1]' }[host] ?? (host.includes(':') ? `[${host}]` : host)
  return `${isSecure ? 'https' : 'http'}://${reachable}:${port}`
}

/** The shop listens on both addresses of `localhost`, because some clients use 127.0.0.1 and others ::1. */
async function addressesOf(host: string): Promise<string[]> {
  if (host === '127.0.0.1' || host === 'localhost') return ['127.0.0.1', '::1']
  return [(await lookup(host)).address]
}

/** Opens the port at one more address. Returns an empty list if the machine lacks this address or the port is taken there. */
async function bindIfPossible(host: string, port: number): Promise<Bound[]> {
  try {
    await tryPort(host, port)
    return bind(host, port)
  } catch {
    return []
  }
}

type Bound = Pick<net.BoundSocket, 'fd' | 'close'>

function bind(host: string, port: number): Bound[] {
  if (net.BoundSocket === undefined) return [bindOnOldNode(host, port)]
  return Array.from({ length: socketsPerAddress }, () => new net.BoundSocket({ host, port, reusePort: true }))
}

interface TcpHandle {
  readonly fd: number
  bind(host: string, port: number): number
  bind6(host: string, port: number, flags: number): number
  close(): void
}

/** Binds a port without listening, on Node 20 and 22. Using an internal API is safe here, as those versions are frozen. */
function bindOnOldNode(host: string, port: number): Bound {
  const { binding } = process as unknown as {
    binding(name: 'tcp_wrap'): { TCP: new (type: number) => TcpHandle; constants: { SERVER: number } }
  }
  const { TCP, constants } = binding('tcp_wrap')
  const handle = new TCP(constants.SERVER)
  const error = isIPv6(host) ? handle.bind6(host, port, 0) : handle.bind(host, port)
  if (error !== 0) throw new Error(`error ${error} of the system`)

  return { fd: () => handle.fd, close: () => handle.close() }
}

/** Checks that a port is free, and returns its number. If `port` is 0, the system chooses a free one. Throws if it is taken. */
async function tryPort(host: string, port: number): Promise<number> {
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
 * Reserves the port until the first front-end listens on it. Each shop opens an abstract unix socket that is named after its
 * port, and a second shop cannot open a socket of the same name. The kernel removes the socket when the process ends.
 */
async function claimPort(port: number): Promise<net.Server | undefined> {
  if (process.platform !== 'linux') return
  const claim = createServer().listen(`\0bazaar-port-${port}`).unref()
  await once(claim, 'listening')
  return claim
}

function explain(error: unknown, port: number): string {
  const { code, message } = error as NodeJS.ErrnoException
  if (code === 'EADDRINUSE') return `the port is in use; choose another with --port`
  if (code === 'EACCES') return `this user may not use port ${port}; choose one above 1023 with --port`
  if (code === 'EADDRNOTAVAIL' || code === 'ENOTFOUND') return `this machine does not have that address`

  return message
}
