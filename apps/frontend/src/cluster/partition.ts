import { existsSync } from 'node:fs'
import { discoverLeader, type LeaderTracker, type ReplicaClients } from '@bazaar/client'
import { maxRoundTripMs, sleep, systemClock } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import type { FrontendSettings } from '../app-deps.ts'
import { NetworkPartitionError } from './retry.ts'

/** How often to check that the shop's other machines are reachable. Short, so that a load balancer can fail over quickly. */
const lookMs = 100

/** If some replicas are unreachable and no leader is found for this long, this machine assumes a network partition. */
const leaderlessMaxMs = 1500

type Shop = FrontendSettings & { replicas: ReplicaClients<'status'> }

/** Sets `leader.cutOff` while this machine cannot reach the shop's other machines, so that requests fail at once. */
export async function watchForPartition(
  { dataDirectory, nodeNumber, replicas }: Shop,
  leader: LeaderTracker,
  signal: AbortSignal,
) {
  let ledAtMs = performance.now()
  while (!signal.aborted) {
    // A remote replica is reached through a local Unix socket, which exists only while its machine is connected.
    const lost = [...replicas.keys()].filter(
      name => name !== `order-${nodeNumber}` && !existsSync(socketPath(dataDirectory, name)),
    )
    const isMinority = lost.length > replicas.size / 2
    const isLed = lost.length === 0 || (!isMinority && (await discoverLeader(replicas, maxRoundTripMs)).leader !== null)
    if (isLed) ledAtMs = performance.now()
    const isCutOff = isMinority || performance.now() - ledAtMs > leaderlessMaxMs
    leader.partitionError = isCutOff
      ? new NetworkPartitionError('NO_QUORUM', `this machine is cut off from ${lost.join(' and ')}`)
      : null
    await sleep(systemClock, lookMs, signal)
  }
}
