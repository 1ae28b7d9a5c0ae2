import { existsSync } from 'node:fs'
import { setPriority } from 'node:os'
import { join } from 'node:path'
import { fetchReadIndex, fetchStatuses, OrderClient } from '@bazaar/client'
import {
  ClusterError,
  getProcessNames,
  listReplicaDirectories,
  readStoredReplicaCount,
  shellQuote,
} from '@bazaar/cluster'
import { pollUntil, recordPaths, recordsLogFormat, rethrowUnexpected, sleep, systemClock } from '@bazaar/contract'
import {
  lastBackupFile,
  minBackupTokenLength,
  readTokenChanges,
  socketPath,
  writeFileAtomic,
} from '@bazaar/data-directory'
import { readAccessSettings } from '../backup/access-settings.ts'
import { BackupWriter } from '../backup/backup-file.ts'
import { BackupLog, InvalidLogLineError } from '../backup/backup-log.ts'
import { copyBodies } from '../backup/copy-bodies.ts'
import type { LiveRecords } from '../backup/live-records.ts'
import { type BackupSecrets, encryptSecrets, readLocalSecrets } from '../backup/local-secrets.ts'
import { OverwriteGuard } from '../backup/overwrite-guard.ts'
import { describeLostImages } from '../backup/restore-plan.ts'
import { readStoreFiles } from '../backup/store-files.ts'
import { writeOutputAtomically } from '../terminal/atomic-output.ts'
import { booleanOption, defineCommand } from '../terminal/command.ts'
import { dataOption, enterDataDirectory, resolveOutputPath } from '../terminal/options.ts'
import { progress } from '../terminal/progress-bar.ts'

/** The backup's nice value, so that the shop's processes (nice 0) get the CPU first. */
const backupNiceness = 10

const leaderTimeoutMs = 10_000
const statusTimeoutMs = 1000

/** How long the backup waits for the frontend to copy a recent change of tokens into the records. */
const tokenChangesTimeoutMs = 5000

/** The backup fails after this many consecutive attempts that yield no new log entries. */
const maxConsecutiveFailures = 10

/** To avoid slowing down the shop, the backup pauses after each slice of CPU time, for a multiple of that time. */
const cpuSliceMs = 5
const pauseToWorkRatio = 4

type LogSource = Pick<OrderClient, 'status' | 'log' | 'records'>

interface BackupSummary {
  readonly orders: number
  readonly hasStore: boolean
  readonly warnings: readonly string[]
}

export const backupCommand = defineCommand({
  meta: {
    name: 'backup',
    description:
      "Back up a running shop's orders, products, online store, tokens, and webhooks to one file.\n" +
      "Secrets are encrypted with the owner's token, so keep that token too.",
  },
  args: {
    file: { type: 'positional', description: 'backup file to write, or - for stdout' },
    ...dataOption,
    force: booleanOption("overwrite a backup even if it has orders that this shop doesn't have"),
  },
  async run({ args }) {
    const file = resolveOutputPath('file', args.file) as string
    const dataDirectory = enterDataDirectory(args.data)
    const replicas = connectToReplicas(dataDirectory)
    const isOverwrite = file !== '-' && existsSync(file)
    setPriority(backupNiceness)

    try {
      const guard = args.force ? null : await OverwriteGuard.open(file)
      const { orders, hasStore, warnings } = await writeOutputAtomically(file, write =>
        writeBackup(dataDirectory, replicas, new BackupWriter(write), guard),
      )
      await writeFileAtomic(join(dataDirectory, lastBackupFile), '')

      const destination = file === '-' ? 'stdout' : shellQuote(file)
      console.error(`${orders} orders backed up to ${destination}${isOverwrite ? ', replacing the existing file' : ''}`)
      if (hasStore) console.error("online store backed up to the same file; keep the owner's token with it")
      for (const warning of warnings) console.error(warning)
    } finally {
      for (const replica of replicas.values()) await replica.close()
    }
  },
})

function connectToReplicas(dataDirectory: string): Map<string, OrderClient> {
  // A shop that uses PostgreSQL doesn't store its replica count, so fall back to counting directories.
  const replicaCount = readStoredReplicaCount(dataDirectory) ?? listReplicaDirectories(dataDirectory).length
  const names = getProcessNames('order', replicaCount)
  if (names.length === 0) throw new ClusterError('NOT_RUNNING', `no shop found in ${dataDirectory}`)

  return new Map(names.map(name => [name, new OrderClient(socketPath(dataDirectory, name))]))
}

