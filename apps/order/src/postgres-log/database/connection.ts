import { isIP, type Socket } from 'node:net'
import tls from 'node:tls'
import { isPrivateAddress } from '@bazaar/client/address-guard'
import { getSslModeVariable } from '@bazaar/service'
import pg from 'pg'

/**
 * How long a server may be silent during each step of connecting. Opening a session waits until every server in the URL
 * has responded or timed out, so a longer timeout would slow down a failover.
 */
const connectStepTimeoutMs = 1000

/** How a server without working TLS fails a request for it. node-postgres gives these errors no code. */
const tlsRefusalPattern = /does not support SSL|error establishing an SSL|before secure TLS connection|SSL routines/

/** The SQLSTATE with which `pg_hba.conf` rejects a connection. A wrong password has another one. */
const rejectedConnectionCode = '28000'

/**
 * Connects to one server. With `sslmode=prefer` or `allow`, or if nothing says whether to use TLS, it encrypts if the
 * server can, and doesn't check the certificate. But as in psql, `prefer` with a root certificate file checks who
 * signed it. See `connectClient` for `hurry`.
 */
export async function openConnection(url: string, config: pg.ClientConfig, hurry: Promise<void>): Promise<pg.Client> {
  const connect = (url: string): Promise<pg.Client> => connectClient(createClient(url, config), hurry)
  if (!prefersTls(url, config)) return connect(url)

  // Without `uselibpqcompat`, node-postgres takes `prefer` for `verify-full`. Even with it, node-postgres never falls
  // back to a plain connection, so this function does.
  const withMode = (mode: string): string => `${url}${url.includes('?') ? '&' : '?'}uselibpqcompat=true&sslmode=${mode}`
  try {
    return await connect(withMode(readParameters(url).sslrootcert ? 'verify-ca' : 'prefer'))
  } catch (error) {
    // Other errors are final, so that a timeout, a wrong password, or an untrusted certificate never leads to a plain
    // connection.
    if (!tlsRefusalPattern.test((error as Error).message) && !isRejected(error)) throw error

    return connect(withMode('disable')).catch(plainError => {
      // A server that requires TLS rejects the plain connection too, which would hide the real reason.
      throw isRejected(error) && isRejected(plainError) ? error : plainError
    })
  }
}

function prefersTls(url: string, config: pg.ClientConfig): boolean {
  const { sslmode, ssl, sslrootcert } = readParameters(url)
  if (!sslmode && ssl !== undefined) return false

  const mode = sslmode || getSslModeVariable()
  if (mode) return (mode === 'prefer' || mode === 'allow') && sslrootcert !== 'system'

  const client = createClient(url, config)
  return !client.host.startsWith('/') && !client.ssl
}

function isRejected(error: unknown): boolean {
  return (error as pg.DatabaseError).code === rejectedConnectionCode
}

function readParameters(url: string): Record<string, string> {
  return Object.fromEntries(new URLSearchParams(/\?.*/s.exec(url)?.[0]))
}

/**
 * Creates a client for one server's URL. node-postgres interprets two TLS settings differently from psql, so this
 * function gives them psql's meaning:
 * - `sslrootcert=system` uses the system's trusted certificates, and implies `verify-full`.
 * - `sslmode=verify-ca` doesn't check the host name. That applies only if the URL names a root certificate file,
 *   because anyone can get a certificate for some other host from a public authority.
 *
 * node-postgres has the option `uselibpqcompat` for this, but with it, `sslmode=require` would check no certificate.
 */
function createClient(url: string, config: pg.ClientConfig): pg.Client {
  // If a parameter is repeated, node-postgres takes its last value, so appending one overrides it.
  const parameters = readParameters(url)

  if (parameters.sslrootcert === 'system') {
    const client = new pg.Client({ ...config, connectionString: `${url}&sslmode=verify-full&sslrootcert=` })
    getTlsOptions(client).ca = readTrustedCertificates()
    return client
  }

  if (parameters.sslmode === 'verify-ca' && parameters.sslrootcert) {
    // node-postgres treats `verify-ca` as `verify-full`, and prints a warning about that. Asking for `verify-full`
    // avoids the warning, and the check of the host name is turned off below.
    const client = new pg.Client({ ...config, connectionString: `${url}&sslmode=verify-full` })
    const options = getTlsOptions(client)
    // If the root certificate file is empty, Node.js trusts the public authorities, so the host name must be checked.
    if (options.ca) options.checkServerIdentity = () => undefined
    return client
  }

  return new pg.Client({ ...config, connectionString: url })
}

/**
 * Connects, and gives up if the server is silent for `connectStepTimeoutMs`.
 *
 * A slow DNS lookup doesn't mean that the server is down, so the lookup may take the client's whole connection timeout.
 * The caller resolves `hurry` once another server has responded. From then on, the lookup gets the short timeout too,
 * so that a dead server's name doesn't delay every connection to the other servers.
 */
export async function connectClient(client: pg.Client, hurry: Promise<void>): Promise<pg.Client> {
  // Without a listener, an error event would crash the process. The failing query already reports the error.
  client.on('error', () => {})

  const socket = getSocket(client)
  const startTimer = (): void => {
    if (socket.timeout === undefined) socket.setTimeout(connectStepTimeoutMs)
  }
  socket.once('timeout', () => socket.destroy(new Error('timeout expired')))

  const needsLookup = isIP(client.host) === 0 && !client.host.startsWith('/')
  if (needsLookup) {
    socket.once('lookup', () => socket.setTimeout(connectStepTimeoutMs))
    void hurry.then(startTimer)
  } else {
    startTimer()
  }

  try {
    await client.connect()
  } catch (error) {
    destroyConnection(client)
    throw error
  }

  socket.setTimeout(0)
  return client
}

/** Whether a connected client talks to a public IP address without TLS. */
export function isConnectionExposed(client: pg.Client): boolean {
  // A Unix socket has no remote address.
  const { remoteAddress } = getSocket(client)
  if (client.ssl || remoteAddress === undefined) return false

  try {
    return !isPrivateAddress(remoteAddress)
  } catch {
    // A sandbox may forbid listing this server's own addresses. That must not keep the shop from its database.
    return true
  }
}

/** Closes the connection immediately, because a graceful close would wait for a hung server. */
export function destroyConnection(client: pg.Client): void {
  getSocket(client).destroy()
}

/** Lists the root certificates that Node.js or the system trusts. */
function readTrustedCertificates(): string[] {
  return [...new Set([...tls.getCACertificates('default'), ...tls.getCACertificates('system')])]
}

function getSocket(client: pg.Client): Socket {
  return (client as unknown as { connection: { stream: Socket } }).connection.stream
}

/**
 * Returns the client's internal TLS options, so that they can be changed before it connects. Passing `ssl` to the
 * constructor doesn't work, because node-postgres ignores it if the URL has `sslmode`.
 */
function getTlsOptions(client: pg.Client): tls.ConnectionOptions {
  return (client as unknown as { connection: { ssl: tls.ConnectionOptions } }).connection.ssl
}
