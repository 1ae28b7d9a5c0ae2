import { isIPv4, type Server, type Socket } from 'node:net'
import { BazaarError } from '@bazaar/contract'
import type { Service } from '@bazaar/service'
import ipaddr from 'ipaddr.js'
import { LRUCache } from 'lru-cache'
import type { AccessControl } from '../auth/access-control.ts'
import { ConnectionCounter } from './connection-counter.ts'

/** How many clients the limit remembers, with about 100 bytes for each. */
export const maxRateLimitClients = 65_536

/** The time window of the rate limit. A client may send all requests of one window in a single burst. */
const windowMs = 1000

/** The tolerance for floating-point rounding errors when times are compared. */
const roundingMs = 0.001

/** Limits how many requests each client may send in a second. It needs only one number for each client (GCRA, ITU-T I.371). */
export class RateLimiter {
  readonly #intervalMs: number
  /** When each client will have its full budget back. Every accepted request adds `#intervalMs` to that time. */
  readonly #refilledAt = new LRUCache<string, number>({ max: maxRateLimitClients })

  constructor(perSecond: number) {
    this.#intervalMs = windowMs / perSecond
  }

  get clientCount(): number {
    return this.#refilledAt.size
  }

  /** Whether the client may send a request now. Refused requests do not count. */
  tryAcquire(client: string, nowMs: number): boolean {
    const refilledAtMs = Math.max(this.#refilledAt.get(client) ?? 0, nowMs) + this.#intervalMs
    if (refilledAtMs - nowMs > windowMs + roundingMs) return false
    this.#refilledAt.set(client, refilledAtMs)
    return true
  }
}

/** Adds a rate limit per IP address. Callers with a token are exempt, because they may be servers that order for many people. */
export function registerRateLimit(app: Service, perSecond: number, access: AccessControl): void {
  const limit = new RateLimiter(perSecond)
  app.addHook('onRequest', (request, _reply, done) => {
    if (
      access.getCaller(request).permissions.length > 0 ||
      limit.tryAcquire(getClientKey(request.ip), performance.now())
    )
      return done()
    done(new BazaarError('TOO_MANY_REQUESTS', `one address may send ${perSecond} requests a second`))
  })
}

/** Lets one address have at most half of all connections. Trusted proxies may have more, because they speak for many clients. */
export function limitConnections(server: Server, max: number, trustedProxies: readonly string[]): void {
  const open = new ConnectionCounter<string>()
  server.prependListener('connection', (socket: Socket) => {
    const client = getClientKey(socket.remoteAddress)
    open.track(client, socket)
    if (open.total > max || (open.get(client) > max / 2 && !isIn(socket.remoteAddress, trustedProxies)))
      socket.destroy()
  })
}

function isIn(address = '', networks: readonly string[]): boolean {
  const given = ipaddr.process(address)
  return networks.some(network => {
    const [first, bits] = network.includes('/') ? ipaddr.parseCIDR(network) : [ipaddr.process(network), null]
    if (first.kind() !== given.kind()) return false
    return given.match(first, bits ?? given.toByteArray().length * 8)
  })
}

/** Returns the key that identifies a client for limits: its IPv4 address, or the /64 prefix of its IPv6 address. */
export function getClientKey(address = ''): string {
  if (isIPv4(address)) return address

  // Strips the port, which some proxies append to the address.
  const [, long, short] = /^(?:\[(.*)\]|([^:]*)):\d+$/.exec(address) ?? []
  const text = long ?? short ?? address
  if (!ipaddr.isValid(text)) return ''

  const parsed = ipaddr.process(text)
  return parsed.kind() === 'ipv4' ? parsed.toString() : parsed.toByteArray().slice(0, 8).join('.')
}
