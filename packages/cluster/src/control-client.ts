import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Answer } from '@bazaar/client'
import { socketPath, until } from '@bazaar/contract'
import { type Action, actionTimeoutMs, type Control } from './control.ts'
import { controlSocket } from './data-folder.ts'
import { ClusterError, type ControlErrorBody } from './errors.ts'
import { commandFor } from './shell.ts'
import { readyTimeoutOf, startPatience } from './start-patience.ts'
import { ask, nobodyListens, type SupervisorStatus } from './status.ts'

/** A process that is starting hangs if it uses no processor time for this long. */
const idleMsMax = 5000

/**
 * Controls the shop that another process has started on this data folder. Every method rejects with `NOT_RUNNING` if no
 * supervisor answers, and with `OLDER_RELEASE` if the supervisor is too old to know the method.
 */
export function connectCluster(path: string): Control {
  const data = resolve(path)
  const question = (method: 'GET' | 'POST', route: string) => send(data, method, route)
  const act = async (action: Action, name: string, query = ''): Promise<string> => {
    const body = await question('POST', `/processes/${encodeURIComponent(name)}/${action}${query}`)
    return (body as { name: string }).name
  }
  const status = async (): Promise<SupervisorStatus> => {
    const told = (await question('GET', '/status')) as SupervisorStatus
    return { ...told, pid: told.pid ?? parentOf(told.processes) }
  }
  /** The supervisor waits only 10 s for a start, and `upgrade` does not renew the supervisor. So the client waits for a long log. */
  const waitLonger = async (error: Error): Promise<string> => {
    const [, name] = /^(\S+) is starting \d+ ms after its start$/.exec(error.message) ?? []
    if (name === undefined) throw error
    const isOver = startPatience(readyTimeoutOf(data, [name]), idleMsMax)
    const look = async () => (await status()).processes.find(process => process.name === name)
    const first = await look()
    const outcome = await until(async () => {
      const now = await look()
      if (now === undefined || now.pid !== first?.pid) return 'has died'
      return now.state === 'up' ? 'up' : isOver([now]) && 'hangs'
    }, Number.POSITIVE_INFINITY)
    if (outcome === 'up') return name
    throw new ClusterError('WRONG_STATE', `${name} ${outcome} during its start; see: ${commandFor(data, `logs ${name}`)}`)
  }
  return {
    status,
    kill: (name, { keepDown = false } = {}) => act('kill', name, keepDown ? '?hold' : ''),
    pause: name => act('pause', name),
    resume: name => act('resume', name),
    start: name => act('start', name).catch(waitLonger),
    restart: name => act('restart', name).catch(waitLonger),
  }
}

async function send(data: string, method: 'GET' | 'POST', path: string): Promise<unknown> {
  const { status, body } = await reach(data, method, path)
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

async function reach(data: string, method: 'GET' | 'POST', path: string): Promise<Answer> {
  try {
    return await ask(socketPath(data, controlSocket), path, { method, timeoutMs: actionTimeoutMs })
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
