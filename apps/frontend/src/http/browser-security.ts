import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { hostname } from 'node:os'
import type { Service } from '@bazaar/service'

/** Matches host names that an attacker cannot register: names without a dot, and reserved endings such as `.local`. */
const ownName = /^([^.]+|.*\.(localhost|local|test|internal))$/
const ipAddress = /^(\d+(\.\d+){3}|\[.*\])$/

/**
 * Returns a check against DNS rebinding, where an attacker's domain resolves to 127.0.0.1. On loopback connections it refuses
 * a `Host` header that has an unknown domain and this server's port. Any other port means a reverse proxy, and passes.
 *
 * @param origins other origins whose pages may use the shop, or `*` for all
 */
export function createHostValidator(origins: readonly string[]): (host: string, socket: Socket) => boolean {
  const admitted = new Set(origins.map(origin => origin.replace(/^https?:\/\//, '')))
  const machine = hostname().toLowerCase()

  const isForeign = (host: string): boolean => {
    const name = host.replace(/:\d+$/, '')
    return !ipAddress.test(name) && !ownName.test(name) && name !== machine && !admitted.has(host) && !admitted.has('*')
  }

  /** The last `Host` that was allowed. Most requests have the same one, so they need no further check. */
  let last = ''
  return (given, socket) => {
    const { localAddress = '', localPort } = socket
    if (!/^(127\.|::1$|::ffff:127\.)/.test(localAddress) || given === last) return true

    const host = given.toLowerCase()
    const port = /:(\d+)$/.exec(host)?.[1] ?? ('encrypted' in socket ? '443' : '80')
    if (Number(port) === localPort && isForeign(host)) return false

    last = given
    return true
  }
}

const preflight = {
  'access-control-allow-methods': 'GET, HEAD, POST, PUT, PATCH, DELETE',
  'access-control-allow-headers': 'Authorization, *',
  // How long a browser may cache this CORS preflight response, in seconds. Chromium allows two hours at most.
  'access-control-max-age': '7200',
}

/** Enables CORS for these origins, or for all with `*` (Fetch Standard, 3.2). This is safe, because the shop uses no cookies. */
export function enableCors(app: Service, origins: readonly string[]): void {
  const admitted = new Set(origins)
  const admits = (origin: string | undefined): origin is string =>
    origin !== undefined && (admitted.has(origin) || admitted.has('*'))

  // Sets the CORS headers on the raw server, because headers from Fastify hooks are lost for event streams and malformed paths.
  app.server.prependListener('request', ({ headers: { origin } }: IncomingMessage, response: ServerResponse) => {
    response.setHeader('vary', 'Origin')
    if (!admits(origin)) return
    response.setHeader('access-control-allow-origin', origin)
    response.setHeader('access-control-expose-headers', '*')
  })

  app.addHook('onRequest', ({ method, headers }, reply, done) => {
    const asksFirst = method === 'OPTIONS' && headers['access-control-request-method'] !== undefined
    if (!asksFirst || !admits(headers.origin)) return done()
    reply.code(204).headers(preflight).send()
  })
}

/** Sets `Cache-Control: no-store` by default. Without it, caches may keep even a 404 for minutes (RFC 9111, 4.2.2). */
export function disableCachingByDefault(app: Service): void {
  app.addHook('onRequest', (_request, reply, done) => {
    reply.header('cache-control', 'no-store')
    done()
  })
}
