import { hash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { BazaarError, createSerialQueue, normalizeProductName } from '@bazaar/contract'
import { writeFileAtomic } from '@bazaar/data-directory'
import { LRUCache } from 'lru-cache'

/** The largest picture that the shop takes, in bytes. The owner's page makes larger pictures smaller before it sends them. */
export const pictureBytesMax = 1024 * 1024

/** How many bytes of pictures stay in memory, because many customers read the same pictures at the same time. */
const memoryBytesMax = 16 * 1024 * 1024

export interface Picture {
  readonly type: string
  readonly bytes: Buffer
}

/** The accepted image types, each with the magic bytes at the start of its files, in hex. */
const types = { 'image/jpeg': /^ffd8ff/, 'image/png': /^89504e470d0a1a0a/, 'image/webp': /^52494646.{8}57454250/ }

export class Pictures {
  readonly #folder: string
  /** The version of each picture, by file name. The version changes whenever the file does. */
  readonly #versions: Map<string, string>

  readonly #read = new LRUCache<string, Picture>({
    maxSize: memoryBytesMax,
    sizeCalculation: ({ bytes }) => bytes.length,
  })

  readonly #inTurn = createSerialQueue()

  private constructor(folder: string, versions: Map<string, string>) {
    this.#folder = folder
    this.#versions = versions
  }

  static async open(store: string): Promise<Pictures> {
    const folder = join(store, 'pictures')
    const files = (existsSync(folder) ? await readdir(folder) : []).filter(file => !file.endsWith('.new'))
    const versions = files.map(async file => [file, await versionIn(join(folder, file))] as const)
    return new Pictures(folder, new Map(await Promise.all(versions)))
  }

  /** A text that changes whenever the product's picture changes; undefined if the product has no picture. */
  versionOf(product: string): string | undefined {
    return this.#versions.get(fileOf(product))
  }

  get hasAny(): boolean {
    return this.#versions.size > 0
  }

  read(product: string): Promise<Picture | null> {
    return this.#readFile(fileOf(product))
  }

  /** Returns the most recently uploaded picture. The upload order is lost in a restart, so it may then be any picture. */
  async newest(): Promise<Picture | null> {
    const last = [...this.#versions.keys()].at(-1)
    return last === undefined ? null : this.#readFile(last)
  }

  async #readFile(file: string): Promise<Picture | null> {
    const version = this.#versions.get(file)
    if (version === undefined) return null

    const known = this.#read.get(version)
    if (known !== undefined) return known

    const bytes = await readFile(join(this.#folder, file))
    const picture = { type: typeOf(bytes) ?? 'application/octet-stream', bytes }
    this.#read.set(version, picture)
    return picture
  }

  /** Saves a product's picture. @throws BazaarError UNSUPPORTED_MEDIA_TYPE unless it is a JPEG, PNG or WebP */
  async write(product: string, bytes: Buffer): Promise<void> {
    if (typeOf(bytes) === null) {
      throw new BazaarError('UNSUPPORTED_MEDIA_TYPE', 'body must be a picture: JPEG, PNG or WebP')
    }

    const file = fileOf(product)
    const path = join(this.#folder, file)
    await mkdir(this.#folder, { recursive: true, mode: 0o700 })

    // Two people may store a picture of the same product at the same time, so one write waits for the other.
    await this.#inTurn(() => writeFileAtomic(path, bytes))
    this.#versions.delete(file)
    this.#versions.set(file, await versionIn(path))
  }

  async remove(product: string): Promise<void> {
    const file = fileOf(product)
    await rm(join(this.#folder, file), { force: true })
    this.#versions.delete(file)
  }
}

function typeOf(bytes: Buffer): string | null {
  return Object.entries(types).find(([, start]) => start.test(bytes.toString('hex', 0, 12)))?.[0] ?? null
}

/** The name of the file with a product's picture. It is a hash, because a product's name may be too long or have a `/`. */
function fileOf(product: string): string {
  return hash('sha256', normalizeProductName(product)).slice(0, 40)
}

async function versionIn(path: string): Promise<string> {
  const { ino, mtimeMs } = await stat(path)
  return `${ino.toString(36)}-${Math.floor(mtimeMs).toString(36)}`
}
