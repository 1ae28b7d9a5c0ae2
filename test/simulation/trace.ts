import { crc32 } from 'node:zlib'

/** A human-readable record of a run. Two runs with the same seed have the same digest. */
export class Trace {
  readonly #now: () => number
  readonly #withMessages: boolean
  readonly lines: string[] = []
  #digest = 0

  /** With `withMessages`, every message between replicas also gets a line. */
  constructor(now: () => number, withMessages: boolean) {
    this.#now = now
    this.#withMessages = withMessages
  }

  /** A checksum of everything that happened, including the messages. */
  get digest(): string {
    return this.#digest.toString(16).padStart(8, '0')
  }

  log(text: string): void {
    const line = `${this.#now().toFixed(3).padStart(10)} ${text}`
    this.#digest = crc32(line, this.#digest)
    this.lines.push(line)
  }

  /** Adds a message to the digest. It gets a line only with `withMessages`. */
  logMessage(text: string): void {
    this.#digest = crc32(`${this.#now()} ${text}`, this.#digest)
    if (this.#withMessages) this.lines.push(`${this.#now().toFixed(3).padStart(10)}   ${text}`)
  }
}
