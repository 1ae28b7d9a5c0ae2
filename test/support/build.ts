// Import this in a test that uses the bundles without going through bin/bazaar. It rebuilds them if the source has
// changed, so the test can't pass on a stale build when it's run directly.
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { repoRoot } from './exec.ts'

execFileSync(join(repoRoot, 'bin/bazaar'), ['install'], { stdio: ['ignore', 'ignore', 'inherit'] })
