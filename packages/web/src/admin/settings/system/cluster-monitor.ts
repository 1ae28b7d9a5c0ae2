import type { ApiPath, Cluster, RouteData } from '@bazaar/contract'
import { effect, signal } from '@preact/signals'
import { getAuthHeaders, startPolling, toRelativeUrl } from '../../../shared/api.ts'
import { clusterStatus } from '../../state/cluster-status.ts'
import { products } from '../../state/product-state.ts'
import { isConnected } from '../../state/shop-events.ts'
import { shopInfo } from '../../state/shop-info.ts'
import { isLoadTestRunning, loadTestTotals } from './load-test.ts'

const statusIntervalMs = 200
const sampleIntervalMs = 500
const processStatesIntervalMs = 1000
const requestTimeoutMs = 2000

/** How long the status is polled at full speed after a sign of change, and how often it's polled otherwise. */
const activeMs = 3000
const idleIntervalMs = 15_000

export const monitoredCluster = signal<Cluster | null>(null)

/** True while the frontend process responds. */
export const isFrontendReachable = signal(true)

/** The state of each process, as reported by the supervisor: `up`, `paused`, `down`, or `starting`. */
export const processStates = signal<ReadonlyMap<string, string>>(new Map())

/** The load test's totals as displayed. They're sampled at intervals rather than updated for each order. */
export const loadTestStats = signal({ ...loadTestTotals, perSecond: 0 })

let activeAtMs = 0

function pollWhileActive(intervalMs: number, poll: () => Promise<void>): () => void {
  let polledAtMs = Number.NEGATIVE_INFINITY

  return startPolling(intervalMs, async () => {
    const nowMs = performance.now()
    if (isLoadTestRunning.peek() || !isFrontendReachable.peek()) activeAtMs = nowMs
    if (nowMs - activeAtMs > activeMs && nowMs - polledAtMs < idleIntervalMs) return

    polledAtMs = nowMs
    await poll()
  })
}

export function startClusterMonitor(): () => void {
  const stopFunctions = [
    // The event stream reports failovers and sales, and it breaks when the frontend stops.
    effect(() => {
      void [clusterStatus.value, isConnected.value, products.value, processStates.value]
      activeAtMs = performance.now()
    }),
    pollWhileActive(statusIntervalMs, refreshClusterStatus),
    startPolling(sampleIntervalMs, sampleLoadTest),
    pollWhileActive(processStatesIntervalMs, loadProcessStates),
  ]
  return () => {
    for (const stop of stopFunctions) stop()
  }
}

export async function loadProcessStates(): Promise<void> {
  if (shopInfo.value?.hasControl !== true) return
  const processes = await tryFetch('/page/processes')
  if (processes?.some(({ name, state }) => processStates.peek().get(name) !== state)) {
    processStates.value = new Map(processes.map(({ name, state }) => [name, state]))
  }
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
  const stats = { ...loadTestTotals, perSecond: (1000 * newOrders) / (nowMs - sampledAtMs) }
  if (JSON.stringify(stats) !== JSON.stringify(loadTestStats.peek())) loadTestStats.value = stats
  sampledAtMs = nowMs
}
