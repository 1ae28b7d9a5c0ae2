import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { maxReplicas, parseNodeAddress } from '@bazaar/contract'
import { throwNodeConfigError } from './errors.ts'
import type { ClusterSettings } from './topology.ts'

/** The fewest characters in a cluster key. A shorter key could be guessed. */
const keyLengthMin = 32

/** One machine of `--machines`. `number` counts from 1, and is part of its process names: machine 2 runs `order-2`. */
export type ClusterNode = { name: string; host: string; port: number; number: number }

export interface ClusterNodes {
  local: ClusterNode
  all: ClusterNode[]
  /** Derives a secret from the cluster key. Each purpose gets another secret, and all machines get the same. */
  deriveSecret(purpose: string): Buffer
}

/** Returns null for a shop on one machine. Throws `WRONG_MACHINES` if the settings do not fit together. */
export function resolveClusterNodes({
  machines,
  machine,
  clusterKey,
  ...settings
}: ClusterSettings): ClusterNodes | null {
  if (machines.length === 0 && machine === '' && clusterKey === '') return null

  const all = machines.map((words, at) => ({ ...parseNodeAddress(words), number: at + 1 }) as ClusterNode)
  const count = all.length
  const names = all.map(({ name }) => name)
  const addresses = all.map(({ host, port }) => `${host} ${port}`)

  if (count === 0 || machine === '' || clusterKey === '') {
    throwNodeConfigError('--machines, --machine and --cluster-key need each other')
  }

  if (count < 3 || count > maxReplicas || count % 2 === 0) {
    throwNodeConfigError(`--machines must name 3, 5, 7 or 9 machines, got ${count}`)
  }

  if (new Set([...names, ...addresses]).size < 2 * count) {
    throwNodeConfigError('--machines must not have a name or an address twice')
  }

  if (settings.replicas !== count || settings.catalogs !== 1) {
    throwNodeConfigError('--machines cannot have --replicas or --catalogs')
  }

  if (settings.database !== '') {
    throwNodeConfigError('--machines cannot have --database: machines that share a database need no link')
  }

  if (settings.isClassroom) throwNodeConfigError('--machines cannot have --class')
  const own =
    all[names.indexOf(machine)] ??
    throwNodeConfigError(`--machine must be one of ${names.join(', ')}, got "${machine}"`)
  const key = readFileSync(clusterKey, 'latin1').trim()

  if (key.length < keyLengthMin) {
    throwNodeConfigError(`--cluster-key must have ${keyLengthMin} characters or more, got ${key.length}`)
  }

  return { local: own, all, deriveSecret: purpose => createHmac('sha256', key).update(purpose).digest() }
}
