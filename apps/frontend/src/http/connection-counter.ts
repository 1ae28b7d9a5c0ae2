import type { EventEmitter } from 'node:events'

/** Counts how many connections or responses each client has open. */
export class ConnectionCounter<Client> {
  readonly counts = new Map<Client, number>()
  total = 0

  get(client: Client): number {
    return this.counts.get(client) ?? 0
  }

  /** Increments the client's count, and decrements it when the connection or response `open` closes. */
  track(client: Client, open: EventEmitter): void {
    const count = (by: number) => {
      this.total += by
      if (this.get(client) + by > 0) this.counts.set(client, this.get(client) + by)
      else this.counts.delete(client)
    }

    count(1)
    open.once('close', () => count(-1))
  }
}
