import { execFileSync } from 'node:child_process'
import { readFileSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { hasStoreFiles } from '@bazaar/backup'
import { newestFormat } from '@bazaar/client'
import {
  bazaarCommand,
  type ClusterControl,
  ClusterError,
  connectCluster,
  fetchKeptFormat,
  fetchLogFormat,
  formatShopCommand,
  runSystemctl,
  type SupervisorStatus,
  sendProcessRequest,
} from '@bazaar/cluster'
import { BazaarError } from '@bazaar/contract'
import { pathExists } from '@bazaar/data-directory'
import {
  booleanOption,
  CommandLineError,
  dataOption,
  defineCommand,
  enterDataDirectory,
  exitCodes,
  projectRoot,
  requireSourceCheckout,
  runProgram,
  stringOption,
} from '@bazaar/terminal'
import { updateCaddyDropIn } from '../systemd/caddy-restart.ts'
import { updateInstalledUnit } from '../systemd/service-unit.ts'
import { assertNoUnits } from '../systemd/unit-guard.ts'
import { exchangeBundles } from './exchange-bundles.ts'
import { FormatLock } from './format-lock.ts'
import { choosePnpm } from './install.ts'
import { performRollingRestart, stopShop } from './process-control.ts'

/** Source files that reveal what another version supports. Released versions look for the same paths in this one. */
const versionMarkers = {
  logFormat: 'packages/client/src/log-entry.ts',
  upgradeCommand: 'packages/cli/src/commands/upgrade.ts',
  clustering: 'packages/cluster/src/machine-link.ts',
  store: 'apps/frontend/src/store',
}

/** `/ready` can take 3 seconds to report a problem. */
const readyTimeoutMs = 5000

export const upgradeCommand = defineCommand({
  meta: {
    name: 'upgrade',
    description:
      'Upgrade a running shop to the code in this directory.\nRestarts one process at a time, so the shop stays open.',
  },
  args: {
    ...dataOption,
    to: stringOption('VERSION', 'check out this version (older or newer) first'),
    close: booleanOption(
      'stop the shop during the upgrade; needed only if it runs a release that predates bazaar upgrade',
    ),
  },
  async run({ args }) {
    const dataDirectory = enterDataDirectory(args.data)
    await assertNoUnits(dataDirectory, 'upgrade')

    const cluster = connectCluster(dataDirectory)
    const status = await cluster.status()
    if (args.to !== undefined) {
      process.exitCode = await switchToVersion(args.to, status, args.close)
      return
    }

    assertFormatSupported(await fetchLogFormat(status), newestFormat, 'this version')
    if (!(await supportsRollingRestart(cluster))) {
      process.exitCode = await upgradeWithDowntime(status, args.close)
      return
    }

    activateNewBuild(status.data)
    await performRollingRestart(cluster, status.machine).catch(async error => {
      const advice = await describeFailedUpgrade(status.url)
      throw new ClusterError('WRONG_STATE', `${(error as Error).message}; ${advice}`)
    })

    new FormatLock(status.data).release()
    console.log('upgraded; the supervisor will switch to the new code the next time the shop starts')
    if (status.machine !== undefined) {
      console.log(`only node ${status.machine} was upgraded; run the upgrade on each of the others too`)
    }
  },
})

export async function describeFailedUpgrade(url: string): Promise<string> {
  const response = await sendProcessRequest(url, '/ready', { timeoutMs: readyTimeoutMs }).catch(() => null)
  const reason = BazaarError.from(response?.body)?.message ?? "it doesn't respond"
  const state =
    response?.status === 200 ? 'the shop is still open, but' : `this server isn't taking orders (${reason}), and`
  return `${state} some processes run the old code; run ${bazaarCommand} upgrade again`
}

function assertFormatSupported(logFormat: number, newestSupportedFormat: number, version: string): void {
  if (logFormat <= newestSupportedFormat) return

  const reason = `the order log uses format ${logFormat}, but ${version} only reads formats up to ${newestSupportedFormat}`
  throw new CommandLineError(`can't roll back: ${reason}`)
}

/** Probes the running supervisor by restarting a process named `-`. There is none, so nothing is restarted. */
async function supportsRollingRestart(cluster: ClusterControl): Promise<boolean> {
  const reason = await cluster.restart('-').catch(error => (error as ClusterError).reason)
  return reason !== 'OLDER_RELEASE'
}

/** Switches to the build that `bin/bazaar` staged, and updates the systemd units. */
function activateNewBuild(dataDirectory: string): void {
  exchangeBundles(projectRoot)
  updateInstalledUnit(dataDirectory)
  updateCaddyDropIn(dataDirectory)

  const buildStamp = join(projectRoot, '.bazaar/building')
  if (pathExists(buildStamp)) renameSync(buildStamp, join(projectRoot, '.bazaar/built'))
}

/** Checks out `version` and runs that version's own `upgrade` command. Returns the exit code. */
async function switchToVersion(version: string, status: SupervisorStatus, isDowntimeAllowed: boolean): Promise<number> {
  requireSourceCheckout('upgrade --to')
  const formatLock = new FormatLock(status.data)
  const wasLocked = pathExists(formatLock.path)
  let stage: 'checking' | 'checkedOut' | 'done' = 'checking'

  try {
    formatLock.acquire()

    const target = inspectVersion(version)
    if (status.machine !== undefined && !target.supportsClustering) {
      throw new CommandLineError(`${version} can't run on several nodes`)
    }

    // A store that has been imported into records is protected by their log format instead.
    if (hasStoreFiles(status.data) && !target.supportsStore) {
      throw new CommandLineError(
        `can't roll back: ${version} has no online store, so anyone could order without paying`,
      )
    }
    assertFormatSupported(await fetchKeptFormat(status, target.newestFormat), target.newestFormat, version)
    assertKeepsNodeModules(version)
    git('checkout', version, '--')
    stage = 'checkedOut'

    // In versions without an `upgrade` command, `restart` is enough to load the checked-out code.
    const args = [target.hasUpgradeCommand ? 'upgrade' : 'restart', '--data', status.data]
    if (target.hasUpgradeCommand && isDowntimeAllowed) args.push('--close')

    const exitCode = await runProgram(join(projectRoot, 'bin/bazaar'), args)
    if (exitCode === 0) stage = 'done'
    return exitCode
  } catch (error) {
    const { stderr: gitError } = error as { stderr?: string }
    throw gitError === undefined ? error : new CommandLineError(gitError.trim())
  } finally {
    // A replica that still runs the newer code could raise the format beyond what the checkout reads.
    if (stage === 'checkedOut') {
      console.error(`the log keeps its format for ${version}; once the shop runs it, delete ${formatLock.path}`)
    } else if (stage === 'done' || !wasLocked) {
      formatLock.release()
    }
  }
}

/** Finds out what a version supports without checking it out. */
function inspectVersion(version: string) {
  const commit = git('rev-parse', '--verify', `${version}^{commit}`).trim()
  const files = git('ls-tree', '-r', '--name-only', commit, ...Object.values(versionMarkers)).split('\n')
  const formatSource = files.includes(versionMarkers.logFormat)
    ? git('show', `${commit}:${versionMarkers.logFormat}`)
    : ''

  return {
    newestFormat: Number(/^export const newestFormat = (\d+)$/m.exec(formatSource)?.[1] ?? 1),
    hasUpgradeCommand: files.includes(versionMarkers.upgradeCommand),
    supportsClustering: files.includes(versionMarkers.clustering),
    supportsStore: files.some(file => file.startsWith(`${versionMarkers.store}/`)),
  }
}

/** Up to version 1.5, the launcher always installs with pnpm 10, which deletes what another major version installed. */
function assertKeepsNodeModules(version: string): void {
  if (choosePnpm(projectRoot).startsWith('pnpm@10.')) return
  if (git('show', `${version}:bin/bazaar`).includes('choose_pnpm')) return

  const problem = `can't roll back while the shop runs: ${version} would recreate node_modules with pnpm 10`
  throw new CommandLineError(`${problem}; stop the shop, run git checkout ${version}, and start it again`)
}

function git(...args: string[]): string {
  return execFileSync('git', args, { cwd: projectRoot, encoding: 'utf8', stdio: 'pipe' })
}

/** Stops the shop and restarts it in the background with the same options and environment. Returns the exit code. */
async function upgradeWithDowntime(status: SupervisorStatus, isDowntimeAllowed: boolean): Promise<number> {
  const { pid, data: dataDirectory } = status
  const warning = "this upgrade closes it for up to 30 seconds, and you can't roll back afterward"
  if (!isDowntimeAllowed) {
    const advice = `back it up with "${bazaarCommand} backup", then run: ${formatShopCommand(dataDirectory, 'upgrade --close')}`
    throw new ClusterError('OLDER_RELEASE', `the shop runs a release without rolling upgrades: ${warning}; ${advice}`)
  }

  const { argv, env } = readProcessInvocation(pid)
  console.log(`closing the shop: ${warning}`)

  const unit = await stopShop(status)
  activateNewBuild(dataDirectory)
  if (unit !== null) {
    runSystemctl('start', unit)
    return exitCodes.ok
  }

  const upArgs = [...argv.slice(argv.indexOf('up')), '--detach']
  return runProgram(join(projectRoot, 'bin/bazaar'), upArgs, { cwd: env.PWD ?? dataDirectory, env })
}

/** Reads the command line and environment that a running process was started with. */
function readProcessInvocation(pid: number): { argv: string[]; env: Record<string, string> } {
  const readProcList = (name: string) => readFileSync(`/proc/${pid}/${name}`, 'utf8').split('\0').slice(0, -1)

  const env: Record<string, string> = {}
  for (const assignment of readProcList('environ')) {
    const [name = '', ...valueParts] = assignment.split('=')
    env[name] = valueParts.join('=')
  }

  return { argv: readProcList('cmdline'), env }
}
