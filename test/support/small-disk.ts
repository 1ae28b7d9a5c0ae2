import { execFileSync } from 'node:child_process'
import type { Test } from 'tap'
import { createTempDirectory } from './temp-directory.ts'

export const withoutRoot = process.getuid?.() !== 0 && 'only root can mount a small disk'

/** Mounts an empty disk until the test ends, and returns its directory. */
export function mountSmallDisk(t: Test): string {
  const disk = createTempDirectory()
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'tmpfs', disk])
  t.teardown(() => execFileSync('umount', ['--lazy', disk]))
  return disk
}
