import { pipeline, Readable, type Transform } from 'node:stream'
import { constants, crc32, createDeflateRaw, createInflateRaw, deflateRawSync, inflateRawSync } from 'node:zlib'

/** A body up to this size is also kept uncompressed. A longer one is decompressed for each client that needs that. */
const maxPlainBytes = 4 * 1024 * 1024

/** How much is written to a connection at a time. TLS copies each write, so this is what a slow reader costs. */
const chunkBytes = 64 * 1024

/** A gzip header without a file name or time (RFC 1952). */
const gzipHeader = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff])

/** Ends the compressed data on a byte boundary, but not with a final block, so that more can follow. */
const openEnded = { finishFlush: constants.Z_SYNC_FLUSH, chunkSize: chunkBytes }

/** A long response body that is compressed once, and that each response completes with a short ending of its own. */
export class CompressedBody {
  readonly #checksum: number
  readonly #plainLength: number
  readonly deflated: Buffer
  /** Null if the body is too long to keep uncompressed. */
  readonly plain: Buffer | null

  private constructor(deflated: Buffer, checksum: number, plainLength: number) {
    this.#checksum = checksum
    this.#plainLength = plainLength
    this.deflated = deflated
    this.plain = plainLength <= maxPlainBytes ? inflateRawSync(deflated, openEnded) : null
  }

  /** Compresses one part at a time. Returns null as soon as the result exceeds `maxBytes`. */
  static async compress(parts: Iterable<Buffer>, maxBytes: number): Promise<CompressedBody | null> {
    let checksum = 0
    let plainLength = 0
    function* measure(): Generator<Buffer> {
      for (const part of parts) {
        checksum = crc32(part, checksum)
        plainLength += part.length
        yield part
      }
    }

    const chunks: Buffer[] = []
    let compressedLength = 0
    for await (const chunk of transform(measure(), createDeflateRaw(openEnded))) {
      compressedLength += chunk.length
      if (compressedLength > maxBytes) return null
      chunks.push(chunk)
    }

    return new CompressedBody(Buffer.concat(chunks), checksum, plainLength)
  }

  async *readPlain(ending: Buffer): AsyncGenerator<Buffer> {
    yield* this.plain === null ? transform(split(this.deflated), createInflateRaw(openEnded)) : split(this.plain)
    yield ending
  }

  *readGzipped(ending: Buffer): Generator<Buffer> {
    const trailer = Buffer.alloc(8)
    trailer.writeUInt32LE(crc32(ending, this.#checksum))
    trailer.writeUInt32LE((this.#plainLength + ending.length) % 2 ** 32, 4)

    yield gzipHeader
    yield* split(this.deflated)
    yield Buffer.concat([deflateRawSync(ending), trailer])
  }
}

function* split(bytes: Buffer): Generator<Buffer> {
  for (let start = 0; start < bytes.length; start += chunkBytes) yield bytes.subarray(start, start + chunkBytes)
}

/** Errors reach whoever reads the result, so the callback has nothing to do. */
function transform(input: Iterable<Buffer>, stream: Transform): AsyncIterable<Buffer> {
  return pipeline(Readable.from(input, { objectMode: false }), stream, () => {})
}
