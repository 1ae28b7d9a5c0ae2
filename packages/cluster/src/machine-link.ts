import { once } from 'node:events'
import http2, { type ClientHttp2Session, type Http2Session, type Http2Stream, type ServerHttp2Stream } from 'node:http2'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { maxRoundTripMs, sleep, systemClock } from '@bazaar/contract'
import { claimSocket, removeStaleSocket, socketPath } from '@bazaar/data-directory'
import { nodeControlSocketName } from './data-directory.ts'
import { throwNodeConfigError } from './errors.ts'
import type { createHandshake, HandshakeMessage } from './handshake.ts'
import type { SupervisorNotice } from './managed-process.ts'
import type { ClusterNode, ClusterNodes } from './nodes.ts'

/** TLS with a pre-shared key instead of certificates. Pre-shared keys work only with SHA-256 ciphers. */
const tls = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const

/** The interval between pings. Missed pings reveal a dead leader, so a short interval makes failover fast. */
const pingMs = 100

/** How many pings may go unanswered before a machine counts as down. A timer would raise false alarms if our process stalls. */
const unansweredMax = 4

/** The timeout for connecting to a machine. An incoming connection is also closed if no ping arrives for this long. */
const silenceMaxMs = 1500
const redialMs = 200

/** How many incoming connections may be in the TLS handshake at once. Beyond that, the oldest one is closed. */
const strangersMax = 64

/** The limit on connections forwarded to one remote socket. HTTP/2 buffers up to 64 KiB per connection, so 8 MiB in all. */
const connectionsMax = 128

const socketsOf = ({ number }: ClusterNode): string[] => [
  `order-${number}`,
  `order-${number}.peer`,
  nodeControlSocketName(number),
]

const ignore = (): void => {}

interface NodeLinksDeps {
  data: string
  machines: ClusterNodes
  agreement: ReturnType<typeof createHandshake>
  onNotice(notice: SupervisorNotice): void
}

/**
 * Makes the unix sockets of the shop's other machines appear in the local data folder. Each machine opens one HTTP/2
 * connection to every other machine, and forwards each connection to such a socket as a stream.
 */
export class NodeLinks {
  /** For each machine that is not connected, the reason, such as "has not answered yet". */
  readonly disconnectReasons = new Map<string, string>()
  readonly #parts: NodeLinksDeps
  readonly #closed = new AbortController()
  /** The random id that each connected machine chose at startup. Used to detect two machines with the same name. */
  readonly #runs = new Map<string, string>()
  /** The incoming connection of each machine whose handshake was accepted. */
  readonly #callers = new Map<string, Http2Session>()
  /** The notices that were already shown, so that they are not repeated. Cleared when a machine connects. */
  readonly #told = new Set<string>()

  constructor(parts: NodeLinksDeps) {
    this.#parts = parts
  }

  /** Listens on this machine's port, and keeps connecting to the other machines. Throws `WRONG_MACHINES` if it cannot listen. */
  async open(): Promise<void> {
    const { data, machines, agreement } = this.#parts
    const others = machines.all.filter(machine => machine !== machines.local)
    await this.#listen()
    await agreement.claimDataDirectory()
    for (const name of others.flatMap(socketsOf)) await removeStaleSocket(socketPath(data, name))
    for (const machine of others) void this.#keepCalling(machine)
  }

  close(): void {
    this.#closed.abort()
  }

  async #listen(): Promise<void> {
    const { local, deriveSecret } = this.#parts.machines
    const { name, host, port } = local
    const limits = { handshakeTimeout: silenceMaxMs, settings: { maxConcurrentStreams: 4 * connectionsMax } }
    const server = http2.createSecureServer({
      ...tls,
      ...limits,
      noDelay: true,
      pskCallback: () => deriveSecret('link'),
    })
    const strangers = new Map<string, Socket>()
    const addressOf = (socket: Socket) => `${socket.remoteAddress} ${socket.remotePort}`
    server.on('connection', (socket: Socket) => {
      const [oldest = ''] = strangers.set(addressOf(socket), socket.unref()).keys()
      if (strangers.size <= strangersMax) return
      strangers.get(oldest)?.destroy()
      strangers.delete(oldest)
    })

    server.prependListener('secureConnection', socket => strangers.delete(addressOf(socket)))
    server.on('session', session => {
      const hangUp = () => session.destroy()
      const silence = setTimeout(hangUp, silenceMaxMs).unref()
      session.on('ping', () => silence.refresh())
      session.on(
        'stream',
        (stream, headers) => void this.#answer(session, stream.on('error', ignore), headers).catch(hangUp),
      )
    })

    await once(server.listen({ host, port, signal: this.#closed.signal }), 'listening').catch(({ code, message }) => {
      const why =
        code === 'EADDRNOTAVAIL' ? 'this machine does not have that address; is --machine its own name?' : message
      throwNodeConfigError(`cannot listen as machine ${name} on ${host}:${port}: ${why}`)
    })

    // Ignores a failed accept (too many open files, for example), because the other machine retries.
    server.on('error', ignore)
  }

