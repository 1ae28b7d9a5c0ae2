/** The last bytes of a log, kept in memory. All offsets count from the start of the log. */
export class LogTailBuffer {
  #buffer: Buffer
  /** The log offset of the first byte in the buffer. */
  #baseOffset: number
  /** The log offset of the first byte that is still needed. */
  #start: number
  /** The log offset at which the next byte will be appended. */
  #end: number

  /** `offset` is the log offset of the first byte to be appended. */
  constructor(offset: number, initialCapacity: number) {
    this.#buffer = Buffer.allocUnsafeSlow(initialCapacity)
    this.#baseOffset = offset
    this.#start = offset
    this.#end = offset
  }

  get start(): number {
    return this.#start
  }

  append(bytes: Uint8Array, start: number, end: number): void {
    const length = end - start
    const usedBytes = this.#end - this.#baseOffset
    if (usedBytes + length > this.#buffer.length) this.#makeRoom(length)

    this.#buffer.set(bytes.subarray(start, end), this.#end - this.#baseOffset)
    this.#end += length
  }

  /**
   * Compacts the buffer to make room for `length` more bytes. Grows the buffer if it would still be more than half
   * full.
   */
  #makeRoom(length: number): void {
    const liveBytes = this.read(this.#start, this.#end)
    const capacity = 2 * (liveBytes.length + length)
    const buffer = capacity > this.#buffer.length ? Buffer.allocUnsafeSlow(capacity) : this.#buffer

    buffer.set(liveBytes)
    this.#buffer = buffer
    this.#baseOffset = this.#start
  }

  /** The bytes between two log offsets, which must still be in memory. The result is valid until the next change. */
  read(start: number, end: number): Buffer {
    return this.#buffer.subarray(start - this.#baseOffset, end - this.#baseOffset)
  }

  /** Drops the bytes before this log offset. */
  discardBefore(offset: number): void {
    this.#start = Math.max(this.#start, offset)
  }

  /** Drops the bytes from this log offset on. */
  truncate(offset: number): void {
    this.#end = offset
    this.#start = Math.min(this.#start, offset)
    this.#baseOffset = Math.min(this.#baseOffset, offset)
  }
}
