import type { ServerResponse } from 'node:http'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { BazaarError } from '@bazaar/contract'
import { Tally } from '../guard/tally.ts'

/** How many bytes the lists that clients are reading may take together. That is enough for eight lists of 100,000 products. */
const allBytesMax = 48 * 1024 * 1024
const longBytes = 256 * 1024
/** How many long lists one address may read at the same time. */
const ofAddressMax = 8

/** The lists that clients are reading. If they take too much memory together, the readers of the oldest list are cut off. */
export class ListsUnderWay {
  /** For each list, the responses that are still sending it. The oldest list comes first. */
  readonly #readers = new Map<Buffer, Set<ServerResponse>>()
  readonly #ofAddresses = new Tally<string>()
  #bytes = 0
  #lastLength = 0
  #turn: Promise<void> = Promise.resolve()

  /** Call this before the list is made. Throws BazaarError OVERLOADED if the address reads too many lists. */
  begin(address: string, response: ServerResponse): void {
    const own = this.#ofAddresses.of(address)
    if (own >= ofAddressMax && this.#lastLength > longBytes)
      throw new BazaarError('OVERLOADED', `this address is reading ${own} lists already`)
    this.#ofAddresses.add(address, response)
  }

  /** Waits for this client's turn, because the system needs time for each long list. Then records who reads the list. */
  async sent(list: Buffer, response: ServerResponse): Promise<Buffer> {
    if (list.length > longBytes) {
      this.#turn = this.#turn.then(() => nextTurn())
      await this.#turn
    }
    // If the client has left while it waited, its `close` event was before this, and will not come again.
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
