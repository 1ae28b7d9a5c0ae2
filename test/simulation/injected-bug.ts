import type { ProductCache } from '../../apps/frontend/src/products/cache.ts'
import type { CommandProcessor } from '../../apps/order/src/domain/commands/command-processor.ts'
import type { StockHistoryReader } from '../../apps/order/src/domain/queries/stock-history-reader.ts'
import type { Ledger } from '../../apps/order/src/domain/state/ledger.ts'
import type { RecordTable } from '../../apps/order/src/domain/state/record-table.ts'
import type { Disk } from '../../apps/order/src/log/disk.ts'
import type { LogFile } from '../../apps/order/src/log/log-file.ts'
import type { ReplicatedLog } from '../../apps/order/src/log/replicated-log.ts'
import type { StateFile } from '../../apps/order/src/raft-log/recovery.ts'
import type { Transport } from '../../apps/order/src/raft-log/transport.ts'
import type { BodyPeer } from '../../apps/order/src/records/body-peers.ts'
import type { Replica } from '../../apps/order/src/replica.ts'
import type { ReplicaClient } from './service-clients.ts'

/** The hooks through which a bug replaces or wraps a component. Without any, the system runs as it ships. */
export interface InjectedBug {
  /** A seed that is known to expose the bug. The test starts its search there. */
  readonly seed?: number
  /** Whether the bug is searched for in slow runs. */
  readonly slow?: boolean
  /** Replaces methods of the ledger. */
  readonly ledger?: Partial<Ledger>
  readonly CommandProcessor?: typeof CommandProcessor
  readonly HistoryReader?: typeof StockHistoryReader
  /** Called after the replica has been assembled. */
  readonly replica?: (replica: Replica) => void
  /** Wraps the disk. `isLeader` returns whether the replica is currently the leader. */
  readonly disk?: (disk: Disk, isLeader: () => boolean) => Disk
  /** Called after recovery, before the replica joins the cluster. */
  readonly afterRecovery?: (files: { logFile: LogFile; stateFile: StateFile }) => Promise<void>
  readonly transport?: (transport: Transport, id: number, members: number) => Transport
  /** Wraps the log that the sequencer uses. */
  readonly log?: (log: ReplicatedLog) => ReplicatedLog
  /** Wraps the log that order queries use. */
  readonly readLog?: (log: ReplicatedLog) => ReplicatedLog
  /** Wraps a frontend's client for a replica. */
  readonly replicaClient?: (client: ReplicaClient) => ReplicaClient
  readonly cache?: typeof ProductCache
  /** The hooks of a bug in records. Other bugs are searched for without records, which would only cost time. */
  readonly records?: {
    /** Wraps each replica that bodies are sent to. */
    readonly peer?: (peer: BodyPeer) => BodyPeer
    readonly table?: (table: RecordTable) => void
  }
}
