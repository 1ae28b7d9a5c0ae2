import { open } from 'node:fs/promises'
import { ClusterError } from '@bazaar/cluster'
import { localFilePath, readReplaceableJsonFile, writeFileAtomic } from '@bazaar/data-directory'
import {
  type ColumnOverrides,
  type ColumnRole,
  columnRoles,
  mergeColumnMappings,
  type OpenFileOptions,
  openProductFile,
  type ProductFile,
  type ReadProductsOptions,
  readProducts,
  type SavedColumnMappings,
} from '@bazaar/products'
import { CommandLineError, readLimitedInput } from '@bazaar/terminal'

const maxFileBytes = 128 * 1024 * 1024

const roleNames = Object.keys(columnRoles) as ColumnRole[]

export type ProductFileOptions = ReadProductsOptions & OpenFileOptions

export const columnOption = {
  type: 'string',
  multiple: true,
  valueHint: "'HEADING=FIELD'",
  description: `map a column of the product file to a field: ${roleNames.join(', ')}; can be repeated, and is remembered for later files`,
} as const

/** Parses the `--column HEADING=FIELD` options, which say what each column of a product file contains. */
export function parseColumnOptions(options: readonly string[] = []): ColumnOverrides {
  return new Map(options.map(parseColumnOption))
}

function parseColumnOption(text: string): [heading: string, role: ColumnRole] {
  // Split at the last `=`, because a heading may contain one.
  const [, heading = '', field = ''] = /^(.*)=(.*)$/s.exec(text) ?? []
  const role = roleNames.find(name => name.toLowerCase() === field.trim().toLowerCase())
  if (role !== undefined && heading.trim() !== '') return [heading.trim(), role]

  throw new CommandLineError(
    `--column must be 'HEADING=FIELD', where FIELD is one of ${roleNames.join(', ')}, got ${text}`,
  )
}

/** Loads the `--column` options that earlier commands saved in this data directory. */
export function loadColumnMappings(dataDirectory: string): Promise<SavedColumnMappings> {
  return readReplaceableJsonFile(localFilePath(dataDirectory, 'columnMappings'), [])
}

export async function saveColumnMappings(dataDirectory: string, overrides: ColumnOverrides): Promise<void> {
  if (overrides.size === 0) return

  const mappings = mergeColumnMappings(await loadColumnMappings(dataDirectory), overrides)
  await writeFileAtomic(localFilePath(dataDirectory, 'columnMappings'), JSON.stringify(mappings))
}

export function readProductBytes(path: string): Promise<Buffer> {
  return readFileWithLimit(path).catch(error => throwUnreadable(path, error))
}

/** If the file is invalid, throws a `ClusterError` (`PRODUCTS_UNREADABLE`) that lists the problems. */
export async function parseProductFile(
  bytes: Uint8Array,
  path: string,
  options: ProductFileOptions,
): Promise<ProductFile> {
  try {
    const opened = await openProductFile(bytes, path, options)
    const file = readProducts(opened, options)
    const advice =
      file.encodingSample === null ? '' : `; if ${file.encodingSample} looks wrong, pass another --encoding`
    if (opened.encoding !== 'utf-8') file.notes.push(`read as ${opened.encoding}${advice}`)
    return file
  } catch (error) {
    return throwUnreadable(path, error as Error)
  }
}

function throwUnreadable(path: string, { message }: Error): never {
  // Errors about individual rows each go on their own line.
  const separator = /^\w+ \d+: |\n/.test(message) ? '\n  ' : ' '
  throw new ClusterError('PRODUCTS_UNREADABLE', `cannot read products from ${path}:${separator}${message}`)
}

async function readFileWithLimit(path: string): Promise<Buffer> {
  const file = await open(path)
  const bytes = await readLimitedInput(file.createReadStream(), maxFileBytes)
  if (bytes.length > maxFileBytes) throw new Error(`the file is larger than ${maxFileBytes / 2 ** 20} MiB`)

  return bytes
}
