import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const directories: string[] = []

// By now every teardown has run, so no shop or server still uses its directory.
process.once('exit', () => {
  for (const directory of directories) rmSync(directory, { recursive: true, force: true, maxRetries: 5 })
})

/**
 * Creates an empty directory, which is deleted when this process exits. The default prefix is short, because the path
 * of a Unix socket below the directory must fit in 103 bytes on macOS.
 */
export function createTempDirectory({ parent = tmpdir(), prefix = 'bz-' } = {}): string {
  const directory = mkdtempSync(join(parent, prefix))
  directories.push(directory)
  return directory
}
