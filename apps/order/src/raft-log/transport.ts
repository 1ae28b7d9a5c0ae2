import { connect, createServer, type Server, type Socket } from 'node:net'
import { type Clock, LineCursor, newlineByte } from '@bazaar/contract'
import { claimSocket } from '@bazaar/data-directory'
import type { AppendRequest, Entry, MemberId, Message } from '@bazaar/raft'
import { maxBytesPerBatch } from '../log/replicated-log.ts'

/**
 * Carries messages between replicas, in order on each connection. A lost message does no harm, because Raft sends it
 * again.
 */
export interface Transport {
  /**
   * Sends a message with its entries' log `lines`, or drops it if not connected. The caller may reuse `lines`
   * afterwards.
   */
  send(message: Message, lines: Uint8Array): void
  /** Called with each message from another replica. Set this function before `start`. */
  onMessage: (message: Message) => void
  /**
   * Called whenever this replica has connected to the member. Messages that were sent over an earlier connection may be
   * lost.
   */
  onConnected: (member: MemberId) => void
  /** Called when the member's connection to this replica was closed, most often because the member's process died. */
  onDisconnected: (member: MemberId) => void
  start(): Promise<void>
  /** Closes all connections. From then on no message is sent or received. */
  stop(): Promise<void>
  /** Closes the listening socket, which also serves as the lock on the replica's directory. */
  releaseLock(): Promise<void>
}

/** The delay before reconnecting. It is short, because the leader may need this connection for a majority. */
const reconnectDelayMs = 20

/** The send buffer limit per peer. Further messages are dropped, so that a paused peer can't exhaust memory. */
const maxUnsentBytes = 8 * 1024 * 1024

/** The limit on incoming connections. Each peer needs only one, but dead processes may have left some open. */
const maxConnections = 64

export interface UnixTransportOptions {
  readonly id: MemberId
  readonly members: readonly MemberId[]
  readonly clock: Clock
  readonly getSocketPath: (id: MemberId) => string
}

/**
 * Connects the replicas on one server over Unix sockets, with one connection per direction between any two replicas.
 * The listening socket also locks the replica's directory: a second process can't listen on it, so it won't start.
 */
export class UnixTransport implements Transport {
  readonly #options: UnixTransportOptions
  readonly #outgoing = new Map<MemberId, Socket>()
  readonly #incoming = new Set<Socket>()
  readonly #server: Server
  #isStarted = false
  #isStopped = false
  onMessage: (message: Message) => void = () => {}
  onConnected: (member: MemberId) => void = () => {}
  onDisconnected: (member: MemberId) => void = () => {}

  constructor(options: UnixTransportOptions) {
    this.#options = options
    this.#server = createServer({ pauseOnConnect: true }, socket => this.#accept(socket))
    this.#server.maxConnections = maxConnections
  }

