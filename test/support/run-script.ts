import { spawnSync } from 'node:child_process'
import type { Test } from 'tap'
import { repoRoot } from './exec.ts'

/** Asserts that a script of the root's package.json succeeds, and shows its output otherwise. */
export function runScript(t: Test, name: string, ...args: string[]): void {
  const options = { cwd: repoRoot, encoding: 'utf8' } as const
  const { status, stdout, stderr } = spawnSync(process.execPath, ['--run', name, '--', ...args], options)
  t.equal(status, 0, `npm run ${name}`, { output: stdout + stderr })
}
