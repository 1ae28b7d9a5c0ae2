import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { resolve } from 'node:path'
import type { Answer } from '@bazaar/client'
import { socketPath, until } from '@bazaar/contract'
import { type Act, actionTimeoutMs, type Control, controlBy } from './control.ts'
import { controlSocket, controlSocketOf, replicaFolders } from './data-folder.ts'
import { ClusterError, type ControlErrorBody } from './errors.ts'
import { commandFor } from './shell.ts'
import { readyTimeoutOf, startPatience } from './start-patience.ts'
import { ask, nobodyListens, type SupervisorStatus } from './status.ts'

/** A process that is starting hangs if it uses no processor time for this long. */
const idleMsMax = 5000
const turnWaitMaxMs = 30 * 60_000

/**
 * Controls the shop that another process has started on this data folder. Every method rejects with `NOT_RUNNING` if no
 * supervisor answers, and with `OLDER_RELEASE` if the supervisor is too old to know the method.
 */
export function connectCluster(path: string): Control {
  const data = resolve(path)
  const act = actThrough(data, controlSocket)
  const status = async (): Promise<SupervisorStatus> => {
    const told = (await send(data, controlSocket, 'GET', '/status')) as SupervisorStatus
    return { ...told, pid: told.pid ?? parentOf(told.processes) }
  }
  /** The supervisor waits only 10 s for a start, and `upgrade` does not renew the supervisor. So the client waits for a long log. */
  const waitLonger = async (error: Error): Promise<string> => {
    const [, name] = /^(\S+) is starting \d+ ms after its start$/.exec(error.message) ?? []
    if (name === undefined) throw error
    const look = async () => (await status()).processes.find(process => process.name === name)
    const first = await look()
    // The processor time of a process on another machine is unknown here, so that process counts as always working.
    const isFar = first?.machine !== (await status()).machine
    const began = performance.now()
    const isOver = startPatience(
      readyTimeoutOf(data, replicaFolders(data)),
      idleMsMax,
      isFar ? () => performance.now() - began : undefined,
    )
    const outcome = await until(async () => {
      const now = await look()
      if (now === undefined || now.pid !== first?.pid) return 'has died'
      return now.state === 'up' ? 'up' : isOver([now]) && 'hangs'
    }, Number.POSITIVE_INFINITY)
    if (outcome === 'up') return name
    throw new ClusterError('WRONG_STATE', `${name} ${outcome} during its start; see: ${commandFor(data, `logs ${name}`)}`)
  }
  return controlBy(status, (action, name, keepDown) => act(action, name, keepDown).catch(waitLonger))
}

/** Sends actions to the supervisor that listens on the socket with this name. */
export function actThrough(data: string, socket: string): Act {
  return async (action, name, keepDown) => {
    const body = await send(data, socket, 'POST', `/processes/${encodeURIComponent(name)}/${action}${keepDown ? '?hold' : ''}`)
    return (body as { name: string }).name
  }
}

/** Does the work once no other command restarts processes on any machine of the shop. The first machine hands out the turns. */
export async function inTurn(data: string, work: () => Promise<void>): Promise<void> {
  const request = get({ socketPath: socketPath(data, controlSocketOf(1)), path: '/turn', agent: false, timeout: turnWaitMaxMs })
  request.on('timeout', () =>
    request.destroy(new Error(`another upgrade or restart has not ended within ${turnWaitMaxMs / 1000} s`)),
  )
  await once(request, 'response').catch(({ message }) => {
    throw new ClusterError('WRONG_STATE', `this machine has not got its turn: ${message}`)
  })
  request.setTimeout(0).on('error', () => {})
  await work().finally(() => request.destroy())
}

async function send(data: string, socket: string, method: 'GET' | 'POST', path: string): Promise<unknown> {
  const { status, body } = await reach(data, socket, method, path)
  if (status === 200) return body
  const foreseen = ClusterError.from(body)
  if (foreseen !== null) throw foreseen
  const error = (body as Partial<ControlErrorBody> | null)?.error
  if (error?.reason === 'ROUTE_NOT_FOUND') {
    const advice = `to give this release to the shop, run: ${commandFor(data, 'upgrade --close')}`
    throw new ClusterError('OLDER_RELEASE', `an older release started the shop on ${data} and cannot do this; ${advice}`)
  }
  const words = error?.message ?? 'nothing'
  throw new Error(`the supervisor of ${data} answered ${status} to ${method} ${path} and said: ${words}`)
}

async function reach(data: string, socket: string, method: 'GET' | 'POST', path: string): Promise<Answer> {
  try {
    return await ask(socketPath(data, socket), path, { method, timeoutMs: actionTimeoutMs })
  } catch (error) {
    if (!nobodyListens(error)) throw error
    throw new ClusterError('NOT_RUNNING', `nothing runs on ${data}; start it with: ${commandFor(data, 'up')}`)
  }
}

/** Finds the supervisor as the parent of a shop's process, because old releases do not tell its process id. NaN if unknown. */
function parentOf(processes: SupervisorStatus['processes']): number {
  try {
    const stat = readFileSync(`/proc/${processes.find(({ pid }) => pid !== null)?.pid}/stat`, 'latin1')
    return Number(stat.slice(stat.lastIndexOf(')')).split(' ')[2])
  } catch {
    return Number.NaN
  }
}
