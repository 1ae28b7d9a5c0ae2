import type { EventEmitter } from 'node:events'

/** Counts how many connections or responses each client has open. */
export class ConnectionCounter<Client> {
  readonly counts = new Map<Client, number>()
  total = 0

  get(client: Client): number {
    return this.counts.get(client) ?? 0
  }

  /** Counts a connection or response for this client until it closes. */
  track(client: Client, connection: EventEmitter): void {
    this.#add(client, 1)
    connection.once('close', () => this.#add(client, -1))
  }

  #add(client: Client, delta: number): void {
    this.total += delta

    const count = this.get(client) + delta
    if (count > 0) this.counts.set(client, count)
    else this.counts.delete(client)
  }
}
