import { closeSync, fstatSync, openSync, readFileSync, readSync, statSync } from 'node:fs'
import { StringDecoder } from 'node:string_decoder'

/** How much of the end of a log to show initially. */
const initialTailBytes = 16_384

/**
 * Reads a log file's new lines, and follows it across rotations. A process's log is renamed to `<path>.1`, and the log
 * of `bazaar up -d` is copied there and then emptied.
 */
export class LogTail {
  readonly #path: string
  readonly #decoder = new StringDecoder()
  /** The file stays open, so that its last lines can still be read after it's renamed. */
  #fd: number
  #offset: number
  #partialLine: string
  /** When the older log was last modified, as of the previous read. It's null if there was no older log. */
  #olderLogTimeMs: number | null

  constructor(path: string) {
    this.#path = path
    this.#fd = openSync(path, 'r')
    this.#offset = Math.max(0, fstatSync(this.#fd).size - initialTailBytes)
    this.#olderLogTimeMs = this.#readOlderLogTime()

    // Reading may start in the middle of a line. If so, an ellipsis marks the missing part.
    this.#partialLine = this.#offset > 0 ? '…' : ''
  }

  readNewLines(): string[] {
    // The check comes before the read, because the open file may get more lines until it's replaced.
    const statsAtPath = statSync(this.#path, { throwIfNoEntry: false })
    const wasReplaced = statsAtPath !== undefined && statsAtPath.ino !== fstatSync(this.#fd).ino
    const chunks = [this.#readOpenFile()]

    if (wasReplaced) {
      const newFd = openSync(this.#path, 'r')
      closeSync(this.#fd)
      this.#fd = newFd
      this.#offset = 0
      chunks.push(this.#readOpenFile())
    }

    const lines = (this.#partialLine + this.#decoder.write(Buffer.concat(chunks))).split('\n')
    this.#partialLine = lines.pop() as string
    return lines
  }

  close(): void {
    closeSync(this.#fd)
  }

  /**
   * Reads to the end of the open file. Rotation copies the log to `PATH.1` and empties it, so after a rotation, the
   * lines that weren't read yet come from that copy.
   */
  #readOpenFile(): Buffer {
    const { size } = fstatSync(this.#fd)
    const wasEmptied = size < this.#offset

    // If someone has emptied the log by hand, the older log is unchanged, and its lines aren't new.
    const olderLogTimeMs = this.#readOlderLogTime()
    const wasCopied = wasEmptied && olderLogTimeMs !== null && olderLogTimeMs !== this.#olderLogTimeMs
    const endOfCopy = wasCopied ? readFileSync(`${this.#path}.1`).subarray(this.#offset) : Buffer.alloc(0)
    this.#olderLogTimeMs = olderLogTimeMs
    if (wasEmptied) this.#offset = 0

    const bytes = Buffer.alloc(size - this.#offset)
    const readCount = readSync(this.#fd, bytes, 0, bytes.length, this.#offset)
    this.#offset += readCount
    return Buffer.concat([endOfCopy, bytes.subarray(0, readCount)])
  }

  #readOlderLogTime(): number | null {
    return statSync(`${this.#path}.1`, { throwIfNoEntry: false })?.mtimeMs ?? null
  }
}
