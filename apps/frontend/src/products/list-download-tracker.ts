import type { ServerResponse } from 'node:http'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { BazaarError } from '@bazaar/contract'
import { ConnectionCounter } from '../http/connection-counter.ts'

/** The memory limit for all product lists that clients are downloading. It fits eight lists of 100,000 products. */
const allBytesMax = 48 * 1024 * 1024
const longBytes = 256 * 1024

/** How many large product lists one IP address may download at the same time. */
const ofAddressMax = 8

/** Tracks downloads of the product list. If they use too much memory, the downloads of the oldest list are aborted. */
export class ListDownloadTracker {
  /** For each version of the product list, oldest first, the HTTP responses that are still sending it. */
  readonly #readers = new Map<Buffer, Set<ServerResponse>>()
  readonly #ofAddresses = new ConnectionCounter<string>()
  #bytes = 0
  #lastLength = 0
  #turn: Promise<void> = Promise.resolve()

  /** Counts a download of the product list. Throws OVERLOADED if the client's IP address already has too many downloads. */
  startDownload(address: string, response: ServerResponse): void {
    const own = this.#ofAddresses.get(address)
    if (own >= ofAddressMax && this.#lastLength > longBytes) {
      throw new BazaarError('OVERLOADED', `this address is reading ${own} lists already`)
    }

    this.#ofAddresses.track(address, response)
  }

  /** Waits for this response's turn to write the product list. Large lists are slow, so they go out one per event loop turn. */
  async scheduleSend(list: Buffer, response: ServerResponse): Promise<Buffer> {
    if (list.length > longBytes) {
      this.#turn = this.#turn.then(() => nextTurn())
      await this.#turn
    }

    // A response that has already closed is not tracked, because no further `close` event would come to remove it.
    if (response.closed) return list

    const readers = this.#readers.get(list) ?? this.#add(list)
    readers.add(response)
    response.once('close', () => {
      readers.delete(response)
      if (readers.size === 0 && this.#readers.delete(list)) this.#bytes -= list.length
    })

    return list
  }

  #add(list: Buffer): Set<ServerResponse> {
    this.#lastLength = list.length
    let bytes = this.#bytes + list.length
    for (const [old, slow] of this.#readers) {
      if (bytes <= allBytesMax) break
      bytes -= old.length
      for (const response of slow) response.destroy()
    }

    const readers = new Set<ServerResponse>()
    this.#readers.set(list, readers)
    this.#bytes += list.length
    return readers
  }
}
