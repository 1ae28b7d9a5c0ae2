import { globSync } from 'node:fs'

export interface TestSelection {
  /** Only files with this text in their path run. */
  filter: string
  isUnitOnly: boolean
  isSoak: boolean
  hasInfraTools: boolean
}

export interface TestPlan {
  /** Files that run side by side, the slowest first, so that no CPU idles at the end of the run. */
  parallel: string[]
  /** Files that run one at a time afterwards. */
  serial: string[]
}

/** Patterns of the slow test files, the slowest first. */
const slowFilePatterns = [
  /^test\/deploy\//,
  /^infra\/test\/deploy/,
  /^test\/(cluster|release)\//,
  /^test\//,
  /\/integration\//,
]

/** These files check speed goals in a soak run, so other tests must not compete with them for the CPU. */
const soakBenchmarkFiles = [
  'test/api/slow-clients.test.ts',
  'test/cli/bench.test.ts',
  'test/cluster/cluster.test.ts',
  'test/deploy/ec2-instance.test.ts',
]

/** Finds the selected test files below `root`, and decides in which order they run. */
export function planTests(root: string, selection: TestSelection): TestPlan {
  const directories = ['.', 'packages/*', 'apps/*', ...(selection.hasInfraTools ? ['infra'] : [])]
  const files = directories
    .flatMap(directory => globSync(`${directory}/test/**/*.test.ts`, { cwd: root }).sort())
    .filter(file => file.includes(selection.filter))
    .filter(file => !selection.isUnitOnly || isUnitTest(file))

  const serial = selection.isSoak ? files.filter(file => soakBenchmarkFiles.includes(file)) : []
  const parallel = files.filter(file => !serial.includes(file)).sort((a, b) => rankBySpeed(a) - rankBySpeed(b))

  return { parallel, serial }
}

/** Unit tests are directly in a package's `test/`. Others are in `integration/`, or in the top-level `test/`. */
function isUnitTest(file: string): boolean {
  return /^(apps|packages)\/[^/]+\/test\/[^/]+$/.test(file)
}

function rankBySpeed(file: string): number {
  const rank = slowFilePatterns.findIndex(pattern => pattern.test(file))
  return rank === -1 ? slowFilePatterns.length : rank
}
