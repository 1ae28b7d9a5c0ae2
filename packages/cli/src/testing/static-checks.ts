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

const checkTypes = (name: string, ...projects: string[]): StaticCheck => ({
  name,
  command: 'tsc',
  // The tests keep the other cores busy, and parallel checkers would repeat each other's work.
  args: ['--build', '--singleThreaded', ...projects],
})

const linters: readonly StaticCheck[] = [
  { name: 'lint and format', command: 'biome', args: ['check', '--error-on-warnings', '.'] },
  { name: 'dead code', command: 'knip', args: [] },
]

const browserCheck: StaticCheck = {
  name: 'browser support',
  command: process.execPath,
  args: ['bin/check-browsers.js'],
}

/** The slow tier has the types of `infra`, which need the AWS tools, and the check of browser support, which is slow. */
export const staticChecksByTier: Readonly<Record<TestTier, readonly StaticCheck[]>> = {
  unit: [checkTypes('types', '.', 'tools/test'), ...linters],
  quick: [checkTypes('types', '.', 'tools/test'), ...linters],
  slow: [checkTypes('infra types', 'infra'), browserCheck],
  all: [checkTypes('types', '.', 'tools/test', 'infra'), ...linters, browserCheck],
}

/** Runs a check, and reports it as a test file with one test. */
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
