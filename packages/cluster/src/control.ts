import { pid } from 'node:process'
import { findHighestTermLeader } from '@bazaar/client'
import { pollUntil } from '@bazaar/contract'
import { ClusterError } from './errors.ts'
import { type ManagedProcess, shutdownGracePeriodMs } from './managed-process.ts'
import { fetchProcessStatus, type SupervisorStatus } from './status.ts'
import type { Supervisor } from './supervisor.ts'

/**
 * Controls a running shop, from the process that started it (`startCluster`) or from another one (`connectCluster`). `name` is
 * the name of a process, or `leader` for the replica that leads. Each action resolves with the name of the process. It rejects
 * with `UNKNOWN_PROCESS` if no process has this name, with `NO_LEADER` if no replica leads within `leaderWaitMs`, and with
 * `WRONG_STATE` if the action does not fit the state of the process.
 */
export interface ClusterControl {
  status(): Promise<SupervisorStatus>
  /** Kills the process with SIGKILL. The supervisor then restarts it; with `keepDown`, it stays down until you call `start`. */
  kill(name: string, options?: { keepDown?: boolean }): Promise<string>
  /** Stops the process with SIGSTOP: its connections stay open, but it does not answer. */
  pause(name: string): Promise<string>
  resume(name: string): Promise<string>
  /** Starts a process that is down, and resolves when it answers. */
  start(name: string): Promise<string>
  /** Lets the process finish its current requests and end, then starts it again. Resolves when the new process answers. */
  restart(name: string): Promise<string>
}

export const processActions = ['kill', 'pause', 'resume', 'start', 'restart'] as const
export type ProcessAction = (typeof processActions)[number]

/** How long a command such as `kill leader` waits for an election to produce a leader. */
export const leaderWaitTimeoutMs = 5000

/** How long the supervisor waits for a started process to respond, before it reports a failure. */
export const startTimeoutMs = 10_000

/** How long the client waits for the answer to an action. The supervisor always answers before this time is up. */
export const actionTimeoutMs = leaderWaitTimeoutMs + shutdownGracePeriodMs + startTimeoutMs + 1000

export interface LocalControl extends ClusterControl {
  /** The name of the replica that leads. Waits up to `leaderWaitMs` for a leader, then rejects with `NO_LEADER`. */
  leader(): Promise<string>
}

export type ActionRunner = (action: ProcessAction, name: string, keepDown?: boolean) => Promise<string>

export function createClusterControl(status: ClusterControl['status'], act: ActionRunner): ClusterControl {
  return {
    status,
    kill: (name, options) => act('kill', name, options?.keepDown),
    pause: name => act('pause', name),
    resume: name => act('resume', name),
    start: name => act('start', name),
    restart: name => act('restart', name),
  }
}

export interface ProcessGroup {
  status(): Promise<Pick<SupervisorStatus, 'processes' | 'machine' | 'machines'>>
  runAction: ActionRunner
}

export function createLocalControl(
  url: string,
  data: string,
  supervisor: Supervisor,
  all = processesOf(data, supervisor),
): LocalControl {
  const status = async (): Promise<SupervisorStatus> => {
    const told = await all.status()
    return { url, data, pid, leader: findHighestTermLeader(told.processes)?.name ?? null, ...told }
  }

  const leader = async () => {
    const name = await pollUntil(async () => {
      const { leader } = await status()
      // While the shop closes, no replica becomes leader any more, so waiting is useless.
      if (leader === null && supervisor.isStopping) throw new ClusterError('NO_LEADER', 'nobody leads: the shop closes')
      return leader
    }, leaderWaitTimeoutMs)
    if (name === null) throw new ClusterError('NO_LEADER', `no order replica led within ${leaderWaitTimeoutMs} ms`)

    return name
  }

  const act: ActionRunner = async (action, name, keepDown) =>
    all.runAction(action, name === 'leader' ? await leader() : name, keepDown)
  return { ...createClusterControl(status, act), leader }
}

function processesOf(data: string, supervisor: Supervisor): ProcessGroup {
  return {
    status: async () => ({
      processes: await Promise.all(supervisor.processes.map(each => fetchProcessStatus(data, each))),
    }),
    async runAction(action, name, keepDown = false) {
      const process = supervisor.find(name)
      if (action === 'kill') await process.kill(keepDown)
      else if (action === 'pause') process.pause()
      else if (action === 'resume') resume(process, supervisor.processes)
      else await untilUp(process, action)

      return name
    },
  }
}

function resume(process: ManagedProcess, all: readonly ManagedProcess[]): void {
  const paused = all.filter(({ state }) => state === 'paused').map(({ name }) => name)
  if (process.state === 'up' && paused.length > 0) {
    throw new ClusterError('WRONG_STATE', `${process.name} is not paused, but ${paused.join(', ')}`)
  }

  process.resume()
}

async function untilUp(process: ManagedProcess, action: 'start' | 'restart'): Promise<void> {
  await process[action]()
  await pollUntil(() => process.state === 'up' || process.shouldStayDown, startTimeoutMs)
  if (process.state === 'up') return
  if (process.shouldStayDown) throw new ClusterError('WRONG_STATE', `${process.name} was stopped before it answered`)
  throw new ClusterError('WRONG_STATE', `${process.name} is ${process.state} ${startTimeoutMs} ms after its start`)
}
