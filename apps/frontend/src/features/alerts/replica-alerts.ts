import type { ClusterStatus } from '@bazaar/client'
import type { Alert, BazaarError } from '@bazaar/contract'
import { isPostgresBacked } from '@bazaar/contract'
import { Onsets } from './onsets.ts'

/** How long an outage lasts before it has an alert. A restart or a leader election takes a few seconds at most. */
export const outageGraceMs = 15_000

/** Stands for the whole shop among the names of replicas. */
const wholeShop = ''

/** Reports order replicas that stay down, and a shop that can't take orders for another reason. */
export class ReplicaAlerts {
  readonly #onsets = new Onsets()

  observe({ replicas }: Pick<ClusterStatus, 'replicas'>, readinessError: BazaarError | null, now: number): Alert[] {
    const running = replicas.filter(replica => replica.role !== 'down')
    const downNames = replicas.filter(({ role }) => role === 'down').map(({ name }) => name)
    const isClosed = readinessError !== null && readinessError.reason !== 'STANDBY'
    const hasQuorum = isPostgresBacked(running) || running.length > replicas.length / 2

    // A lost quorum and a full disk have their own alerts.
    const isExplained = !hasQuorum || running.some(({ diskFull, isStalled }) => diskFull || isStalled)
    const onsets = this.#onsets.observe(isClosed && !isExplained ? [wholeShop, ...downNames] : downNames, now)

    return [...onsets]
      .filter(([, since]) => now - since >= outageGraceMs)
      .map(([name, since]) => ({
        kind: 'replica-down',
        since: new Date(since).toISOString(),
        ...(name === wholeShop ? describeOutage(readinessError?.message ?? '') : describeReplica(name, hasQuorum)),
      }))
  }
}

function describeReplica(name: string, hasQuorum: boolean): Pick<Alert, 'cause' | 'subject' | 'message'> {
  const effect = hasQuorum ? 'The shop still takes orders, but has less protection.' : "The shop can't take orders."
  const fix = `Check that its server is running, and see why it stopped with bazaar logs ${name}.`

  return {
    cause: hasQuorum ? 'degraded' : 'no-quorum',
    subject: name,
    message: `Replica ${name} is down. ${effect} ${fix}`,
  }
}

function describeOutage(detail: string): Pick<Alert, 'cause' | 'detail' | 'message'> {
  const fix = 'Check the servers and any database with bazaar status and bazaar logs.'
  return { cause: 'not-ready', detail, message: `The shop can't take orders (${detail}). ${fix}` }
}
