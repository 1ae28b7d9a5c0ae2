/** Decides whether a running shop can stay open during an upgrade. */
import { ClusterError, fetchRunningReleases, formatShopCommand, type SupervisorStatus } from '@bazaar/cluster'
import {
  describeRelease,
  isSupportedRelease,
  isVersionAtLeast,
  oldestNodeVersion,
  oldestPeerRelease,
} from '@bazaar/contract'
import { canRestartShop } from './prepare-restart.ts'

/** Returns whether the shop is too old for a rolling upgrade. Throws if so, unless this command may close it. */
export async function checkMustClose(status: SupervisorStatus, isDowntimeAllowed: boolean): Promise<boolean> {
  const { unsupported, hasOtherServers } = await fetchRunningReleases(status)
  const problem =
    unsupported === undefined
      ? findSupervisorProblem(status)
      : `${unsupported.name} runs ${describeRelease(unsupported.version)}, ` +
        `and only a shop on ${oldestPeerRelease} or later can stay open during this upgrade`
  if (problem === null) return false

  const canClose = !hasOtherServers && canRestartShop(status)
  if (isDowntimeAllowed && canClose) return true

  const command = (args: string) => `"${formatShopCommand(status.data, args)}"`
  const advice = canClose
    ? `run ${command('upgrade --close')}, which closes the shop for up to 30 seconds`
    : `stop this server with ${command('down')}, and start it as you usually do`
  if (unsupported === undefined) throw new ClusterError('OLDER_RELEASE', `${problem}; ${advice}`)

  const backup = `you can't roll back afterward, so back it up with ${command('backup before.copy')}`
  const allServers = `stop every server that runs a release before ${oldestPeerRelease}, and start each with this version`
  throw new ClusterError('OLDER_RELEASE', `${problem}; ${backup}, then ${hasOtherServers ? allServers : advice}`)
}

/** An upgrade leaves the supervisor running, and the supervisor starts the new processes with its own Node.js. */
function findSupervisorProblem({ version, nodeVersion }: SupervisorStatus): string | null {
  if (version === undefined || nodeVersion === undefined || !isSupportedRelease(version)) {
    return `the shop's supervisor is from a release before ${oldestPeerRelease}, and can't run this version`
  }
  if (isVersionAtLeast(nodeVersion, oldestNodeVersion)) return null

  return `the shop was started on Node.js ${nodeVersion}, and this version needs ${oldestNodeVersion} or later`
}
