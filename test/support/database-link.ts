import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import type { Test } from 'tap'

interface Connection {
  /** The client's first bytes, which include its application name. */
  startupMessage?: string
  /** What a cut has held back, in order. Null while the connection works. */
  delayed: (() => void)[] | null
}

/** The network between one server and its database. A cut is silent, and what it holds back arrives late. */
export class DatabaseLink {
  /** The database's URL through this link. */
  url = ''
  /** The bytes that have crossed this link, in both directions. */
  byteCount = 0
  readonly #connections = new Set<Connection>()
  readonly #sockets = new Set<Socket>()
  #isCut = false

  static async open(t: Test, databaseUrl: string): Promise<DatabaseLink> {
    const link = new DatabaseLink()
    const url = new URL(databaseUrl)
    const databasePort = Number(url.port)
    const proxy = createServer(client => link.#join(client, connect(databasePort, '127.0.0.1')))
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => {
      proxy.close()
      for (const socket of link.#sockets) socket.destroy()
    })

    url.port = String((proxy.address() as AddressInfo).port)
    link.url = url.href
    return link
  }

  cut(): void {
    this.#isCut = true
    for (const connection of this.#connections) connection.delayed ??= []
  }

  /** Cuts only the open sessions with this name. New ones work. */
  cutSessions(applicationName: string): void {
    for (const connection of this.#connections) {
      if (connection.startupMessage?.includes(applicationName)) connection.delayed ??= []
    }
  }

  restore(): void {
    this.#isCut = false
    for (const connection of this.#connections) {
      for (const deliver of connection.delayed ?? []) deliver()
      connection.delayed = null
    }
  }

  #join(client: Socket, database: Socket): void {
    const connection: Connection = { delayed: this.#isCut ? [] : null }
    this.#connections.add(connection)
    client.once('data', chunk => {
      connection.startupMessage = chunk.toString('latin1')
    })

    this.#forward(connection, client, database)
    this.#forward(connection, database, client)
  }

  #forward(connection: Connection, from: Socket, to: Socket): void {
    const send = (deliver: () => void) => (connection.delayed === null ? deliver() : connection.delayed.push(deliver))

    this.#sockets.add(from)
    from.setNoDelay()
    from.on('data', chunk => {
      this.byteCount += chunk.length
      send(() => to.write(chunk))
    })
    from.on('close', () => send(() => to.end()))
    from.on('error', () => {})
  }
}
