import { once } from 'node:events'
import http2, { type ClientHttp2Session, type Http2Session, type Http2Stream, type ServerHttp2Stream } from 'node:http2'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import { claimSocket, clearSocket, roundTripMaxMs, sleep, socketPath, systemClock } from '@bazaar/contract'
import type { agreementOf, Greeting } from './agreement.ts'
import { controlSocketOf } from './data-folder.ts'
import { refuseStart } from './errors.ts'
import type { ListedMachine, Machines } from './machines.ts'
import type { Notice } from './managed-process.ts'

/** TLS in which both sides prove that they have the key. Keys that are shared in advance work only with ciphers of SHA-256. */
const tls = { minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_GCM_SHA256' } as const
const pingMs = 100
/** After this many pings without an answer in time, a machine is lost. Pings are counted, so a pause of this process is no loss. */
const unansweredMax = 5
/** How long a connection may take to open, and how long a caller may be silent. */
const silenceMaxMs = 1500
const redialMs = 200
/** How many callers may be waiting to prove that they have the key. The oldest one makes room for the next. */
const strangersMax = 64
/** How many connections each socket of another machine takes. HTTP/2 lets at most 64 KiB wait for each. */
const connectionsMax = 128

/** The sockets of a machine that the others may reach: its replica, for clients and for replicas, and its supervisor. */
const socketsOf = ({ number }: ListedMachine): string[] => [`order-${number}`, `order-${number}.peer`, controlSocketOf(number)]
const ignore = (): void => {}

interface LinkParts {
  data: string
  machines: Machines
  agreement: ReturnType<typeof agreementOf>
  onNotice(notice: Notice): void
}

/**
 * Makes the replicas of the other machines look as if they ran here. While there is a link to a machine, its sockets are in the
 * data folder, and each connection to them travels as a stream of HTTP/2. Each machine calls each other machine once.
 */
export class MachineLinks {
  /** For each machine to which there is no link, why not, as the rest of a sentence about that machine. */
  readonly troubles = new Map<string, string>()
  readonly #parts: LinkParts
  readonly #closed = new AbortController()
  /** The run of each machine to which there is a link. */
  readonly #runs = new Map<string, string>()
  /** The connection with which each other machine has called this one, once they have agreed. */
  readonly #callers = new Map<string, Http2Session>()
  /** The news that was reported since a link last came up. */
  readonly #told = new Set<string>()

  constructor(parts: LinkParts) {
    this.#parts = parts
  }

  /** Opens this machine's port, and calls the others until `close`. Throws `WRONG_MACHINES` if the port cannot be opened. */
  async open(): Promise<void> {
    const { data, machines, agreement } = this.#parts
    const others = machines.all.filter(machine => machine !== machines.own)
    await this.#listen()
    await agreement.claimFolder()
    for (const name of others.flatMap(socketsOf)) await clearSocket(socketPath(data, name))
    for (const machine of others) void this.#keepCalling(machine)
  }

  close(): void {
    this.#closed.abort()
  }

  async #listen(): Promise<void> {
    const { own, secretFor } = this.#parts.machines
    const { name, host, port } = own
    const limits = { handshakeTimeout: silenceMaxMs, settings: { maxConcurrentStreams: 4 * connectionsMax } }
    const server = http2.createSecureServer({ ...tls, ...limits, noDelay: true, pskCallback: () => secretFor('link') })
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
      session.on('stream', (stream, headers) => void this.#answer(session, stream.on('error', ignore), headers).catch(hangUp))
    })
    await once(server.listen({ host, port, signal: this.#closed.signal }), 'listening').catch(({ code, message }) => {
      const why = code === 'EADDRNOTAVAIL' ? 'this machine does not have that address; is --machine its own name?' : message
      refuseStart(`cannot listen as machine ${name} on ${host}:${port}: ${why}`)
    })
    // If a connection cannot be accepted, for example because too many files are open, the other machine calls again.
    server.on('error', ignore)
  }

  /** Answers the greeting of a caller, or connects a caller that has agreed to a socket of this machine. */
  async #answer(session: Http2Session, stream: ServerHttp2Stream, headers: http2.IncomingHttpHeaders): Promise<void> {
    const { data, machines, agreement } = this.#parts
    const socket = socketsOf(machines.own).find(name => headers[':path'] === `/${name}`)
    if (socket !== undefined && [...this.#callers.values()].includes(session)) {
      stream.respond()
      return join(connect(socketPath(data, socket)), stream)
    }
    const other: Greeting = JSON.parse(String(headers.greeting))
    const isSecond = (this.#runs.get(other.machine) ?? other.run) !== other.run
    const trouble = (await agreement.differenceTo(other)) ?? (isSecond ? 'runs twice: the second one is turned away' : null)
    if (trouble !== null) this.#tell(other.machine, trouble)
    else {
      this.#callers.get(other.machine)?.destroy()
      this.#callers.set(other.machine, session)
    }
    const greeting = JSON.stringify(await agreement.greeting())
    stream.respond({ ':status': trouble === null ? 200 : 409, greeting }, { endStream: true })
  }

  async #keepCalling(machine: ListedMachine): Promise<void> {
    const { name, host, port } = machine
    const { signal } = this.#closed
    const pskCallback = () => ({ psk: this.#parts.machines.secretFor('link'), identity: 'bazaar' })
    // No certificate is trusted, so only the key can prove who answers.
    const trust = { pskCallback, ca: [], checkServerIdentity: () => undefined }
    this.troubles.set(name, 'has not answered yet')
    while (!signal.aborted) {
      const socket = connectTls({ ...tls, ...trust, host, port, ALPNProtocols: ['h2'] }).setNoDelay(true)
      const session = http2.connect('https://bazaar', { createConnection: () => socket }).on('error', ignore)
      const trouble = await this.#call(machine, session).catch(({ code, cause }) =>
        /^ERR_SSL_.*ALERT/.test(cause?.code ?? code) ? 'has another --cluster-key' : `does not answer at ${host}:${port}`,
      )
      session.destroy()
      socket.destroy()
      this.troubles.set(name, trouble)
      this.#tell(name, trouble)
      await sleep(systemClock, redialMs, signal)
    }
  }

  /** Greets a machine, and carries connections to it for as long as it answers. Returns why the link has ended or not begun. */
  async #call(machine: ListedMachine, session: ClientHttp2Session): Promise<string> {
    const { data, agreement } = this.#parts
    const signal = AbortSignal.timeout(silenceMaxMs)
    await once(session, 'remoteSettings', { signal })
    const greeting = JSON.stringify(await agreement.greeting())
    const askedAtMs = performance.now()
    const [headers] = await once(session.request({ greeting }).on('error', ignore).resume(), 'response', { signal })
    if (performance.now() - askedAtMs > roundTripMaxMs) return `needs more than ${roundTripMaxMs} ms to answer`
    const other: Greeting = JSON.parse(headers.greeting)
    const difference = await agreement.differenceTo(other)
    if (difference !== null) return difference
    if (other.machine !== machine.name) return `is not at its address: machine ${other.machine} answers there`
    if (headers[':status'] !== 200) return 'has a link to another machine with the name of this one'
    const servers: Server[] = []
    try {
      for (const name of socketsOf(machine)) servers.push(await proxyFor(data, name, session))
      this.#runs.set(machine.name, other.run)
      this.troubles.delete(machine.name)
      this.#told.clear()
      this.#tell(machine.name, 'is linked')
      await untilSilent(session, this.#closed.signal)
      return 'has stopped answering'
    } finally {
      this.#runs.delete(machine.name)
      for (const server of servers) server.close()
      // When the connection from a lost leader closes, the replica here begins an election at once.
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

/** Lets a socket and a stream pass on each other's bytes. The stream is ended, not reset, because HTTP/2 allows few resets. */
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
      if (error === null && roundTripMs <= roundTripMaxMs) unanswered = 0
    })
    await sleep(systemClock, pingMs, signal)
  }
}
