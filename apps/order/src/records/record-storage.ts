import type { BodyStore } from './body-store.ts'
import type { RecordWriter } from './record-writer.ts'

/** The parts of records that differ between files and PostgreSQL. */
export interface RecordStorage {
  readonly bodies: BodyStore
  readonly writer: Pick<RecordWriter, 'write'>
  /** Starts the background work. */
  start(): void
  stop(): void
}
