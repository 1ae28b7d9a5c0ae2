import { accessSync, constants, statSync, writeFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { detectReplicaCount } from '@bazaar/cluster'
import { parseDurationMs, toFlagName } from '@bazaar/contract'
import { CommandLineError } from './command.ts'

export const dataOption = {
  data: {
    type: 'string',
    default: './data',
    valueHint: 'FOLDER',
    description: 'where the shop keeps its data',
    variable: 'BAZAAR_DATA',
  },
} as const

export function resolveDataDirectory(given: string): string {
  // Rejects an empty path, which a script passes by accident if `$FOLDER` in `--data "$FOLDER"` is unset.
  if (given === '') throw new CommandLineError('--data must be a folder, got ""')
  return resolve(given)
}

/** Makes the data folder the working directory, so that the paths of sockets are short: they may have only 107 bytes. */
export function enterDataDirectory(path: string): string {
  const data = resolveDataDirectory(path)
  try {
    process.chdir(data)
  } catch {
    // A missing folder is ignored here; the command reports it later.
  }

  return data
}

/** Throws a `CommandLineError` if the shop in this folder has another number of replicas. */
export function validateReplicaCount(replicas: number, data: string): void {
  const existing = detectReplicaCount(data)
  if (existing === null || existing === replicas) return
  throw new CommandLineError(`--replicas must stay ${existing}, which is how many ${data} has, got ${replicas}`)
}

export function parseIntegerOption(option: string, text: string, min: number, max: number): number {
  const value = text.trim() === '' ? Number.NaN : Number(text)
  if (Number.isInteger(value) && value >= min && value <= max) return value
  throw new CommandLineError(`--${option} must be an integer ${min}..${max}, got ${JSON.stringify(text)}`)
}

export function parseNumberOption(option: string, text: string, min: number, max: number): number {
  const value = text.trim() === '' ? Number.NaN : Number(text)
  if (Number.isFinite(value) && value >= min && value <= max) return value
  throw new CommandLineError(`--${option} must be a number ${min}..${max}, got ${JSON.stringify(text)}`)
}

export function parseListOption<Item>(
  option: string,
  text: string,
  itemsMax: number,
  read: (item: string) => Item,
): Item[] {
  const items = text.split(',').map(item => item.trim())
  if (items.length > itemsMax) {
    throw new CommandLineError(`--${option} takes at most ${itemsMax} values, got ${items.length}`)
  }

  return items.map(read)
}

export function parseChoiceOption<Choice extends string>(
  option: string,
  text: string,
  choices: readonly Choice[],
): Choice {
  const found = choices.find(choice => choice === text)
  if (found !== undefined) return found
  throw new CommandLineError(`--${option} must be one of ${choices.join(', ')}, got ${JSON.stringify(text)}`)
}

export function parseDurationOption(option: string, text: string, maxMs: number): number {
  const ms = parseDurationMs(text, maxMs)
  if (ms !== undefined) return ms
  throw new CommandLineError(
    `--${option} must be off or a time like 500ms, 10s or 2m, at most ${maxMs / 1000}s, got ${JSON.stringify(text)}`,
  )
}

/** Throws a `CommandLineError` if `option` is given together with one of the `others`. */
export function rejectConflictingOptions<Option extends string>(
  option: NoInfer<Option>,
  others: readonly NoInfer<Option>[],
  given: Readonly<Partial<Record<Option, string | boolean>>>,
): void {
  const isGiven = (name: Option) => given[name] !== undefined && given[name] !== false
  const other = others.find(isGiven)
  if (isGiven(option) && other !== undefined) {
    throw new CommandLineError(`--${toFlagName(option)} cannot be used with --${toFlagName(other)}`)
  }
}

/**
 * Checks early that an output file is writable. Returns its absolute path, `-` for standard output, or null if none is given.
 * The file is not opened, because opening and closing a named pipe would make the pipe's reader exit.
 */
export function resolveOutputPath(option: string, file: string | undefined): string | null {
  if (file === undefined) return null
  if (file === '-') return file
  try {
    if (file === '') throw new Error('it has no name')

    const found = statSync(file, { throwIfNoEntry: false })
    if (found?.isDirectory() === true) throw new Error(`EISDIR: ${JSON.stringify(file)} is a folder`)
    if (found === undefined && file.endsWith('/')) throw new Error(`ENOENT: there is no folder ${JSON.stringify(file)}`)

    accessSync(found === undefined ? `${dirname(file)}/` : file, constants.W_OK)
    // The path must be absolute, because the working directory changes when the command enters the data folder.
    return resolve(file)
  } catch (error) {
    throw new CommandLineError(`--${option} cannot be written: ${(error as Error).message}`)
  }
}

/** Writes a result to a file, or to standard output if `file` is `-`. With `mode` 0o600, only the user can read a new file. */
export function writeOutput(file: string, content: string | Uint8Array, mode = 0o666): void {
  try {
    if (file === '-') process.stdout.write(content)
    else writeFileSync(file, content, { mode })
  } catch (error) {
    throwWriteError(file, error)
  }
}

/** Throws the error again, with the file's name in its message, because the system does not name the file when a disk is full. */
export function throwWriteError(file: string, error: unknown): never {
  const { message } = error as Error
  throw Object.assign(error as Error, { message: `${file} cannot be written: ${message}` })
}
