import { existsSync, readdirSync, rmdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { prepareDataDirectory, seedProductsPath } from '@bazaar/cluster'
import { localFilePath } from '@bazaar/data-directory'
import { detachedLogFile } from './detach.ts'

/** Creates the data directory for `start`. If the directory is new and no shop began in it, removes it afterward. */
export async function withDataDirectory(dataDirectory: string, start: () => Promise<void>): Promise<void> {
  const newDirectories: string[] = []
  for (let path = dataDirectory; !existsSync(path); path = dirname(path)) newDirectories.push(path)

  await prepareDataDirectory(dataDirectory)
  try {
    await start()
  } finally {
    if (newDirectories.length > 0) removeIfUnused(dataDirectory, newDirectories)
  }
}

function removeIfUnused(dataDirectory: string, newDirectories: readonly string[]): void {
  const logDirectory = localFilePath(dataDirectory, 'processLogs')
  const preparedFiles = [
    join(dataDirectory, detachedLogFile),
    seedProductsPath(dataDirectory),
    localFilePath(dataDirectory, 'seedUpdates'),
    localFilePath(dataDirectory, 'columnMappings'),
  ]

  try {
    const paths = readdirSync(dataDirectory, { recursive: true, encoding: 'utf8' }).map(name =>
      join(dataDirectory, name),
    )
    if (paths.some(path => path !== logDirectory && !preparedFiles.includes(path))) return

    for (const file of preparedFiles) rmSync(file, { force: true })
    for (const directory of [logDirectory, ...newDirectories].filter(existsSync)) rmdirSync(directory)
  } catch {
    // Another `up` may have just begun to use the directory. That must not hide the reason why this one failed.
  }
}
