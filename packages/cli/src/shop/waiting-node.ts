/** Tells the operator why a cluster node is running while its shop isn't open. */
import { type Cluster, connectCluster, fetchReadiness, getRecoveryAdvice, nodeFilePath } from '@bazaar/cluster'
import { sleep, systemClock } from '@bazaar/contract'
import { pathExists } from '@bazaar/data-directory'
import { enterDataDirectory } from '@bazaar/terminal'

const readinessTimeoutMs = 5000

/** How often a waiting node asks the others for their status, to see whether the hint is still true. */
const hintIntervalMs = 2000

export const majorityHint =
  'the shop opens once a majority of nodes are running; a new shop, or a node without data, needs all of them once'

/** Returns what it takes for the shop to open. */
export async function fetchWaitingHint(cluster: Pick<Cluster, 'status'>): Promise<string> {
  return getRecoveryAdvice(await cluster.status()) ?? majorityHint
}

/** Prints the recovery advice once most nodes turn out to be empty, unless `shownHint` already gave it. */
export async function watchForLostMajority(
  cluster: Pick<Cluster, 'status'>,
  shownHint: string,
  signal: AbortSignal,
): Promise<void> {
  while (shownHint === majorityHint && !signal.aborted) {
    const advice = getRecoveryAdvice(await cluster.status())
    if (advice !== null) return console.log(advice)
    await sleep(systemClock, hintIntervalMs, signal)
  }
}

/** Returns the reason and the hint as indented lines. Null for a single server, and for a node that takes orders. */
export async function describeWaitingNode(dataDirectory: string): Promise<string | null> {
  if (!pathExists(nodeFilePath(dataDirectory))) return null

  const status = await connectCluster(enterDataDirectory(dataDirectory)).status()
  const { state, message } = await fetchReadiness(status.url, readinessTimeoutMs)
  if (state === 'ready') return null
  return `  ${message ?? 'the frontend is not responding'}\n  ${getRecoveryAdvice(status) ?? majorityHint}`
}
