import { stat } from 'node:fs/promises'
import { RecordsClient } from '@bazaar/client'
import type { Clock } from '@bazaar/contract'
import { bodiesDirectoryPath, socketPath } from '@bazaar/data-directory'
import type { RecordTable } from '../domain/record-table.ts'
import type { ReplicatedLogOptions } from '../log/replicated-log.ts'
import { openBodyDirectory } from './body-directory.ts'
import { FileBodyStore } from './file-body-store.ts'

/** Opens the bodies in a replica's directory, and connects it to the other replicas. */
export async function openFileBodyStore(
  options: ReplicatedLogOptions,
  records: RecordTable,
  clock: Clock,
): Promise<FileBodyStore> {
  const { name, replicaCount, dataDirectory, warn } = options
  const replicaNames = Array.from({ length: replicaCount }, (_, index) => `order-${index + 1}`)
  const peerNames = replicaNames.filter(replicaName => replicaName !== name)

  return FileBodyStore.open({
    directory: await openBodyDirectory(bodiesDirectoryPath(dataDirectory, name)),
    peers: peerNames.map(peerName => new RecordsClient(socketPath(dataDirectory, peerName))),
    location: await getLocation(options),
    records,
    clock,
    warn,
  })
}

/** A copied directory gets a new inode. Cluster nodes share one location, because each of them may be replaced. */
async function getLocation({ isMultiNode, dataDirectory }: ReplicatedLogOptions): Promise<string> {
  if (isMultiNode) return 'cluster'

  const { ino } = await stat(dataDirectory)
  return `directory ${ino}`
}
