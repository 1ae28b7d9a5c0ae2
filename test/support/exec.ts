import { type ExecFileException, type ExecFileOptions, execFile } from 'node:child_process'
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

export const repoRoot = fileURLToPath(new URL('../..', import.meta.url))
const maxOutputBytes = 32 * 1024 * 1024

/** Runs a program and returns its standard output. If it fails, the error message includes all of its output. */
export async function run(program: string, args: readonly string[], options: ExecFileOptions = {}): Promise<string> {
  try {
    const { stdout } = await promisify(execFile)(program, [...args], { maxBuffer: maxOutputBytes, ...options })
    return String(stdout)
  } catch (error) {
    const { message, stdout, stderr, killed } = error as ExecFileException
    throw new Error([message, stdout, stderr, killed ? 'It timed out.' : ''].join('\n').trim(), { cause: error })
  }
}

/** Returns those of the given programs that aren't on the PATH. */
export function findMissingPrograms(...programs: string[]): string[] {
  const directories = (process.env.PATH ?? '').split(delimiter)
  return programs.filter(program => !directories.some(directory => isExecutable(join(directory, program))))
}

export function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}
