import type { RecordWrite } from '@bazaar/contract'
import type { BodyStore } from './body-store.ts'

/** The parts of records that differ between files and PostgreSQL. */
export interface RecordStorage {
  readonly bodies: BodyStore
  readonly writer: { write(key: string, writes: readonly RecordWrite[]): Promise<number> }
  /** Starts the background work. */
  start(): void
  stop(): void
}
