/** What `archive` and `restore --replace` share: closing a shop on one server, and opening it again. */
import {
  areUnitsStopped,
  ClusterError,
  connectCluster,
  detectReplicaCount,
  findInstallation,
  findUnits,
  getServiceName,
  hasSupervisor,
  listProcessDirectories,
  readUnitProperty,
  runSystemctl,
  withReplacementLock,
} from '@bazaar/cluster'
import { isSwitchUnfinished, localFilePath, pathExists } from '@bazaar/data-directory'
import { CommandLineError, exitCodes, isInterrupted, onInterrupt } from '@bazaar/terminal'
import { removeStagedFiles } from '../restore/restore-directory.ts'
import { isBackgroundShop, prepareRestart } from './prepare-restart.ts'
import { stopShop } from './process-control.ts'

interface RunningShop {
  close(): Promise<unknown>
  /** Returns the exit code. */
  reopen(): Promise<number>
}

export interface Replacement {
  readonly isRunning: boolean
  /** Closes the shop if it runs. Call it once all that can be checked has been. */
  close(): Promise<void>
}

/**
 * Runs `replace`, which returns the messages to print. If that has closed the shop, opens it again, even after an error
 * or Ctrl-C. Throws at once if this command couldn't start the shop again, as in a container.
 */
export async function replaceShop(
  dataDirectory: string,
  replace: (replacement: Replacement) => Promise<readonly string[]>,
): Promise<void> {
  const work = withReplacementLock(dataDirectory, async () => {
    const shop = await findRunningShop(dataDirectory)
    let isClosed = false
    const close = async () => {
      if (isInterrupted()) throw new CommandLineError('interrupted')
      if (shop === null) return

      console.log('closing the shop')
      await shop.close()
      isClosed = true
    }

    try {
      removeStagedFiles(dataDirectory)
      console.log((await replace({ isRunning: shop !== null, close })).join('\n'))
    } finally {
      removeStagedFiles(dataDirectory)
      if (shop !== null && isClosed && !isSwitchUnfinished(dataDirectory)) await reopen(shop)
    }

    if (shop === null) console.log(`start the shop with: ${(await findInstallation(dataDirectory)).startCommand}`)
  })

  // After Ctrl-C or a lost SSH connection, the command must not exit before the shop is open again.
  const removeInterruptHandler = onInterrupt(() => work)
  await work.finally(removeInterruptHandler)
}

/** Returns the number of replicas that the shop must keep, or null if nothing records it. Throws without a shop. */
export async function findReplicaCount(dataDirectory: string): Promise<number | null> {
  // After all of the processes' directories are lost, these files still show that a shop was here.
  const hasRemains = (['ownerToken', 'startMarker'] as const).some(name =>
    pathExists(localFilePath(dataDirectory, name)),
  )
  if (!hasRemains && listProcessDirectories(dataDirectory).length === 0) {
    throw new ClusterError('NOT_RUNNING', `no shop found in ${dataDirectory}; pass your shop's directory with --data`)
  }

  const stored = (await findUnits(dataDirectory))?.replicaCount ?? detectReplicaCount(dataDirectory)
  if (stored !== null || !(await hasSupervisor(dataDirectory))) return stored

  // The replicas' directories are lost, but the shop will reopen with the same `--replicas`.
  const { processes } = await connectCluster(dataDirectory).status()
  return processes.filter(({ name }) => getServiceName(name) === 'order').length
}

/** A failure is only printed, so that it doesn't hide the error that ended the command. */
async function reopen(shop: RunningShop): Promise<void> {
  console.log('opening the shop again')
  process.exitCode = await shop.reopen().catch((error: Error) => {
    console.error(`bazaar: ${error.message}`)
    return exitCodes.failed
  })
}

async function findRunningShop(dataDirectory: string): Promise<RunningShop | null> {
  const units = await findUnits(dataDirectory)
  if (units !== null) {
    return (await areUnitsStopped(dataDirectory, units)) ? null : controlUnit('bazaar.target', 'bazaar-*')
  }

  // A service that fails to start, as it does without its logs, has no supervisor to ask.
  const { kind, stopCommand } = await findInstallation(dataDirectory)
  if (kind === 'service' && readUnitProperty('bazaar', 'ActiveState') === 'activating') return controlUnit('bazaar')
  if (!(await hasSupervisor(dataDirectory))) return null

  const status = await connectCluster(dataDirectory).status()
  if (isBackgroundShop(status)) return { close: () => stopShop(status), reopen: prepareRestart(status) }

  throw new ClusterError(
    'WRONG_STATE',
    'this command can reopen a shop only under systemd, or after "up -d" on Linux, so nothing was changed; ' +
      `stop its container or run "${stopCommand}", and then run this command again`,
  )
}

/** systemctl waits only for the units that it's given, so `parts` names those that stop with `unit`. */
function controlUnit(unit: string, ...parts: string[]): RunningShop {
  return {
    close: async () => runSystemctl('stop', unit, ...parts),
    async reopen() {
      runSystemctl('start', unit)
      return exitCodes.ok
    },
  }
}
