/**
 * Turns a file's bytes into text. The two libraries are larger than the whole admin, so import this module only with
 * `import()`. `tools/build/text-decoder.js` bundles it separately.
 */
import iconv from 'iconv-lite'
import { chardet } from 'jschardet'
import { fitsLanguage, fitsWesternLanguage } from './alphabets.ts'

export interface DecodedText {
  text: string
  /** The encoding's name, such as `windows-1252`. ASCII counts as `utf-8`. */
  encoding: string
}

/**
 * Unicode, and the code pages in which Windows saves a CSV file. A short list in windows-1252 would often be mistaken
 * for a Mac, DOS, or Baltic encoding, so those are left out.
 */
const includeEncodings = [
  ...['ascii', 'utf-8', 'utf-16', 'utf-16-le', 'utf-16-be'],
  ...['cp1250', 'cp1251', 'cp1252', 'cp1253', 'cp1254', 'cp1255', 'cp1256'],
  ...['cp874', 'cp932', 'cp949', 'gb18030', 'big5hkscs'],
]

/**
 * How many times higher than windows-1252 another encoding must score. The detector also scores plain letters, so an
 * English list with words like "Puzzle" can score 1.4 times higher in windows-1250, where "£5" becomes "Ł5".
 */
const minLeadOverWestern = 1.5

/** Cyrillic, Greek, Hebrew, and Arabic, in which no letter of a word is ASCII. */
const nonLatinEncodings = ['windows-1251', 'windows-1253', 'windows-1255', 'windows-1256']

/**
 * Three Cyrillic, Greek, Hebrew, or Arabic characters in a row, which misread Western text rarely has. A run doesn't
 * count if it has two adjacent characters from "ЅѕјЧ". Those are "½¾¼×" misread as windows-1251, as in the size "Ø¾×2".
 * U+200C is the non-joiner inside Persian words.
 */
const nonLatinWordPattern = /(?!.?[ЅѕјЧ]{2})[\p{sc=Cyrillic}\p{sc=Greek}\p{scx=Hebrew}\p{scx=Arabic}\u200c]{3}/u

/** Text in another encoding that the detector has taken for windows-1252. */
const garbledPatterns = [
  // UTF-8 with one damaged character, in which "Käse" becomes "KÃ¤se".
  /[ÂÃÐÑ](?![\0-\x7f\xc0-\xff])|â€/,
  // An English list with a few names in another script, such as "Êóêëà" or "Ìåä" (Russian), or "ƒKƒV" (Japanese).
  /[¡-ÿ]{4}|(?<!\p{L})[À-Þ][à-ÿ]{2}(?!\p{L})|ƒ\p{L}/u,
  // A few Polish names, in which letters become symbols: "biała" becomes "bia³a".
  /\p{L}[¡-¦¨¬¯±³¶¸¹¼-¿]+\p{L}|(?<!\p{L})[£¯]\p{L}/u,
]

/** Throws if the bytes aren't valid in the encoding that they seem to have. */
export function decodeText(bytes: Uint8Array): DecodedText {
  const encoding = detectEncoding(bytes)

  // With a byte order mark, both orders are named `utf-16`, and iconv-lite doesn't look at the mark.
  const defaultEncoding = bytes[0] === 0xfe ? 'utf-16be' : 'utf-16le'
  const text = iconv.decode(bytes, encoding, { fatal: true, defaultEncoding })
  const isGarbled = encoding === 'windows-1252' && garbledPatterns.some(pattern => pattern.test(text))
  if (isGarbled) throw new Error("the text isn't in windows-1252")

  return { text, encoding }
}

function detectEncoding(bytes: Uint8Array): string {
  // By default, the detector checks only the start of a file for UTF-8, and would miss an "é" further down.
  const maxBytes = Math.max(bytes.length, 1)
  const results = chardet.detectAll(bytes, { includeEncodings, maxBytes, ignoreThreshold: true })
  const { encoding, confidence, language } = results[0] ?? { encoding: null, confidence: 0, language: null }

  const western = results.find(result => result.encoding === 'Windows-1252')
  if (western !== undefined && confidence < minLeadOverWestern * western.confidence) return 'windows-1252'

  // The detector names no encoding for text that starts like a binary format. "BMW parts" starts like a bitmap.
  const name = encoding === null || encoding === 'ascii' ? 'utf-8' : encoding.toLowerCase()

  // The detector can take a few accents for Cyrillic letters, so that "Déjà vu" becomes "Dйjа vu".
  if (nonLatinEncodings.includes(name) && !nonLatinWordPattern.test(iconv.decode(bytes, name))) return 'windows-1252'

  // The detector can also take French for Hungarian, so that "Crème" becomes "Crčme". Overrule it if the letters fit a
  // Western language, but not the language that it named.
  const isMistaken =
    (name === 'windows-1250' || name === 'windows-1254') &&
    fitsWesternLanguage(iconv.decode(bytes, 'windows-1252')) &&
    !fitsLanguage(iconv.decode(bytes, name), language ?? '')
  return isMistaken ? 'windows-1252' : name
}
