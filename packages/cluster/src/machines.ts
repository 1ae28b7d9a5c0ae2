import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { machineIn, replicasMax } from '@bazaar/contract'
import { refuseStart } from './errors.ts'
import type { ClusterSettings } from './topology.ts'

/** The fewest characters in a cluster key. A shorter key could be guessed. */
const keyLengthMin = 32

/** One machine of `--machines`. `number` counts from 1, and is part of its process names: machine 2 runs `order-2`. */
export type ListedMachine = { name: string; host: string; port: number; number: number }

export interface Machines {
  own: ListedMachine
  all: ListedMachine[]
  /** Derives a secret from the cluster key. Each purpose gets another secret, and all machines get the same. */
  secretFor(purpose: string): Buffer
}

/** Returns null for a shop on one machine. Throws `WRONG_MACHINES` if the settings do not fit together. */
export function machinesOf({ machines, machine, clusterKey, ...settings }: ClusterSettings): Machines | null {
  if (machines.length === 0 && machine === '' && clusterKey === '') return null

  const all = machines.map((words, at) => ({ ...machineIn(words), number: at + 1 }) as ListedMachine)
  const count = all.length
  const names = all.map(({ name }) => name)
  const addresses = all.map(({ host, port }) => `${host} ${port}`)

  if (count === 0 || machine === '' || clusterKey === '') {
    refuseStart('--machines, --machine and --cluster-key need each other')
  }

  if (count < 3 || count > replicasMax || count % 2 === 0) {
    refuseStart(`--machines must name 3, 5, 7 or 9 machines, got ${count}`)
  }

  if (new Set([...names, ...addresses]).size < 2 * count) {
    refuseStart('--machines must not have a name or an address twice')
  }

  if (settings.replicas !== count || settings.catalogs !== 1) {
    refuseStart('--machines cannot have --replicas or --catalogs')
  }

  if (settings.database !== '') {
    refuseStart('--machines cannot have --database: machines that share a database need no link')
  }

  if (settings.isOfClass) refuseStart('--machines cannot have --class')
  const own =
    all[names.indexOf(machine)] ?? refuseStart(`--machine must be one of ${names.join(', ')}, got "${machine}"`)
  const key = readFileSync(clusterKey, 'latin1').trim()

  if (key.length < keyLengthMin) {
    refuseStart(`--cluster-key must have ${keyLengthMin} characters or more, got ${key.length}`)
  }

  return { own, all, secretFor: purpose => createHmac('sha256', key).update(purpose).digest() }
}
