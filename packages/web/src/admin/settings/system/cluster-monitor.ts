import type { ApiPath, Cluster, RouteData } from '@bazaar/contract'
import { signal } from '@preact/signals'
import { getAuthHeaders, startPolling, toRelativeUrl } from '../../../shared/api.ts'
import { shopInfo } from '../../state/shop-state.ts'
import { loadTestTotals } from './load-test.ts'

const statusIntervalMs = 200
const sampleIntervalMs = 500
const processStatesIntervalMs = 1000
const requestTimeoutMs = 2000

export const monitoredCluster = signal<Cluster | null>(null)

/** True while the frontend process responds. */
export const isFrontendReachable = signal(true)

/** The state of each process, as reported by the supervisor: `up`, `paused`, `down`, or `starting`. */
export const processStates = signal<ReadonlyMap<string, string>>(new Map())

/** The load test's totals as displayed. They're sampled at intervals rather than updated for each order. */
export const loadTestStats = signal({ ...loadTestTotals, perSecond: 0 })

export function startClusterMonitor(): () => void {
  const stopFunctions = [
    startPolling(statusIntervalMs, refreshClusterStatus),
    startPolling(sampleIntervalMs, sampleLoadTest),
    startPolling(processStatesIntervalMs, loadProcessStates),
  ]
  return () => {
    for (const stop of stopFunctions) stop()
  }
}

export async function loadProcessStates(): Promise<void> {
  if (shopInfo.value?.hasControl !== true) return
  const processes = await tryFetch('/page/processes')
  if (processes !== null) processStates.value = new Map(processes.map(({ name, state }) => [name, state]))
}

async function refreshClusterStatus(): Promise<void> {
  const status = await tryFetch('/page/cluster')
  isFrontendReachable.value = status !== null
  if (status !== null) monitoredCluster.value = status
}

/** Fetches with a short timeout and no retries, so an outage shows up right away. Returns null on any failure. */
async function tryFetch<Path extends string>(path: ApiPath<'GET', Path>): Promise<RouteData<'GET', Path> | null> {
  try {
    const response = await fetch(toRelativeUrl(path), {
      headers: getAuthHeaders(),
      signal: AbortSignal.timeout(requestTimeoutMs),
    })

    return response.ok ? (await response.json()).data : null
  } catch {
    return null
  }
}

let sampledAtMs = performance.now()

function sampleLoadTest(): void {
  const nowMs = performance.now()
  const newOrders = loadTestTotals.acknowledged - loadTestStats.peek().acknowledged
  loadTestStats.value = { ...loadTestTotals, perSecond: (1000 * newOrders) / (nowMs - sampledAtMs) }
  sampledAtMs = nowMs
}
