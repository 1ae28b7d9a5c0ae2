const chunkBits = 12
const chunkLength = 1 << chunkBits
const bitsPerWord = 32

type Chunk = Uint32Array | Float64Array

/** A growable array of numbers. It is stored in chunks, so that growing never copies elements. */
abstract class Column {
  readonly #chunks: Chunk[] = []
  #length = 0

  protected abstract createChunk(): Chunk

  get length(): number {
    return this.#length
  }

  push(value: number): void {
    if (this.#length % chunkLength === 0) this.#chunks[this.#length / chunkLength] = this.createChunk()
    this.set(this.#length, value)
    this.#length++
  }

  /** `index` must be less than `length`. */
  set(index: number, value: number): void {
    const chunk = this.#chunks[index >>> chunkBits] as Chunk
    chunk[index & (chunkLength - 1)] = value
  }

  /** `index` must be less than `length`. */
  at(index: number): number {
    const chunk = this.#chunks[index >>> chunkBits] as Chunk
    return chunk[index & (chunkLength - 1)] as number
  }

  truncate(length: number): void {
    this.#length = length
    this.#chunks.length = Math.ceil(length / chunkLength)
  }
}

/** Keeps only the lowest 32 bits of each value. */
export class Uint32Column extends Column {
  protected createChunk(): Chunk {
    return new Uint32Array(chunkLength)
  }
}

/** Holds any safe integer. Order numbers need this, because a restore can make them jump past 32 bits. */
export class Float64Column extends Column {
  protected createChunk(): Chunk {
    return new Float64Array(chunkLength)
  }
}

/** An unbounded array of one-bit or two-bit values, packed into 32-bit words. Every value is 0 until it is set. */
export class BitPackedColumn {
  /** The packed values. The first value occupies the lowest bits of the first word. */
  readonly words = new Uint32Column()
  readonly #bitsPerValue: number
  readonly #valueMask: number

  constructor(bitsPerValue: 1 | 2) {
    this.#bitsPerValue = bitsPerValue
    this.#valueMask = (1 << bitsPerValue) - 1
  }

  set(index: number, value: number): void {
    const bitOffset = index * this.#bitsPerValue
    const wordIndex = Math.floor(bitOffset / bitsPerWord)
    const shift = bitOffset & (bitsPerWord - 1)
    while (this.words.length <= wordIndex) this.words.push(0)

    const otherBits = this.words.at(wordIndex) & ~(this.#valueMask << shift)
    this.words.set(wordIndex, otherBits | (value << shift))
  }

  at(index: number): number {
    const bitOffset = index * this.#bitsPerValue
    const wordIndex = Math.floor(bitOffset / bitsPerWord)
    if (wordIndex >= this.words.length) return 0

    const shift = bitOffset & (bitsPerWord - 1)
    return (this.words.at(wordIndex) >>> shift) & this.#valueMask
  }
}

/**
 * Returns the first index below `length` that satisfies `predicate`, or `length` if there is none. Once the predicate
 * is true for an index, it must be true for all later indexes.
 */
export function binarySearch(length: number, predicate: (index: number) => boolean): number {
  let low = 0
  let high = length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (predicate(middle)) high = middle
    else low = middle + 1
  }

  return low
}
