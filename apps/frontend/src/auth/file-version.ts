import { stat } from 'node:fs/promises'

/** Returns a string that changes whenever one of the files is created, replaced or deleted. */
export async function getFilesVersion(paths: readonly string[]): Promise<string> {
  const versions = paths.map(path =>
    stat(path).then(
      ({ ino, size, mtimeMs }) => `${ino} ${size} ${mtimeMs}`,
      (error: NodeJS.ErrnoException) => error.code,
    ),
  )

  return (await Promise.all(versions)).join()
}
