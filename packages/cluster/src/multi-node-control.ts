import { ConnectionError } from '@bazaar/contract'
import { socketPath } from '@bazaar/data-directory'
import type { ProcessGroup } from './control.ts'
import { createRemoteActionRunner } from './control-client.ts'
import { nodeControlSocketName } from './data-directory.ts'
import { ClusterError, throwUnknownProcess } from './errors.ts'
import type { ClusterNode, ClusterNodes } from './nodes.ts'
import {
  fetchProcessStatus,
  type ProcessStatus,
  type SupervisorStatus,
  sendProcessRequest,
  statusTimeoutMs,
} from './status.ts'
import { getNodeProcessNames } from './topology.ts'

/** Controls the processes of all machines through their supervisors. `troubles` says why a machine is not connected. */
export function createMultiNodeProcessGroup(
  data: string,
  { local, all }: ClusterNodes,
  troubles: ReadonlyMap<string, string>,
): ProcessGroup {
  const names = all.flatMap(({ number }) => getNodeProcessNames(number))

  const processesOn = async ({ name: machine, number }: ClusterNode): Promise<ProcessStatus[]> => {
    const request = sendProcessRequest(socketPath(data, nodeControlSocketName(number)), '/status', {
      timeoutMs: 2 * statusTimeoutMs,
    })
    const told = (await request.catch(() => null))?.body as Partial<SupervisorStatus> | undefined
    const silent = getNodeProcessNames(number).map(name => fetchProcessStatus(data, { name, pid: null, state: 'down' }))
    return (told?.processes ?? (await Promise.all(silent))).map(process => ({ ...process, machine }))
  }

  return {
    async status() {
      const processes = (await Promise.all(all.map(processesOn))).flat()
      return {
        processes,
        machine: local.name,
        machines: all.map(({ name }) => ({ name, trouble: troubles.get(name) ?? null })),
      }
    },
    async runAction(action, name, keepDown) {
      const machine =
        all.find(({ number }) => getNodeProcessNames(number).includes(name)) ?? throwUnknownProcess(name, names)
      const trouble = troubles.get(machine.name)
      if (trouble !== undefined) {
        throw new ClusterError('WRONG_STATE', `${name} is on machine ${machine.name}, which ${trouble}`)
      }

      return createRemoteActionRunner(data, nodeControlSocketName(machine.number))(action, name, keepDown).catch(
        error => {
          if (!(error instanceof ConnectionError)) throw error
          throw new ClusterError('WRONG_STATE', `machine ${machine.name} has stopped answering; see status for ${name}`)
        },
      )
    },
  }
}
