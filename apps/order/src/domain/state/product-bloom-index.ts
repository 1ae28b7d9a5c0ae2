import { BitPackedColumn, binarySearch } from '../../util/columns.ts'

/** How many consecutive log entries form a block. */
export const entriesPerBlock = 128

/** The size of the Bloom filter that records which products occur in one block of log entries. */
const bitsPerFilter = 1024

/** Each group of this many bits of a product's hash selects one bit of the filter. */
const hashBitsPerProbe = 10

const toBlockNumber = (index: number): number => Math.floor(index / entriesPerBlock)

/**
 * An index that lets searches by product or time skip most of the log. It divides the log into blocks of 128 entries,
 * and keeps a Bloom filter of each block's products. About one block in 40 is a false positive.
 */
export class ProductBloomIndex {
  readonly #filters = new BitPackedColumn(1)
  /** For each block, the highest timestamp in the log up to the end of that block. */
  readonly #latestTimestamps: number[] = []

  add(index: number, hash: number): void {
    for (let bits = hash; bits !== 0; bits >>>= hashBitsPerProbe) {
      this.#filters.set(toBlockNumber(index) * bitsPerFilter + (bits % bitsPerFilter), 1)
    }
  }

  /** Whether the product with this hash may occur in the block that contains the log entry `index`. */
  mightContain(index: number, hash: number): boolean {
    for (let bits = hash; bits !== 0; bits >>>= hashBitsPerProbe) {
      if (this.#filters.at(toBlockNumber(index) * bitsPerFilter + (bits % bitsPerFilter)) === 0) return false
    }
    return true
  }

  recordTimestamp(index: number, latestTimestamp: number): void {
    this.#latestTimestamps[toBlockNumber(index)] = latestTimestamp
  }

  /** After the clock was corrected, replaces each timestamp that is later than `now` with `now`. */
  clampTimestamps(now: number): void {
    const [firstIndex] = this.findScanStart(now)
    this.#latestTimestamps.fill(now, toBlockNumber(firstIndex))
  }

  /** Returns the log index at which a search for `timestamp` can start, and the highest timestamp before that index. */
  findScanStart(timestamp: number): [index: number, latest: number] {
    const firstBlock = binarySearch(
      this.#latestTimestamps.length,
      block => (this.#latestTimestamps[block] as number) >= timestamp,
    )
    return [Math.max(1, firstBlock * entriesPerBlock), this.#latestTimestamps[firstBlock - 1] ?? 0]
  }
}
