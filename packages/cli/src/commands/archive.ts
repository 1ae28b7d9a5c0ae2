import { mkdirSync, readdirSync, realpathSync, rmSync, statSync } from 'node:fs'
import { dirname, join, resolve, sep } from 'node:path'
import { writeBackup } from '@bazaar/backup'
import {
  assertSwitchFinished,
  connectCluster,
  formatShopCommand,
  isHungReplica,
  listReplicaDirectories,
  type ProcessStatus,
  replicaLogPath,
  withReplicasOnly,
} from '@bazaar/cluster'
import { getProcessNames, pollUntil, shellQuote } from '@bazaar/contract'
import {
  bodiesDirectoryPath,
  chownToDirectoryOwner,
  findHistoryConflict,
  pathExists,
  syncDirectory,
} from '@bazaar/data-directory'
import {
  CommandLineError,
  dataOption,
  defineCommand,
  enterDataDirectory,
  progress,
  writeOutputAtomically,
} from '@bazaar/terminal'
import { assertFreeSpace, rehearseRestore } from '../restore/restore-checks.ts'
import { assertSingleServer, RestoreDirectory } from '../restore/restore-directory.ts'
import { resolveRestoreSource } from '../restore/restore-source.ts'
import { connectToReplicas } from './backup.ts'
import { findReplicaCount, type Replacement, replaceShop } from './replace-shop.ts'
import { parseNextNumber, validateArchiveDate } from './restore.ts'
import { restoreToDirectory } from './restore-replicas.ts'

const backupName = 'all.copy'

/** Images and other record bodies grow by this factor in a backup, which stores them in Base64. */
const base64Growth = 4 / 3

/** A busy replica may miss one request for its status, so it counts as hung only after this long. */
const hungTimeoutMs = 2000

export const archiveCommand = defineCommand({
  meta: {
    name: 'archive',
    description:
      'Back up the shop to a new directory, and rebuild it without its old orders.\nThe shop is closed meanwhile.',
  },
  args: {
    directory: { type: 'positional', description: 'a new directory for the backup, which keeps the old orders' },
    since: {
      type: 'string',
      valueHint: 'DATE',
      required: true,
      description: 'the first day to keep, such as 2026-01-01; open and recently changed orders stay too',
    },
    ...dataOption,
    nextNumber: { type: 'string', valueHint: 'N', description: 'number of the next order; by default, it skips ahead' },
  },
  async run({ args }) {
    process.umask(0o077)
    const { since } = args
    validateArchiveDate(since)
    const nextOrder = parseNextNumber(args.nextNumber)
    const file = resolve(args.directory, backupName)
    const dataDirectory = enterDataDirectory(args.data)

    assertSwitchFinished(dataDirectory)
    assertSingleServer(dataDirectory, 'Archive old orders')
    const replicas = await findReplicaCount(dataDirectory)
    const backupBytes = estimateBackupBytes(dataDirectory)
    // If no replica has a log, starting them for the backup would create an empty shop, and archive that.
    if (replicas === null || backupBytes === 0) {
      const advice = `repair it with: ${formatShopCommand(dataDirectory, 'recover')}`
      throw new CommandLineError(`the replicas in ${dataDirectory} have lost their logs or votes; ${advice}`)
    }
    await assertSharedHistory(dataDirectory, replicas)
    await assertNoHungReplica(dataDirectory)

    const backUpAndCheck = async ({ isRunning, close }: Replacement) => {
      const prepareRequest = async () =>
        ({ purpose: 'archive', source: await resolveRestoreSource(file), nextOrder, archive: { since, file } }) as const

      // A first backup, while the shop still sells, shows whether the archive will work.
      if (isRunning) {
        await backUp(dataDirectory, file, { isShopClosed: false })
        await rehearseRestore(await prepareRequest(), dataDirectory, replicas)
        rmSync(file)
      }

      await close()
      const warnings = await withReplicasOnly(dataDirectory, replicas, () =>
        backUp(dataDirectory, file, { isShopClosed: true }),
      )
      for (const warning of warnings) console.error(warning)

      const request = await prepareRequest()
      if (!isRunning) await rehearseRestore(request, dataDirectory, replicas)
      return request
    }

    await replaceShop(dataDirectory, async replacement => {
      const request = await inNewDirectory(dirname(file), dataDirectory, async () => {
        assertFreeSpace(dirname(file), backupBytes, 'the backup')
        return backUpAndCheck(replacement)
      })

      // From here on, the backup stays even after an error, because the switch may have begun.
      console.log(`backed up every order to ${shellQuote(file)}`)
      return restoreToDirectory(request, new RestoreDirectory(dataDirectory), replicas)
    })
  },
})

