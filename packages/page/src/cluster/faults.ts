import { signal } from '@preact/signals'
import { ask, attempt, delay, refusalOf } from '../api.ts'
import { setIn } from '../storage.ts'
import { areAnsweredSince, isLoading, readBack, seen } from './load.ts'
import { isOpen, lookAtStates, sight, states } from './observer.ts'

export type FaultAction = 'kill' | 'pause' | 'resume' | 'start'

/** After a process is killed or paused, the page measures the load test's response times for at least this many ms. */
const watchedMs = 1500
const watchEveryMs = 50

/** A process that was killed or paused, and what clients noticed of it. `noticed` is null if no test load was running. */
export interface SeenFault {
  process: string
  done: 'killed' | 'paused'
  atMs: number
  wasLeader: boolean
  isOver: boolean
  noticed: { longestWaitMs: number; lost: number | null } | null
}

export const lastFault = signal<SeenFault | null>(null)
export const refused = signal<string | null>(null)

export async function act(process: string, action: FaultAction): Promise<void> {
  const isFault = action === 'kill' || action === 'pause'
  const before = lastFault.value
  const fault: SeenFault = {
    process,
    done: action === 'kill' ? 'killed' : 'paused',
    atMs: performance.now(),
    wasLeader: sight.value?.leader === process,
    isOver: false,
    noticed: isLoading.value ? { longestWaitMs: 0, lost: null } : null,
  }

  if (isFault) {
    lastFault.value = fault
    seen.longestWaitMs = 0
  }

  const refusal = await refusalOf(() => send(process, action))
  refused.value = refusal?.message ?? null
  if (refusal !== null) lastFault.value = before
  else if (isFault) void follow(fault, performance.now())

  await lookAtStates()
}

async function send(process: string, action: FaultAction): Promise<void> {
  const path = `/page/processes/${process}/${action}`
  // This request is not repeated: a killed front-end cannot answer, and a repeat would kill it again after its restart.
  if (process.startsWith('frontend')) return void (await attempt('POST', path))
  await ask('POST', path)
  setIn(states, process, { kill: 'down', pause: 'paused', resume: 'up', start: 'up' }[action])
}

/** Waits until all clients get answers again. Then checks that the shop still has every order that it confirmed. */
async function follow(fault: SeenFault, doneMs: number): Promise<void> {
  const lostBefore = seen.lost
  const isBack = () => isOpen.value && (sight.value?.leader ?? null) !== null && areAnsweredSince(doneMs)
  while (performance.now() - fault.atMs < watchedMs || !isBack()) await delay(watchEveryMs)
  const { longestWaitMs } = seen

  const tell = (lost: number | null) => {
    const noticed = fault.noticed && { longestWaitMs, lost }
    if (lastFault.value?.atMs === fault.atMs) lastFault.value = { ...fault, isOver: true, noticed }
  }

  tell(null)
  if (fault.noticed === null) return

  while (await refusalOf(readBack)) await delay(watchedMs)
  tell(seen.lost - lostBefore)
}
