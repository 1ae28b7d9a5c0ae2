import { type UnzipFileInfo, unzipSync, zipSync } from 'fflate'
import readWorkbook from 'read-excel-file/universal'
import { phrase } from '../model/phrase.ts'
import { createCsvSheets, type Sheet } from './csv.ts'
import type { DecodedText } from './decode-text.ts'
import { findPaddingFormats, writeOutPadding } from './padded-numbers.ts'

/** The largest size of an unpacked workbook. A list of 100,000 products with many columns is smaller. */
const maxUnpackedBytes = 256 * 1024 * 1024

/** The limit on all sheets together, as rows times columns. Empty cells count, because they take memory, too. */
const maxCells = 20_000_000

/** Sheets with more rows are rejected, because reading them would take minutes. */
const maxRows = 200_000

/** The limit on the rows of all sheets together. Even an empty row takes as much memory as 20 cells. */
const maxWorkbookRows = 1_000_000

/** Matches empty rows in a sheet's XML. A sheet has thousands of them if someone has colored whole columns. */
const emptyRowPattern = /<row [^>]*(?:\/>|>\s*(?:<c [^>]*\/>\s*)*<\/row>)/g

/** The first bytes of an .xlsx file (a ZIP archive) and of an old .xls file. */
const zipSignature = 'PK\x03\x04'
const xlsSignature = '\xd0\xcf\x11\xe0'

export interface OpenedFile {
  /** The sheets of an Excel file. A CSV file gives one sheet for each possible separator, and a JSON file none. */
  sheets: Sheet[]
  /** The content of a JSON file; null for other files. */
  json: unknown
  /** The encoding that the text was read in, such as `windows-1252`. An Excel file counts as `utf-8`. */
  encoding: string
}

interface SheetSize {
  rows: number
  cells: number
  outermostCell: string
}

export interface OpenFileOptions {
  /** How many decimals the shop's currency has. Defaults to 2. */
  decimals?: number
  /** The encoding of a text file, such as `windows-1257`. It's guessed if this is missing or empty. */
  encoding?: string | undefined
}

/** A text file isn't valid in the encoding that was guessed or chosen. */
export class EncodingError extends Error {}