/** The final backup waits for every replica to start, so one that stays out would keep the shop closed. */
async function assertSharedHistory(dataDirectory: string, replicas: number): Promise<void> {
  for (const name of getProcessNames('order', replicas)) {
    const conflict = await findHistoryConflict(dataDirectory, name, replicas)
    if (conflict !== null) throw new CommandLineError(`can't archive while ${name} ${conflict}`)
  }
}

/** A replica whose disk hangs wouldn't start for the final backup either. */
async function assertNoHungReplica(dataDirectory: string): Promise<void> {
  const cluster = connectCluster(dataDirectory)
  let hung: ProcessStatus | undefined

  await pollUntil(async () => {
    // A stopped shop has no status.
    const status = await cluster.status().catch(() => null)
    hung = status?.processes.find(isHungReplica)
    return hung === undefined
  }, hungTimeoutMs)
  if (hung === undefined) return

  const advice = `check it with: ${formatShopCommand(dataDirectory, 'status')}`
  throw new CommandLineError(`can't archive while ${hung.name} or its disk isn't responding; ${advice}`)
}

/** Creates the archive's directory for `work`, and removes it if that fails, so that the command can be repeated. */
async function inNewDirectory<Result>(
  directory: string,
  dataDirectory: string,
  work: () => Promise<Result>,
): Promise<Result> {
  if (pathExists(directory)) {
    throw new CommandLineError(`${directory} already exists, and may have an earlier archive; choose a new directory`)
  }
  if (!pathExists(dirname(directory))) {
    throw new CommandLineError(`${dirname(directory)} doesn't exist; create it, or choose another directory`)
  }
  if ((realpathSync(dirname(directory)) + sep).startsWith(realpathSync(dataDirectory) + sep)) {
    throw new CommandLineError(`the archive must be outside the data directory, got ${directory}`)
  }

  mkdirSync(directory)
  try {
    // Some file systems, on USB drives for example, don't track ownership.
    await chownToDirectoryOwner(directory).catch(() => {})
    await syncDirectory(dirname(directory))
    return await work()
  } catch (error) {
    rmSync(directory, { recursive: true, force: true })
    throw error
  }
}

/** Returns the backup's warnings. */
async function backUp(
  dataDirectory: string,
  file: string,
  { isShopClosed }: { isShopClosed: boolean },
): Promise<readonly string[]> {
  const replicas = connectToReplicas(dataDirectory)

  try {
    const summary = await writeOutputAtomically(file, write =>
      writeBackup(dataDirectory, replicas, write, { progress, isShopClosed }),
    )
    return summary.warnings
  } finally {
    for (const replica of replicas.values()) await replica.close()
  }
}

/** Returns 0 if no replica has a log. */
function estimateBackupBytes(dataDirectory: string): number {
  const getSize = (path: string) => statSync(path, { throwIfNoEntry: false })?.size ?? 0

  const sizes = listReplicaDirectories(dataDirectory).map(name => {
    const bodies = bodiesDirectoryPath(dataDirectory, name)
    const bodyIds = pathExists(bodies) ? readdirSync(bodies) : []
    const bodyBytes = bodyIds.reduce((total, id) => total + getSize(join(bodies, id)), 0)
    const logBytes = getSize(replicaLogPath(dataDirectory, name))
    return logBytes === 0 ? 0 : logBytes + bodyBytes * base64Growth
  })

  return Math.max(0, ...sizes)
}
