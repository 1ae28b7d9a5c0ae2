import { randomBytes } from 'node:crypto'
import { rm, stat } from 'node:fs/promises'
import { systemClock as clock, getProcessNames } from '@bazaar/contract'
import { bodiesDirectoryPath, socketPath } from '@bazaar/data-directory'
import type { ReplicatedLogOptions } from '../log/replicated-log.ts'
import { openBodyDirectory } from './body-directory.ts'
import { createBodyPacer, unpaced } from './body-pacer.ts'
import type { BodyPeer } from './body-peers.ts'
import { FileBodyStore } from './file-body-store.ts'
import type { RecordStorage } from './record-storage.ts'
import { type RecordHost, RecordWriter } from './record-writer.ts'

/** Keeps the bodies of records in the replica's directory, and exchanges them with the other replicas. */
export async function openFileRecords(options: ReplicatedLogOptions, replica: RecordHost): Promise<RecordStorage> {
  const { name, replicaCount, dataDirectory, isMultiNode, warn } = options
  const { log, ledger, sequencer } = replica
  const replicaNames = getProcessNames('order', replicaCount)
  const peerNames = replicaNames.filter(replicaName => replicaName !== name)

  if (isMultiNode) await removePeerBodies(options, peerNames)

  const bodies = await FileBodyStore.open({
    directory: await openBodyDirectory(bodiesDirectoryPath(dataDirectory, name)),
    peers: peerNames.map(peerName => createPeer(socketPath(dataDirectory, peerName))),
    createPacer: () => (isMultiNode ? createBodyPacer(clock) : unpaced),
    location: await getLocation(options),
    records: ledger.records,
    clock,
    warn,
  })

  // On a single server, the replicas share a disk, so none of them would be a better leader.
  if (isMultiNode) log.getBodyShortage = () => bodies.space.getShortage()

  const writer = new RecordWriter({ log, ledger, sequencer, bodies, clock, randomBytes })
  return { bodies, writer, start: () => bodies.start(), stop: () => bodies.stop() }
}

/** Loads the HTTP client on first use. Loading it at startup would take CPU time from the other replicas. */
function createPeer(socket: string): BodyPeer {
  let client: Promise<BodyPeer> | undefined
  const connect = (): Promise<BodyPeer> => {
    client ??= import('@bazaar/client').then(({ RecordsClient }) => new RecordsClient(socket))
    return client
  }

  return {
    putBody: async (id, bytes) => (await connect()).putBody(id, bytes),
    getBody: async id => (await connect()).getBody(id),
  }
}

/** A data directory that was copied to a cluster node has the other replicas' bodies, which nobody would erase. */
async function removePeerBodies({ dataDirectory, warn }: ReplicatedLogOptions, peerNames: string[]): Promise<void> {
  for (const peerName of peerNames) {
    const path = bodiesDirectoryPath(dataDirectory, peerName)
    await rm(path, { recursive: true, force: true }).catch(({ message }: Error) =>
      warn(`couldn't delete the unused directory ${path}: ${message}; delete it yourself`),
    )
  }
}

/** A copied directory gets a new inode. Cluster nodes share one location, because each of them may be replaced. */
async function getLocation({ isMultiNode, dataDirectory }: ReplicatedLogOptions): Promise<string> {
  if (isMultiNode) return 'cluster'

  const { ino } = await stat(dataDirectory)
  return `directory ${ino}`
}
