import { signal } from '@preact/signals'
import { catchApiError, delay, requestOnce, requestWithRetry } from '../../../shared/api.ts'
import { setMapEntry } from '../../../shared/storage.ts'
import { isFrontendReachable, loadProcessStates, monitoredCluster, processStates } from './cluster-monitor.ts'
import { haveAllClientsRecovered, isLoadTestRunning, loadTestTotals, verifyLoadTestOrders } from './load-test.ts'

export type ProcessControlAction = 'kill' | 'pause' | 'resume' | 'start'

/** After a process is killed or paused, the load test's response times are measured for at least this long. */
const minObservationMs = 1500
const recoveryPollIntervalMs = 50

const stateAfterAction = { kill: 'down', pause: 'paused', resume: 'up', start: 'up' }

/** A process that was killed or paused. `clientImpact` is null if no load test was running. */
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
  const previousFault = lastFault.value
  const fault: ObservedFault = {
    process,
    kind: action === 'kill' ? 'killed' : 'paused',
    atMs: performance.now(),
    wasLeader: monitoredCluster.value?.leader === process,
    isRecovered: false,
    clientImpact: isLoadTestRunning.value ? { longestWaitMs: 0, lost: null } : null,
  }

  if (isFault) {
    lastFault.value = fault
    loadTestTotals.longestWaitMs = 0
  }

  const error = await catchApiError(() => sendAction(process, action))
  processActionError.value = error?.message ?? null
  if (error !== null) lastFault.value = previousFault
  else if (isFault) void observeRecovery(fault, performance.now())

  await loadProcessStates()
}

async function sendAction(process: string, action: ProcessControlAction): Promise<void> {
  const path = `/page/processes/${process}/${action}` as const

  // Don't retry: a killed frontend can't respond, and a retry would kill it again after it restarts.
  if (process.startsWith('frontend')) {
    await requestOnce('POST', path)
    return
  }

  await requestWithRetry('POST', path)
  setMapEntry(processStates, process, stateAfterAction[action])
}

/** Waits until every client gets responses again, then checks that no confirmed order was lost. */
async function observeRecovery(fault: ObservedFault, injectedAtMs: number): Promise<void> {
  const lostBefore = loadTestTotals.lost
  const hasRecovered = () =>
    isFrontendReachable.value && hasRunningLeader(fault) && haveAllClientsRecovered(injectedAtMs)

  while (performance.now() - fault.atMs < minObservationMs || !hasRecovered()) await delay(recoveryPollIntervalMs)
  const { longestWaitMs } = loadTestTotals

  const reportRecovery = (lost: number | null) => {
    const clientImpact = fault.clientImpact && { longestWaitMs, lost }
    if (lastFault.value?.atMs === fault.atMs) lastFault.value = { ...fault, isRecovered: true, clientImpact }
  }

  reportRecovery(null)
  if (fault.clientImpact === null) return

  while (await catchApiError(verifyLoadTestOrders)) await delay(minObservationMs)
  reportRecovery(loadTestTotals.lost - lostBefore)
}

/** The latest status may be from before the fault, and then still names the killed or paused replica as the leader. */
function hasRunningLeader({ process }: ObservedFault): boolean {
  const leader = monitoredCluster.value?.leader ?? null
  return leader === process ? processStates.value.get(process) === 'up' : leader !== null
}
