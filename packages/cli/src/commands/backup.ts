import { existsSync, rmSync, statSync } from 'node:fs'
import { open } from 'node:fs/promises'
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
import {
  chownToDirectoryOwner,
  lastBackupFile,
  localFileStorage,
  socketPath,
  writeFileAtomic,
} from '@bazaar/data-directory'
import { type BackupAccessSettings, readAccessSettings } from '../backup/access-settings.ts'
import { BackupLog, type BackupTrailer, InvalidLogLineError, serializeBackupTrailer } from '../backup/backup-log.ts'
import { getStoreBackupPath, serializeStoreFiles } from '../backup/store-backup.ts'
import { defineCommand } from '../terminal/command.ts'
import { dataOption, enterDataDirectory, resolveOutputPath, throwWriteError } from '../terminal/options.ts'
import { progress } from '../terminal/progress-bar.ts'
import { onInterrupt } from '../terminal/signals.ts'

/** The nice value of the backup process, so that the shop's processes (nice 0) get the CPU first. */
const lowPriority = 10

export const backupCommand = defineCommand({
  meta: {
    name: 'backup',
    description: 'Copies all orders and products of a running shop into one file, while it sells.',
  },
  args: { file: { type: 'positional', description: 'the file for the copy; - means standard output' }, ...dataOption },
  async run({ args }) {
    const file = resolveOutputPath('file', args.file) as string
    const data = enterDataDirectory(args.data)

    // A shop that uses a database does not save its number of replicas. In that case, counts the replicas' folders.
    const names = getProcessNames('order', readStoredReplicaCount(data) ?? listReplicaDirectories(data).length)
    if (names.length === 0) throw new ClusterError('NOT_RUNNING', `there is no shop in ${data}`)

    setPriority(lowPriority)
    const replicas = new Map(names.map(name => [name, new OrderClient(socketPath(data, name))]))
    const isReplaced = file !== '-' && existsSync(file)

    try {
      const { orders } = await writeOutputAtomically(file, async write =>
        backUp(replicas, await readAccessSettings(data), write),
      )
      await writeFileAtomic(join(data, lastBackupFile), '')
      const place = file === '-' ? 'the copy' : shellQuote(file)
      console.error(`${orders} orders are in ${place}${isReplaced ? ', in place of what was there' : ''}`)
    } finally {
      for (const replica of replicas.values()) await replica.close()
    }

    if (!isPlainFile(file)) return
    if (!existsSync(join(data, 'store'))) return rmSync(getStoreBackupPath(file), { force: true })

    await writeOutputAtomically(getStoreBackupPath(file), async write => {
      for await (const line of serializeStoreFiles(data)) await write(line)
    })
    console.error(`the store is in ${shellQuote(getStoreBackupPath(file))}: keep both files`)
  },
})

const leaderWaitMs = 10_000

/** The backup fails after this many attempts in a row that bring no new log entries. */
const failuresMax = 10

/** After this much CPU time the backup pauses, so that it does not slow down the shop. */
const workMs = 5

/** To leave CPU time for the running shop, the backup sleeps this many times as long as it has just worked. */
const restTimes = 4

type Source = Pick<OrderClient, 'status' | 'log'>
export type ChunkWriter = (bytes: Uint8Array | string) => Promise<void>

/** Backs up a running shop's log, including every order confirmed so far. If a replica dies, another sends the rest. */
async function backUp(
  replicas: ReadonlyMap<string, Source>,
  access: BackupAccessSettings,
  write: ChunkWriter,
): Promise<BackupTrailer> {
  const lastIndex = await fetchReadIndex(replicas, systemClock, AbortSignal.timeout(leaderWaitMs))
  if (lastIndex === null) throw new ClusterError('NO_LEADER', `no order replica led within ${leaderWaitMs} ms`)

  progress.startStage('copying', lastIndex)
  const copy = new BackupLog(lastIndex)
  const sources = await followersFirst(replicas)

  for (let failures = 0; !copy.isComplete; failures++) {
    const before = copy.lastIndex
    const failure = await copyFrom(sources[failures % sources.length] as Source, copy, write)
    if (copy.lastIndex > before) failures = 0
    else if (failures >= failuresMax) throw failure
  }

  const seal = { ...copy.finalize(), access }
  await write(serializeBackupTrailer(seal))
  return seal
}

/** Sorts the replicas so that the busy leader and unreachable replicas come last. */
async function followersFirst(replicas: ReadonlyMap<string, Source>): Promise<Source[]> {
  const statuses = await fetchStatuses(replicas, 1000)
  const isLast = (name: string) => Number((statuses.get(name)?.role ?? 'leader') === 'leader')
  return [...replicas].sort(([one], [other]) => isLast(one) - isLast(other)).map(([, source]) => source)
}

/** Copies the log from one replica, until the copy is complete or the replica fails. Returns the replica's error, or null. */
async function copyFrom(source: Source, copy: BackupLog, write: ChunkWriter): Promise<unknown> {
  const ended = new AbortController()
  let began = process.cpuUsage()
  try {
    for await (const lines of await source.log(copy.lastIndex, { signal: ended.signal })) {
      const before = copy.lastIndex
      const taken = copy.consume(lines)
      if (taken.length > 0) await write(taken)
      progress.increment(copy.lastIndex - before)
      if (copy.isComplete) break

      const { user, system } = process.cpuUsage(began)
      const workedMs = (user + system) / 1000
      if (workedMs < workMs) continue

      await sleep(systemClock, workedMs * restTimes)
      began = process.cpuUsage()
    }

    return null
  } catch (error) {
    if (!(error instanceof InvalidLogLineError)) rethrowUnexpected(error)
    return error
  } finally {
    ended.abort()
  }
}

/** Writes a file atomically: an existing file is replaced only after `fill` has written all the content. */
export async function writeOutputAtomically<Result>(
  file: string,
  fill: (write: ChunkWriter) => Promise<Result>,
): Promise<Result> {
  if (file === '-') return fill(writeToOutput).finally(() => progress.clear())

  const partial = isPlainFile(file) ? `${file}.partial` : null
  const handle = await open(partial ?? file, 'w', 0o600)

  const cleanUp = async () => {
    progress.clear()
    await handle.close().catch(() => {})
    if (partial !== null) rmSync(partial, { force: true })
  }

  const cancel = onInterrupt(cleanUp)
  try {
    // Errors are ignored, because some file systems (on USB sticks, for example) have no file owners.
    if (partial !== null) await chownToDirectoryOwner(partial).catch(() => {})
    const result = await fill(bytes => handle.writeFile(bytes).catch(error => throwWriteError(file, error)))
    if (partial === null) return result

    await handle.sync().catch(error => throwWriteError(file, error))
    await localFileStorage.rename(partial, file)
    return result
  } finally {
    cancel()
    await cleanUp()
  }
}

/** True for a regular file or an unused path. False for standard output (`-`), a pipe or a device. */
function isPlainFile(file: string): boolean {
  return file !== '-' && (statSync(file, { throwIfNoEntry: false })?.isFile() ?? true)
}

function writeToOutput(bytes: Uint8Array | string): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(bytes, error => (error ? reject(error) : resolve()))
  })
}
