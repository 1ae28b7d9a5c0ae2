import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { machineIn, replicasMax } from '@bazaar/contract'
import { ClusterError } from './errors.ts'
import type { ClusterSettings } from './topology.ts'

const keyLengthMin = 32

export interface ListedMachine {
  name: string
  /** The machine's place in `--machines`, from 1 on. Its processes have this number in their names, such as `order-2`. */
  number: number
  host: string
  port: number
}

/** The machines of a shop that has one replica on each. */
export interface Machines {
  own: ListedMachine
  others: ListedMachine[]
  /** Derives a secret from the cluster key. Each purpose gets another secret, and all machines get the same. */
  secretFor(purpose: string): Buffer
}

/** Returns null for a shop on one machine. Throws `WRONG_MACHINES` if the settings do not fit together. */
export function machinesOf(settings: ClusterSettings): Machines | null {
  const { machines, machine, clusterKey } = settings
  if (machines.length === 0 && machine === '' && clusterKey === '') return null
  const all = machines.map((words, at) => ({ ...machineIn(words), number: at + 1 }) as ListedMachine)
  const names = all.map(({ name }) => name)
  const addresses = all.map(({ host, port }) => `${host} ${port}`)
  if (all.length === 0 || machine === '' || clusterKey === '')
    refuseMachines('--machines, --machine and --cluster-key need each other')
  if (all.length < 3 || all.length > replicasMax || all.length % 2 === 0)
    refuseMachines(`--machines must name an odd number of machines, 3..${replicasMax}, got ${all.length}`)
  if (new Set([...names, ...addresses]).size < 2 * all.length)
    refuseMachines('--machines must not have a name or an address twice')
  if (settings.replicas !== all.length || settings.catalogs !== 1)
    refuseMachines('--machines gives each machine one replica and one catalog: leave out --replicas and --catalogs')
  if (settings.database !== '')
    refuseMachines('--machines cannot be used with --database: machines with one database need no link')
  if (settings.isOfClass) refuseMachines('--machines cannot be used with --class')
  const own =
    all[names.indexOf(machine)] ?? refuseMachines(`--machine must be one of ${names.join(', ')}, got ${JSON.stringify(machine)}`)
  const key = readFileSync(clusterKey, 'latin1').trim()
  if (key.length < keyLengthMin)
    refuseMachines(`--cluster-key must have ${keyLengthMin} characters or more, such as from: openssl rand -hex 32`)
  return {
    own,
    others: all.filter(each => each !== own),
    secretFor: purpose => createHmac('sha256', key).update(purpose).digest(),
  }
}

export function refuseMachines(why: string): never {
  throw new ClusterError('WRONG_MACHINES', why)
}
