import { existsSync } from 'node:fs'
import { askForLeader, type KnownLeader, type Replicas } from '@bazaar/client'
import { roundTripMaxMs, sleep, socketPath, systemClock } from '@bazaar/contract'
import type { FrontendSettings } from './app-parts.ts'
import { CutOffError } from './retry.ts'

/** How often to check that the shop's other machines are reachable. Short, so that a load balancer can fail over quickly. */
const lookMs = 100

/** If some replicas are unreachable and no leader is found for this long, this machine assumes a network partition. */
const leaderlessMaxMs = 1500

type Shop = FrontendSettings & { replicas: Replicas<'status'> }

/** Sets `leader.cutOff` while this machine cannot reach the shop's other machines, so that requests fail at once. */
export async function watchForCutOff({ data, machine, replicas }: Shop, leader: KnownLeader, signal: AbortSignal) {
  let ledAtMs = performance.now()
  while (!signal.aborted) {
    // A remote replica is reached through a local Unix socket, which exists only while its machine is connected.
    const lost = [...replicas.keys()].filter(name => name !== `order-${machine}` && !existsSync(socketPath(data, name)))
    const isMinority = lost.length > replicas.size / 2
    const isLed = lost.length === 0 || (!isMinority && (await askForLeader(replicas, roundTripMaxMs)).leader !== null)
    if (isLed) ledAtMs = performance.now()
    const isCutOff = isMinority || performance.now() - ledAtMs > leaderlessMaxMs
    leader.cutOff = isCutOff ? new CutOffError('NO_QUORUM', `this machine is cut off from ${lost.join(' and ')}`) : null
    await sleep(systemClock, lookMs, signal)
  }
}
