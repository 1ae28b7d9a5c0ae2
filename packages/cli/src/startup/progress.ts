import { statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  connectCluster,
  describeStayingOut,
  fetchReadiness,
  formatShopCommand,
  getRecoveryAdvice,
  getServiceName,
  type ProcessStatus,
  replicaLogPath,
  type SupervisorStatus,
} from '@bazaar/cluster'
import { hasRemoteLeader } from '@bazaar/contract'
import { formatErrorForTerminal } from '@bazaar/terminal'

/** A small shop is ready within this time, and prints no progress. */
const quietStartMs = 3000

/** How often the shop is checked, and how long a check of its readiness may take. */
const checkIntervalMs = 1000

/** An unchanged reason is repeated this often, to show that the command is still alive. */
const repeatIntervalMs = 10_000

/** Replaying an order log that is smaller than this doesn't explain a slow start. */
const minMentionedLogBytes = 10_000_000

interface StartingShop {
  dataDirectory: string
  /** The PID of its supervisor. Another shop may already be running in the directory. */
  pid: number | undefined
}

/** Prints what a starting shop is waiting for to stderr, until the signal aborts. Never rejects. */
export async function reportStartupProgress(shop: StartingShop, signal: AbortSignal): Promise<void> {
  const startedAtMs = performance.now()
  const pause = (ms: number) => sleep(ms, undefined, { signal }).catch(() => {})
  let last = { reason: '', atMs: startedAtMs }

  await pause(quietStartMs)
  while (!signal.aborted) {
    const reason = await findWaitReason(shop)
    const nowMs = performance.now()

    if (!signal.aborted && (reason !== last.reason || nowMs - last.atMs >= repeatIntervalMs)) {
      console.error(`bazaar: after ${Math.round((nowMs - startedAtMs) / 1000)} s, ${formatErrorForTerminal(reason)}`)
      last = { reason, atMs: nowMs }
    }

    await pause(checkIntervalMs)
  }
}

async function findWaitReason({ dataDirectory, pid }: StartingShop): Promise<string> {
  try {
    const status = await connectCluster(dataDirectory).status()
    if (status.pid === pid) {
      return (await describeStayingOut(status)) ?? describeWait(status) ?? (await fetchNotReadyReason(status.url))
    }
  } catch {
    // The supervisor responds only once it has started the other processes.
  }

  return 'waiting for the shop to start its processes'
}

/** Explains what the shop is waiting for. Returns null if its processes show no reason. */
export function describeWait(status: SupervisorStatus): string | null {
  const { data: dataDirectory, leader } = status
  const processes = status.processes.filter(({ machine }) => machine === status.machine)

  const crashed = processes.find(({ state }) => state === 'down')
  if (crashed !== undefined) {
    const logsCommand = formatShopCommand(dataDirectory, `logs ${crashed.name}`)
    return `waiting for ${crashed.name}, which has exited; to see why, run: ${logsCommand}`
  }

  const starting = processes.filter(({ state }) => state !== 'up')
  if (starting.length > 0) return describeStartingProcesses(starting, dataDirectory)

  const troubled = processes.find(({ trouble }) => trouble !== null)
  if (troubled !== undefined) return `waiting for ${troubled.name}: ${troubled.trouble}`

  if (leader !== null || processes.some(hasRemoteLeader)) return null
  const advice = getRecoveryAdvice(status)
  return advice === null ? 'waiting for the order replicas to elect a leader' : `waiting for a leader: ${advice}`
}

function describeStartingProcesses(starting: readonly ProcessStatus[], dataDirectory: string): string {
  const listNames = (processes: readonly ProcessStatus[]) => processes.map(({ name }) => name).join(', ')
  const replicas = starting.filter(({ name }) => getServiceName(name) === 'order')
  const logSizes = replicas.map(({ name }) => statSync(replicaLogPath(dataDirectory, name), { throwIfNoEntry: false }))
  const logBytes = Math.max(0, ...logSizes.map(stats => stats?.size ?? 0))

  if (logBytes < minMentionedLogBytes) return `waiting for ${listNames(starting)} to start`
  return `waiting for ${listNames(replicas)} to read the order log (${Math.round(logBytes / 1e6)} MB)`
}

export async function fetchNotReadyReason(url: string): Promise<string> {
  const { message } = await fetchReadiness(url, checkIntervalMs)
  return message === null ? 'waiting for the frontend to load the shop' : `waiting for the shop: ${message}`
}
