import type { MemberId, Message } from '@bazaar/raft'
import { encodeRaftMessage, MessageReader, type Transport } from '../../apps/order/src/raft-log/transport.ts'
import type { SimulatedNetwork } from './network.ts'
import type { ProcessInstance } from './process-instance.ts'

const reconnectDelayMs = 20

interface Connection {
  readonly peer: PeerTransport
  /** When the last in-order message arrives. */
  lastArrival: number
  closed: boolean
  /** Whether the peer has received a message, and so knows who is on this connection. */
  isIdentified: boolean
}

export interface PeerTransportOptions {
  readonly id: MemberId
  readonly members: readonly MemberId[]
  readonly getMemberName: (id: MemberId) => string
  readonly instance: ProcessInstance
  readonly network: SimulatedNetwork
  /** All running transports, by member. */
  readonly peers: Map<MemberId, PeerTransport>
  /** The global clock that orders the arrivals. */
  readonly now: () => number
  readonly trace: (text: string) => void
}

/** Simulates the Unix sockets between replicas, using the real wire format. */
export class PeerTransport implements Transport {
  readonly #options: PeerTransportOptions
  readonly #outgoing = new Map<MemberId, Connection>()
  onMessage: (message: Message) => void = () => {}
  onConnected: (member: MemberId) => void = () => {}
  onDisconnected: (member: MemberId) => void = () => {}

  constructor(options: PeerTransportOptions) {
    this.#options = options
  }

  async start(): Promise<void> {
    const { id, members, instance, network, peers, getMemberName } = this.#options
    if (!instance.beginIo()) return

    peers.set(id, this)
    instance.onExit(() => this.#shutDown())

    for (const member of members) {
      if (member === id) continue
      instance.onExit(network.onDisconnect(instance.name, getMemberName(member), () => this.#close(member)))
      this.#connect(member)
    }
  }

  async stop(): Promise<void> {
    this.#shutDown()
  }

  async releaseLock(): Promise<void> {}

  send(message: Message, lines: Uint8Array): void {
    const { network, getMemberName, instance, now, id, trace } = this.#options
    const connection = this.#outgoing.get(message.to)
    if (!instance.beginIo() || connection === undefined || connection.closed) return

    const from = getMemberName(id)
    const to = getMemberName(message.to)
    trace(`${from} → ${to} ${JSON.stringify(message)}`)
    if (network.isBlocked(from, to)) return

    const chunk = encodeRaftMessage(message, lines)
    for (const { delayMs, overtaken } of network.sampleDeliveries(from, to)) {
      const arrival = overtaken ? now() + delayMs : Math.max(connection.lastArrival, now() + delayMs)
      if (!overtaken) connection.lastArrival = arrival
      connection.peer.#receive(connection, chunk, arrival - now())
    }
  }

  #receive(connection: Connection, chunk: Buffer, delayMs: number): void {
    const { instance } = this.#options
    instance.after(delayMs, () => {
      if (connection.closed) return
      connection.isIdentified = true
      for (const message of new MessageReader().read(chunk)) this.onMessage(message)
    })
  }

  #connect(member: MemberId): void {
    const { network, getMemberName, instance, peers, id } = this.#options
    const from = getMemberName(id)
    const to = getMemberName(member)
    instance.after(network.sampleDelayMs(from, to), () => {
      const peer = peers.get(member)

      // A paused process still accepts connections, because the kernel does that for it.
      if (peer === undefined || network.isBlocked(from, to) || network.isBlocked(to, from)) {
        instance.after(reconnectDelayMs, () => this.#connect(member))
        return
      }

      this.#outgoing.set(member, { peer, lastArrival: 0, closed: false, isIdentified: false })
      this.onConnected(member)
    })
  }

  /** Closes the connection to a member. Both sides notice. */
  #close(member: MemberId): void {
    const { instance, network, id } = this.#options
    const connection = this.#outgoing.get(member)
    if (connection === undefined) return

    this.#outgoing.delete(member)
    connection.closed = true
    const { peer, isIdentified } = connection
    const other = peer.#options.instance
    if (isIdentified) other.after(network.sampleDelayMs(instance.name, other.name), () => peer.onDisconnected(id))
    instance.after(reconnectDelayMs, () => this.#connect(member))
  }

  #shutDown(): void {
    const { id, peers } = this.#options
    if (peers.get(id) !== this) return
    peers.delete(id)
    for (const member of [...this.#outgoing.keys()]) this.#close(member)
    for (const peer of peers.values()) peer.#close(id)
  }
}
