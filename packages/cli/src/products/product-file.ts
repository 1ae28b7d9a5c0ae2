import { open } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError } from '@bazaar/cluster'
import { readJsonFile, writeFileAtomic } from '@bazaar/data-directory'
import {
  type ColumnOverrides,
  type ColumnRole,
  columnRoles,
  mergeColumnMappings,
  openProductFile,
  type ProductFile,
  type ReadProductsOptions,
  readProducts,
  type SavedColumnMappings,
} from '@bazaar/products'
import { CommandLineError } from '../terminal/command.ts'

const fileBytesMax = 128 * 1024 * 1024

const meanings = Object.keys(columnRoles) as ColumnRole[]

export const columnOption = {
  type: 'string',
  multiple: true,
  valueHint: "'HEADING=WHAT'",
  description: `what a column of the file is: ${meanings.join(', ')}; may be given for several columns; the shop remembers it for later files`,
} as const

/** Parses the `--column HEADING=MEANING` options, which say what a column of the product file contains. */
export function parseColumnOptions(texts: readonly string[] = []): ColumnOverrides {
  const told = texts.map(text => {
    const [, heading = '', what = ''] = /^(.*)=(.*)$/s.exec(text) ?? []
    const meaning = meanings.find(known => known.toLowerCase() === what.trim().toLowerCase())
    if (meaning !== undefined && heading.trim() !== '') return [heading.trim(), meaning] as const
    throw new CommandLineError(`--column must be 'HEADING=WHAT' with one of ${meanings.join(', ')}, got ${text}`)
  })

  return new Map(told)
}

/** The `--column` options saved by earlier commands for this data folder. */
export function loadColumnMappings(data: string): Promise<SavedColumnMappings> {
  return readJsonFile(join(data, 'columns.json'), []).catch(() => [])
}

export async function saveColumnMappings(data: string, told: ColumnOverrides): Promise<void> {
  if (told.size > 0) {
    await writeFileAtomic(
      join(data, 'columns.json'),
      JSON.stringify(mergeColumnMappings(await loadColumnMappings(data), told)),
    )
  }
}

/** Reads a file of products. If it has mistakes, throws a `ClusterError` (`PRODUCTS_UNREADABLE`) whose message lists them. */
export async function readProductFile(path: string, options: ReadProductsOptions = {}): Promise<ProductFile> {
  try {
    return readProducts(await openProductFile(await bytesOf(path), path, options.decimals), options)
  } catch (error) {
    const { message } = error as Error
    // If the message is about rows of the file, each mistake is on a line of its own.
    const separator = /^\w+ \d+: |\n/.test(message) ? '\n  ' : ' '
    throw new ClusterError('PRODUCTS_UNREADABLE', `cannot read the products of ${path}:${separator}${message}`)
  }
}

async function bytesOf(path: string): Promise<Buffer> {
  const file = await open(path)
  const chunks: Buffer[] = []

  // Reads at most one byte more than is allowed, because a pipe may never end.
  for await (const chunk of file.createReadStream({ end: fileBytesMax })) chunks.push(chunk)
  const bytes = Buffer.concat(chunks)
  if (bytes.length > fileBytesMax) throw new Error(`it is longer than ${fileBytesMax / 2 ** 20} MiB`)

  return bytes
}
