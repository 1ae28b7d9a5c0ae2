import type { EventEmitter } from 'node:events'

/** Counts how many connections or responses each client has open. */
export class Tally<Client> {
  readonly counts = new Map<Client, number>()
  all = 0

  of(client: Client): number {
    return this.counts.get(client) ?? 0
  }

  /** Increments the client's count, and decrements it when the connection or response `open` closes. */
  add(client: Client, open: EventEmitter): void {
    const count = (by: number) => {
      this.all += by
      if (this.of(client) + by > 0) this.counts.set(client, this.of(client) + by)
      else this.counts.delete(client)
    }

    count(1)
    open.once('close', () => count(-1))
  }
}
