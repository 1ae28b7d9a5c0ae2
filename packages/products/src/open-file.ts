import { type UnzipFileInfo, unzipSync, zipSync } from 'fflate'
import readWorkbook from 'read-excel-file/universal'
import { createCsvSheets, type Sheet } from './csv.ts'
import { phrase } from './phrase.ts'

/** The largest size of an unpacked workbook. A list of 100,000 products with many columns is smaller. */
const unpackedBytesMax = 256 * 1024 * 1024

/** The limit on a sheet's size, as rows times columns. Empty cells count, because they take memory, too. */
const cellsMax = 20_000_000

/** Sheets with more rows are refused, because reading them would take minutes. */
const rowsMax = 200_000

/** Finds rows without a value in the XML of a sheet. A sheet has thousands of them if somebody has coloured whole columns. */
const emptyRows = /<row [^>]*(?:\/>|>\s*(?:<c [^>]*\/>\s*)*<\/row>)/g

/** A file counts as UTF-16 if at least this share of its bytes are zero. In UTF-16, each ASCII character has a zero byte. */
const zerosMin = 0.1

/** Patterns of garbled text (mojibake), which appears if a file in another encoding is decoded as windows-1252. */
const implausible = [
  // Cyrillic or Greek text that is wrongly read as windows-1252, such as `Êóêëà`.
  /[\p{L}--\p{ASCII}]{3}/v,
  // Polish or Chinese text that is wrongly read as windows-1252, such as `¯ó³w` or `¾ß¿¯¼â`.
  /\p{L}[¡-¦¨¬¯±³¶¸¹¼-¿]+\p{L}|(?<!\p{L})[£¯]\p{L}/u,
  // Chinese or Japanese text that is wrongly read as windows-1252, such as `´àÀ¢°×` or `ƒKƒV`.
  /[¡-ÿ]{4}|ƒ\p{L}/u,
  // UTF-8 text that is wrongly read as windows-1252: `Füchsin` becomes `FÃ¼chsin`.
  /[ÂÃÐÑ](?![\0-\x7f\xc0-\xff])|â€/,
  // Control characters. Real text has none of these, so they indicate a wrong encoding.
  /[\x80-\x9f]/,
]

export interface OpenedFile {
  /** The sheets of an Excel file. A CSV file gives one sheet for each possible separator, and a JSON file none. */
  sheets: Sheet[]
  /** The content of a JSON file; null for other files. */
  json: unknown
  /** Whether the encoding of the text is only a guess, so that letters with accents may be wrong. */
  isEncodingGuessed: boolean
}

