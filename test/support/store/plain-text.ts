import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'

/** Whether `content` has the data as it is, in hex as in a database dump, or in Base64 at any alignment. */
function containsPlainText(content: Buffer, data: Buffer | string): boolean {
  const bytes = Buffer.from(data)

  // The last four characters of Base64 depend on the bytes that follow.
  const base64Forms = [0, 1, 2].map(offset => bytes.toString('base64', offset).slice(0, -4))

  return [bytes, bytes.toString('hex'), ...base64Forms].some(form => content.includes(form))
}

/** Returns null if the file or directory has vanished. Any other error is thrown. */
function readUnlessVanished<T>(read: () => T): T | null {
  try {
    return read()
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    return null
  }
}

/** Reads every file below a directory, by path. Skips files and directories that the running shop deletes meanwhile. */
export function readFilesBelow(directory: string): Map<string, Buffer> {
  const files = new Map<string, Buffer>()

  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name)

    if (entry.isDirectory()) {
      for (const [filePath, content] of readUnlessVanished(() => readFilesBelow(path)) ?? []) {
        files.set(filePath, content)
      }
    } else if (entry.isFile()) {
      const content = readUnlessVanished(() => readFileSync(path))
      if (content !== null) files.set(path, content)
    }
  }

  return files
}

/** Like `grep -rl` for ASCII patterns, but a file that vanishes is no error. The paths are relative to `directory`. */
export function findMatchingFiles(directory: string, pattern: RegExp | string): string[] {
  const isMatch = (content: Buffer) =>
    typeof pattern === 'string' ? content.includes(pattern) : pattern.test(content.toString('latin1'))

  return [...readFilesBelow(directory)]
    .filter(([, content]) => isMatch(content))
    .map(([path]) => relative(directory, path))
}

/** Returns the paths of the files that contain the data. */
export function findPlainText(files: Iterable<[string, Buffer]>, data: Buffer | string): string[] {
  return [...files].filter(([, content]) => containsPlainText(content, data)).map(([path]) => path)
}