  /** Handles a request of another machine: its handshake or, after that, a connection to one of the local unix sockets. */
  async #answer(session: Http2Session, stream: ServerHttp2Stream, headers: http2.IncomingHttpHeaders): Promise<void> {
    const { data, machines, agreement } = this.#parts
    const socket = socketsOf(machines.local).find(name => headers[':path'] === `/${name}`)
    if (socket !== undefined && [...this.#callers.values()].includes(session)) {
      stream.respond()
      return join(connect(socketPath(data, socket)), stream)
    }

    const other: HandshakeMessage = JSON.parse(String(headers.greeting))
    const isSecond = (this.#runs.get(other.machine) ?? other.run) !== other.run
    const trouble =
      (await agreement.findMismatch(other)) ?? (isSecond ? 'runs twice: the second one is turned away' : null)

    if (trouble !== null) {
      this.#tell(other.machine, trouble)
    } else {
      this.#callers.get(other.machine)?.destroy()
      this.#callers.set(other.machine, session)
    }

    const greeting = JSON.stringify(await agreement.greeting())
    stream.respond({ ':status': trouble === null ? 200 : 409, greeting }, { endStream: true })
  }

  async #keepCalling(machine: ClusterNode): Promise<void> {
    const { name, host, port } = machine
    const { signal } = this.#closed
    const pskCallback = () => ({ psk: this.#parts.machines.deriveSecret('link'), identity: 'bazaar' })

    // Trusts no certificate, so the other machine can authenticate only with the pre-shared key.
    const trust = { pskCallback, ca: [], checkServerIdentity: () => undefined }
    this.disconnectReasons.set(name, 'has not answered yet')
    while (!signal.aborted) {
      const socket = connectTls({ ...tls, ...trust, host, port, ALPNProtocols: ['h2'] }).setNoDelay(true)
      const session = http2.connect('https://bazaar', { createConnection: () => socket }).on('error', ignore)
      const trouble = await this.#call(machine, session).catch(({ code, cause }) =>
        /^ERR_SSL_.*ALERT/.test(cause?.code ?? code)
          ? 'has another --cluster-key'
          : `does not answer at ${host}:${port}`,
      )
      session.destroy()
      socket.destroy()
      this.disconnectReasons.set(name, trouble)
      this.#tell(name, trouble)
      await sleep(systemClock, redialMs, signal)
    }
  }

  /** Connects to another machine and makes its unix sockets available locally. Resolves with the reason when the link breaks. */
  async #call(machine: ClusterNode, session: ClientHttp2Session): Promise<string> {
    const { data, agreement } = this.#parts
    const signal = AbortSignal.timeout(silenceMaxMs)
    await once(session, 'remoteSettings', { signal })
    const greeting = JSON.stringify(await agreement.greeting())
    const askedAtMs = performance.now()
    const [headers] = await once(session.request({ greeting }).on('error', ignore).resume(), 'response', { signal })
    if (performance.now() - askedAtMs > maxRoundTripMs) return `needs more than ${maxRoundTripMs} ms to answer`

    const other: HandshakeMessage = JSON.parse(headers.greeting)
    const difference = await agreement.findMismatch(other)
    if (difference !== null) return difference
    if (other.machine !== machine.name) return `is not at its address: machine ${other.machine} answers there`
    if (headers[':status'] !== 200) return 'has a link to another machine with the name of this one'

    const servers: Server[] = []
    try {
      for (const name of socketsOf(machine)) servers.push(await proxyFor(data, name, session))
      this.#runs.set(machine.name, other.run)
      this.disconnectReasons.delete(machine.name)
      this.#told.clear()
      this.#tell(machine.name, 'is linked')
      await untilSilent(session, this.#closed.signal)

      return 'has stopped answering'
    } finally {
      this.#runs.delete(machine.name)
      for (const server of servers) server.close()
      // Also close the connection from the lost machine, so that an election starts at once if the leader ran there.
      this.#callers.get(machine.name)?.destroy()
    }
  }

  #tell(name: string, news: string): void {
    if (this.#told.has(`${name} ${news}`) || this.#closed.signal.aborted) return
    this.#told.add(`${name} ${news}`)
    this.#parts.onNotice({ type: 'machine', name, news })
  }
}

/** Listens on the socket with this name, and passes each connection on to the other machine's socket of the same name. */
async function proxyFor(data: string, name: string, session: ClientHttp2Session): Promise<Server> {
  const server = createServer(socket => {
    if (session.closed || session.destroyed) socket.destroy()
    else join(socket, session.request({ ':method': 'POST', ':path': `/${name}` }))
  })
  server.maxConnections = connectionsMax
  if (!(await claimSocket(server, socketPath(data, name)))) throw new Error(`another process listens as ${name}`)

  return server
}

/** Pipes a socket and an HTTP/2 stream into each other. Never resets the stream, because HTTP/2 servers rate-limit resets. */
function join(socket: Socket, stream: Http2Stream): void {
  socket.on('error', ignore).pipe(stream, { end: false })
  stream.on('error', ignore).pipe(socket, { end: false })
  socket.on('close', () => stream.unpipe(socket).resume().end())
  stream.on('end', () => socket.destroySoon()).on('close', () => stream.readableEnded || socket.destroy())
}

/** Resolves when the connection has closed, or has not answered `unansweredMax` pings in time. TCP would wait for minutes. */
async function untilSilent(session: Http2Session, signal: AbortSignal): Promise<void> {
  let unanswered = 0
  while (unanswered++ < unansweredMax && !session.closed && !session.destroyed && !signal.aborted) {
    session.ping((error, roundTripMs) => {
      if (error === null && roundTripMs <= maxRoundTripMs) unanswered = 0
    })
    await sleep(systemClock, pingMs, signal)
  }
}
