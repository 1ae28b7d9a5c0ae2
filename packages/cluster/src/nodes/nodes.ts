import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { maxReplicas, parseNodeAddress } from '@bazaar/contract'
import { throwNodeConfigError } from '../base/errors.ts'
import type { ClusterSettings } from '../base/topology.ts'

/** A shorter cluster key could be guessed. */
const minClusterKeyLength = 32

/** One node of `--machines`. `number` counts from 1 and is part of its process names: node 2 runs `order-2`. */
export type ClusterNode = { name: string; host: string; port: number; number: number }

export interface ClusterNodes {
  local: ClusterNode
  all: ClusterNode[]
  /** Derives a secret from the cluster key. Each purpose gets a different secret, which is the same on all nodes. */
  deriveSecret(purpose: string): Buffer
}

/** Returns null for a shop on a single server. Throws `WRONG_MACHINES` if the settings conflict. */
export function resolveClusterNodes(settings: ClusterSettings): ClusterNodes | null {
  const { machines: addresses, machine: localName, clusterKey: keyPath } = settings
  const isFlagSet = [addresses.length > 0, localName !== '', keyPath !== '']
  if (!isFlagSet.includes(true)) return null
  if (isFlagSet.includes(false)) throwNodeConfigError('--machines, --machine and --cluster-key must be used together')

  const all = addresses.map((address, index) => ({ ...parseNodeAddress(address), number: index + 1 }) as ClusterNode)
  assertValidNodeList(all)
  assertNoConflictingFlags(settings)

  const local = findLocalNode(all, localName)
  const key = readClusterKey(keyPath)
  return { local, all, deriveSecret: purpose => createHmac('sha256', key).update(purpose).digest() }
}

function findLocalNode(nodes: readonly ClusterNode[], localName: string): ClusterNode {
  const local = nodes.find(({ name }) => name === localName)
  if (local === undefined) {
    throwNodeConfigError(`--machine must be one of ${nodes.map(({ name }) => name).join(', ')}, got "${localName}"`)
  }

  return local
}

function assertValidNodeList(nodes: readonly ClusterNode[]): void {
  const count = nodes.length
  if (count < 3 || count > maxReplicas || count % 2 === 0) {
    throwNodeConfigError(`--machines must list 3, 5, 7 or 9 nodes, got ${count}`)
  }

  const names = new Set(nodes.map(({ name }) => name))
  const addresses = new Set(nodes.map(({ host, port }) => `${host} ${port}`))
  if (names.size < count || addresses.size < count) {
    throwNodeConfigError('--machines must not list a name or an address twice')
  }
}

function assertNoConflictingFlags({ machines, replicas, catalogs, database, isClassroom }: ClusterSettings): void {
  if (replicas !== machines.length || catalogs !== 1) {
    throwNodeConfigError("--machines can't be combined with --replicas or --catalogs")
  }
  if (database !== '') {
    throwNodeConfigError("--machines can't be combined with --database: servers that share a database need no link")
  }
  if (isClassroom) throwNodeConfigError("--machines can't be combined with --class")
}

function readClusterKey(path: string): string {
  const key = readFileSync(path, 'latin1').trim()
  if (key.length < minClusterKeyLength) {
    throwNodeConfigError(`--cluster-key must have at least ${minClusterKeyLength} characters, got ${key.length}`)
  }

  return key
}
