import { existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** Moves the new build from `.bazaar/next` into place. Renames whole files, so that no process reads half a file. */
export function exchangeBundles(root: string): void {
  const next = join(root, '.bazaar/next')
  if (!existsSync(next)) return

  for (const name of readdirSync(next, { recursive: true, encoding: 'utf8' })) {
    if (!statSync(join(next, name)).isFile()) continue
    mkdirSync(dirname(join(root, name)), { recursive: true })
    renameSync(join(next, name), join(root, name))
  }

  rmSync(next, { recursive: true })
}
