import type { ServerResponse } from 'node:http'
import { setImmediate } from 'node:timers/promises'
import { BazaarError } from '@bazaar/contract'
import { ConnectionCounter } from '../http/connection-counter.ts'

/** The memory limit for all product lists that clients are downloading. It fits eight lists of 100,000 products. */
const maxTotalBytes = 48 * 1024 * 1024
const largeListBytes = 256 * 1024

/** How many large product lists one IP address can download at the same time. */
const maxDownloadsPerAddress = 8

/**
 * Tracks downloads of the product list. Downloads of the same version share its bytes. If all versions together use too
 * much memory, the downloads of the oldest one are aborted. Admin tabs' updates are never aborted, so the total can
 * exceed the limit by one list.
 */
export class ListDownloadTracker {
  /** For each version of the product list, oldest first, the HTTP responses that are still sending it. */
  readonly #responsesByList = new Map<Buffer, Set<ServerResponse>>()
  readonly #downloadsByAddress = new ConnectionCounter<string>()
  /** Which of the lists are admin tabs' updates. */
  readonly #updates = new WeakSet<Buffer>()
  #totalBytes = 0
  #latestListBytes = 0
  #sendQueue: Promise<void> = Promise.resolve()

  /** Counts a download of the product list. Throws OVERLOADED if the IP address already has too many. */
  startDownload(address: string, response: ServerResponse): void {
    const downloadCount = this.#downloadsByAddress.get(address)
    if (downloadCount >= maxDownloadsPerAddress && this.#latestListBytes > largeListBytes) {
      throw new BazaarError('OVERLOADED', `this IP address is already downloading ${downloadCount} product lists`)
    }

    this.#downloadsByAddress.track(address, response)
  }

  /** Waits for this response's turn. Large lists are slow to write, so only one goes out per event loop turn. */
  async scheduleSend(list: Buffer, response: ServerResponse): Promise<Buffer> {
    if (list.length > largeListBytes) {
      this.#sendQueue = this.#sendQueue.then(() => setImmediate())
      await this.#sendQueue
    }

    // Don't track a response that has already closed, because no `close` event would come to remove it.
    if (response.closed) return list

    const responses = this.#responsesByList.get(list) ?? this.#addList(list)
    responses.add(response)
    response.once('close', () => {
      responses.delete(response)
      if (responses.size === 0 && this.#responsesByList.delete(list)) this.#totalBytes -= list.length
    })

    return list
  }

  /**
   * Like `scheduleSend`, for an admin tab's update. Throws OVERLOADED if other tabs' updates leave no room for it.
   * Tabs retry, so if they aborted each other's downloads, none would finish.
   */
  async scheduleUpdate(update: Buffer, response: ServerResponse): Promise<Buffer> {
    // `startDownload` limits downloads only while `#latestListBytes` is large, so a small update must not set it.
    if (update.length <= largeListBytes) return update

    this.#updates.add(update)
    return this.scheduleSend(update, response)
  }

  /** A single update always fits, however large it is. */
  #hasRoomForUpdate(update: Buffer): boolean {
    const otherUpdates = [...this.#responsesByList.keys()].filter(list => this.#updates.has(list))
    const usedBytes = otherUpdates.reduce((sum, { length }) => sum + length, 0)
    return usedBytes === 0 || usedBytes + update.length <= maxTotalBytes
  }

  /** Starts tracking a new version of the list, aborting the downloads of older versions to make room for it. */
  #addList(list: Buffer): Set<ServerResponse> {
    if (this.#updates.has(list) && !this.#hasRoomForUpdate(list)) {
      throw new BazaarError('OVERLOADED', 'too many admin tabs are downloading the products')
    }

    this.#latestListBytes = list.length

    let neededBytes = this.#totalBytes + list.length
    for (const [oldList, slowResponses] of this.#responsesByList) {
      if (neededBytes <= maxTotalBytes) break
      if (this.#updates.has(oldList)) continue

      neededBytes -= oldList.length
      for (const response of slowResponses) response.destroy()
    }

    const responses = new Set<ServerResponse>()
    this.#responsesByList.set(list, responses)
    this.#totalBytes += list.length
    return responses
  }
}
