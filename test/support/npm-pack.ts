import { copyFileSync, cpSync, mkdirSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { repoRoot, run } from './exec.ts'

/** Packs a copy of this clone into the folder, because others run its bundles meanwhile. Returns the path of the tarball. */
export async function createPackageTarball(folder: string): Promise<string> {
  const copy = join(folder, 'clone')
  const isOurs = (path: string) =>
    !/\/(?:\.git|\.bazaar|data|infra)$/.test(path) && path !== join(repoRoot, 'node_modules')
  cpSync(repoRoot, copy, { recursive: true, filter: isOurs, verbatimSymlinks: true, preserveTimestamps: true })
  symlinkSync(join(repoRoot, 'node_modules'), join(copy, 'node_modules'))
  mkdirSync(join(copy, '.bazaar'))
  copyFileSync(join(repoRoot, 'pnpm-lock.yaml'), join(copy, '.bazaar/installed'))

  const env = { ...process.env, PATH: [dirname(process.execPath), process.env.PATH].join(delimiter) }
  await run('npm', ['pack', '--silent', '--pack-destination', folder], { cwd: copy, env })
  rmSync(copy, { recursive: true })
  return join(folder, readdirSync(folder).find(name => name.endsWith('.tgz')) ?? 'no package')
}
