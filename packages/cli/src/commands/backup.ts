import { existsSync, rmSync } from 'node:fs'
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
import { rethrowUnexpected, sleep, systemClock } from '@bazaar/contract'
import { lastBackupFile, socketPath, writeFileAtomic } from '@bazaar/data-directory'
import { type BackupAccessSettings, readAccessSettings } from '../backup/access-settings.ts'
import { BackupLog, type BackupTrailer, InvalidLogLineError, serializeBackupTrailer } from '../backup/backup-log.ts'
import { getStoreBackupPath, serializeStoreFiles } from '../backup/store-backup.ts'
import { type ChunkWriter, isRegularFilePath, writeOutputAtomically } from '../terminal/atomic-output.ts'
import { defineCommand } from '../terminal/command.ts'
import { dataOption, enterDataDirectory, resolveOutputPath } from '../terminal/options.ts'
import { progress } from '../terminal/progress-bar.ts'

/** The backup's nice value, so that the shop's processes (nice 0) get the CPU first. */
const backupNiceness = 10

const leaderTimeoutMs = 10_000
const statusTimeoutMs = 1000

/** The backup fails after this many consecutive attempts that yield no new log entries. */
const maxConsecutiveFailures = 10

/** To avoid slowing down the shop, the backup pauses after each slice of CPU time, for a multiple of that time. */
const cpuSliceMs = 5
const pauseToWorkRatio = 4

type LogSource = Pick<OrderClient, 'status' | 'log'>

export const backupCommand = defineCommand({
  meta: { name: 'backup', description: "Back up a running shop's orders and products to a file." },
  args: { file: { type: 'positional', description: 'backup file to write, or - for stdout' }, ...dataOption },
  async run({ args }) {
    const file = resolveOutputPath('file', args.file) as string
    const dataDirectory = enterDataDirectory(args.data)
    const replicas = connectToReplicas(dataDirectory)
    const isOverwrite = file !== '-' && existsSync(file)
    setPriority(backupNiceness)

    try {
      const access = await readAccessSettings(dataDirectory)
      const { orders } = await writeOutputAtomically(file, write => backUpLog(replicas, access, write))
      await writeFileAtomic(join(dataDirectory, lastBackupFile), '')

      const destination = file === '-' ? 'stdout' : shellQuote(file)
      console.error(`${orders} orders backed up to ${destination}${isOverwrite ? ', replacing the existing file' : ''}`)
    } finally {
      for (const replica of replicas.values()) await replica.close()
    }

    if (isRegularFilePath(file)) await backUpStore(dataDirectory, getStoreBackupPath(file))
  },
})

function connectToReplicas(dataDirectory: string): Map<string, OrderClient> {
  // A shop that uses PostgreSQL doesn't store its replica count, so fall back to counting directories.
  const replicaCount = readStoredReplicaCount(dataDirectory) ?? listReplicaDirectories(dataDirectory).length
  const names = getProcessNames('order', replicaCount)
  if (names.length === 0) throw new ClusterError('NOT_RUNNING', `no shop found in ${dataDirectory}`)

  return new Map(names.map(name => [name, new OrderClient(socketPath(dataDirectory, name))]))
}

/** Backs up the online store. If there is none, removes any stale store backup so that it isn't restored later. */
async function backUpStore(dataDirectory: string, file: string): Promise<void> {
  if (!existsSync(join(dataDirectory, 'store'))) return rmSync(file, { force: true })

  await writeOutputAtomically(file, async write => {
    for await (const line of serializeStoreFiles(dataDirectory)) await write(line)
  })
  console.error(`online store backed up to ${shellQuote(file)}; keep both files`)
}

/** Backs up the order log, including every order confirmed so far. If a replica dies, another one sends the rest. */
async function backUpLog(
  replicas: ReadonlyMap<string, LogSource>,
  access: BackupAccessSettings,
  write: ChunkWriter,
): Promise<BackupTrailer> {
  const lastIndex = await fetchReadIndex(replicas, systemClock, AbortSignal.timeout(leaderTimeoutMs))
  if (lastIndex === null) throw new ClusterError('NO_LEADER', `no leader was elected within ${leaderTimeoutMs} ms`)

  progress.startStage('copying', lastIndex)
  const log = new BackupLog(lastIndex)
  const sources = await sortFollowersFirst(replicas)

  for (let failures = 0; !log.isComplete; failures++) {
    const source = sources[failures % sources.length] as LogSource
    const previousIndex = log.lastIndex
    const error = await copyFromReplica(source, log, write)

    if (log.lastIndex > previousIndex) failures = 0
    else if (failures >= maxConsecutiveFailures) throw error
  }

  const trailer = { ...log.finalize(), access }
  await write(serializeBackupTrailer(trailer))
  return trailer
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
async function copyFromReplica(source: LogSource, log: BackupLog, write: ChunkWriter): Promise<unknown> {
  const abortController = new AbortController()
  let sliceStart = process.cpuUsage()

  try {
    for await (const lines of await source.log(log.lastIndex, { signal: abortController.signal })) {
      const previousIndex = log.lastIndex
      const validLines = log.consume(lines)
      if (validLines.length > 0) await write(validLines)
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
