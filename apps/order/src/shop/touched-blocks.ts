import { SmallColumn } from '../columns.ts'

/** How many successive entries of the log form a block. */
export const blockEntries = 128
/** The size of a block's Bloom filter: 8 bits for each entry. Each 10 bits of a product's mark choose one bit of the filter. */
const filterBits = 1024

const blockOf = (index: number): number => Math.floor(index / blockEntries)

/**
 * Knows for each block of the log which products its entries may be about, and the latest time in the log up to its end. So a
 * reader who looks for a product or a time can skip most blocks. This takes a byte of memory for each entry. About one block
 * in 40 is read although it has nothing about the product.
 */
export class TouchedBlocks {
  readonly #filters = new SmallColumn(1)
  readonly #latest: number[] = []

  /** Remembers that an entry is about the product with this mark. A mark has 30 bits that look random. */
  add(index: number, mark: number): void {
    for (let bits = mark; bits !== 0; bits >>>= 10) this.#filters.set(blockOf(index) * filterBits + (bits % filterBits), 1)
  }

  /** Whether any entry in the block of this index may be about the product with this mark. */
  has(index: number, mark: number): boolean {
    for (let bits = mark; bits !== 0; bits >>>= 10) {
      if (this.#filters.at(blockOf(index) * filterBits + (bits % filterBits)) === 0) return false
    }
    return true
  }

  /** Notes the latest time in the log up to this entry, in ms since 1970. */
  stamp(index: number, latest: number): void {
    this.#latest[blockOf(index)] = latest
  }

  /** Takes back all times after `now`. A block's time may then be too late, which only makes a reader begin earlier. */
  setBack(now: number): void {
    this.#latest.fill(now, blockOf(this.reaches(now)[0]))
  }

  /** Finds the first block in which the log reaches this time: the index of its first entry, and the latest time before it. */
  reaches(ms: number): [index: number, latest: number] {
    let [first, end] = [0, this.#latest.length]
    while (first < end) {
      const middle = (first + end) >>> 1
      if ((this.#latest[middle] as number) < ms) first = middle + 1
      else end = middle
    }
    return [Math.max(1, first * blockEntries), this.#latest[first - 1] ?? 0]
  }
}
