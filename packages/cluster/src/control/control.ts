import { pid, versions } from 'node:process'
import { findHighestTermLeader } from '@bazaar/client'
import { bazaarVersion, hasRemoteLeader, pollUntil } from '@bazaar/contract'
import { ClusterError } from '../base/errors.ts'
import { type ManagedProcess, shutdownGracePeriodMs } from '../supervisor/managed-process.ts'
import type { Supervisor } from '../supervisor/supervisor.ts'
import { fetchProcessStatus, type SupervisorStatus } from './status.ts'

/**
 * Controls a running shop, either from the process that started it (`startCluster`) or from another one
 * (`connectCluster`). `name` is a process name, or `leader` for the current leader. Each action resolves with the
 * process name. It rejects with `UNKNOWN_PROCESS` if there is no such process, with `NO_LEADER` if no leader is elected
 * within `leaderWaitTimeoutMs`, and with `WRONG_STATE` if the process is in the wrong state for the action.
 */
export interface ClusterControl {
  status(): Promise<SupervisorStatus>
  /** Kills the process with SIGKILL. The supervisor restarts it, unless `keepDown` keeps it down until `start`. */
  kill(name: string, options?: { keepDown?: boolean }): Promise<string>
  /** Suspends the process with SIGSTOP: its connections stay open, but it doesn't respond. */
  pause(name: string): Promise<string>
  resume(name: string): Promise<string>
  /** Starts a process that is down, and resolves once it responds. */
  start(name: string): Promise<string>
  /** Stops the process gracefully and starts it again. Resolves once the new process responds. */
  restart(name: string): Promise<string>
}

export const processActions = ['kill', 'pause', 'resume', 'start', 'restart'] as const
export type ProcessAction = (typeof processActions)[number]

/** How long a command such as `kill leader` waits for an election to produce a leader. */
export const leaderWaitTimeoutMs = 5000

/** How long the supervisor waits for a started process to respond before it reports a failure. */
export const startTimeoutMs = 10_000

/** How long the client waits for the response to an action. The supervisor always responds sooner. */
export const actionTimeoutMs = leaderWaitTimeoutMs + shutdownGracePeriodMs + startTimeoutMs + 1000

export interface LocalControl extends ClusterControl {
  /** The leader's name. Waits up to `leaderWaitTimeoutMs` for a leader, then rejects with `NO_LEADER`. */
  leader(): Promise<string>
}

export type ActionRunner = (action: ProcessAction, name: string, keepDown?: boolean) => Promise<string>

export function createClusterControl(status: ClusterControl['status'], runAction: ActionRunner): ClusterControl {
  return {
    status,
    kill: (name, options) => runAction('kill', name, options?.keepDown),
    pause: name => runAction('pause', name),
    resume: name => runAction('resume', name),
    start: name => runAction('start', name),
    restart: name => runAction('restart', name),
  }
}

/** The processes that a `ClusterControl` manages: those of this server, or those of all cluster nodes. */
export interface ProcessGroup {
  status(): Promise<Pick<SupervisorStatus, 'processes' | 'machine' | 'machines'>>
  runAction: ActionRunner
}

export function createLocalControl(
  url: string,
  dataDir: string,
  supervisor: Supervisor,
  group = createLocalProcessGroup(dataDir, supervisor),
): LocalControl {
  const shop = { url, data: dataDir, pid, version: bazaarVersion, nodeVersion: versions.node }
  return createGroupControl(shop, group, () => supervisor.isStopping)
}

export function createGroupControl(
  shop: Pick<SupervisorStatus, 'url' | 'data' | 'pid' | 'version' | 'nodeVersion'>,
  group: ProcessGroup,
  isStopping = () => false,
): LocalControl {
  const status = async (): Promise<SupervisorStatus> => {
    const groupStatus = await group.status()
    return {
      ...shop,
      leader: findHighestTermLeader(groupStatus.processes)?.name ?? null,
      ...groupStatus,
    }
  }

  const waitForLeader = async () => {
    const name = await pollUntil(async () => {
      const { leader, processes } = await status()
      if (leader === null && processes.some(hasRemoteLeader)) {
        throw new ClusterError('NO_LEADER', 'the leader is on another server; run the command there')
      }

      // No leader is elected during shutdown, so there is no point in waiting.
      if (leader === null && isStopping())
        throw new ClusterError('NO_LEADER', 'there is no leader: the shop is shutting down')
      return leader
    }, leaderWaitTimeoutMs)
    if (name === null) throw new ClusterError('NO_LEADER', `no leader was elected within ${leaderWaitTimeoutMs} ms`)

    return name
  }

  const runAction: ActionRunner = async (action, name, keepDown) => {
    const target = name === 'leader' ? await waitForLeader() : name
    return group.runAction(action, target, keepDown)
  }

  return { ...createClusterControl(status, runAction), leader: waitForLeader }
}

function createLocalProcessGroup(dataDir: string, supervisor: Supervisor): ProcessGroup {
  return {
    status: async () => ({
      processes: await Promise.all(supervisor.processes.map(process => fetchProcessStatus(dataDir, process))),
    }),
    async runAction(action, name, keepDown = false) {
      const process = supervisor.find(name)
      if (action === 'kill') await process.kill(keepDown)
      else if (action === 'pause') process.pause()
      else if (action === 'resume') resume(process, supervisor.processes)
      else await startAndWait(process, action)

      return name
    },
  }
}

function resume(process: ManagedProcess, processes: readonly ManagedProcess[]): void {
  const paused = processes.filter(({ state }) => state === 'paused').map(({ name }) => name)
  if (process.state === 'up' && paused.length > 0) {
    throw new ClusterError('WRONG_STATE', `${process.name} is not paused; paused processes: ${paused.join(', ')}`)
  }

  process.resume()
}

async function startAndWait(process: ManagedProcess, action: 'start' | 'restart'): Promise<void> {
  await process[action]()
  await pollUntil(() => process.state === 'up' || process.shouldStayDown, startTimeoutMs)
  if (process.state === 'up') return
  if (process.shouldStayDown) throw new ClusterError('WRONG_STATE', `${process.name} was stopped before it responded`)
  assertStarted(process)
}

export function assertStarted({ name, state }: Pick<ManagedProcess, 'name' | 'state'>): void {
  // Clients match this wording (see `stillStartingPattern`), also in another release than the supervisor's.
  if (state !== 'up') throw new ClusterError('WRONG_STATE', `${name} is ${state} ${startTimeoutMs} ms after its start`)
}
