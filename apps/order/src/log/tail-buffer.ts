/** The last bytes of a log, kept in memory. All offsets count from the start of the log. */
export class LogTailBuffer {
  #bytes: Buffer
  /** The log offset of the first byte in the buffer. */
  #base: number
  /** The log offset of the first byte that is still needed. */
  #start: number
  /** The log offset at which the next byte will be appended. */
  #end: number

  /** `offset` is the log offset of the first byte to be appended. `length` is the initial size of the buffer. */
  constructor(offset: number, length: number) {
    this.#bytes = Buffer.allocUnsafeSlow(length)
    this.#base = offset
    this.#start = offset
    this.#end = offset
  }

  get start(): number {
    return this.#start
  }

  append(bytes: Uint8Array, start: number, end: number): void {
    if (this.#end + end - start > this.#base + this.#bytes.length) this.#makeRoom(end - start)
    this.#bytes.set(bytes.subarray(start, end), this.#end - this.#base)
    this.#end += end - start
  }

  /** Compacts the buffer to make room for `length` more bytes. Grows the buffer if it would still be more than half full. */
  #makeRoom(length: number): void {
    const wanted = this.read(this.#start, this.#end)
    const needed = 2 * (wanted.length + length)
    const bytes = needed > this.#bytes.length ? Buffer.allocUnsafeSlow(needed) : this.#bytes
    bytes.set(wanted)
    this.#bytes = bytes
    this.#base = this.#start
  }

  /** The bytes between two log offsets, which must still be in memory. The result is valid until the next change. */
  read(start: number, end: number): Buffer {
    return this.#bytes.subarray(start - this.#base, end - this.#base)
  }

  /** Drops the bytes before this log offset. */
  discardBefore(offset: number): void {
    this.#start = Math.max(this.#start, offset)
  }

  /** Drops the bytes from this log offset on. */
  truncate(offset: number): void {
    this.#end = offset
    this.#start = Math.min(this.#start, offset)
    this.#base = Math.min(this.#base, offset)
  }
}