  /**
   * Locks the replica's directory by listening on its socket. Call this before touching any file. Reads no messages
   * yet.
   * @throws Error if another process already runs this replica
   */
  async acquireLock(): Promise<void> {
    const path = this.#options.getSocketPath(this.#options.id)
    const isClaimed = await claimSocket(this.#server, path)
    if (!isClaimed) throw new Error(`${path}: another process is already listening on this socket`)

    // Ignore failures to accept a connection, such as too many open files: the peer will reconnect.
    this.#server.on('error', () => {})
  }

  async start(): Promise<void> {
    const { id, members } = this.#options
    if (!this.#server.listening) await this.acquireLock()

    this.#isStarted = true
    for (const socket of this.#incoming) socket.resume()

    for (const member of members) {
      if (member !== id) this.#connect(member)
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    for (const socket of [...this.#outgoing.values(), ...this.#incoming]) socket.destroy()
  }

  async releaseLock(): Promise<void> {
    await new Promise(resolve => this.#server.close(resolve))
  }

  send(message: Message, lines: Uint8Array): void {
    const socket = this.#outgoing.get(message.to)
    if (socket === undefined || socket.connecting || socket.writableLength > maxUnsentBytes) return
    socket.write(encodeRaftMessage(message, lines))
  }

  #connect(member: MemberId): void {
    const { clock, getSocketPath } = this.#options
    if (this.#isStopped) return

    const socket = connect(getSocketPath(member))
    this.#outgoing.set(member, socket)

    socket.on('connect', () => this.onConnected(member))
    socket.on('error', () => {})
    socket.on('close', () => {
      this.#outgoing.delete(member)
      if (!this.#isStopped) clock.setTimer(() => this.#connect(member), reconnectDelayMs)
    })
    socket.resume()
  }

  #accept(socket: Socket): void {
    if (this.#isStopped) {
      socket.destroy()
      return
    }

    const reader = new MessageReader()
    let sender: MemberId | null = null
    this.#incoming.add(socket)

    socket.on('data', (chunk: Buffer) => {
      try {
        for (const message of reader.read(chunk)) {
          this.#assertValidEndpoints(message)
          sender = message.from
          this.onMessage(message)
        }
      } catch {
        // After an invalid message, the rest of the stream can't be trusted. The peer will reconnect.
        socket.destroy()
      }
    })
    socket.on('error', () => {})
    socket.on('close', () => {
      this.#incoming.delete(socket)
      if (sender !== null && !this.#isStopped) this.onDisconnected(sender)
    })

    if (this.#isStarted) socket.resume()
  }

  /**
   * Throws if a message isn't addressed to this replica, or isn't from one of its peers. That can happen if a process
   * of an earlier, larger cluster is still running.
   */
  #assertValidEndpoints({ from, to }: Message): void {
    const { id, members } = this.#options
    if (to !== id || from === id || !members.includes(from)) {
      throw new Error(`member ${id} received a misaddressed message from ${from} to ${to}`)
    }
  }
}

// On the wire, a message is a JSON header line followed by its entries' log lines.

/** The size limit for a message's JSON header line. Real headers have fewer than 300 bytes. */
const maxHeaderBytes = 1024

/** A message as it appears in the header line. `bytes` is the length of the log lines that follow. */
type MessageHeader = Message & { bytes: number }

const commonFields = ['from', 'to', 'term', 'bytes']

/** For each message type, the header fields that must be non-negative integers. */
const integerFieldsByType: ReadonlyMap<unknown, readonly string[]> = new Map(
  Object.entries({
    preVoteRequest: [...commonFields, 'lastIndex', 'lastTerm'],
    voteRequest: [...commonFields, 'lastIndex', 'lastTerm'],
    preVoteResponse: [...commonFields, 'lastIndex'],
    voteResponse: [...commonFields, 'lastIndex'],
    appendRequest: [...commonFields, 'prevIndex', 'prevTerm', 'count', 'commitIndex', 'round'],
    appendResponse: [...commonFields, 'matchIndex', 'conflictIndex', 'conflictTerm', 'round'],
  } satisfies Record<Message['type'], string[]>),
)

export function encodeRaftMessage(message: Message, lines: Uint8Array): Buffer {
  const header = `${JSON.stringify({ ...message, bytes: lines.length })}\n`
  return Buffer.concat([Buffer.from(header, 'latin1'), lines])
}

/** Reads the messages from the bytes of one connection. Each connection needs its own reader. */
export class MessageReader {
  readonly #maxMessageBytes: number
  /** The bytes of the incomplete message received so far. */
  #chunks: Buffer[] = []
  #bufferedBytes = 0
  /** The full length in bytes of the message that is being received; 0 if that is not known yet. */
  #expectedBytes = 0

  constructor(maxPayloadBytes = maxBytesPerBatch) {
    this.#maxMessageBytes = maxHeaderBytes + maxPayloadBytes
  }

  /**
   * Takes the next bytes of the connection and returns the messages that are now complete.
   * @throws Error if a message is invalid or a log line has a bad checksum. The caller must then close the connection.
   */
  read(chunk: Buffer): Message[] {
    this.#chunks.push(chunk)
    this.#bufferedBytes += chunk.length
    if (this.#bufferedBytes < this.#expectedBytes) return []

    const buffer = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks)
    const messages: Message[] = []
    let start = 0
    this.#expectedBytes = 0

    while (start < buffer.length) {
      const headerEnd = buffer.indexOf(newlineByte, start)
      if (headerEnd <= 0) break

      const message = parseHeader(buffer.toString('latin1', start, headerEnd))
      const messageEnd = headerEnd + 1 + message.bytes
      const messageBytes = messageEnd - start
      if (messageBytes > this.#maxMessageBytes) {
        throw new Error(`a message of ${messageBytes} bytes exceeds the limit of ${this.#maxMessageBytes}`)
      }
      if (buffer.length < messageEnd) {
        this.#expectedBytes = messageBytes
        break
      }

      const lines = buffer.subarray(headerEnd + 1, messageEnd)
      messages.push(message.type === 'appendRequest' ? { ...message, entries: parseEntries(lines, message) } : message)
      start = messageEnd
    }

    this.#chunks = start < buffer.length ? [buffer.subarray(start)] : []
    this.#bufferedBytes -= start
    if (this.#bufferedBytes > this.#maxMessageBytes)
      throw new Error(`a message is still unterminated after ${this.#bufferedBytes} bytes`)

    return messages
  }
}

function parseHeader(json: string): MessageHeader {
  const header = JSON.parse(json) as Record<string, unknown>
  const integerFields = integerFieldsByType.get(header.type)
  if (integerFields === undefined) throw new Error(`unknown message type: ${header.type}`)

  for (const field of integerFields) {
    const value = header[field]
    if (!Number.isSafeInteger(value) || (value as number) < 0) {
      throw new Error(`${header.type}.${field} must be a non-negative integer, got ${value}`)
    }
  }

  return header as unknown as MessageHeader
}

function parseEntries(lines: Buffer, { from, count }: AppendRequest): Entry[] {
  const entries: Entry[] = []
  const line = new LineCursor(lines)
  while (line.end < lines.length) {
    if (!line.next() || !line.verify()) throw new Error(`member ${from} sent a damaged log line`)
    const { index, term, start, end } = line
    entries.push({ index, term, bytes: lines, start, end })
  }

  if (entries.length !== count) throw new Error(`expected ${count} lines from member ${from}, got ${entries.length}`)
  return entries
}
