import { delimiter, dirname, join } from 'node:path'
import { repoRoot, run } from './exec.ts'
import { createTempDirectory } from './temp-directory.ts'
import { copyBuiltRepo } from './test-shop.ts'

let packing: Promise<string> | undefined

/** Returns the path of the package's tarball, which lasts until this process exits. The first call runs `npm pack`. */
export function getPackageTarball(): Promise<string> {
  packing ??= pack()
  return packing
}

/** Packs a copy of this clone, because packing rebuilds the bundles that other tests are running. */
async function pack(): Promise<string> {
  const copy = createTempDirectory()
  copyBuiltRepo(repoRoot, copy)

  const env = { ...process.env, PATH: [dirname(process.execPath), process.env.PATH].join(delimiter) }
  const output = await run('npm', ['pack', '--silent'], { cwd: copy, env })
  return join(copy, output.trim())
}
