import { existsSync } from 'node:fs'
import { discoverLeader, type LeaderTracker, type ReplicaClients } from '@bazaar/client'
import { maxRoundTripMs, sleep, systemClock } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import type { FrontendSettings } from '../app-deps.ts'
import { NetworkPartitionError } from './retry.ts'

/** How often to check that the other nodes are reachable. It's short so that a load balancer can fail over quickly. */
const pollIntervalMs = 100

/** If some replicas are unreachable and no leader is found for this long, this node assumes a network partition. */
const maxLeaderlessMs = 1500

type PartitionWatchDeps = FrontendSettings & { replicas: ReplicaClients<'status'> }

/** Sets `leader.partitionError` while this node can't reach the rest of the cluster, so that requests fail fast. */
export async function watchForPartition(
  { dataDirectory, nodeNumber, replicas }: PartitionWatchDeps,
  leader: LeaderTracker,
  signal: AbortSignal,
) {
  let lastHealthyAtMs = performance.now()
  while (!signal.aborted) {
    // A remote replica is reached through a local Unix socket, which only exists while its node is connected.
    const unreachable = [...replicas.keys()].filter(
      name => name !== `order-${nodeNumber}` && !existsSync(socketPath(dataDirectory, name)),
    )

    const isInMinority = unreachable.length > replicas.size / 2
    const isHealthy =
      unreachable.length === 0 || (!isInMinority && (await discoverLeader(replicas, maxRoundTripMs)).leader !== null)
    if (isHealthy) lastHealthyAtMs = performance.now()

    const isPartitioned = isInMinority || performance.now() - lastHealthyAtMs > maxLeaderlessMs
    leader.partitionError = isPartitioned
      ? new NetworkPartitionError('NO_QUORUM', `this node is cut off from ${unreachable.join(' and ')}`)
      : null

    await sleep(systemClock, pollIntervalMs, signal)
  }
}
