import {
  accessSync,
  closeSync,
  constants,
  fchownSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import type { OrderAccess, SeedProduct } from '@bazaar/contract'
import { jsonChecksum } from '@bazaar/contract'
import {
  generateToken,
  localFilePath,
  pathExists,
  readOrderAccess,
  readOrderAccessRequest,
  saveOrderAccessRequest,
  syncDirectory,
  writeFileAtomic,
} from '@bazaar/data-directory'
import { ClusterError } from './errors.ts'

export const controlSocketName = 'supervisor'

/** In a multi-node shop, the socket that controls only the processes of one node. */
export const nodeControlSocketName = (nodeNumber: number): string => `${controlSocketName}-${nodeNumber}`
export const nodeFilePath = (dataDir: string): string => join(dataDir, 'machine.json')

const replicaDirectoryPattern = /^order-[1-9]$/

/** Creates the data directory if needed and returns its absolute path. Throws `DATA_NOT_WRITABLE`. */
export async function prepareDataDirectory(path: string): Promise<string> {
  const dataDir = resolve(path)
  try {
    await createDirectory(dataDir)
    if (!statSync(dataDir).isDirectory()) throw new Error('it is not a directory')
    accessSync(dataDir, constants.R_OK | constants.W_OK | constants.X_OK)
  } catch (error) {
    throw new ClusterError(
      'DATA_NOT_WRITABLE',
      `cannot write to the data directory ${dataDir}: ${(error as Error).message}`,
    )
  }

  return dataDir
}

/**
 * Creates a directory and its missing parents. Each parent is synced, because a power failure could otherwise remove
 * the directory with all its orders. Recursive `mkdirSync` isn't used because it hangs in places such as /proc.
 */
async function createDirectory(path: string): Promise<void> {
  if (pathExists(path)) return

  const parent = dirname(path)
  await createDirectory(parent)
  mkdirSync(path, { mode: 0o700 })
  await syncDirectory(parent)
}

/**
 * How many replicas the shop in this data directory has; null for a new directory. Changing the number could lose
 * confirmed orders, because replicas that lack those orders could then form a majority.
 */
export function detectReplicaCount(dataDir: string): number | null {
  if (pathExists(nodeFilePath(dataDir))) return readStoredReplicaCount(dataDir)

  const storedCount = readStoredReplicaCount(dataDir)
  if (storedCount !== null) return storedCount

  const directories = listReplicaDirectories(dataDir)
  const hasState = directories.some(name => pathExists(join(dataDir, name, 'state.json')))
  if (!hasState) return null

  // An old `state.json` lacks the count, so it comes from the name of the last directory, such as `order-5`. The count
  // is always odd, so an even number means that the last directory was lost.
  const lastNumber = Number(directories.at(-1)?.slice(-1))
  return lastNumber % 2 === 0 ? lastNumber + 1 : lastNumber
}

/** The replica count that any replica has stored in its `state.json`; null if none has. */
export function readStoredReplicaCount(dataDir: string): number | null {
  const counts = listReplicaDirectories(dataDir).map(name => readReplicaCount(join(dataDir, name, 'state.json')))
  return counts.find(replicas => replicas !== null) ?? null
}

/** The path of a replica's order log. If the log is in a database, this file is the replica's local copy. */
export function replicaLogPath(dataDir: string, replica: string): string {
  const copyPath = join(dataDir, replica, 'copy.jsonl')
  return pathExists(copyPath) ? copyPath : join(dataDir, replica, 'log.jsonl')
}

/** Whether any replica has a local copy of a log that is in a database. */
export function hasDatabaseCache(dataDir: string): boolean {
  return anyReplicaHas(dataDir, 'copy.jsonl')
}

function anyReplicaHas(dataDir: string, file: string): boolean {
  return listReplicaDirectories(dataDir).some(name => pathExists(join(dataDir, name, file)))
}

/** Throws `OTHER_STORAGE` if the orders are in files but the shop is starting with a database, or vice versa. */
export function assertStorageMatches(dataDir: string, isInDatabase: boolean): void {
  const throwMismatch = (location: string, target: string) => {
    const advice = `to move them into ${target}, run bazaar backup, then bazaar restore with a new data directory`
    throw new ClusterError('OTHER_STORAGE', `the orders of ${dataDir} are in ${location}; ${advice}`)
  }

  if (isInDatabase && anyReplicaHas(dataDir, 'log.jsonl'))
    throwMismatch('its files, not in the database', 'the database')
  if (!isInDatabase && hasDatabaseCache(dataDir)) throwMismatch('a database: start it with --database', 'files')
}

/** The directories of the replicas and the catalogs. */
export function listProcessDirectories(dataDir: string): string[] {
  if (statSync(dataDir, { throwIfNoEntry: false })?.isDirectory() !== true) return []
  return readdirSync(dataDir).filter(name => /^(order|catalog)-\d+$/.test(name))
}

export function listReplicaDirectories(dataDir: string): string[] {
  if (statSync(dataDir, { throwIfNoEntry: false })?.isDirectory() !== true) return []
  return readdirSync(dataDir)
    .filter(name => replicaDirectoryPattern.test(name))
    .sort()
}

/** The replica count in a `state.json`; null if the file is missing or corrupt, which the replica itself reports. */
function readReplicaCount(path: string): number | null {
  try {
    const { replicas, replicasCrc } = JSON.parse(readFileSync(path, 'utf8'))
    return Number.isInteger(replicas) && replicasCrc === jsonChecksum(replicas) ? replicas : null
  } catch {
    return null
  }
}

/** Returns the token in the `admin-token` file, which may be empty. Null if there is no such file. */
export function readStoredAdminToken(dataDir: string): string | null {
  const path = join(dataDir, 'admin-token')
  return pathExists(path) ? readAdminToken(path) : null
}

/**
 * Returns the token in the `admin-token` file. If there is none, stores `initialToken` or a random token. This is for
 * a shop that is starting: in a running one, an empty file may be one that `cp` is about to fill.
 */
export async function getOrCreateAdminToken(dataDir: string, initialToken?: string): Promise<string> {
  return readStoredAdminToken(dataDir) || rotateAdminToken(dataDir, initialToken)
}

/** Replaces the admin token. Within a second, a running shop accepts only the new token. */
export async function rotateAdminToken(dataDir: string, token = generateToken()): Promise<string> {
  await writeFileAtomic(join(dataDir, 'admin-token'), `${token}\n`)
  return token
}

/**
 * Returns what a client without a token may order. `requested` is the value of `--orders`. If it's null, the previous
 * value applies, which is stored in the data directory. The frontend passes a requested value on to the records, which
 * override the setting of every server.
 */
export async function resolveOrderAccess(dataDir: string, requested: OrderAccess | null): Promise<OrderAccess> {
  const path = localFilePath(dataDir, 'orderAccess')
  const stored = readOrderAccess(dataDir)
  if (requested !== null) {
    const isChange = requested !== stored || (await readOrderAccessRequest(dataDir))?.reason === 'changed'
    await saveOrderAccessRequest(dataDir, { access: requested, reason: isChange ? 'changed' : 'repeated' })
  }
  if (requested !== null && requested !== stored) await writeFileAtomic(path, `${requested}\n`)

  return requested ?? stored ?? 'samples'
}

/** Saves the rows of `up --products` for the catalog. */
export async function saveSeedProducts(dataDir: string, rows: readonly SeedProduct[]): Promise<void> {
  const updates = rows.filter(({ isUpdateOnly }) => isUpdateOnly)
  if (updates.length > 0) await writeFileAtomic(localFilePath(dataDir, 'seedUpdates'), JSON.stringify(updates))
  await writeFileAtomic(seedProductsPath(dataDir), JSON.stringify(rows.filter(({ isUpdateOnly }) => !isUpdateOnly)))
}

export function seedProductsPath(dataDir: string): string {
  return join(dataDir, 'listed-products.json')
}

/**
 * Reads the admin token, but rejects a symlink. On a deployed server, root reads this file from a directory that the
 * shop's services can write to, so a symlink would let a service trick root into revealing any file.
 */
function readAdminToken(path: string): string {
  const createError = (problem: string) =>
    new ClusterError('TOKEN_UNUSABLE', `the admin token in ${path} ${problem}; delete the file to generate a new token`)

  let token: string
  try {
    token = readAndChownFile(path).trim()
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    throw createError(code === 'ELOOP' ? 'is a symbolic link' : `cannot be read: ${message}`)
  }

  if (!/^[\x21-\x7e]*$/.test(token)) throw createError('must contain only visible ASCII characters')
  return token
}

/** Reads a file without following a symlink. As root, also gives it to the directory's owner, who runs the shop. */
function readAndChownFile(path: string): string {
  const descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  try {
    const { uid, gid } = statSync(dirname(path))
    if (process.getuid?.() === 0 && uid !== 0) fchownSync(descriptor, uid, gid)
    return readFileSync(descriptor, 'utf8')
  } finally {
    closeSync(descriptor)
  }
}