/** Opens an Excel, CSV or JSON file of products. `decimals` is the number of decimals in the shop's currency. */
export async function openProductFile(bytes: Uint8Array, fileName: string, decimals = 2): Promise<OpenedFile> {
  const start = String.fromCharCode(...bytes.subarray(0, 4))
  if (start === 'PK\x03\x04')
    return { sheets: await workbookSheets(bytes, decimals), json: null, isEncodingGuessed: false }
  if (start === '\xd0\xcf\x11\xe0') throw new Error(phrase('it is a workbook of Excel before 2007: save it as .xlsx'))

  const { text, isGuessed } = decodeText(bytes)
  if (text.trim() === '') throw new Error(phrase('it is empty'))

  const isJSON = /\.json$/i.test(fileName) || /^\s*[[{]/.test(text)
  return isJSON
    ? { sheets: [], json: parseJSON(text), isEncodingGuessed: isGuessed }
    : { sheets: createCsvSheets(text), json: null, isEncodingGuessed: isGuessed }
}

function parseJSON(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    // Removes control characters from the message, because `JSON.parse` quotes a piece of the file in it.
    throw new Error((error as Error).message.replaceAll(/\p{Cc}+/gu, ' '))
  }
}

/** Decodes UTF-8 or UTF-16, and falls back to windows-1252, in which Excel often saves CSV. Throws if the result is garbled. */
function decodeText(bytes: Uint8Array): { text: string; isGuessed: boolean } {
  const utf16 = utf16Of(bytes)
  try {
    return { text: new TextDecoder(utf16 ?? 'utf-8', { fatal: utf16 === null }).decode(bytes), isGuessed: false }
  } catch {
    const text = new TextDecoder('windows-1252').decode(bytes)
    const line = text.split(/\r\n|\r|\n/).findIndex(line => implausible.some(pattern => pattern.test(line)))
    if (line === -1) return { text, isGuessed: true }

    throw new Error(
      phrase('line {line} has letters that are not UTF-8: save it as UTF-8, in Excel as "CSV UTF-8"', {
        line: line + 1,
      }),
    )
  }
}

/** Recognises UTF-16 by its byte order mark or by its zero bytes. Returns null for other encodings. */
function utf16Of(bytes: Uint8Array): 'utf-16le' | 'utf-16be' | null {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be'
  if (!bytes.includes(0)) return null

  const zeros = [0, 0]
  for (const [at, byte] of bytes.entries()) {
    if (byte === 0) zeros[at % 2] = (zeros[at % 2] ?? 0) + 1
  }

  const [even = 0, odd = 0] = zeros
  if (Math.max(even, odd) < zerosMin * bytes.length || bytes.length === 0) return null
  return odd > even ? 'utf-16le' : 'utf-16be'
}

/** The sheets of a workbook, with each cell as text. Throws if the file is damaged, or too large for the memory. */
async function workbookSheets(bytes: Uint8Array, decimals: number): Promise<Sheet[]> {
  try {
    // Repacks the workbook without compression. The library would otherwise unzip it in a web worker, which the Content Security
    // Policy of the shop's page forbids.
    const parts = zipSync(unpack(bytes), { level: 0 })
    const sheets = await readWorkbook(parts.buffer as ArrayBuffer)
    return sheets.map(({ data }) => ({
      separator: null,
      rows: () => data.map(row => row.map(textOf)),
      priceAt: (row, column) => textOf(rounded(data[row]?.[column], decimals)),
    }))
  } catch (error) {
    throw new Error(
      phrase('its workbook cannot be read: {why}: save it once more, or as CSV', { why: (error as Error).message }),
    )
  }
}

/** Unpacks the parts of a workbook that contain values. Throws if they are too large. */
function unpack(bytes: Uint8Array): Record<string, Uint8Array> {
  let size = 0

  const filter = ({ name, originalSize }: UnzipFileInfo) => {
    if (!/\.(?:xml|rels)$/i.test(name)) return false

    size += originalSize
    if (size > unpackedBytesMax) {
      throw new Error(phrase('it unpacks to more than {max} MiB', { max: unpackedBytesMax / 2 ** 20 }))
    }

    return true
  }

  const parts: Record<string, Uint8Array> = unzipSync(bytes, { filter })
  for (const [name, part] of Object.entries(parts)) {
    if (/worksheets\/[^/]+$/.test(name)) parts[name] = filledRows(part)
  }

  return parts
}

/** Removes the empty rows from a sheet's XML. Throws if the sheet has too many rows or cells. */
function filledRows(sheet: Uint8Array): Uint8Array {
  const text = new TextDecoder().decode(sheet).replaceAll(emptyRows, '')
  let [rows, columns, last] = [0, 0, '']
  const cells = text.matchAll(/ r="(([A-Z]{1,3})(\d+))"/g)

  for (const [, cell = '', letters = '', row] of cells) {
    const column = [...letters].reduce((sum, letter) => sum * 26 + letter.charCodeAt(0) - 64, 0)
    if (column > columns || Number(row) > rows) last = cell
    rows = Math.max(rows, Number(row))
    columns = Math.max(columns, column)
  }

  if (rows * columns > cellsMax) {
    throw new Error(phrase('a cell stands far from all others, at {last}: delete it', { last }))
  }
  if (rows > rowsMax) throw new Error(phrase('it has {rows} rows, and may have {rowsMax}', { rows, rowsMax }))

  return new TextEncoder().encode(text)
}

/** Rounds a price as a spreadsheet displays it: 23.680999999999997 becomes 23.68, and 2.675 becomes 2.68. */
function rounded(value: unknown, decimals: number): unknown {
  return typeof value === 'number'
    ? Math.round(Number((value * 10 ** decimals).toPrecision(15))) / 10 ** decimals
    : value
}

function textOf(value: unknown): string {
  if (value instanceof Date) return value.toISOString().slice(0, 10)
  if (typeof value !== 'number') return String(value ?? '').trim()
  return Math.abs(value) < 1e15 ? String(Number(value.toPrecision(15))) : value.toExponential()
}
