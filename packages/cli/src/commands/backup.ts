import { existsSync, rmSync, statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { setPriority } from 'node:os'
import { join } from 'node:path'
import { confirmedIndex, OrderClient, statusesOf } from '@bazaar/client'
import { ClusterError, namesOf, notedReplicasOf, replicaFolders, shellWord } from '@bazaar/cluster'
import {
  documentDisk,
  expectFailure,
  giveToOwnerOfFolder,
  lastCopyFile,
  replaceFile,
  sleep,
  socketPath,
  systemClock,
} from '@bazaar/contract'
import { defineCommand } from '../terminal/command.ts'
import { whenInterrupted } from '../terminal/interruption.ts'
import { dataOption, enterDataFolder, notWritten, outputOption } from '../terminal/option-values.ts'
import { progress } from '../terminal/progress-bar.ts'
import { accessOf, type CopiedAccess } from './access-copy.ts'
import { BadLineError, CopiedLog, type CopySeal, sealLine } from './copied-log.ts'
import { fileBeside, storeLines } from './store-copy.ts'

/** The priority of this process. The shop's processes have 0, and a process with a lower number gets the processor first. */
const lowPriority = 10

export const backupCommand = defineCommand({
  meta: {
    name: 'backup',
    description: 'Copies all orders and products of a running shop into one file, while it sells.',
  },
  args: { file: { type: 'positional', description: 'the file for the copy; - means standard output' }, ...dataOption },
  async run({ args }) {
    const file = outputOption('file', args.file) as string
    const data = enterDataFolder(args.data)
    // In a shop with a database, no replica has stored the number of replicas. So their folders are counted.
    const names = namesOf('order', notedReplicasOf(data) ?? replicaFolders(data).length)
    if (names.length === 0) throw new ClusterError('NOT_RUNNING', `there is no shop in ${data}`)
    setPriority(lowPriority)
    const replicas = new Map(names.map(name => [name, new OrderClient(socketPath(data, name))]))
    const isReplaced = file !== '-' && existsSync(file)
    try {
      const { orders } = await writeWhole(file, async write => backUp(replicas, await accessOf(data), write))
      await replaceFile(join(data, lastCopyFile), '')
      const place = file === '-' ? 'the copy' : shellWord(file)
      console.error(`${orders} orders are in ${place}${isReplaced ? ', in place of what was there' : ''}`)
    } finally {
      for (const replica of replicas.values()) await replica.close()
    }
    if (!isPlainFile(file)) return
    if (!existsSync(join(data, 'store'))) return rmSync(fileBeside(file), { force: true })
    await writeWhole(fileBeside(file), async write => {
      for await (const line of storeLines(data)) await write(line)
    })
    console.error(`the store is in ${shellWord(fileBeside(file))}: keep both files`)
  },
})

/** How long to wait for a leader, for example while the shop starts. */
const leaderWaitMs = 10_000
/** How many times in a row a replica may send nothing new before the copy fails. */
const failuresMax = 10

/** After this much processor time, the copy pauses, so that it does not slow down the shop. */
const workMs = 5
/** How many times longer a pause is than the work before it. */
const restTimes = 4

type Source = Pick<OrderClient, 'status' | 'log'>
export type Write = (bytes: Uint8Array | string) => Promise<void>

/**
 * Copies the log of a running shop, with every order that was confirmed before this call. The last line of the copy, its seal,
 * shows that the copy is complete. If a replica dies, another one sends the rest, because their logs are identical.
 */
async function backUp(replicas: ReadonlyMap<string, Source>, access: CopiedAccess, write: Write): Promise<CopySeal> {
  const lastIndex = await confirmedIndex(replicas, systemClock, AbortSignal.timeout(leaderWaitMs))
  if (lastIndex === null) throw new ClusterError('NO_LEADER', `no order replica led within ${leaderWaitMs} ms`)
  progress.stage('copying', lastIndex)
  const copy = new CopiedLog(lastIndex)
  const sources = await followersFirst(replicas)
  for (let failures = 0; !copy.isComplete; failures++) {
    const before = copy.lastIndex
    const failure = await copyFrom(sources[failures % sources.length] as Source, copy, write)
    if (copy.lastIndex > before) failures = 0
    else if (failures >= failuresMax) throw failure
  }
  const seal = { ...copy.seal(), access }
  await write(sealLine(seal))
  return seal
}

/** Sorts the replicas. The leader comes last, because it has enough other work, and so do replicas that do not answer. */
async function followersFirst(replicas: ReadonlyMap<string, Source>): Promise<Source[]> {
  const statuses = await statusesOf(replicas, 1000)
  const isLast = (name: string) => Number((statuses.get(name)?.role ?? 'leader') === 'leader')
  return [...replicas].sort(([one], [other]) => isLast(one) - isLast(other)).map(([, source]) => source)
}

/** Copies the log from one replica, until the copy is complete or the replica fails. Returns the replica's error, or null. */
async function copyFrom(source: Source, copy: CopiedLog, write: Write): Promise<unknown> {
  const ended = new AbortController()
  let began = process.cpuUsage()
  try {
    for await (const lines of await source.log(copy.lastIndex, { signal: ended.signal })) {
      const before = copy.lastIndex
      const taken = copy.take(lines)
      if (taken.length > 0) await write(taken)
      progress.step(copy.lastIndex - before)
      if (copy.isComplete) break
      const { user, system } = process.cpuUsage(began)
      const workedMs = (user + system) / 1000
      if (workedMs < workMs) continue
      await sleep(systemClock, workedMs * restTimes)
      began = process.cpuUsage()
    }
    return null
  } catch (error) {
    if (!(error instanceof BadLineError)) expectFailure(error)
    return error
  } finally {
    ended.abort()
  }
}

/** Lets `fill` write a file. An earlier file with this name is replaced only when the new one is complete. */
export async function writeWhole<Result>(file: string, fill: (write: Write) => Promise<Result>): Promise<Result> {
  if (file === '-') return fill(writeToOutput).finally(() => progress.clear())
  const partial = isPlainFile(file) ? `${file}.partial` : null
  const handle = await open(partial ?? file, 'w', 0o600)
  const cleanUp = async () => {
    progress.clear()
    await handle.close().catch(() => {})
    if (partial !== null) rmSync(partial, { force: true })
  }
  const cancel = whenInterrupted(cleanUp)
  try {
    // Some file systems, such as that of a USB stick, know no owners.
    if (partial !== null) await giveToOwnerOfFolder(partial).catch(() => {})
    const result = await fill(bytes => handle.writeFile(bytes).catch(error => notWritten(file, error)))
    if (partial === null) return result
    await handle.sync().catch(error => notWritten(file, error))
    await documentDisk.rename(partial, file)
    return result
  } finally {
    cancel()
    await cleanUp()
  }
}

/** Whether the finished copy can replace this file. A pipe or a device cannot be replaced. */
function isPlainFile(file: string): boolean {
  return file !== '-' && (statSync(file, { throwIfNoEntry: false })?.isFile() ?? true)
}

function writeToOutput(bytes: Uint8Array | string): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(bytes, error => (error ? reject(error) : resolve()))
  })
}
