/** How long an idempotency key is normally remembered, measured by the log's timestamps. */
const rememberedMs = 24 * 60 * 60 * 1000

/** How many log entries share one hash table of idempotency keys. Keys expire a whole table at a time. */
const togetherMax = 1 << 17

export interface KeyRetentionLimits {
  /** The idempotency keys of the newest `entriesMin` log entries are always kept, whatever their age. */
  readonly minEntries: number
  /** The most log entries whose keys are remembered. Older keys are forgotten, even if they are less than a day old. */
  readonly maxEntries: number
}

export const defaultKeyRetentionLimits: KeyRetentionLimits = { minEntries: 1_000_000, maxEntries: 10_000_000 }

/** A hash table from idempotency key to log index, for one fixed-size range of the log. Uses linear probing. */
interface Stretch {
  readonly first: number
  /** No key in this table is newer than this time, in ms since 1970. */
  latest: number
  readonly hashes: Uint32Array
  readonly indexes: Uint32Array
}

/** Finds log entries by idempotency key. Only hashes are in memory, so the caller must compare the key in the entry. */
export class IdempotencyKeyIndex {
  readonly #limits: KeyRetentionLimits
  readonly #seed: number
  readonly #together: number
  readonly #stretches: Stretch[] = []
  #latest = 0

  constructor(limits: KeyRetentionLimits, seed: number) {
    this.#limits = limits
    this.#seed = seed
    this.#together = Math.min(togetherMax, limits.minEntries)
  }

  /** Adds the key of the entry with this index. `at` is when the entry was written, in ms since 1970; 0 if that is unknown. */
  add(index: number, at: number, key: string): void {
    if (at > this.#latest) this.#latest = at
    let stretch = this.#stretches.at(-1)
    if (stretch === undefined || index - stretch.first >= this.#together) {
      const slots = 2 * this.#together
      stretch = { first: index, latest: 0, hashes: new Uint32Array(slots), indexes: new Uint32Array(slots) }
      this.#stretches.push(stretch)
      this.#forget(index)
    }

    stretch.latest = this.#latest
    const { hashes, indexes } = stretch
    const hashed = hashString(key, this.#seed)
    let slot = hashed % hashes.length
    while (hashes[slot] !== 0) slot = (slot + 1) % hashes.length
    hashes[slot] = hashed
    indexes[slot] = index
  }

  /** Calls `read` with the index of each entry that may have the key, until `read` returns something. Null if it never does. */
  find<T>(key: string, read: (index: number) => T | null): T | null {
    const hashed = hashString(key, this.#seed)
    for (const { hashes, indexes } of this.#stretches) {
      for (let slot = hashed % hashes.length; hashes[slot] !== 0; slot = (slot + 1) % hashes.length) {
        const found = hashes[slot] === hashed ? read(indexes[slot] as number) : null
        if (found !== null) return found
      }
    }

    return null
  }

  /** Caps all stored times at `now` after a clock correction, so that keys dated in the future expire normally. */
  clampTimestamps(now: number): void {
    this.#latest = now
    for (const stretch of this.#stretches) stretch.latest = Math.min(stretch.latest, now)
  }

  #forget(index: number): void {
    const { minEntries, maxEntries } = this.#limits
    for (let next = this.#stretches[1]; next !== undefined; next = this.#stretches[1]) {
      const isOld = (this.#stretches[0] as Stretch).latest <= this.#latest - rememberedMs
      if (index - next.first < (isOld ? minEntries : maxEntries)) return
      this.#stretches.shift()
    }
  }
}

/** A 32-bit hash of the text (FNV-1a with a final mix). It is never 0, because 0 marks an empty slot. */
export function hashString(text: string, seed: number): number {
  let sum = seed ^ 0x811c9dc5
  for (let at = 0; at < text.length; at++) sum = Math.imul(sum ^ text.charCodeAt(at), 0x01000193)
  sum = Math.imul(sum ^ (sum >>> 16), 0x7feb352d)
  sum = Math.imul(sum ^ (sum >>> 15), 0x846ca68b)

  return (sum ^ (sum >>> 16)) >>> 0 || 1
}
