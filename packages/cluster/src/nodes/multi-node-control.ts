import { ConnectionError, maxRoundTripMs } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import { nodeControlSocketName } from '../base/data-directory.ts'
import { ClusterError, throwUnknownProcess } from '../base/errors.ts'
import { getNodeProcessNames } from '../base/topology.ts'
import type { ProcessGroup } from '../control/control.ts'
import { createRemoteActionRunner } from '../control/control-client.ts'
import { fetchProcessStatus, type ProcessStatus, sendStatusRequest, statusTimeoutMs } from '../control/status.ts'
import { listDrift, type NodeStatus } from './node-drift.ts'
import type { ClusterNode, ClusterNodes } from './nodes.ts'

/** What this node knows about its connections to the others. */
interface LinkState {
  readonly disconnectReasons: ReadonlyMap<string, string>
  describeMissingPeers(): string | null
}

/** Controls the processes of all nodes through their supervisors. */
export function createMultiNodeProcessGroup(
  dataDir: string,
  { local, all }: ClusterNodes,
  links: LinkState,
): ProcessGroup {
  const processNames = all.flatMap(({ number }) => getNodeProcessNames(number))

  const fetchNodeStatus = async (node: ClusterNode): Promise<Pick<NodeStatus, 'processes' | 'digests'>> => {
    const target = socketPath(dataDir, nodeControlSocketName(node.number))
    const response = await sendStatusRequest(target, 2 * statusTimeoutMs + maxRoundTripMs)
    const reported = response?.body as Partial<NodeStatus> | undefined

    const processes = reported?.processes ?? (await listAsDown(node))
    return { processes: processes.map(process => ({ ...process, machine: node.name })), digests: reported?.digests }
  }

  const listAsDown = ({ number }: ClusterNode): Promise<ProcessStatus[]> =>
    Promise.all(
      getNodeProcessNames(number).map(name => fetchProcessStatus(dataDir, { name, pid: null, state: 'down' })),
    )

  return {
    async status() {
      const statuses = await Promise.all(all.map(fetchNodeStatus))
      const machines = all.map(({ name }, index) => {
        const differs = listDrift(statuses[local.number - 1]?.digests, statuses[index]?.digests)
        const trouble = name === local.name ? links.describeMissingPeers() : links.disconnectReasons.get(name)
        return { name, trouble: trouble ?? null, ...(differs.length > 0 && { differs }) }
      })

      return { processes: statuses.flatMap(({ processes }) => processes), machine: local.name, machines }
    },
    async runAction(action, name, keepDown) {
      const node =
        all.find(({ number }) => getNodeProcessNames(number).includes(name)) ?? throwUnknownProcess(name, processNames)
      const disconnectReason = links.disconnectReasons.get(node.name)
      if (disconnectReason !== undefined) {
        throw new ClusterError('WRONG_STATE', `${name} is on node ${node.name}, which ${disconnectReason}`)
      }

      const runRemoteAction = createRemoteActionRunner(dataDir, nodeControlSocketName(node.number))
      return runRemoteAction(action, name, keepDown).catch(error => {
        if (!(error instanceof ConnectionError)) throw error
        throw new ClusterError('WRONG_STATE', `node ${node.name} has stopped responding; check the status of ${name}`)
      })
    },
  }
}
