import type { Alert, ReplicaStatus } from '@bazaar/contract'
import { Onsets } from './onsets.ts'
import { outageGraceMs } from './replica-alerts.ts'

/** Reports replicas that keep failing to read a record's body, and can't get it from another replica either. */
export class ReadErrorAlerts {
  readonly #onsets = new Onsets()

  observe(replicas: readonly Pick<ReplicaStatus, 'name' | 'readError'>[], now: number): Alert[] {
    const errors = new Map(replicas.flatMap(({ name, readError }) => (readError ? [[name, readError]] : [])))

    return [...this.#onsets.observe([...errors.keys()], now)]
      .filter(([, since]) => now - since >= outageGraceMs)
      .map(([name, since]) => ({
        kind: 'record-unreadable',
        since: new Date(since).toISOString(),
        subject: name,
        detail: errors.get(name),
        message: `Replica ${name} ${errors.get(name)}. Check the server's disk and the file's permissions.`,
      }))
  }
}
