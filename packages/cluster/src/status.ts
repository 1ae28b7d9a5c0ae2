import { type JSONResponse, Requester } from '@bazaar/client'
import { BazaarError, type OrderStatus } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { ClusterError } from './errors.ts'
import type { ProcessState } from './managed-process.ts'
import { getServiceName } from './topology.ts'

/** How long a process may take to report its status, so that `bazaar status` does not hang on a paused process. */
export const statusTimeoutMs = 500

/** One process as `bazaar status --json` shows it. The fields from `role` on are null while the process does not answer. */
export interface ProcessStatus {
  name: string
  pid: number | null
  state: ProcessState
  /** Null for catalogs and front-ends. Only order replicas have a role, a leader, a term, a last index and a commit index. */
  role: OrderStatus['role'] | null
  /** The leader's name, or 'elsewhere' if the leader belongs to a separate installation that shares this shop's database. */
  leader: string | null
  term: number | null
  lastIndex: number | null
  commitIndex: number | null
  appliedIndex: number | null
  rssMiB: number | null
  /** A problem to show to the owner: a full disk, a database error, or the leader's warning that the clock is wrong. */
  trouble: string | null
  /** Only in a shop on several machines: the name of the machine that has the process. */
  machine?: string
}

/** What `bazaar status --json` prints. */
export interface SupervisorStatus {
  url: string
  data: string
  /** The process id of the supervisor. SIGTERM to this process stops the shop. */
  pid: number
  /** The name of the leading replica; null if there is none. If two say that they lead, the one with the higher term counts. */
  leader: string | null
  processes: ProcessStatus[]
  /** Only in a shop on several machines: this machine's name. In `machines`, `trouble` says why a machine is unreachable. */
  machine?: string
  machines?: { name: string; trouble: string | null }[]
}

/** The log format of a running shop: the newest one that a replica reports. Throws `NO_LEADER` if no replica answers. */
export async function fetchLogFormat({ data, processes }: SupervisorStatus): Promise<number> {
  const replicas = processes.filter(({ name, state }) => getServiceName(name) === 'order' && state === 'up')
  const answers = await Promise.all(replicas.map(({ name }) => askStatus(data, name)))

  // Replicas of old releases know only format 1, and do not report a format.
  const formats = answers.flatMap(answer => (answer === null ? [] : (answer.format ?? 1)))
  if (formats.length === 0) throw new ClusterError('NO_LEADER', 'no order replica tells which format its log has')
  return Math.max(...formats)
}

export async function fetchProcessStatus(
  data: string,
  known: Pick<ProcessStatus, 'name' | 'pid' | 'state'>,
): Promise<ProcessStatus> {
  const { name, pid, state } = known
  const told = state === 'up' ? await askStatus(data, name) : null
  const {
    role = null,
    term = null,
    lastIndex = null,
    commitIndex = null,
    appliedIndex = null,
    rssMiB = null,
  } = told ?? {}

  // Only replicas have a `role`. The leader that a front-end reports is ignored.
  const leader = role === null ? null : (told?.leader ?? null)
  const trouble =
    told?.trouble ?? (told?.diskFull ? 'its disk is full' : role === 'leader' ? (told?.clockWarning ?? null) : null)
  return { name, pid, state, role, leader, term, lastIndex, commitIndex, appliedIndex, rssMiB, trouble }
}

/** The answer of a process to `GET /status`; null if there is none. Catalogs and front-ends send only some of these members. */
async function askStatus(data: string, name: string): Promise<Partial<OrderStatus> | null> {
  const request = sendProcessRequest(socketPath(data, name), '/status', { timeoutMs: statusTimeoutMs })
  const answer = await request.catch(() => null)
  return answer?.status === 200 ? (answer.body as Partial<OrderStatus>) : null
}

export interface ProcessRequestOptions {
  method?: 'GET' | 'POST'
  timeoutMs: number
  /** The owner's token. Even an overloaded front-end answers requests that have this token. */
  token?: string
}

/** Sends one request to a process on a connection of its own, so that a request that hangs cannot block others. */
export async function sendProcessRequest(
  target: string,
  path: string,
  { method = 'GET', timeoutMs, token }: ProcessRequestOptions,
): Promise<JSONResponse> {
  const requester = new Requester(target, 1)
  const headers: Record<string, string> = token === undefined ? {} : { authorization: `Bearer ${token}` }
  return requester.send(method, path, undefined, { timeoutMs, headers }).finally(() => requester.close())
}

export async function probeHealth(target: string, path: string, timeoutMs: number): Promise<boolean> {
  const answer = await sendProcessRequest(target, path, { timeoutMs }).catch(() => null)
  return answer?.status === 200
}

/** Whether the shop can take orders, and if not, why. 'standing by' means that it waits for another machine. */
export interface Readiness {
  state: 'ready' | 'standing by' | 'not ready'
  message: string | null
}

export async function fetchReadiness(url: string, timeoutMs: number, token: string): Promise<Readiness> {
  const answer = await sendProcessRequest(url, '/ready', { timeoutMs, token }).catch(() => null)
  if (answer?.status === 200) return { state: 'ready', message: null }
  const error = BazaarError.from(answer?.body)
  return { state: error?.reason === 'STANDBY' ? 'standing by' : 'not ready', message: error?.message ?? null }
}
