import { hash, randomUUID } from 'node:crypto'
import { createReadStream, existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { createSerialQueue } from '@bazaar/contract'
import { writeFileAtomic } from '@bazaar/data-directory'
import {
  getOrCreateAdminToken,
  listReplicaDirectories,
  nodeFilePath,
  replicaLogPath,
  seedProductsPath,
} from './data-directory.ts'
import { throwNodeConfigError } from './errors.ts'
import type { ClusterNodes } from './nodes.ts'
import type { ClusterSettings } from './topology.ts'

/** How many bytes at the end of a log are hashed to identify the shop. They contain random keys, so no two shops match. */
const logEndBytes = 4096

/** The handshake message between two machines of a shop. `run` is a random id that changes each time the sender starts. */
export interface HandshakeMessage {
  machine: string
  run: string
  /** The options of `up` that must be the same on all machines. */
  options: Record<string, string>
  tokenDigest: string
  /** Identifies the shop: a hash of the log that it had before it moved to several machines, or `new`. Null if not known yet. */
  origin: string | null
}

const jsonIn = (path: string) => (existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : {})
const placeOf = ({ local, all }: ClusterNodes): string => `machine ${local.number} of ${all.length}`

/** Throws `WRONG_MACHINES` if the data folder is another machine's, or has a web store, which `--machines` does not support. */
export function assertDataDirectoryMatchesNode(data: string, machines: ClusterNodes | null): void {
  const { place } = jsonIn(nodeFilePath(data))
  if (place !== undefined && (machines === null || place !== placeOf(machines))) {
    const advice = `only if the shop has never opened on these machines, delete ${nodeFilePath(data)}`
    throwNodeConfigError(
      `${data} belongs to ${place} in --machines: start it as that machine, or take an empty folder; ${advice}`,
    )
  }

  if (machines !== null && jsonIn(join(data, 'store/settings.json')).marks?.length > 0) {
    throwNodeConfigError(
      `${data} has a store, which cannot run with --machines; to outlive its machine, it needs --database`,
    )
  }
}

/** Checks that the machines of a shop have the same settings and data. Machines that differ must not form a cluster. */
export function createHandshake(data: string, machines: ClusterNodes, settings: ClusterSettings) {
  const run = randomUUID()
  /** For each machine whose settings matched ours, its `run` id at that time. The id changes when the machine restarts. */
  const agreed = new Map<string, string>()
  const note = (origin: string | null) =>
    writeFileAtomic(nodeFilePath(data), JSON.stringify({ place: placeOf(machines), origin }))

  const greeting = async (): Promise<HandshakeMessage> => {
    const { currency, orders, timeZone, restock, stock, adminToken } = settings
    const products = existsSync(seedProductsPath(data)) ? 'FILE' : ''
    const given = { machines: settings.machines, currency, orders, 'time-zone': timeZone, restock, stock, products }
    const options = Object.fromEntries(
      Object.entries(given).map(([name, value]) => [name, String(value ?? '') || '(none)']),
    )
    const origin = jsonIn(nodeFilePath(data)).origin ?? (firstLogIn(data) === undefined ? null : 'new')
    const tokenDigest = hash('sha256', adminToken || (await getOrCreateAdminToken(data)))

    return { machine: machines.local.name, run, options, tokenDigest, origin }
  }

  /** Writes `machine.json`: which machine owns this data folder, and a fingerprint of the log that the folder already has. */
  async function claimFolder(): Promise<void> {
    if (existsSync(nodeFilePath(data))) return
    const log = firstLogIn(data)
    const end = log && (await buffer(createReadStream(log, { start: Math.max(0, statSync(log).size - logEndBytes) })))
    await note(end ? hash('sha256', end) : null)
  }

  /** How the other machine's setup differs, such as "has --currency EUR, but this machine has USD"; null if it matches. */
  async function differenceTo(other: HandshakeMessage): Promise<string | null> {
    const { options, tokenDigest, origin } = await greeting()
    if (origin !== null && (other.origin ?? origin) !== origin) {
      return 'has the orders of another shop in its data folder'
    }

    // The other machine passed the checks below and has not restarted since. Do not check it again:
    // if the admin token was renewed on just one machine, the token check would prevent reconnecting.
    if (agreed.get(other.machine) === other.run) return null

    // Skips options that the other machine does not send, because it may run an older release.
    const differing = Object.keys(options).filter(
      name => name in other.options && other.options[name] !== options[name],
    )
    const differences = differing.map(
      name => `has --${name} ${other.options[name]}, but this machine has ${options[name]}`,
    )

    if (other.tokenDigest !== tokenDigest) {
      differences.push("has another owner's token (ADMIN_TOKEN, or the file admin-token)")
    }

    if (differences.length > 0) return differences.join('; it ')

    if (origin === null && other.origin !== null) await note(other.origin)
    agreed.set(other.machine, other.run)
    return null
  }

  // Both steps read and write `machine.json`, and other machines call at any moment, also while this machine starts.
  const inTurn = createSerialQueue()
  return {
    greeting,
    claimDataDirectory: () => inTurn(claimFolder),
    findMismatch: (other: HandshakeMessage) => inTurn(() => differenceTo(other)),
  }
}

function firstLogIn(data: string): string | undefined {
  const paths = listReplicaDirectories(data).map(name => replicaLogPath(data, name))
  return paths.find(path => existsSync(path) && statSync(path).size > 0)
}
