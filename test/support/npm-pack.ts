import { delimiter, dirname, join } from 'node:path'
import { repoRoot, run } from './exec.ts'
import { createTempDirectory } from './temp-directory.ts'
import { copyBuiltRepo } from './test-shop.ts'

interface PackResult {
  tarball: string
  /** The clone in which `npm pack` ran. Its Git index has the files as they were before. */
  clone: string
}

let packing: Promise<PackResult> | undefined

/** The first call runs `npm pack`. Its results last until this process exits. */
export function packOnce(): Promise<PackResult> {
  packing ??= pack()
  return packing
}

/** Packs a copy of this clone, because packing rebuilds the bundles that other tests are running. */
async function pack(): Promise<PackResult> {
  const clone = createTempDirectory()
  copyBuiltRepo(repoRoot, clone)
  await run('sh', ['-c', 'git init --quiet && git add --all'], { cwd: clone })

  const env = { ...process.env, PATH: [dirname(process.execPath), process.env.PATH].join(delimiter) }
  const output = await run('npm', ['pack', '--silent'], { cwd: clone, env })
  return { tarball: join(clone, output.trim()), clone }
}
