import {
  BazaarError,
  type BodyRef,
  bodyLostCause,
  bodySaltBytes,
  type Clock,
  type RecordUpdates,
  recordPollMs,
  sleep,
} from '@bazaar/contract'
import type { Ledger } from '../domain/state/ledger.ts'
import type { ReplicatedLog } from '../log/replicated-log.ts'
import type { BodyStore } from './body-store.ts'

export interface RecordReaderDeps {
  readonly log: ReplicatedLog
  readonly ledger: Ledger
  readonly bodies: BodyStore
  readonly clock: Clock
}

/** Reads records as of this replica's log. It needs no quorum, so it may lag behind the leader. */
export class RecordReader {
  readonly #deps: RecordReaderDeps
  /** Aborted and replaced at each change, which wakes the waiting requests. */
  #nextChange = new AbortController()
  #hasOtherServers = false

  constructor(deps: RecordReaderDeps) {
    this.#deps = deps
    deps.ledger.records.onChange = () => this.wakeWaiters()
  }

  getUpdates(afterIndex: number): RecordUpdates {
    const { log, ledger, bodies } = this.#deps

    return {
      index: ledger.appliedIndex,
      ...ledger.records.getChangesAfter(afterIndex),
      leader: log.leadership.leader,
      location: bodies.location,
      lostBodyIds: [...bodies.lostIds],
      ...(this.#hasOtherServers && { hasOtherServers: true }),
    }
  }

  /** Resolves once a record has changed after this index, or after `recordPollMs`. */
  async waitForChange(afterIndex: number): Promise<void> {
    const { ledger, clock } = this.#deps
    if (ledger.records.changedAtIndex <= afterIndex) await sleep(clock, recordPollMs, this.#nextChange.signal)
  }

  /** Returns a body as it is stored, for a backup. Null if it has been erased, or no intact copy can be reached. */
  readSaltedBody(body: BodyRef): Promise<Buffer | null> {
    return this.#deps.bodies.read(body)
  }

  /**
   * Called when another server forwards a command to this replica. Records can then change without passing through this
   * server's frontend, so the frontend is woken to learn that its copy may be out of date.
   */
  noteOtherServer(): void {
    if (!this.#hasOtherServers) this.wakeWaiters()
    this.#hasOtherServers = true
  }

  wakeWaiters(): void {
    this.#nextChange.abort(null)
    this.#nextChange = new AbortController()
  }

  /**
   * Returns a record's body without its salt, or null if the record has none.
   *
   * @throws BazaarError `NO_QUORUM` if no intact copy can be reached, with `bodyLostCause` if none exists
   */
  async readBody(path: string): Promise<{ version: number; bytes: Buffer } | null> {
    const { ledger, bodies } = this.#deps

    // A body may be replaced and erased while it is being read. The loop then reads its successor.
    for (;;) {
      const record = ledger.records.get(path)
      if (record?.body === undefined) return null

      const salted = await bodies.read(record.body)
      if (salted !== null) return { version: record.version, bytes: salted.subarray(bodySaltBytes) }
      if (ledger.records.get(path) !== record) continue

      const details = bodies.lostIds.has(record.body.id) ? { cause: bodyLostCause } : {}
      throw new BazaarError('NO_QUORUM', `no reachable replica has ${path}`, details)
    }
  }
}
