import { OrderClient } from '@bazaar/client'
import { getProcessNames } from '@bazaar/contract'
import { findLostLogProblem, socketPath } from '@bazaar/data-directory'

const peerTimeoutMs = 10_000

/** Says why this replica must not start, or returns null. Replicas that all lack the log would begin an empty shop. */
export async function findStartProblem(dataDirectory: string, replicaCount: number): Promise<string | null> {
  const problem = findLostLogProblem(dataDirectory)
  if (problem === null) return null

  // A running replica still has its deleted log open, and this one can copy it from there.
  for (const name of getProcessNames('order', replicaCount)) {
    const peer = new OrderClient(socketPath(dataDirectory, name))
    const status = await peer.status({ timeoutMs: peerTimeoutMs }).catch(() => null)
    await peer.close()
    if (status?.lastIndex) return null
  }

  return `${problem}; for the steps to reopen it, run: sudo bazaar status`
}
