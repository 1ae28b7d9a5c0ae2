import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** Whether `content` has the data as it is, in hex as in a database dump, or in Base64 at any alignment. */
function containsPlainText(content: Buffer, data: Buffer | string): boolean {
  const bytes = Buffer.from(data)

  // The last four characters of Base64 depend on the bytes that follow.
  const base64Forms = [0, 1, 2].map(offset => bytes.toString('base64', offset).slice(0, -4))

  return [bytes, bytes.toString('hex'), ...base64Forms].some(form => content.includes(form))
}

/** Reads every file below a directory, by path. Skips files that the running shop deletes meanwhile. */
export function readFilesBelow(directory: string): Map<string, Buffer> {
  const files = new Map<string, Buffer>()

  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    try {
      if (entry.isFile()) files.set(path, readFileSync(path))
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
    }
  }

  return files
}

/** Returns the paths of the files that contain the data. */
export function findPlainText(files: Iterable<[string, Buffer]>, data: Buffer | string): string[] {
  return [...files].filter(([, content]) => containsPlainText(content, data)).map(([path]) => path)
}
