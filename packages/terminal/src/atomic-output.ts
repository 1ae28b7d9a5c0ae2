import { rmSync, statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { chownToDirectoryOwner, localFileStorage } from '@bazaar/data-directory'
import { throwWriteError } from './options.ts'
import { progress } from './progress-bar.ts'
import { onInterrupt } from './signals.ts'

export type ChunkWriter = (bytes: Uint8Array | string) => Promise<void>

/**
 * Streams a command's output to `file`, or to stdout if `file` is `-`. A regular file is replaced only after `produce`
 * has written everything, so a failure or Ctrl-C leaves the previous file intact.
 */
export async function writeOutputAtomically<Result>(
  file: string,
  produce: (write: ChunkWriter) => Promise<Result>,
): Promise<Result> {
  if (file === '-') return produce(writeToStdout).finally(() => progress.clear())

  // Pipes and devices can't be replaced by a rename, so they're written directly.
  const tempFile = isRegularFilePath(file) ? `${file}.partial` : null
  const handle = await open(tempFile ?? file, 'w', 0o600)

  const cleanUp = async () => {
    progress.clear()
    await handle.close().catch(() => {})
    if (tempFile !== null) rmSync(tempFile, { force: true })
  }

  const removeInterruptHandler = onInterrupt(cleanUp)
  try {
    // Ignore errors, because some file systems (on USB drives, for example) don't track ownership.
    if (tempFile !== null) await chownToDirectoryOwner(tempFile).catch(() => {})

    const result = await produce(bytes => handle.writeFile(bytes).catch(error => throwWriteError(file, error)))
    if (tempFile === null) return result

    await handle.sync().catch(error => throwWriteError(file, error))
    await localFileStorage.rename(tempFile, file)
    return result
  } finally {
    removeInterruptHandler()
    await cleanUp()
  }
}

/** True for a regular file or a path that doesn't exist yet. False for stdout (`-`), a pipe, or a device. */
function isRegularFilePath(file: string): boolean {
  if (file === '-') return false

  const stats = statSync(file, { throwIfNoEntry: false })
  return stats === undefined || stats.isFile()
}

function writeToStdout(bytes: Uint8Array | string): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(bytes, error => (error ? reject(error) : resolve()))
  })
}
