import { socketPath } from '@bazaar/contract'
import { Agreement } from './agreement.ts'
import type { Control, OtherMachines } from './control.ts'
import { actThrough } from './control-client.ts'
import { openControl } from './control-server.ts'
import { controlSocketOf } from './data-folder.ts'
import { ClusterError } from './errors.ts'
import { type LinkParts, MachineLinks } from './machine-link.ts'
import type { ListedMachine, Machines } from './machines.ts'
import { ask, type ProcessStatus, processStatuses, type SupervisorStatus, statusTimeoutMs } from './status.ts'
import { type ClusterSettings, namesOn } from './topology.ts'

/** Links this machine to the others, and lets them use `own`, which controls the processes here. Throws `WRONG_MACHINES`. */
export async function joinMachines(parts: Omit<LinkParts, 'agreement'> & { settings: ClusterSettings }, own: Control) {
  const { data, machines, settings } = parts
  const links = new MachineLinks({ ...parts, agreement: new Agreement(data, machines, settings) })
  const server = await openControl(data, controlSocketOf(machines.own.number))
  server.serve(own)
  const leave = (): Promise<void> => {
    links.close()
    return server.close()
  }
  await links.open().catch(async error => {
    await leave()
    throw error
  })
  return { others: otherMachines(data, machines, links.troubleOf), leave }
}

/** Reaches the processes of the other machines through their supervisors. `troubleOf` says why a machine has no link. */
function otherMachines(
  data: string,
  { own, others }: Machines,
  troubleOf: (machine: ListedMachine) => string | null,
): OtherMachines {
  const processesOn = async ({ number }: ListedMachine): Promise<ProcessStatus[]> => {
    const request = ask(socketPath(data, controlSocketOf(number)), '/status', { timeoutMs: 2 * statusTimeoutMs })
    const told = (await request.catch(() => null))?.body as Partial<SupervisorStatus> | undefined
    return (
      told?.processes ??
      processStatuses(
        data,
        namesOn(number).map(name => ({ name, pid: null, state: 'down' })),
      )
    )
  }
  return {
    names: others.flatMap(({ number }) => namesOn(number)),
    async status(ownProcesses) {
      const all = [own, ...others].toSorted((one, other) => one.number - other.number)
      const asked = all.map(async machine => {
        const processes = await (machine === own ? ownProcesses : processesOn(machine))
        return processes.map(process => ({ ...process, machine: machine.name }))
      })
      const processes = (await Promise.all(asked)).flat()
      const machines = all.map(each => ({ name: each.name, trouble: each === own ? null : troubleOf(each) }))
      return { machine: own.name, machines, processes }
    },
    async act(action, name, keepDown) {
      const machine = others.find(({ number }) => namesOn(number).includes(name)) as ListedMachine
      const trouble = troubleOf(machine)
      if (trouble !== null) throw new ClusterError('WRONG_STATE', `${name} is on machine ${machine.name}, which ${trouble}`)
      return actThrough(data, controlSocketOf(machine.number))(action, name, keepDown)
    },
  }
}
