import { copyFileSync, cpSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { repoRoot, run } from './exec.ts'

/**
 * Runs `npm pack` and returns the path of the tarball, which is in `directory`. It packs a copy of this clone, because
 * packing rebuilds the bundles that other tests are running.
 */
export async function createPackageTarball(directory: string): Promise<string> {
  const copy = join(directory, 'clone')
  const shouldCopy = (path: string) =>
    !/\/(?:\.git|\.bazaar|data|infra)$/.test(path) && path !== join(repoRoot, 'node_modules')
  cpSync(repoRoot, copy, { recursive: true, filter: shouldCopy, verbatimSymlinks: true, preserveTimestamps: true })

  // The copy shares this clone's dependencies, so mark them as installed.
  symlinkSync(join(repoRoot, 'node_modules'), join(copy, 'node_modules'))
  mkdirSync(join(copy, '.bazaar'))
  copyFileSync(join(repoRoot, 'pnpm-lock.yaml'), join(copy, '.bazaar/installed'))

  const env = { ...process.env, PATH: [dirname(process.execPath), process.env.PATH].join(delimiter) }
  await run('npm', ['pack', '--silent', '--pack-destination', directory], { cwd: copy, env })
  rmSync(copy, { recursive: true })

  const tarball = readdirSync(directory).find(name => name.endsWith('.tgz'))
  if (tarball === undefined) throw new Error(`npm pack didn't create a tarball in ${directory}`)
  return join(directory, tarball)
}
