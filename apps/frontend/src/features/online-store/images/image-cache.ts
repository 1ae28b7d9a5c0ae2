import { BazaarError } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'

/** How many bytes of images stay in memory, because many customers load the same images at the same time. */
const maxCacheBytes = 16 * 1024 * 1024

/** The most distinct images that are being read or wait for their turn. Only a few are in transit at a time. */
const maxPendingReads = 1000

/** Keeps the most recently used images, by version. All requests for an uncached image share one read. */
export class ImageCache {
  readonly #cache = new LRUCache<string, Buffer>({
    maxSize: maxCacheBytes,
    sizeCalculation: bytes => bytes.length || 1,
  })
  readonly #pendingReads = new Map<string, Promise<Buffer | null>>()

  async get(version: string, read: () => Promise<Buffer | null>): Promise<Buffer | null> {
    const known = this.#cache.get(version) ?? this.#pendingReads.get(version)
    if (known !== undefined) return known

    if (this.#pendingReads.size >= maxPendingReads) {
      throw new BazaarError('OVERLOADED', `${maxPendingReads} images are already being loaded; try again`)
    }

    const reading = read().finally(() => this.#pendingReads.delete(version))
    this.#pendingReads.set(version, reading)

    const bytes = await reading
    if (bytes !== null) this.#cache.set(version, bytes)
    return bytes
  }
}
