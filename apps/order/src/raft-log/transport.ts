import { connect, createServer, type Server, type Socket } from 'node:net'
import { type Clock, LineCursor, newlineByte } from '@bazaar/contract'
import { claimSocket } from '@bazaar/data-directory'
import type { AppendRequest, Entry, MemberId, Message } from '@bazaar/raft'
import { maxBytesPerBatch } from '../log/replicated-log.ts'

/** Carries messages between replicas, in order on each connection. A lost message does no harm, because Raft sends it again. */
export interface Transport {
  /** Sends a message with its entries' log `lines`, or drops it if not connected. The caller may reuse `lines` afterwards. */
  send(message: Message, lines: Uint8Array): void
  /** Called with each message from another replica. Set this function before `start`. */
  onMessage: (message: Message) => void
  /** Called whenever this replica has connected to the member. Messages that were sent over an earlier connection may be lost. */
  onConnected: (member: MemberId) => void
  /** Called when the member's connection to this replica was closed, most often because the member's process died. */
  onDisconnected: (member: MemberId) => void
  start(): Promise<void>
  /** Closes all connections. From then on no message is sent or received. */
  stop(): Promise<void>
  /** Closes the listening socket, which also serves as the lock on the replica's data folder. */
  releaseLock(): Promise<void>
}

/** The delay before reconnecting. It is short, because the leader may need this connection for a majority. */
const reconnectMs = 20

/** The most unsent bytes buffered per replica. Further messages are dropped, so that a paused replica cannot fill the memory. */
const unsentBytesMax = 8 << 20

/** The most incoming connections. Each other replica needs only one, but dead processes may have left connections open. */
const connectionsMax = 64

export interface UnixTransportOptions {
  readonly id: MemberId
  readonly members: readonly MemberId[]
  readonly clock: Clock
  readonly getSocketPath: (id: MemberId) => string
}

/**
 * Connects the replicas of one machine over unix sockets, with one connection per direction between any two replicas.
 * The listening socket also locks the replica's folder: a second process cannot listen there, and does not start.
 */
export class UnixTransport implements Transport {
  readonly #options: UnixTransportOptions
  readonly #outgoing = new Map<MemberId, Socket>()
  readonly #incoming = new Set<Socket>()
  readonly #server: Server
  #started = false
  #stopped = false
  onMessage: (message: Message) => void = () => {}
  onConnected: (member: MemberId) => void = () => {}
  onDisconnected: (member: MemberId) => void = () => {}

  constructor(options: UnixTransportOptions) {
    this.#options = options
    this.#server = createServer({ pauseOnConnect: true }, socket => this.#accept(socket))
    this.#server.maxConnections = connectionsMax
  }