/** Opens an Excel, CSV or JSON file of products. */
export async function openProductFile(
  bytes: Uint8Array,
  fileName: string,
  { decimals = 2, encoding: chosenEncoding }: OpenFileOptions = {},
): Promise<OpenedFile> {
  const signature = String.fromCharCode(...bytes.subarray(0, 4))
  if (signature === zipSignature) {
    return { sheets: await readWorkbookSheets(bytes, decimals), json: null, encoding: 'utf-8' }
  }
  if (signature === xlsSignature)
    throw new Error(phrase('the file is in the old Excel format (.xls); save it as .xlsx'))

  const { text, encoding } = await readText(bytes, chosenEncoding || undefined)
  if (text.trim() === '') throw new Error(phrase('the file is empty'))

  const isJson = /\.json$/i.test(fileName) || /^\s*[[{]/.test(text)
  return isJson
    ? { sheets: [], json: parseJson(text), encoding }
    : { sheets: createCsvSheets(text), json: null, encoding }
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    // The message quotes part of the file, which may contain control characters.
    throw new Error((error as Error).message.replaceAll(/\p{Cc}+/gu, ' '))
  }
}

async function readText(bytes: Uint8Array, encoding: string | undefined): Promise<DecodedText> {
  const { decodeText, isKnownEncoding } = await import('./decode-text.ts').catch(cause => {
    throw new Error(phrase("the file reader didn't load; check your connection, and reload the page"), { cause })
  })

  if (encoding !== undefined && !isKnownEncoding(encoding)) {
    throw new EncodingError(
      phrase('{encoding} is not an encoding; use a name such as windows-1250 or macintosh', { encoding }),
    )
  }

  try {
    return decodeText(bytes, encoding)
  } catch (cause) {
    throw new EncodingError(phrase('the file has unreadable characters; save it as UTF-8 ("CSV UTF-8" in Excel)'), {
      cause,
    })
  }
}

/** Reads a workbook's sheets, with each cell as text. Throws if the file is corrupt or too large. */
async function readWorkbookSheets(bytes: Uint8Array, decimals: number): Promise<Sheet[]> {
  try {
    // The workbook is repacked without compression. The library would otherwise unzip it in a web worker, which the
    // admin's Content Security Policy forbids.
    const archive = zipSync(unpackWorkbook(bytes), { level: 0 })
    const sheets = await readWorkbook(archive.buffer as ArrayBuffer)
    return sheets.map(({ sheet: name, data }) => ({
      name,
      separator: null,
      rows: () => data.map(row => row.map(cellToText)),
      priceAt: (row, column) => cellToText(roundPrice(data[row]?.[column], decimals)),
    }))
  } catch (error) {
    throw new Error(
      phrase("the workbook can't be read ({why}); save it again, or export it as CSV", {
        why: (error as Error).message,
      }),
    )
  }
}

/** Unpacks the parts of a workbook that contain values. Throws if they are too large. */
function unpackWorkbook(bytes: Uint8Array): Record<string, Uint8Array> {
  let totalBytes = 0

  const filter = ({ name, originalSize }: UnzipFileInfo) => {
    if (!/\.(?:xml|rels)$/i.test(name)) return false

    totalBytes += originalSize
    if (totalBytes > maxUnpackedBytes) {
      throw new Error(phrase("it's larger than {max} MiB when unpacked", { max: maxUnpackedBytes / 2 ** 20 }))
    }

    return true
  }

  const entries: Record<string, Uint8Array> = unzipSync(bytes, { filter })
  const paddingFormats = findPaddingFormats(new TextDecoder().decode(entries['xl/styles.xml']))
  const sizes: SheetSize[] = []
  for (const [name, content] of Object.entries(entries)) {
    if (!/worksheets\/[^/]+$/.test(name)) continue

    const xml = new TextDecoder().decode(content).replaceAll(emptyRowPattern, '')
    sizes.push(measureSheet(xml))
    entries[name] = new TextEncoder().encode(writeOutPadding(xml, paddingFormats))
  }

  assertWithinLimits(sizes)
  return entries
}

function measureSheet(xml: string): SheetSize {
  let rows = 0
  let columns = 0
  let outermostCell = ''

  for (const [, cell = '', letters = '', row] of xml.matchAll(/ r="(([A-Z]{1,3})(\d+))"/g)) {
    const column = toColumnNumber(letters)
    if (column > columns || Number(row) > rows) outermostCell = cell
    rows = Math.max(rows, Number(row))
    columns = Math.max(columns, column)
  }

  return { rows, cells: rows * columns, outermostCell }
}

/** Checks each sheet before the totals, because a sheet's error can say which cell to delete. */
function assertWithinLimits(sheets: readonly SheetSize[]): void {
  const total = { rows: 0, cells: 0 }
  for (const { rows, cells, outermostCell } of sheets) {
    if (cells > maxCells) {
      throw new Error(phrase('cell {last} is far outside the table and must be deleted', { last: outermostCell }))
    }
    if (rows > maxRows) throw new Error(phrase('it has {rows} rows, and the limit is {maxRows}', { rows, maxRows }))

    total.rows += rows
    total.cells += cells
  }

  if (total.cells > maxCells) {
    throw new Error(phrase('its sheets have more than {max} cells together, counting empty ones', { max: maxCells }))
  }
  if (total.rows > maxWorkbookRows) {
    throw new Error(
      phrase('its sheets have more than {max} rows together, counting empty ones', { max: maxWorkbookRows }),
    )
  }
}

/** Converts a column's letters to its number: A is 1, and AA is 27. */
function toColumnNumber(letters: string): number {
  return [...letters].reduce((number, letter) => number * 26 + letter.charCodeAt(0) - 'A'.charCodeAt(0) + 1, 0)
}

/** Rounds a price as a spreadsheet displays it: 23.680999999999997 becomes 23.68, and 2.675 becomes 2.68. */
function roundPrice(value: unknown, decimals: number): unknown {
  if (typeof value !== 'number') return value

  const scale = 10 ** decimals
  return Math.round(Number((value * scale).toPrecision(15))) / scale
}

function cellToText(value: unknown): string {
  if (value instanceof Date) return value.toISOString().slice(0, 10)
  if (typeof value !== 'number') return String(value ?? '').trim()

  // Spreadsheets keep 15 significant digits. Longer numbers have lost some, which exponential notation makes visible.
  return Math.abs(value) < 1e15 ? String(Number(value.toPrecision(15))) : value.toExponential()
}
