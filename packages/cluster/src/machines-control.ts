import { ConnectionError, socketPath } from '@bazaar/contract'
import type { ProcessGroup } from './control.ts'
import { actThrough } from './control-client.ts'
import { controlSocketOf } from './data-folder.ts'
import { ClusterError, unknownProcess } from './errors.ts'
import type { ListedMachine, Machines } from './machines.ts'
import { askProcess, type ProcessStatus, type SupervisorStatus, statusOfProcess, statusTimeoutMs } from './status.ts'
import { namesOn } from './topology.ts'

/** Controls the processes of all machines through their supervisors. `troubles` says why a machine is not connected. */
export function processesOfAll(
  data: string,
  { own, all }: Machines,
  troubles: ReadonlyMap<string, string>,
): ProcessGroup {
  const names = all.flatMap(({ number }) => namesOn(number))

  const processesOn = async ({ name: machine, number }: ListedMachine): Promise<ProcessStatus[]> => {
    const request = askProcess(socketPath(data, controlSocketOf(number)), '/status', { timeoutMs: 2 * statusTimeoutMs })
    const told = (await request.catch(() => null))?.body as Partial<SupervisorStatus> | undefined
    const silent = namesOn(number).map(name => statusOfProcess(data, { name, pid: null, state: 'down' }))
    return (told?.processes ?? (await Promise.all(silent))).map(process => ({ ...process, machine }))
  }

  return {
    async status() {
      const processes = (await Promise.all(all.map(processesOn))).flat()
      return {
        processes,
        machine: own.name,
        machines: all.map(({ name }) => ({ name, trouble: troubles.get(name) ?? null })),
      }
    },
    async act(action, name, keepDown) {
      const machine = all.find(({ number }) => namesOn(number).includes(name)) ?? unknownProcess(name, names)
      const trouble = troubles.get(machine.name)
      if (trouble !== undefined) {
        throw new ClusterError('WRONG_STATE', `${name} is on machine ${machine.name}, which ${trouble}`)
      }

      return actThrough(data, controlSocketOf(machine.number))(action, name, keepDown).catch(error => {
        if (!(error instanceof ConnectionError)) throw error
        throw new ClusterError('WRONG_STATE', `machine ${machine.name} has stopped answering; see status for ${name}`)
      })
    },
  }
}
