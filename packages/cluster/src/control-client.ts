import { once } from 'node:events'
import { get } from 'node:http'
import { resolve } from 'node:path'
import { pollUntil } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { type ActionRunner, actionTimeoutMs, type ClusterControl, createClusterControl } from './control.ts'
import { controlSocketName, listReplicaDirectories, nodeControlSocketName } from './data-directory.ts'
import { ClusterError, type ControlError } from './errors.ts'
import { formatShopCommand } from './shell.ts'
import { calculateReadyTimeoutMs, createStartupTimeout, readProcStat } from './startup-timeout.ts'
import { type SupervisorStatus, sendProcessRequest } from './status.ts'

/** A starting process is considered hung if it uses no CPU time for this long. */
const idleMsMax = 5000

/** The timeout of the shop-wide restart lock (`inTurn`). It covers both waiting for the lock and holding it. */
const turnMaxMs = 60 * 60_000

/**
 * Controls the shop that another process has started on this data folder. Every method rejects with `NOT_RUNNING` if no
 * supervisor answers, and with `OLDER_RELEASE` if the supervisor is too old to know the method.
 */
export function connectCluster(path: string): ClusterControl {
  const data = resolve(path)
  const act = createRemoteActionRunner(data, controlSocketName)

  const status = async (): Promise<SupervisorStatus> => {
    const told = (await send(data, controlSocketName, 'GET', '/status')) as SupervisorStatus
    // Old releases do not report the supervisor's pid, so it is read from /proc as the parent of one of the shop's processes.
    return {
      ...told,
      pid: told.pid ?? Number(readProcStat(told.processes.find(({ pid }) => pid !== null)?.pid ?? null)[2]),
    }
  }

  /** Keeps waiting after the supervisor's 10 s start timeout, because a replica may need longer to replay a large log. */
  const waitLonger = async (error: Error): Promise<string> => {
    const [, name] = /^(\S+) is starting \d+ ms after its start$/.exec(error.message) ?? []
    if (name === undefined) throw error

    const look = async () => (await status()).processes.find(process => process.name === name)
    const first = await look()

    // A process counts as hung if its CPU time stops growing. We cannot read the CPU time of a process on another machine,
    // so we use the elapsed time instead. Such a process is given up only at the overall time limit.
    const beganAtMs = performance.now()
    const workOf = first?.machine === (await status()).machine ? undefined : () => performance.now() - beganAtMs
    const isOver = createStartupTimeout(calculateReadyTimeoutMs(data, listReplicaDirectories(data)), idleMsMax, workOf)
    const outcome = await pollUntil(async () => {
      const now = await look()
      if (now === undefined || now.pid !== first?.pid) return 'has died'
      return now.state === 'up' ? 'up' : isOver([now]) && 'hangs'
    }, Number.POSITIVE_INFINITY)
    if (outcome === 'up') return name

    throw new ClusterError(
      'WRONG_STATE',
      `${name} ${outcome} during its start; see: ${formatShopCommand(data, `logs ${name}`)}`,
    )
  }

  return createClusterControl(status, (action, name, keepDown) => act(action, name, keepDown).catch(waitLonger))
}

export function createRemoteActionRunner(data: string, socket: string): ActionRunner {
  return async (action, name, keepDown) => {
    const body = await send(
      data,
      socket,
      'POST',
      `/processes/${encodeURIComponent(name)}/${action}${keepDown ? '?hold' : ''}`,
    )

    return (body as { name: string }).name
  }
}

/** Runs `work` under a shop-wide lock, so that only one command at a time restarts processes. Machine 1 manages the lock. */
export async function withRestartLock(data: string, work: () => Promise<void>): Promise<void> {
  const signal = AbortSignal.timeout(turnMaxMs)
  const request = get({ socketPath: socketPath(data, nodeControlSocketName(1)), path: '/turn', agent: false, signal })
  request.on('error', () => {})
  await once(request, 'response').catch(({ message }) => {
    throw new ClusterError(
      'WRONG_STATE',
      `another upgrade or restart has not ended, or the first machine is lost: ${message}`,
    )
  })

  await work().finally(() => request.destroy())
}

async function send(data: string, socket: string, method: 'GET' | 'POST', path: string): Promise<unknown> {
  const { status, body } = await sendProcessRequest(socketPath(data, socket), path, {
    method,
    timeoutMs: actionTimeoutMs,
  }).catch(error => {
    // These error codes mean that no supervisor is running. Any other error, such as a timeout, is rethrown.
    if (!['ENOENT', 'ENOTDIR', 'ECONNREFUSED'].includes(error.cause?.code)) throw error
    throw new ClusterError('NOT_RUNNING', `nothing runs on ${data}; start it with: ${formatShopCommand(data, 'up')}`)
  })
  if (status === 200) return body

  const { reason = 'INTERNAL', message = 'nothing' } = (body as { error?: ControlError } | null)?.error ?? {}
  if (reason === 'INTERNAL') {
    throw new Error(`the supervisor of ${data} answered ${status} to ${method} ${path} and said: ${message}`)
  }
  if (reason !== 'ROUTE_NOT_FOUND') throw new ClusterError(reason, message)

  const advice = `to give this release to the shop, run: ${formatShopCommand(data, 'upgrade --close')}`
  throw new ClusterError('OLDER_RELEASE', `an older release started the shop on ${data} and cannot do this; ${advice}`)
}
