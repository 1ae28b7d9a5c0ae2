import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Moves the staged build from `.bazaar/next` into place. Renames are atomic, so no process reads a partial file. */
export function exchangeBundles(root: string): void {
  const stagingDirectory = join(root, '.bazaar/next')
  if (!existsSync(stagingDirectory)) return

  for (const name of readdirSync(stagingDirectory, { recursive: true, encoding: 'utf8' })) {
    if (!statSync(join(stagingDirectory, name)).isFile()) continue
    mkdirSync(dirname(join(root, name)), { recursive: true })
    renameSync(join(stagingDirectory, name), join(root, name))
  }

  rmSync(stagingDirectory, { recursive: true })
}
