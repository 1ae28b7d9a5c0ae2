import { isIP, type Socket } from 'node:net'
import tls from 'node:tls'
import pg from 'pg'

/**
 * How long a server may be silent during each step of connecting. It's short, because a failover waits until each
 * server responds or times out.
 */
const connectStepTimeoutMs = 1000

/**
 * Creates a client for one server's URL. Two settings get the meaning that they have in psql, which node-postgres
 * doesn't give them. Its `uselibpqcompat` option isn't used, because `sslmode=require` would then check nothing.
 * - `sslrootcert=system` stands for the trusted certificates, and implies `verify-full`.
 * - `sslmode=verify-ca` skips the host name, but only with a root certificate file, since anyone can get a certificate
 *   from a public authority.
 */
export function createClient(url: string, config: pg.ClientConfig): pg.Client {
  // If a parameter is repeated, node-postgres takes its last value, so appending one overrides it.
  const parameters = Object.fromEntries(new URLSearchParams(/\?.*/s.exec(url)?.[0]))

  if (parameters.sslrootcert === 'system') {
    const client = new pg.Client({ ...config, connectionString: `${url}&sslmode=verify-full&sslrootcert=` })
    getTlsOptions(client).ca = readTrustedCertificates()
    return client
  }

  if (parameters.sslmode === 'verify-ca' && parameters.sslrootcert) {
    // For `verify-ca`, node-postgres would print a warning that it checks the host name.
    const client = new pg.Client({ ...config, connectionString: `${url}&sslmode=verify-full` })
    const options = getTlsOptions(client)
    // If the file is empty, Node.js trusts the public authorities instead.
    if (options.ca) options.checkServerIdentity = () => undefined
    return client
  }

  return new pg.Client({ ...config, connectionString: url })
}

/**
 * Connects, and gives up on a silent server. A slow name lookup says nothing about the server, so it may take the
 * client's whole connection timeout. Once `hurry` resolves, it gets only as long as any other step, so that a
 * failed server's name doesn't delay every connection to the others.
 */
export async function connectClient(client: pg.Client, hurry: Promise<void>): Promise<void> {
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

  await client.connect()
  socket.setTimeout(0)
}

/** Closes the connection immediately, because a graceful close would wait for a hung server. */
export function destroyConnection(client: pg.Client): void {
  getSocket(client).destroy()
}

/** The certificates of Node.js and the system. Before 22.15, Node.js can't list them, and uses its own by default. */
function readTrustedCertificates(): string[] | undefined {
  if (tls.getCACertificates === undefined) return undefined
  return [...new Set([...tls.getCACertificates('default'), ...tls.getCACertificates('system')])]
}

function getSocket(client: pg.Client): Socket {
  return (client as unknown as { connection: { stream: Socket } }).connection.stream
}

/** The options that the client will connect with. Its constructor ignores `ssl` if the URL has `sslmode`. */
function getTlsOptions(client: pg.Client): tls.ConnectionOptions {
  return (client as unknown as { connection: { ssl: tls.ConnectionOptions } }).connection.ssl
}
