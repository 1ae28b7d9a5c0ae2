import { randomBytes } from 'node:crypto'
import { systemClock as clock, Notifier } from '@bazaar/contract'
import type { RecordStorage } from '../records/record-storage.ts'
import { type RecordHost, RecordWriter } from '../records/record-writer.ts'
import { PostgresBodyStore } from './postgres-body-store.ts'
import { RecordSession } from './record-session.ts'
import { WriteForwarder } from './write-forwarder.ts'

/** Keeps the bodies of records in the shop's database. */
export function openPostgresRecords(databaseUrl: string, { log, ledger, sequencer }: RecordHost): RecordStorage {
  const session = new RecordSession(databaseUrl)
  const changes = new Notifier(clock)
  const bodies = new PostgresBodyStore({ session, ledger, log, changes, clock })
  const writer = new RecordWriter({ log, ledger, sequencer, bodies, clock, randomBytes })
  const forwarder = new WriteForwarder({ session, log, writer, changes, clock })

  // After a failover, the old primary may still respond. So this session reconnects whenever the log's session does.
  const { onLeadershipChange } = log
  log.onLeadershipChange = leadership => {
    if (leadership.leader === null) session.close()
    onLeadershipChange(leadership)
    changes.notify()
  }

  return {
    bodies,
    writer: forwarder,
    start() {
      bodies.start()
      forwarder.start()
    },
    stop() {
      bodies.stop()
      forwarder.stop()
      session.close()
    },
  }
}
