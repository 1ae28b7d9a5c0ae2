import { randomBytes } from 'node:crypto'
import { type RecordWrite, recordPaths } from '@bazaar/contract'
import { LRUCache } from 'lru-cache'
import type { RecordStore } from '../../../records/record-store.ts'
import type { ListingTexts } from './stored-listing.ts'

/** A pack is closed at this size. A product page reads its whole pack, and a pack stays until no listing needs it. */
const maxPackBytes = 128 * 1024

/** How many bytes of packs a server keeps in memory. That is 3,000 descriptions of two pages each. */
const maxCachedPackBytes = 12 * 1024 * 1024

/** A text pack is one record body with the long texts, such as descriptions, of listings that were saved together. */
interface TextPack {
  readonly texts: ReadonlyMap<string, ListingTexts>
  readonly size: number
}

/**
 * Reads the listings' long texts, which are kept in bodies so that they fill neither the log nor the memory. The texts
 * that are saved together share a body, because a file for each would make an import take minutes. Packs never change.
 */
export class TextPacks {
  readonly #records: Pick<RecordStore, 'readBody'>
  readonly #cache = new LRUCache<string, TextPack>({
    maxSize: maxCachedPackBytes,
    sizeCalculation: ({ size }) => size,
    fetchMethod: packId => this.#load(packId),
    // A read that is pushed out of the cache must still reach those who wait for it.
    ignoreFetchAbort: true,
  })

  constructor(records: Pick<RecordStore, 'readBody'>) {
    this.#records = records
  }

  /** Returns undefined if the pack is gone, because the listing has changed in the meantime. */
  async read(packId: string, listingId: string): Promise<ListingTexts | undefined> {
    const pack = await this.#cache.fetch(packId)
    return pack?.texts.get(listingId)
  }

  async #load(packId: string): Promise<TextPack | undefined> {
    const body = await this.#records.readBody(recordPaths.listingTexts + packId)
    if (body === null) return undefined

    return { texts: new Map(JSON.parse(body.bytes.toString())), size: body.bytes.length }
  }
}

/** Collects the texts of one write into new packs. */
export class TextPackBuilder {
  readonly #packs: { id: string; entries: string[]; size: number }[] = []

  /** Returns the id of the pack that will have the texts. */
  add(listingId: string, texts: ListingTexts): string {
    let pack = this.#packs.at(-1)
    if (pack === undefined || pack.size >= maxPackBytes) {
      pack = { id: randomBytes(9).toString('base64url'), entries: [], size: 0 }
      this.#packs.push(pack)
    }

    const entry = JSON.stringify([listingId, texts])
    pack.entries.push(entry)
    pack.size += Buffer.byteLength(entry)
    return pack.id
  }

  toWrites(usedPackIds: ReadonlySet<string | undefined>): RecordWrite[] {
    return this.#packs
      .filter(({ id }) => usedPackIds.has(id))
      .map(({ id, entries }) => ({ path: recordPaths.listingTexts + id, body: Buffer.from(`[${entries.join(',')}]`) }))
  }
}
