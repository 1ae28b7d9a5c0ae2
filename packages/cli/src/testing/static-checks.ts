import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import type { TestFileOptions, TestFileResult } from './run-test-file.ts'
import type { TestTier } from './test-plan.ts'

export interface StaticCheck {
  name: string
  command: string
  args: string[]
}

const sourceChecks: readonly StaticCheck[] = [
  { name: 'types', command: 'tsc', args: ['--build'] },
  { name: 'lint and format', command: 'biome', args: ['check', '--error-on-warnings', '.'] },
  { name: 'dead code', command: 'knip', args: [] },
]

/** This check needs the AWS tools, so it belongs to the slow tier. */
const infraCheck: StaticCheck = { name: 'infra types', command: 'tsc', args: ['--project', 'infra'] }

export const staticChecksByTier: Readonly<Record<TestTier, readonly StaticCheck[]>> = {
  unit: sourceChecks,
  quick: sourceChecks,
  slow: [infraCheck],
  all: [...sourceChecks, infraCheck],
}

/** Runs a check, and reports it as a test file with one assertion. */
export async function runStaticCheck(check: StaticCheck, { cwd, env }: TestFileOptions): Promise<TestFileResult> {
  const startedAt = performance.now()
  const child = spawn(check.command, check.args, { cwd, env, stdio: ['ignore', 'pipe', 'pipe'] })
  const [[exitCode], stdout, stderr] = await Promise.all([once(child, 'exit'), text(child.stdout), text(child.stderr)])

  const failures = exitCode === 0 ? [] : [`${stdout}\n${stderr}`.trim()]
  return {
    file: check.name,
    passed: 1 - failures.length,
    failed: failures.length,
    skipped: [],
    failures,
    durationMs: performance.now() - startedAt,
  }
}
