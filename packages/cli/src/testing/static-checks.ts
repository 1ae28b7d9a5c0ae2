import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import type { TestFileOptions, TestFileResult } from './run-test-file.ts'

export interface StaticCheck {
  name: string
  command: string
  args: string[]
}

/** The build has already type-checked all sources except those of `infra`, which needs the AWS tools. */
export function listStaticChecks(hasInfraTools: boolean): StaticCheck[] {
  const infraTypes = { name: 'infra types', command: 'tsc', args: ['-p', 'infra'] }

  return [
    ...(hasInfraTools ? [infraTypes] : []),
    { name: 'lint and format', command: 'biome', args: ['check', '--error-on-warnings', '.'] },
    { name: 'dead code', command: 'knip', args: [] },
  ]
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
