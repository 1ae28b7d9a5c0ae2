import { BitPackedColumn, binarySearch } from '../columns.ts'

/** How many successive entries of the log form a block. */
export const entriesPerBlock = 128

/** The size of the Bloom filter that records which products occur in one block of log entries. */
const filterBits = 1024

const blockOf = (index: number): number => Math.floor(index / entriesPerBlock)

/**
 * An index that lets searches by product or time skip most of the log. It divides the log into blocks of 128 entries, and keeps a
 * Bloom filter of each block's products. About one block in 40 is a false positive.
 */
export class ProductBloomIndex {
  readonly #filters = new BitPackedColumn(1)
  readonly #latest: number[] = []

  add(index: number, hash: number): void {
    for (let bits = hash; bits !== 0; bits >>>= 10) {
      this.#filters.set(blockOf(index) * filterBits + (bits % filterBits), 1)
    }
  }

  /** Whether the product with this hash may occur in the block of log entries that contains `index` (Bloom filter). */
  mightContain(index: number, hash: number): boolean {
    for (let bits = hash; bits !== 0; bits >>>= 10) {
      if (this.#filters.at(blockOf(index) * filterBits + (bits % filterBits)) === 0) return false
    }
    return true
  }

  recordTimestamp(index: number, highestMsInLog: number): void {
    this.#latest[blockOf(index)] = highestMsInLog
  }

  /** After the clock was corrected, replaces each timestamp that is later than `now` with `now`. */
  clampTimestamps(now: number): void {
    this.#latest.fill(now, blockOf(this.findScanStart(now)[0]))
  }

  /** Returns the log index at which a search for the time `ms` can start, and the highest timestamp before that index. */
  findScanStart(ms: number): [index: number, latest: number] {
    const first = binarySearch(this.#latest.length, block => (this.#latest[block] as number) >= ms)
    return [Math.max(1, first * entriesPerBlock), this.#latest[first - 1] ?? 0]
  }
}
