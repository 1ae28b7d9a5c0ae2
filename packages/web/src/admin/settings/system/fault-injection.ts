import { signal } from '@preact/signals'
import { catchApiError, delay, requestOnce, requestWithRetry } from '../../../shared/api.ts'
import { setMapEntry } from '../../../shared/storage.ts'
import { clusterStatus, isFrontendReachable, loadProcessStates, processStates } from './cluster-monitor.ts'
import { haveAllClientsRecovered, isLoadTestRunning, loadTestTotals, readBack } from './load-test.ts'

export type ProcessControlAction = 'kill' | 'pause' | 'resume' | 'start'

/** After a process is killed or paused, the page measures the load test's response times for at least this many ms. */
const watchedMs = 1500
const watchEveryMs = 50

/** A process that was killed or paused, and what clients noticed of it. `noticed` is null if no test load was running. */
export interface ObservedFault {
  process: string
  kind: 'killed' | 'paused'
  atMs: number
  wasLeader: boolean
  isRecovered: boolean
  clientImpact: { longestWaitMs: number; lost: number | null } | null
}

export const lastFault = signal<ObservedFault | null>(null)
export const processActionError = signal<string | null>(null)

export async function runProcessAction(process: string, action: ProcessControlAction): Promise<void> {
  const isFault = action === 'kill' || action === 'pause'
  const before = lastFault.value
  const fault: ObservedFault = {
    process,
    kind: action === 'kill' ? 'killed' : 'paused',
    atMs: performance.now(),
    wasLeader: clusterStatus.value?.leader === process,
    isRecovered: false,
    clientImpact: isLoadTestRunning.value ? { longestWaitMs: 0, lost: null } : null,
  }

  if (isFault) {
    lastFault.value = fault
    loadTestTotals.longestWaitMs = 0
  }

  const refusal = await catchApiError(() => send(process, action))
  processActionError.value = refusal?.message ?? null
  if (refusal !== null) lastFault.value = before
  else if (isFault) void follow(fault, performance.now())

  await loadProcessStates()
}

async function send(process: string, action: ProcessControlAction): Promise<void> {
  const path = `/page/processes/${process}/${action}`
  // This request is not repeated: a killed front-end cannot answer, and a repeat would kill it again after its restart.
  if (process.startsWith('frontend')) return void (await requestOnce('POST', path))
  await requestWithRetry('POST', path)
  setMapEntry(processStates, process, { kill: 'down', pause: 'paused', resume: 'up', start: 'up' }[action])
}

/** Waits until all clients get answers again. Then checks that the shop still has every order that it confirmed. */
async function follow(fault: ObservedFault, doneMs: number): Promise<void> {
  const lostBefore = loadTestTotals.lost
  const isBack = () =>
    isFrontendReachable.value && (clusterStatus.value?.leader ?? null) !== null && haveAllClientsRecovered(doneMs)
  while (performance.now() - fault.atMs < watchedMs || !isBack()) await delay(watchEveryMs)
  const { longestWaitMs } = loadTestTotals

  const tell = (lost: number | null) => {
    const noticed = fault.clientImpact && { longestWaitMs, lost }
    if (lastFault.value?.atMs === fault.atMs) lastFault.value = { ...fault, isRecovered: true, clientImpact: noticed }
  }

  tell(null)
  if (fault.clientImpact === null) return

  while (await catchApiError(readBack)) await delay(watchedMs)
  tell(loadTestTotals.lost - lostBefore)
}
