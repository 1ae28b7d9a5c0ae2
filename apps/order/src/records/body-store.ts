import type { BodyRef } from '@bazaar/contract'

/** Where the bodies of records are kept: in files beside each replica's log, or in a PostgreSQL table. */
export interface BodyStore {
  /** How many live bodies this replica has no intact copy of. */
  readonly missingCount: number

  /** Why one of those bodies couldn't be read from this replica's disk, until it is read, repaired or replaced. */
  readonly readError?: string | undefined

  /** The live bodies that, when last read, every replica responded about, and none had an intact copy of. */
  readonly lostIds: ReadonlySet<string>

  /** Resolves once the body would survive the loss of a minority of the replicas. `bytes` includes the salt. */
  store(id: string, bytes: Buffer): Promise<void>

  /** Returns the body with its salt, or null if no intact copy can be reached. */
  read(body: BodyRef): Promise<Buffer | null>

  /** Identifies the data directory or database, so that a copy of the shop can be told from the original. */
  readonly location: string | null

  /** Starts erasing dead bodies and repairing missing ones, in the background. */
  start(): void

  stop(): void
}
