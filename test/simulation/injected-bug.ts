import type { ProductCache } from '../../apps/frontend/src/products/cache.ts'
import type { CommandProcessor } from '../../apps/order/src/domain/command-processor.ts'
import type { Ledger } from '../../apps/order/src/domain/ledger.ts'
import type { StockHistoryReader } from '../../apps/order/src/domain/stock-history-reader.ts'
import type { Disk } from '../../apps/order/src/log/disk.ts'
import type { LogFile } from '../../apps/order/src/log/log-file.ts'
import type { ReplicatedLog } from '../../apps/order/src/log/replicated-log.ts'
import type { StateFile } from '../../apps/order/src/raft-log/recovery.ts'
import type { Transport } from '../../apps/order/src/raft-log/transport.ts'
import type { Replica } from '../../apps/order/src/replica.ts'

/** Where a bug may be put in: in place of a part, or around one. Without any, the system is as it ships. */
export interface InjectedBug {
  /** A run that finds it, where the usual search begins. */
  readonly seed?: number
  /** In place of methods of the ledger. */
  readonly ledger?: Partial<Ledger>
  /** In place of what decides about commands. */
  readonly CommandProcessor?: typeof CommandProcessor
  /** In place of what tells how a product's stock came about. */
  readonly HistoryReader?: typeof StockHistoryReader
  /** After the replica was put together. */
  readonly replica?: (replica: Replica) => void
  /** `leads` says whether the replica leads at the moment. */
  readonly disk?: (disk: Disk, leads: () => boolean) => Disk
  /** After recovery, before the replica joins. */
  readonly afterRecovery?: (files: { logFile: LogFile; stateFile: StateFile }) => Promise<void>
  readonly transport?: (transport: Transport, id: number, members: number) => Transport
  /** As the sequencer sees it. */
  readonly log?: (log: ReplicatedLog) => ReplicatedLog
  /** As order queries see it. */
  readonly readLog?: (log: ReplicatedLog) => ReplicatedLog
  readonly cache?: typeof ProductCache
}
