import type { ClusterStatus } from '@bazaar/client'
import { signal } from '@preact/signals'
import { getAuthHeaders, startPolling, toRelativeUrl } from '../../../shared/api.ts'
import { shopInfo } from '../../shop-state.ts'
import { loadTestTotals } from './load-test.ts'

const lookMs = 200
const sampleMs = 500
const answerTimeoutMs = 2000
export const clusterStatus = signal<ClusterStatus | null>(null)

/** True while the front-end process responds, so that the shop is reachable. */
export const isFrontendReachable = signal(true)

/** The state of each process: `up`, `paused`, `down` or `starting`. The supervisor, which starts the processes, reports it. */
export const processStates = signal<ReadonlyMap<string, string>>(new Map())

/** The load test's totals as displayed. They are updated at intervals, not for each order. */
export const loadTestStats = signal({ ...loadTestTotals, perSecond: 0 })

export function startClusterMonitor(): () => void {
  const stops = [
    startPolling(lookMs, lookAtShop),
    startPolling(sampleMs, sample),
    startPolling(1000, loadProcessStates),
  ]
  return () => {
    for (const stop of stops) stop()
  }
}

export async function loadProcessStates(): Promise<void> {
  if (shopInfo.value?.hasControl !== true) return
  const processes = await read<{ name: string; state: string }[]>('/page/processes')
  if (processes !== null) processStates.value = new Map(processes.map(({ name, state }) => [name, state]))
}

async function lookAtShop(): Promise<void> {
  const status = await read<ClusterStatus>('/page/cluster')
  isFrontendReachable.value = status !== null
  if (status !== null) clusterStatus.value = status
}

async function read<T>(path: string): Promise<T | null> {
  try {
    const response = await fetch(toRelativeUrl(path), {
      headers: getAuthHeaders(),
      signal: AbortSignal.timeout(answerTimeoutMs),
    })

    return response.ok ? (await response.json()).data : null
  } catch {
    return null
  }
}

let sampledAtMs = performance.now()

function sample(): void {
  const atMs = performance.now()
  const answered = loadTestTotals.acknowledged - loadTestStats.peek().acknowledged
  loadTestStats.value = { ...loadTestTotals, perSecond: (1000 * answered) / (atMs - sampledAtMs) }
  sampledAtMs = atMs
}
