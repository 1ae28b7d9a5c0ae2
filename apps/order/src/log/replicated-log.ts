import { tooNew } from '@bazaar/client/log-entry'
import type { Ballot, LineCursor, LogEnd, LogEntry, OrderStatus } from '@bazaar/contract'
import { ConfigError } from '@bazaar/service'

/** The most log lines that are sent, written or applied at a time: about 60 KiB if the lines have the usual length. */
export const linesTogetherMax = 400
/** The most bytes of log lines that are sent, written or applied at a time. Only a single line may be longer. */
export const bytesTogetherMax = 1 << 20

/** Who leads the replicas, as far as this replica knows. */
export interface Leadership {
  /** True while this replica believes that it leads. Only `propose` and `barrier` prove that no other replica has taken over. */
  readonly leading: boolean
  readonly leader: string | null
  readonly term: number
}

/** What a replica's status says about its log. An index is the number of an entry. */
export interface LogStatus {
  readonly role: OrderStatus['role']
  readonly lastIndex: number
  readonly commitIndex: number
  /** What is wrong with the database that keeps the log. Absent if nothing is wrong. */
  readonly trouble?: string
}

/** Builds the state of the shop from the committed lines of the log. */
export interface Fold {
  /** How far the log has got with the lines that were taken so far. */
  readonly end: LogEnd
  /** Takes the next committed line. Each line comes once, in order. */
  apply(line: LineCursor): void
  /** Forgets all lines, because the stored log turned out to be damaged. The lines then come again from the first. */
  reset(): void
}

/** Throws a ConfigError if the entry begins a format of the log that only a newer release can read. */
export function refuseNewer(entry: LogEntry): void {
  const why = tooNew(entry)
  if (why !== null) throw new ConfigError(why)
}

/** Which replica opens its log, and where the log is stored. */
export interface LogPlace {
  /** The replica's name: `order-` and its `id`, such as `order-1`. */
  readonly name: string
  /** The replica's number, from 1 to `replicas`. */
  readonly id: number
  readonly replicas: number
  /** The data folder, an absolute path. */
  readonly data: string
  /** The database's address, `postgres://user:password@host/name`, possibly with several hosts; '' if files keep the log. */
  readonly database: string
  readonly warn: (message: string) => void
  /** Must end the process, because after this error nobody knows what is stored. */
  readonly fatal: (error: Error) => void
}

/** Opens a log. Resolves once `fold`, the state of the shop, has taken all stored lines that are known to be committed. */
export type OpenLog = (fold: Fold) => Promise<ReplicatedLog>

/**
 * The interface between the order service and its storage: a log that several replicas agree on. `raft-log/` implements it with
 * Raft on local files, `postgres-log/` with PostgreSQL. Any other implementation has to pass `test/replicated-log-suite.ts`.
 *
 * The log stores facts: texts that say what has changed in the shop. The log does not look into them. A committed line is a fact
 * with its place in the log and a checksum. Every replica gets the same lines in the same order.
 */
export interface ReplicatedLog {
  /** Whether the replicas share a database that keeps the entries. If not, each replica keeps its own copy of the log. */
  readonly isInDatabase: boolean
  readonly leadership: Leadership
  /** False while this replica cannot store more entries, for example because its disk is full. */
  readonly accepting: boolean
  /** The index of the last entry that was passed to `onCommitted`. */
  readonly appliedIndex: number
  readonly status: LogStatus
  /** How this replica answered when others asked for its vote. Absent if a database keeps the entries, as nobody votes then. */
  readonly ballots?: { readonly list: readonly Ballot[] }
  /** The newest log format that all replicas are known to read. */
  readonly formatsRead: number

  /** Joins the other replicas. Before this call no entry is committed, and no listener is called. */
  start(): Promise<void>

  /** Leaves the other replicas. Resolves once all entries that this replica has acknowledged are durable. */
  stop(): Promise<void>

  /**
   * Appends the facts to the log, in this order and without other facts between them. Resolves with the index of the first fact once
   * all are committed and applied on this replica. Rejects with `NOT_LEADER` if this replica does not lead or stops leading
   * meanwhile. The facts may still be committed later.
   */
  propose(facts: readonly string[]): Promise<number>

  /**
   * Proves that this replica leads and knows every committed entry. Resolves once a majority of the replicas, or the database, has
   * confirmed the leader after this call, and all entries that were committed before the call are applied on this replica
   * (ReadIndex in section 6.4 of Ongaro's thesis on Raft). Rejects with `NOT_LEADER` if another replica leads.
   */
  barrier(): Promise<void>

  /**
   * Called with the next committed lines. Each line comes once, in order. The cursor stands before the first of the lines, and its
   * bytes are valid until the function returns. Set this function before `start`. It must not throw.
   */
  onCommitted: (lines: LineCursor) => void

  /** Called when `leadership` changed. */
  onLeadership: (leadership: Leadership) => void

  /** The index, at most `to`, up to which one call of `lines` can return the entries from `from` on. */
  reach(from: number, to: number): number

  /** The lines of the applied entries `from` to `to`, valid until the next call. Ask `reach` first how many it can return. */
  lines(from: number, to: number): Buffer
}
