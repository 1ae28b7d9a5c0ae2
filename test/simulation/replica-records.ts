import { unpaced } from '../../apps/order/src/records/body-pacer.ts'
import type { BodyPeer } from '../../apps/order/src/records/body-peers.ts'
import { FileBodyStore } from '../../apps/order/src/records/file-body-store.ts'
import { RecordReader } from '../../apps/order/src/records/record-reader.ts'
import { RecordWriter } from '../../apps/order/src/records/record-writer.ts'
import type { Replica } from '../../apps/order/src/replica.ts'
import { openSimulatedBodyDirectory } from './body-directory.ts'
import type { DiskOptions } from './disk.ts'
import type { InjectedBug } from './injected-bug.ts'
import type { ProcessInstance } from './process-instance.ts'
import type { World } from './world.ts'

/** The same timeout as in the real client. */
const bodyTimeoutMs = 3000

export interface ReplicaRecordsOptions {
  readonly world: World
  readonly replica: Replica
  readonly directory: string
  readonly disk: DiskOptions
  readonly bug: InjectedBug
}

/** Adds records to a replica as its `main` does, but with a simulated disk, network, and clock. */
export async function startReplicaRecords({ world, replica, directory, disk, bug }: ReplicaRecordsOptions) {
  const { log, ledger, sequencer } = replica
  const { instance, random } = disk
  const { name, clock } = instance
  const peers = world.replicas.filter(peer => peer !== name).map(peer => createPeer(world, instance, peer))

  const bodies = await FileBodyStore.open({
    directory: await openSimulatedBodyDirectory(directory, disk),
    peers: peers.map(peer => bug.records?.peer?.(peer) ?? peer),
    createPacer: () => unpaced,
    records: ledger.records,
    clock,
    location: 'cluster',
    warn: message => world.trace.log(`${name}: ${message}`),
  })
  bug.records?.table?.(ledger.records)

  const randomBytes = (size: number) => Buffer.from(Array.from({ length: size }, () => random.nextInt(256)))
  const writer = new RecordWriter({ log, ledger, sequencer, bodies, clock, randomBytes })
  const reader = new RecordReader({ log, ledger, bodies, clock })

  world.recordRpc.serve(instance, {
    write: (key, writes) => writer.write(key, writes),
    readBody: async path => {
      const body = await reader.readBody(path)
      return body && { version: body.version, text: body.bytes.toString() }
    },
    putBody: (id, hex) => bodies.storeLocalCopy(id, Buffer.from(hex, 'hex')),
    getBody: async id => (await bodies.readLocalCopy(id))?.toString('hex') ?? null,
  })
  bodies.start()
}

function createPeer({ recordRpc }: World, caller: ProcessInstance, name: string): BodyPeer {
  return {
    putBody: (id, bytes) =>
      recordRpc.call(caller, name, bodyTimeoutMs, service => service.putBody(id, bytes.toString('hex'))),

    async getBody(id) {
      const hex = await recordRpc.call(caller, name, bodyTimeoutMs, service => service.getBody(id))
      return hex === null ? null : Buffer.from(hex, 'hex')
    },
  }
}
