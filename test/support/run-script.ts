import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import type { Test } from 'tap'
import { repoRoot } from './exec.ts'

/** Asserts that a script of the root's package.json succeeds, and shows its output otherwise. */
export async function runScript(t: Test, name: string, ...args: string[]): Promise<void> {
  const script = spawn(process.execPath, ['--run', name, '--', ...args], { cwd: repoRoot })
  const [[status], stdout, stderr] = await Promise.all([once(script, 'exit'), text(script.stdout), text(script.stderr)])
  t.equal(status, 0, `npm run ${name}`, { output: stdout + stderr })
}
