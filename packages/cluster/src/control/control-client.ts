import { once } from 'node:events'
import { get } from 'node:http'
import { resolve } from 'node:path'
import { hasListener, pathExists, socketPath } from '@bazaar/data-directory'
import { controlSocketName, listReplicaDirectories, nodeControlSocketName } from '../base/data-directory.ts'
import { ClusterError, type ControlError } from '../base/errors.ts'
import { readProcStat } from '../supervisor/startup-timeout.ts'
import { explainStoppedShop, findUnits } from '../systemd/installation.ts'
import { type ActionRunner, actionTimeoutMs, type ClusterControl, createClusterControl } from './control.ts'
import { allowSlowStarts } from './slow-start.ts'
import { type SupervisorStatus, sendProcessRequest } from './status.ts'
import { connectUnits } from './unit-control.ts'

/** The timeout of the shop-wide restart lock. It covers both waiting for the lock and holding it. */
const restartLockTimeoutMs = 60 * 60_000

/** The connection errors that mean that no supervisor is running. */
const notRunningCodes = ['ENOENT', 'ENOTDIR', 'ECONNREFUSED']

/**
 * Controls the shop that another process started in this data directory. Every method rejects with `NOT_RUNNING` if the
 * shop is stopped.
 */
export function connectCluster(path: string): ClusterControl {
  const dataDir = resolve(path)
  const runAction = createRemoteActionRunner(dataDir, controlSocketName)
  const supervisor = createClusterControl(() => fetchSupervisorStatus(dataDir), runAction)

  const connect = async (): Promise<ClusterControl> => {
    const units = await findUnits(dataDir)
    return units === null ? supervisor : connectUnits(dataDir, units)
  }
  const control = createClusterControl(
    async () => (await connect()).status(),
    async (action, name, keepDown = false) => (await connect())[action](name, { keepDown }),
  )

  return allowSlowStarts(control, dataDir)
}

export function isShopRunning(dataDir: string): Promise<boolean> {
  return connectCluster(dataDir)
    .status()
    .then(
      () => true,
      () => false,
    )
}

async function fetchSupervisorStatus(dataDir: string): Promise<SupervisorStatus> {
  const status = (await callSupervisor(dataDir, controlSocketName, 'GET', '/status')) as SupervisorStatus
  return { ...status, pid: status.pid ?? findSupervisorPid(status) }
}

/** The oldest supervisors report no PID, which `upgrade --close` needs. It's the parent of any running process. */
function findSupervisorPid({ processes }: SupervisorStatus): number {
  const child = processes.find(({ pid }) => pid !== null)
  const [, , parentPid] = readProcStat(child?.pid ?? null)
  return Number(parentPid)
}

export function createRemoteActionRunner(dataDir: string, socketName: string): ActionRunner {
  return async (action, name, keepDown) => {
    const path = `/processes/${encodeURIComponent(name)}/${action}${keepDown ? '?hold' : ''}`
    const body = await callSupervisor(dataDir, socketName, 'POST', path)
    return (body as { name: string }).name
  }
}

/**
 * Runs `work` under a shop-wide lock, so that only one command at a time restarts processes. Node 1 owns the lock and
 * passes it on if its link to this node drops, which aborts the signal that `work` gets.
 */
export async function withRestartLock(dataDir: string, work: (signal: AbortSignal) => Promise<void>): Promise<void> {
  const signal = AbortSignal.timeout(restartLockTimeoutMs)
  const request = get({
    socketPath: socketPath(dataDir, nodeControlSocketName(1)),
    path: '/turn',
    agent: false,
    signal,
  })
  request.on('error', () => {})

  const [response] = await once(request, 'response').catch(({ message }) => {
    throw new ClusterError(
      'WRONG_STATE',
      `another upgrade or restart is still running, or the first node is unreachable: ${message}`,
    )
  })

  const lock = new AbortController()
  response.on('close', () => lock.abort(new ClusterError('WRONG_STATE', 'lost the connection to the first node')))
  await work(lock.signal).finally(() => request.destroy())
}

/** Throws if a replica is running although no supervisor is, as when someone has started it by hand. */
async function assertNoReplicaRuns(dataDir: string): Promise<void> {
  if (!pathExists(dataDir)) return

  for (const name of listReplicaDirectories(dataDir)) {
    if (!(await hasListener(socketPath(dataDir, name)))) continue

    const problem = `${name} is running in ${dataDir} without bazaar up, so this command can't reach the shop`
    throw new ClusterError('NOT_RUNNING', `${problem}; use the admin or the API`)
  }
}

async function callSupervisor(
  dataDir: string,
  socketName: string,
  method: 'GET' | 'POST',
  path: string,
): Promise<unknown> {
  const request = sendProcessRequest(socketPath(dataDir, socketName), path, { method, timeoutMs: actionTimeoutMs })
  const { status, body } = await request.catch(async error => {
    if (!notRunningCodes.includes(error.cause?.code)) throw error
    if (socketName === controlSocketName) await assertNoReplicaRuns(dataDir)
    throw new ClusterError('NOT_RUNNING', await explainStoppedShop(dataDir))
  })
  if (status === 200) return body

  const { reason = 'INTERNAL', message = 'no message' } = (body as { error?: ControlError } | null)?.error ?? {}
  if (reason === 'INTERNAL' || reason === 'ROUTE_NOT_FOUND') {
    throw new Error(`the supervisor of ${dataDir} responded to ${method} ${path} with ${status}: ${message}`)
  }

  throw new ClusterError(reason, message)
}
