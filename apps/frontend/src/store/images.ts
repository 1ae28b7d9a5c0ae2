import { BazaarError, recordPaths } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import type { RecordStore } from '../records/record-store.ts'
import type { LegacyImport } from './legacy-import.ts'
import { hashProductName } from './store-records.ts'

/** The largest image. The admin shrinks larger ones before it uploads them. */
export const maxImageBytes = 1024 * 1024

/** How many bytes of images stay in memory, because many customers load the same images at the same time. */
const maxCacheBytes = 16 * 1024 * 1024

/** The most distinct images that are being read or wait for their turn. Only a few are in transit at a time. */
const maxPendingReads = 1000

/** How much of a body's hash makes up an image's version. */
export const versionLength = 16

/** The accepted image types, each with the magic bytes at the start of its files, in hex. */
const signatures = { 'image/jpeg': /^ffd8ff/, 'image/png': /^89504e470d0a1a0a/, 'image/webp': /^52494646.{8}57454250/ }

export interface StoredImage {
  readonly contentType: string
  readonly bytes: Buffer
}

/** The products' images. They are the bodies of records, which travel on other connections than orders do. */
export class ProductImages {
  readonly #records: RecordStore
  readonly #legacy: LegacyImport
  /** Both are keyed by version. */
  readonly #cache = new LRUCache<string, Buffer>({
    maxSize: maxCacheBytes,
    sizeCalculation: bytes => bytes.length || 1,
  })
  readonly #pendingReads = new Map<string, Promise<Buffer | null>>()
  /** The product hash of the latest upload, or null if there is none. Undefined until it's needed after a change. */
  #newest: string | null | undefined

  constructor(records: RecordStore, legacy: LegacyImport) {
    this.#records = records
    this.#legacy = legacy

    records.subscribe(recordPaths.images, () => {
      this.#newest = undefined
    })
  }

  get hasAny(): boolean {
    return this.#findNewest() !== null
  }

  /** Returns a string that changes whenever the product's image does, or undefined if it has none. */
  getVersion(productName: string): string | undefined {
    return this.#getVersion(hashProductName(productName))
  }

  read(productName: string): Promise<StoredImage | null> {
    return this.#read(hashProductName(productName))
  }

  async readNewest(): Promise<StoredImage | null> {
    const productHash = this.#findNewest()
    return productHash === null ? null : this.#read(productHash)
  }

  /** @throws BazaarError `UNSUPPORTED_MEDIA_TYPE` unless `bytes` is a JPEG, PNG or WebP image */
  async write(productName: string, bytes: Buffer): Promise<void> {
    validateImage(bytes)

    await this.#legacy.requireFinished()
    await this.#records.write([{ path: recordPaths.images + hashProductName(productName), body: bytes }])
  }

  async remove(productName: string): Promise<void> {
    await this.#legacy.requireFinished()

    // A shop without records has nothing to remove, and its first write would rule out a rollback.
    if (this.#records.isEmpty) return
    await this.#records.write([{ path: recordPaths.images + hashProductName(productName) }])
  }

  #getVersion(productHash: string): string | undefined {
    const body = this.#records.get(recordPaths.images + productHash)?.body
    return body?.hash.slice(0, versionLength) ?? this.#legacy.currentFiles?.imageVersions.get(productHash)
  }

  #findNewest(): string | null {
    if (this.#newest === undefined) {
      const [newest] = this.#records.list(recordPaths.images).sort((a, b) => b.version - a.version)
      this.#newest = newest?.path.slice(recordPaths.images.length) ?? null
    }

    return this.#newest ?? [...(this.#legacy.currentFiles?.imageVersions.keys() ?? [])].at(-1) ?? null
  }

  async #read(productHash: string): Promise<StoredImage | null> {
    const version = this.#getVersion(productHash)
    if (version === undefined) return null

    const bytes = this.#cache.get(version) ?? (await this.#readOnce(productHash, version))
    return bytes && toStoredImage(bytes)
  }

  /** All requests for an uncached image share one read. */
  #readOnce(productHash: string, version: string): Promise<Buffer | null> {
    const pending = this.#pendingReads.get(version)
    if (pending !== undefined) return pending

    if (this.#pendingReads.size >= maxPendingReads) {
      throw new BazaarError('OVERLOADED', `${maxPendingReads} images are already being loaded; try again`)
    }

    const reading = this.#readIntoCache(productHash, version).finally(() => this.#pendingReads.delete(version))
    this.#pendingReads.set(version, reading)
    return reading
  }

  async #readIntoCache(productHash: string, version: string): Promise<Buffer | null> {
    const path = recordPaths.images + productHash
    const file = this.#records.get(path) === undefined ? await this.#legacy.files?.readImage(productHash) : null
    const bytes = file ?? (await this.#records.readBody(path))?.bytes ?? null

    if (bytes !== null) this.#cache.set(version, bytes)
    return bytes
  }
}

/** @throws BazaarError `UNSUPPORTED_MEDIA_TYPE` unless `bytes` is a JPEG, PNG or WebP image */
export function validateImage(bytes: Buffer): void {
  if (detectContentType(bytes) !== null) return
  throw new BazaarError('UNSUPPORTED_MEDIA_TYPE', 'body must be a JPEG, PNG or WebP image')
}

export function toStoredImage(bytes: Buffer): StoredImage {
  return { contentType: detectContentType(bytes) ?? 'application/octet-stream', bytes }
}

function detectContentType(bytes: Buffer): string | null {
  const start = bytes.toString('hex', 0, 12)
  return Object.entries(signatures).find(([, signature]) => signature.test(start))?.[0] ?? null
}
