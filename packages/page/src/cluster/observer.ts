import type { ClusterStatus } from '@bazaar/client'
import { signal } from '@preact/signals'
import { authorization, besidePage, readEvery } from '../api.ts'
import { facts } from '../live.ts'
import { seen } from './load.ts'

const lookMs = 200
const sampleMs = 500
const answerTimeoutMs = 2000
export const sight = signal<ClusterStatus | null>(null)

/** True while the front-end process responds, so that the shop is reachable. */
export const isOpen = signal(true)

/** The state of each process: `up`, `paused`, `down` or `starting`. The supervisor, which starts the processes, reports it. */
export const states = signal<ReadonlyMap<string, string>>(new Map())

/** The load test's totals as displayed. They are updated at intervals, not for each order. */
export const figures = signal({ ...seen, perSecond: 0 })

export function observe(): () => void {
  const stops = [readEvery(lookMs, lookAtShop), readEvery(sampleMs, sample), readEvery(1000, lookAtStates)]
  return () => {
    for (const stop of stops) stop()
  }
}

export async function lookAtStates(): Promise<void> {
  if (facts.value?.hasControl !== true) return
  const processes = await read<{ name: string; state: string }[]>('/page/processes')
  if (processes !== null) states.value = new Map(processes.map(({ name, state }) => [name, state]))
}

async function lookAtShop(): Promise<void> {
  const status = await read<ClusterStatus>('/page/cluster')
  isOpen.value = status !== null
  if (status !== null) sight.value = status
}

async function read<T>(path: string): Promise<T | null> {
  try {
    const response = await fetch(besidePage(path), {
      headers: authorization(),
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
  const answered = seen.acknowledged - figures.peek().acknowledged
  figures.value = { ...seen, perSecond: (1000 * answered) / (atMs - sampledAtMs) }
  sampledAtMs = atMs
}