/** Writes a backup with every order and setting confirmed so far. */
async function writeBackup(
  dataDirectory: string,
  replicas: ReadonlyMap<string, LogSource>,
  writer: BackupWriter,
  guard: OverwriteGuard | null,
): Promise<BackupSummary> {
  const hasUnsharedChanges = !(await waitForTokenChanges(dataDirectory, replicas))

  // Local files are read first. Whatever has left them by now is in the records that are listed next.
  const access = await readAccessSettings(dataDirectory)
  const localSecrets = await readLocalSecrets(dataDirectory)

  const readIndex = await fetchReadIndex(replicas, systemClock, AbortSignal.timeout(leaderTimeoutMs))
  if (readIndex === null) throw new ClusterError('NO_LEADER', `no leader was elected within ${leaderTimeoutMs} ms`)

  const sources = await sortFollowersFirst(replicas)
  const { index, records, lostImages } = await copyBodies(sources, readIndex, writer)
  const hasStore = access.hasStore || records.hasStoreSettings

  progress.startStage('copying', index)
  const log = new BackupLog(index)
  log.onEntry = entry => guard?.observe(entry)
  await copyLog(sources, log, writer)
  guard?.assertSameShop({ hasStore })

  const isStoreInFiles = access.hasStore && !records.hasStoreSettings
  if (isStoreInFiles) {
    for await (const { name, content } of readStoreFiles(dataDirectory)) {
      await writer.writeStoreFile(name, content, { index, term: log.lastTerm })
    }
  }

  const store = isStoreInFiles ? localSecrets.store : null
  const secrets = await encryptSecrets({ ...localSecrets, store }, dataDirectory)
  const sharedAccess = records.get(recordPaths.orderAccess)?.value
  const isClosed = sharedAccess === undefined ? access.isClosed : sharedAccess !== 'open'
  await writer.writeTrailer(log, { access: { ...access, isClosed, hasStore }, secrets, lostImages })

  const warnings = lostImages.length > 0 ? [describeLostImages(lostImages)] : []
  if (hasUnsharedChanges)
    warnings.push('the backup lacks the latest changes to tokens; check the frontend, and back up again')
  if (lacksSecrets(records, secrets)) {
    warnings.push(
      "the backup has no Stripe API key, email account or webhooks, because they need an owner's token " +
        `of at least ${minBackupTokenLength} characters, in ADMIN_TOKEN or the admin-token file`,
    )
  }

  return { orders: log.orders, hasStore, warnings }
}

function lacksSecrets(records: LiveRecords, localSecrets: BackupSecrets | undefined): boolean {
  if (localSecrets !== undefined && localSecrets.encrypted === undefined) return true

  const hasSecrets =
    records.get(recordPaths.storeSecrets) !== undefined || records.list(recordPaths.webhooks).length > 0
  return hasSecrets && records.listOmitted().some(({ path }) => path.startsWith(recordPaths.secretKeys))
}

/** Copies the log until it is complete. If a replica dies, another one sends the rest. */
async function copyLog(sources: readonly LogSource[], log: BackupLog, writer: BackupWriter): Promise<void> {
  for (let failures = 0; !log.isComplete; failures++) {
    const source = sources[failures % sources.length] as LogSource
    const previousIndex = log.lastIndex
    const error = await copyFromReplica(source, log, writer)

    if (log.lastIndex > previousIndex) failures = 0
    else if (failures >= maxConsecutiveFailures) throw error
  }
}

/** Sorts the replicas so that the busy leader and unreachable replicas come last. */
async function sortFollowersFirst(replicas: ReadonlyMap<string, LogSource>): Promise<LogSource[]> {
  const statuses = await fetchStatuses(replicas, statusTimeoutMs)
  const followers: LogSource[] = []
  const fallbacks: LogSource[] = []

  for (const [name, replica] of replicas) {
    const role = statuses.get(name)?.role
    if (role === undefined || role === 'leader') fallbacks.push(replica)
    else followers.push(replica)
  }

  return [...followers, ...fallbacks]
}

/** Copies entries until the log is complete or the replica fails. Returns the replica's error, or null. */
async function copyFromReplica(source: LogSource, log: BackupLog, writer: BackupWriter): Promise<unknown> {
  const abortController = new AbortController()
  let sliceStart = process.cpuUsage()

  try {
    for await (const lines of await source.log(log.lastIndex, { signal: abortController.signal })) {
      const previousIndex = log.lastIndex
      const validLines = log.consume(lines)
      if (validLines.length > 0) await writer.writeLines(validLines)
      progress.increment(log.lastIndex - previousIndex)
      if (log.isComplete) break

      const { user, system } = process.cpuUsage(sliceStart)
      const cpuMs = (user + system) / 1000
      if (cpuMs >= cpuSliceMs) {
        await sleep(systemClock, cpuMs * pauseToWorkRatio)
        sliceStart = process.cpuUsage()
      }
    }

    return null
  } catch (error) {
    if (!(error instanceof InvalidLogLineError)) rethrowUnexpected(error)
    return error
  } finally {
    abortController.abort()
  }
}

/** Returns false if a token was changed on this server, and the records don't show that yet. */
async function waitForTokenChanges(dataDirectory: string, replicas: ReadonlyMap<string, LogSource>): Promise<boolean> {
  const areShared = async () => (await readTokenChanges(dataDirectory)).length === 0
  if (await areShared()) return true

  const statuses = await fetchStatuses(replicas, statusTimeoutMs)
  const usesRecords = [...statuses.values()].some(({ format }) => format >= recordsLogFormat)
  return !usesRecords || (await pollUntil(areShared, tokenChangesTimeoutMs)) !== null
}
