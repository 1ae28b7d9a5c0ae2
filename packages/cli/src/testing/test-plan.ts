import { existsSync, globSync, realpathSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'

/**
 * The quick tier includes the unit tests and needs only Node.js. The slow tier has every other test.
 *
 * The slow tier needs Linux. Locally, one of its tests may skip itself if a program or privilege is missing, but never
 * because a step failed or was slow. Coverage counts the source files that tests load, not the bundles that a shop or a
 * browser runs.
 */
export type TestTier = 'unit' | 'quick' | 'slow' | 'all'

export interface TestSelection {
  tier: TestTier
  /** Only files with one of these texts in their path run. Without any, the whole tier runs. */
  filters: readonly string[]
  isSoak: boolean
}

export interface TestPlan {
  /** Files that run side by side, the slowest first, so that no CPU idles at the end of the run. */
  parallel: string[]
  /** Files that run one at a time afterwards. */
  serial: string[]
}

/** Unit tests are anywhere in a package's `test/`, except in an `integration/` folder. */
const unitTestPattern = /^(apps|packages)\/[^/]+\/test\/(?!(.+\/)?integration\/)/

/** The tests that the quick tier has besides the unit tests. None of them may need another program, or skip a test. */
const quickFiles = [
  'apps/frontend/test/integration/main.test.ts',
  'apps/frontend/test/features/online-store/integration/store-records.test.ts',
  'apps/frontend/test/features/online-store/integration/store-settings.test.ts',
  'apps/frontend/test/features/online-store/integration/storefront-pages.test.ts',
  'apps/frontend/test/integration/web-routes.test.ts',
  'packages/backup/test/integration/s3-failures.test.ts',
  'packages/cli/test/integration/command-line.test.ts',
  'packages/client/test/integration/user-bundle.test.ts',
  'packages/cluster/test/integration/nodes.test.ts',
  'packages/cluster/test/integration/supervisor.test.ts',
  'packages/terminal/test/integration/signals.test.ts',
  'test/api/abandoned-requests.test.ts',
  'test/api/client-methods.test.ts',
  'test/api/error-advice.test.ts',
  'test/api/order-model.test.ts',
  'test/api/shortages.test.ts',
  'test/cluster/orders.test.ts',
  'test/repo/assert-shape.test.ts',
  'test/repo/build-memory.test.ts',
  'test/repo/docs-figures.test.ts',
  'test/repo/docs-links.test.ts',
  'test/repo/docs-numbers.test.ts',
  'test/repo/escape-bundle.test.ts',
  'test/repo/forwarded-settings.test.ts',
  'test/repo/imports.test.ts',
  'test/repo/languages.test.ts',
  'test/repo/limits.test.ts',
  'test/repo/manifests.test.ts',
  'test/repo/release-paths.test.ts',
  'test/repo/workflows.test.ts',
  'test/simulation/exchanges.test.ts',
  'test/simulation/simulation.test.ts',
  'test/store/catch-up.test.ts',
  'test/store/refund-rules.test.ts',
  'test/store/refund-sequences.test.ts',
  'test/store/restore.test.ts',
  'test/store/short-simulation.test.ts',
  'test/store/stripe-gateway.test.ts',
  'test/store/stripe-mock.test.ts',
]

/** These tests are quick too, but the AWS tools take long to install. Without them, they're in the slow tier. */
const quickAwsFiles = [
  'infra/test/template.test.ts',
  'infra/test/cdk-app.test.ts',
  'infra/test/saved-options.test.ts',
  'infra/test/printed-advice.test.ts',
  'infra/test/printed-commands.test.ts',
  'infra/test/commands.test.ts',
  'infra/test/failed-update.test.ts',
  'infra/test/sign-in.test.ts',
]

/** Patterns of the slow test files, the slowest first. */
const slowFilePatterns = [
  /^test\/deploy\//,
  /^test\/release\/(fresh-clone|newer-pnpm|store-upgrade)/,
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
  'test/deploy/ec2-and-own-server.test.ts',
]

/** Finds the selected test files below `root`, and decides in which order they run. */
export function planTests(root: string, { tier, filters, isSoak }: TestSelection): TestPlan {
  const hasAwsTools = areAwsToolsInstalled(root)
  const files = ['.', 'packages/*', 'apps/*', 'infra']
    .flatMap(directory => globSync(`${directory}/test/**/*.test.ts`, { cwd: root }).sort())
    .filter(file => isInTier(file, tier, hasAwsTools))
    .filter(file => filters.length === 0 || filters.some(filter => file.includes(filter)))

  const serial = isSoak ? files.filter(file => soakBenchmarkFiles.includes(file)) : []
  const parallel = files.filter(file => !serial.includes(file)).sort((a, b) => rankBySpeed(a) - rankBySpeed(b))

  return { parallel, serial }
}

/** Makes a path that exists in `directory` relative to `root`, as the test files are. Other text stays as it is. */
export function resolveFilter(root: string, directory: string, text: string): string {
  const path = resolve(directory, text)
  if (!existsSync(path)) return text

  const pathFromRoot = relative(root, realpathSync(path))
  if (pathFromRoot.startsWith('..')) return text
  return text.endsWith('/') ? `${pathFromRoot}/` : pathFromRoot
}

/** Unit tests run the source. Any other test may start a shop, which runs the bundles. */
export function needsBuild(file: string): boolean {
  return !unitTestPattern.test(file)
}

export function needsAwsTools(file: string): boolean {
  return file.startsWith('infra/') || file.startsWith('test/deploy/')
}

export function areAwsToolsInstalled(root: string): boolean {
  return existsSync(join(root, 'infra/node_modules/aws-cdk-lib'))
}

function isInTier(file: string, tier: TestTier, hasAwsTools: boolean): boolean {
  const isUnit = unitTestPattern.test(file)
  const isQuick = isUnit || quickFiles.includes(file) || (hasAwsTools && quickAwsFiles.includes(file))
  return { unit: isUnit, quick: isQuick, slow: !isQuick, all: true }[tier]
}

function rankBySpeed(file: string): number {
  const rank = slowFilePatterns.findIndex(pattern => pattern.test(file))
  return rank === -1 ? slowFilePatterns.length : rank
}
