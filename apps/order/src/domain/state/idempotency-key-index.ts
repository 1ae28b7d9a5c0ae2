/** How long an idempotency key is normally remembered, measured by the log's timestamps. */
const keyRetentionMs = 24 * 60 * 60 * 1000

/** How many log entries share one hash table of idempotency keys. Keys expire a whole table at a time. */
const maxEntriesPerSegment = 1 << 17

export interface KeyRetentionLimits {
  /** The idempotency keys of this many newest log entries are always kept, whatever their age. */
  readonly minEntries: number
  /**
   * The maximum number of log entries whose keys are kept. Older keys are evicted even if they are less than a day old.
   */
  readonly maxEntries: number
}

export const defaultKeyRetentionLimits: KeyRetentionLimits = { minEntries: 1_000_000, maxEntries: 10_000_000 }

/** A hash table from idempotency key to log index, for one fixed-size range of the log. Uses linear probing. */
interface Segment {
  readonly firstIndex: number
  /** No key in this table is newer than this time, in Unix ms. */
  latestTimestamp: number
  readonly hashes: Uint32Array
  readonly indexes: Uint32Array
}

/** Finds log entries by idempotency key. Only hashes are in memory, so the caller must compare the key in the entry. */
export class IdempotencyKeyIndex {
  readonly #limits: KeyRetentionLimits
  readonly #seed: number
  readonly #entriesPerSegment: number
  readonly #segments: Segment[] = []
  #latestTimestamp = 0

  constructor(limits: KeyRetentionLimits, seed: number) {
    this.#limits = limits
    this.#seed = seed
    this.#entriesPerSegment = Math.min(maxEntriesPerSegment, limits.minEntries)
  }

  /** Adds the key of a log entry. `timestamp` is when the entry was written, in Unix ms, or 0 if that is unknown. */
  add(index: number, timestamp: number, key: string): void {
    if (timestamp > this.#latestTimestamp) this.#latestTimestamp = timestamp

    let segment = this.#segments.at(-1)
    if (segment === undefined || index - segment.firstIndex >= this.#entriesPerSegment) {
      segment = this.#addSegment(index)
      this.#evictOldSegments(index)
    }
    segment.latestTimestamp = this.#latestTimestamp

    const { hashes, indexes } = segment
    const hash = hashString(key, this.#seed)
    let slot = hash % hashes.length
    while (hashes[slot] !== 0) slot = (slot + 1) % hashes.length

    hashes[slot] = hash
    indexes[slot] = index
  }

  /** Calls `read` with the index of each entry that may have the key, and returns the first result that isn't null. */
  find<T>(key: string, read: (index: number) => T | null): T | null {
    const hash = hashString(key, this.#seed)
    for (const { hashes, indexes } of this.#segments) {
      for (let slot = hash % hashes.length; hashes[slot] !== 0; slot = (slot + 1) % hashes.length) {
        if (hashes[slot] !== hash) continue
        const result = read(indexes[slot] as number)
        if (result !== null) return result
      }
    }

    return null
  }

  /** Caps all stored times at `now` after a clock correction, so that keys dated in the future expire normally. */
  clampTimestamps(now: number): void {
    this.#latestTimestamp = now
    for (const segment of this.#segments) segment.latestTimestamp = Math.min(segment.latestTimestamp, now)
  }

  #addSegment(firstIndex: number): Segment {
    // The table is never more than half full, which keeps probe sequences short.
    const slotCount = 2 * this.#entriesPerSegment
    const segment = {
      firstIndex,
      latestTimestamp: 0,
      hashes: new Uint32Array(slotCount),
      indexes: new Uint32Array(slotCount),
    }
    this.#segments.push(segment)
    return segment
  }

  #evictOldSegments(lastIndex: number): void {
    const { minEntries, maxEntries } = this.#limits
    while (this.#segments.length > 1) {
      const [oldest, next] = this.#segments as [Segment, Segment]
      const isExpired = oldest.latestTimestamp <= this.#latestTimestamp - keyRetentionMs
      const remainingEntries = lastIndex - next.firstIndex
      if (remainingEntries < (isExpired ? minEntries : maxEntries)) return

      this.#segments.shift()
    }
  }
}

const fnvOffsetBasis = 0x811c9dc5
const fnvPrime = 0x01000193

/** A 32-bit hash of the text (FNV-1a with a final mix). It is never 0, because 0 marks an empty slot. */
export function hashString(text: string, seed: number): number {
  let hash = seed ^ fnvOffsetBasis
  for (let index = 0; index < text.length; index++) hash = Math.imul(hash ^ text.charCodeAt(index), fnvPrime)

  hash = Math.imul(hash ^ (hash >>> 16), 0x7feb352d)
  hash = Math.imul(hash ^ (hash >>> 15), 0x846ca68b)
  hash = (hash ^ (hash >>> 16)) >>> 0
  return hash === 0 ? 1 : hash
}
