/**
 * Turns a file's bytes into text. The two libraries are larger than the whole admin, so import this module only with
 * `import()`. `tools/build/text-decoder.js` bundles it separately.
 */
import iconv from 'iconv-lite'
import { chardet } from 'jschardet'

export interface DecodedText {
  text: string
  /** The encoding's name, such as `windows-1252`. ASCII counts as `utf-8`. */
  encoding: string
}

/**
 * Unicode, the code pages in which Windows saves a CSV file, and that of Excel's "CSV (MS-DOS)" in Western Europe. A
 * short list in windows-1252 would often be mistaken for a Mac or Baltic encoding, so those are left out.
 */
const includeEncodings = [
  ...['ascii', 'utf-8', 'utf-16', 'utf-16-le', 'utf-16-be'],
  ...['cp1250', 'cp1251', 'cp1252', 'cp1253', 'cp1254', 'cp1255', 'cp1256'],
  ...['cp850', 'cp874', 'cp932', 'cp949', 'gb18030', 'big5hkscs'],
]

export const isKnownEncoding = (name: string): boolean => iconv.encodingExists(name)

/** Throws if the bytes aren't valid in the encoding. Without one, the detector guesses it. */
export function decodeText(bytes: Uint8Array, encoding = detectEncoding(bytes)): DecodedText {
  // With a byte order mark, both orders are named `utf-16`, and iconv-lite doesn't look at the mark.
  const defaultEncoding = bytes[0] === 0xfe ? 'utf-16be' : 'utf-16le'
  return { text: iconv.decode(bytes, encoding, { fatal: true, defaultEncoding }), encoding }
}

function detectEncoding(bytes: Uint8Array): string {
  // By default, the detector checks only the start of a file for UTF-8, and would miss an "é" further down.
  const { encoding } = chardet.detect(bytes, { includeEncodings, maxBytes: Math.max(bytes.length, 1) })

  // The detector names no encoding for text that starts like a binary format. "BMW parts" starts like a bitmap.
  return encoding === null || encoding === 'ascii' ? 'utf-8' : encoding.toLowerCase()
}
