import type { ClusterStatus } from '@bazaar/client'
import type { Alert, BazaarError } from '@bazaar/contract'
import { isPostgresBacked } from '@bazaar/contract'
import { Onsets } from './onsets.ts'

/** How long an outage lasts before it has an alert. A restart or a leader election takes a few seconds at most. */
export const outageGraceMs = 15_000

/** Stands for the whole shop among the names of replicas. */
const wholeShop = ''

type Problem = Pick<Alert, 'cause' | 'subject' | 'detail' | 'message'>

/** Reports order replicas that stay down or disconnected, and a shop that can't take orders for another reason. */
export class ReplicaAlerts {
  readonly #onsets = new Onsets()

  observe({ replicas }: Pick<ClusterStatus, 'replicas'>, readinessError: BazaarError | null, now: number): Alert[] {
    const running = replicas.filter(replica => replica.role !== 'down')
    const downNames = replicas.filter(({ role }) => role === 'down').map(({ name }) => name)
    const isClosed = readinessError !== null && readinessError.reason !== 'STANDBY'
    const hasQuorum = isPostgresBacked(running) || running.length > replicas.length / 2

    // A lost quorum and a full disk have their own alerts.
    const isExplained = !hasQuorum || running.some(({ diskFull, isStalled }) => diskFull || isStalled)
    const problems = new Map<string, Problem>()
    if (isClosed && !isExplained) problems.set(wholeShop, describeOutage(readinessError.message))
    for (const name of downNames) problems.set(name, describeReplica(name, hasQuorum))
    for (const { name, trouble } of running) {
      if (!isClosed && trouble !== undefined) problems.set(name, describeDisconnectedReplica(name, trouble))
    }

    return [...this.#onsets.observe([...problems.keys()], now)]
      .filter(([, since]) => now - since >= outageGraceMs)
      .map(([name, since]) => ({
        kind: 'replica-down',
        since: new Date(since).toISOString(),
        ...(problems.get(name) as Problem),
      }))
  }
}

function describeReplica(name: string, hasQuorum: boolean): Problem {
  const effect = hasQuorum ? 'The shop still takes orders, but has less protection.' : "The shop can't take orders."
  const fix = `Check that its server is running, and see why it stopped with bazaar logs ${name}.`

  return {
    cause: hasQuorum ? 'degraded' : 'no-quorum',
    subject: name,
    message: `Replica ${name} is down. ${effect} ${fix}`,
  }
}

function describeDisconnectedReplica(name: string, detail: string): Problem {
  const message = `The shop still takes orders, but replica ${name} reports that ${detail}.`
  return { cause: 'degraded', subject: name, detail, message }
}

function describeOutage(detail: string): Problem {
  const fix = 'Check the servers and any database with bazaar status and bazaar logs.'
  return { cause: 'not-ready', detail, message: `The shop can't take orders (${detail}). ${fix}` }
}
