import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fchownSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
} from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { jsonChecksum } from '@bazaar/contract'
import { generateToken, syncDirectory, writeFileAtomic } from '@bazaar/data-directory'
import { ClusterError } from './errors.ts'

export const controlSocketName = 'supervisor'

/** In a shop on several machines, the socket that controls only the processes of the machine with this number. */
export const nodeControlSocketName = (machine: number): string => `${controlSocketName}-${machine}`
export const nodeFilePath = (data: string): string => join(data, 'machine.json')

const replicaFolder = /^order-[1-9]$/

/** Makes the data folder if it does not exist, and returns its absolute path. Throws `DATA_NOT_WRITABLE`. */
export async function prepareDataDirectory(path: string): Promise<string> {
  const data = resolve(path)
  try {
    await makeFolder(data)
    if (!statSync(data).isDirectory()) throw new Error('it is not a folder')
    accessSync(data, constants.R_OK | constants.W_OK | constants.X_OK)
  } catch (error) {
    throw new ClusterError('DATA_NOT_WRITABLE', `cannot write to the data folder ${data}: ${(error as Error).message}`)
  }

  return data
}

/**
 * Makes a folder and its missing parents. Syncs each parent, because a power cut could otherwise remove the folder with all
 * orders. Does not use `mkdirSync` with `recursive`, which never returns where nobody can make folders, such as in /proc.
 */
async function makeFolder(path: string): Promise<void> {
  if (existsSync(path)) return
  const parent = dirname(path)
  await makeFolder(parent)
  mkdirSync(path, { mode: 0o700 })
  await syncDirectory(parent)
}

/**
 * How many replicas the shop in this data folder has; null for a new folder. Changing the number could lose confirmed orders,
 * because replicas that lack those orders could then form a majority.
 */
export function detectReplicaCount(data: string): number | null {
  if (existsSync(nodeFilePath(data))) return readStoredReplicaCount(data)

  const folders = listReplicaDirectories(data)
  const isNew = !folders.some(name => existsSync(join(data, name, 'state.json')))

  // Old releases did not store the number of replicas, so it comes from the name of the last folder, such as `order-5`.
  // `| 1` rounds up to an odd number, because the count is always odd and the last folder may have been lost.
  return readStoredReplicaCount(data) ?? (isNew ? null : Number(folders.at(-1)?.slice(-1)) | 1)
}

/** The shop's number of replicas, as some replica has written it into its `state.json`; null if none has. */
export function readStoredReplicaCount(data: string): number | null {
  const noted = listReplicaDirectories(data).map(name => replicasIn(join(data, name, 'state.json')))
  return noted.find(replicas => replicas !== null) ?? null
}

/** The path of the file with a replica's log. If the log is in a database, this file is the replica's copy of the log. */
export function replicaLogPath(data: string, replica: string): string {
  const copy = join(data, replica, 'copy.jsonl')
  return existsSync(copy) ? copy : join(data, replica, 'log.jsonl')
}

/** Throws `OTHER_STORAGE` if the orders are in files but the shop starts with a database, or the other way round. */
export function assertStorageMatches(data: string, isInDatabase: boolean): void {
  const has = (file: string) => listReplicaDirectories(data).some(name => existsSync(join(data, name, file)))

  const refuse = (place: string, target: string) => {
    const advice = `to move them into ${target}, run bazaar backup, and bazaar restore with a new data folder`
    throw new ClusterError('OTHER_STORAGE', `the orders of ${data} are in ${place}; ${advice}`)
  }

  if (isInDatabase && has('log.jsonl')) refuse('its files, not in the database', 'the database')
  if (!isInDatabase && has('copy.jsonl')) refuse('a database: start it with --database', 'files')
}

export function listReplicaDirectories(data: string): string[] {
  if (statSync(data, { throwIfNoEntry: false })?.isDirectory() !== true) return []
  return readdirSync(data)
    .filter(name => replicaFolder.test(name))
    .sort()
}

/** The number of replicas in a `state.json`; null if the file is missing or damaged. The replica itself reports the damage. */
function replicasIn(path: string): number | null {
  try {
    const { replicas, replicasCrc } = JSON.parse(readFileSync(path, 'utf8'))
    return Number.isInteger(replicas) && replicasCrc === jsonChecksum(replicas) ? replicas : null
  } catch {
    return null
  }
}

/** Returns the owner's token from the file `admin-token`. If there is none, stores and returns `first`, or a random token. */
export async function getOrCreateAdminToken(data: string, first?: string): Promise<string> {
  const path = join(data, 'admin-token')
  const known = existsSync(path) ? readableToken(path) : ''
  return known === '' ? rotateAdminToken(data, first) : known
}

/** Replaces the owner's token. After a second at most, a running shop accepts only the new token. */
export async function rotateAdminToken(data: string, token = generateToken()): Promise<string> {
  await writeFileAtomic(join(data, 'admin-token'), `${token}\n`)
  return token
}

/**
 * Returns whether everybody may order (`open`) or only customers with a token (`token`). `chosen` is the owner's choice at this
 * start of the shop. If it is null, the last choice counts, which is stored in the data folder.
 */
export async function resolveOrderAccess(data: string, chosen: 'open' | 'token' | null): Promise<'open' | 'token'> {
  const path = join(data, 'orders-setting')
  const kept = existsSync(path) ? readFileSync(path, 'utf8').trim() : 'open'
  if (chosen !== null && chosen !== kept) await writeFileAtomic(path, `${chosen}\n`)

  // If the stored setting is unreadable, falls back to `token`, the safer choice: only customers with a token may order.
  return chosen ?? (kept === 'open' ? 'open' : 'token')
}

export function seedProductsPath(data: string): string {
  return join(data, 'listed-products.json')
}

/**
 * Reads the owner's token, but refuses a symbolic link. On a deployed machine, root reads this file in a folder where the shop's
 * services can write. With a link, a service could make root show it any file.
 */
function readableToken(path: string): string {
  const unusable = (why: string) =>
    new ClusterError(
      'TOKEN_UNUSABLE',
      `the admin token in ${path} ${why}; if you delete this file, the shop makes a new token`,
    )

  try {
    const descriptor = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
    try {
      const { uid, gid } = statSync(dirname(path))
      // Root may have created the token file. Chown it to the folder's owner, because the shop's services run as that user.
      if (process.getuid?.() === 0) fchownSync(descriptor, uid, gid)
      const token = readFileSync(descriptor, 'utf8').trim()
      if (/^[\x21-\x7e]*$/.test(token)) return token
    } finally {
      closeSync(descriptor)
    }
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    throw unusable(code === 'ELOOP' ? 'is a link' : `cannot be read: ${message}`)
  }

  throw unusable('is not of visible ASCII characters alone')
}