  /**
   * Locks the replica's folder by listening on its socket. Call this before touching any file there. No message is read yet.
   * @throws Error if another process already runs this replica
   */
  async acquireLock(): Promise<void> {
    const path = this.#options.getSocketPath(this.#options.id)
    if (!(await claimSocket(this.#server, path))) throw new Error(`${path}: another process listens there`)
    // Ignores failures to accept a connection, such as too many open files: the other replica will reconnect.
    this.#server.on('error', () => {})
  }

  async start(): Promise<void> {
    const { id, members } = this.#options
    if (!this.#server.listening) await this.acquireLock()
    this.#started = true
    for (const socket of this.#incoming) socket.resume()

    for (const member of members) {
      if (member !== id) this.#connect(member)
    }
  }

  async stop(): Promise<void> {
    this.#stopped = true
    for (const socket of [...this.#outgoing.values(), ...this.#incoming]) socket.destroy()
  }

  async releaseLock(): Promise<void> {
    await new Promise(resolve => this.#server.close(resolve))
  }

  send(message: Message, lines: Uint8Array): void {
    const socket = this.#outgoing.get(message.to)
    if (socket === undefined || socket.connecting || socket.writableLength > unsentBytesMax) return
    socket.write(encodeRaftMessage(message, lines))
  }

  #connect(member: MemberId): void {
    const { clock, getSocketPath } = this.#options
    if (this.#stopped) return

    const socket = connect(getSocketPath(member))
    this.#outgoing.set(member, socket)
    socket.on('connect', () => this.onConnected(member))
    socket.on('error', () => {})
    socket.on('close', () => {
      this.#outgoing.delete(member)
      if (!this.#stopped) clock.setTimer(() => this.#connect(member), reconnectMs)
    })
    socket.resume()
  }

  #accept(socket: Socket): void {
    if (this.#stopped) return void socket.destroy()

    const reader = new MessageReader()
    let member: MemberId | null = null
    this.#incoming.add(socket)
    socket.on('data', chunk => {
      try {
        for (const message of reader.read(chunk)) {
          this.#checkAddress(message)
          member = message.from
          this.onMessage(message)
        }
      } catch {
        socket.destroy()
      }
    })

    socket.on('error', () => {})
    socket.on('close', () => {
      this.#incoming.delete(socket)
      if (member !== null && !this.#stopped) this.onDisconnected(member)
    })
    if (this.#started) socket.resume()
  }

  /** Throws on a wrong sender or recipient. A leftover process of an earlier, larger cluster may still be sending messages. */
  #checkAddress({ from, to }: Message): void {
    const { id, members } = this.#options
    if (to !== id || from === id || !members.includes(from)) {
      throw new Error(`member ${id} got a message from ${from} to ${to}`)
    }
  }
}

/** The wire format: a JSON header line, then the entries' log lines. The header's `bytes` is the length of those lines. */

/** The size limit for a message's JSON header line. Real headers have fewer than 300 bytes. */
const headBytesMax = 1024

const ofEveryMessage = ['from', 'to', 'term', 'bytes']

/** For each type of message, the names of the JSON fields that must be whole numbers, 0 or more. */
const numbersOf: ReadonlyMap<unknown, readonly string[]> = new Map(
  Object.entries({
    preVoteRequest: ['lastIndex', 'lastTerm'],
    voteRequest: ['lastIndex', 'lastTerm'],
    preVoteResponse: ['lastIndex'],
    voteResponse: ['lastIndex'],
    appendRequest: ['prevIndex', 'prevTerm', 'count', 'commitIndex', 'round'],
    appendResponse: ['matchIndex', 'conflictIndex', 'conflictTerm', 'round'],
  } satisfies Record<Message['type'], string[]>).map(([type, numbers]) => [type, [...ofEveryMessage, ...numbers]]),
)

export function encodeRaftMessage(message: Message, lines: Uint8Array): Buffer {
  const head = `${JSON.stringify({ ...message, bytes: lines.length })}\n`
  return Buffer.concat([Buffer.from(head, 'latin1'), lines])
}

/** Reads the messages from the bytes of one connection. Each connection needs its own reader. */
export class MessageReader {
  readonly #bytesMax: number
  /** The bytes received so far of a message that is not complete yet. */
  #chunks: Buffer[] = []
  #received = 0
  /** The full length in bytes of the message that is being received; 0 if that is not known yet. */
  #needed = 0

  constructor(linesBytesMax = maxBytesPerBatch) {
    this.#bytesMax = headBytesMax + linesBytesMax
  }

  /**
   * Takes the next bytes of the connection and returns the messages that are now complete.
   * @throws Error if the bytes are no valid message, or a log line has a wrong checksum. The caller must then close the connection.
   */
  read(chunk: Buffer): Message[] {
    this.#chunks.push(chunk)
    this.#received += chunk.length
    if (this.#received < this.#needed) return []

    const received = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks)
    const messages: Message[] = []
    let start = 0
    this.#needed = 0

    for (let end = received.indexOf(newlineByte); end > 0; end = received.indexOf(newlineByte, start)) {
      const message = messageOf(received.toString('latin1', start, end))
      const { bytes } = message
      const linesEnd = end + 1 + bytes
      if (!(linesEnd - start <= this.#bytesMax)) {
        throw new Error(`a message of ${linesEnd - start} bytes, over the limit of ${this.#bytesMax}`)
      }
      if (received.length < linesEnd) {
        this.#needed = linesEnd - start
        break
      }

      const lines = received.subarray(end + 1, linesEnd)
      messages.push(message.type === 'appendRequest' ? { ...message, entries: entriesOf(lines, message) } : message)
      start = linesEnd
    }

    this.#chunks = start < received.length ? [received.subarray(start)] : []
    this.#received -= start
    if (this.#received > this.#bytesMax) throw new Error(`a message without an end after ${this.#received} bytes`)

    return messages
  }
}

function messageOf(head: string): Message & { bytes: number } {
  const message = JSON.parse(head) as Record<string, unknown>
  const numbers = numbersOf.get(message.type)
  if (numbers === undefined) throw new Error(`no message is called ${message.type}`)

  for (const name of numbers) {
    const number = message[name]
    if (!Number.isSafeInteger(number) || (number as number) < 0) {
      throw new Error(`${message.type} with ${name} ${number}: must be a whole number from 0 on`)
    }
  }

  return message as unknown as Message & { bytes: number }
}

function entriesOf(lines: Buffer, { from, count }: AppendRequest): Entry[] {
  const entries: Entry[] = []
  const line = new LineCursor(lines)
  while (line.end < lines.length) {
    if (!line.next() || !line.verify()) throw new Error(`member ${from} sent a damaged log line`)
    const { index, term, start, end } = line
    entries.push({ index, term, bytes: lines, start, end })
  }

  if (entries.length !== count) throw new Error(`${entries.length} of ${count} lines from member ${from}`)
  return entries
}
