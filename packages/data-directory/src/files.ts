import { accessSync, statSync } from 'node:fs'
import { lchown, open, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { BazaarError } from '@bazaar/contract'
import { localFiles } from './local-files.ts'

/** A marker file in the data directory. Its modification time is the time of the last `bazaar backup`. */
export const lastBackupFile = localFiles.lastBackup.path

/** While the data directory has this file, the log format isn't upgraded, so that a rollback stays possible. */
export const keepFormatFile = localFiles.keepFormat.path

/** Operations on small files. Simulations replace them with a fake disk. Errors have a `code` such as `ENOENT`. */
export interface FileStorage {
  read(path: string): Promise<string>
  /** Creates a file, replacing any existing one. Resolves once the content is on disk. */
  create(path: string, content: string | Uint8Array, mode: number): Promise<void>
  /** Resolves once the new name is on disk. */
  rename(from: string, to: string): Promise<void>
  remove(path: string): Promise<void>
}

export const localFileStorage: FileStorage = {
  read: path => readFile(path, 'utf8').catch(error => rethrowWithPath(error, path)),
  async create(path, content, mode) {
    // Remove any old file or symlink first, so that the write creates a new file and never follows a link.
    await rm(path, { force: true })
    await writeFile(path, content, { mode, flush: true, flag: 'wx' }).catch(error => rethrowWithPath(error, path))
    await chownToDirectoryOwner(path)
  },
  async rename(from, to) {
    await rename(from, to)
    await syncDirectory(dirname(to))
  },
  remove: path => rm(path, { force: true }),
}

/** When run as root, gives a new file to the owner of its directory, because the shop runs as that user. */
export async function chownToDirectoryOwner(path: string): Promise<void> {
  if (process.getuid?.() !== 0) return

  // A shop that systemd runs as root may not call chown at all.
  const { uid, gid } = await stat(dirname(path))
  if (uid !== 0) await lchown(path, uid, gid)
}

/**
 * Creates or replaces a small file. Even after a power failure, the file has either the old content or the new.
 * Calls for the same path must not overlap, because they share a temporary file.
 */
export async function writeFileAtomic(
  path: string,
  content: string | Uint8Array,
  mode = 0o600,
  storage = localFileStorage,
): Promise<void> {
  const tempPath = `${path}.new`
  try {
    await storage.create(tempPath, content, mode)
    await storage.rename(tempPath, path)
  } catch (error) {
    await storage.remove(tempPath).catch(() => {})
    throw error
  }
}

/** Resolves once the directory's new and renamed entries are on disk. */
export async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path, 'r')
  await directory.sync()
}

/** Unlike `existsSync`, throws if it can't tell, as after a disk error or without permission. */
export function pathExists(path: string): boolean {
  try {
    accessSync(path)
    return true
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENOTDIR') return false
    throw error
  }
}

/** Rethrows a file error with the path in its message. Node omits the path once the file is open, as for a full disk. */
function rethrowWithPath(error: NodeJS.ErrnoException, path: string): never {
  if (error.path !== undefined) throw error
  throw Object.assign(error, { message: `${error.message} ${path}` })
}

/** Reads a small JSON file, or returns `fallback` if it's missing. Errors never quote the file: it may hold secrets. */
export async function readJsonFile<Data>(path: string, fallback: Data): Promise<Data> {
  try {
    return JSON.parse(await readFile(path, 'utf8'))
  } catch (error) {
    const { code, message, syscall = 'read' } = error as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENOTDIR') return fallback

    const isDamaged = error instanceof SyntaxError
    const reason = isDamaged ? 'it is not valid JSON' : message
    throw Object.assign(new Error(`${path} cannot be read: ${reason}`), { syscall, isDamaged })
  }
}

/** Like `readJsonFile`, for a file that is safe to replace if its content is damaged. A failed read still throws. */
export function readReplaceableJsonFile<Data>(path: string, fallback: Data): Promise<Data> {
  return readJsonFile(path, fallback).catch(error => (error.isDamaged ? fallback : Promise.reject(error)))
}

/** A lock file that nobody touches for this long was left by a dead process. */
const staleLockMs = 5000

/** How often a process touches the lock file that it holds. */
const lockTouchIntervalMs = 1000

/** How often to check whether another process has released the lock file. */
const lockPollIntervalMs = 20

/** The most updates of one file that a process has running or waiting. */
export const maxQueuedUpdates = 1000

/** This process's updates by lock file, oldest first. They take turns, so that none breaks the lock of another. */
const updateQueues = new Map<string, Promise<unknown>[]>()

/** Edits a small JSON file under a lock (`<path>.tmp`), because both the CLI and the frontend may edit it. */
export async function updateJsonFile<Data extends object, Result>(
  path: string,
  read: () => Promise<Data>,
  edit: (data: Data) => Result | Promise<Result>,
): Promise<Result> {
  const lockPath = resolve(`${path}.tmp`)
  const queue = updateQueues.get(lockPath) ?? []
  if (queue.length >= maxQueuedUpdates) throw new BazaarError('OVERLOADED', 'too many changes are waiting to be saved')

  const update = Promise.allSettled(queue.slice(-1)).then(() =>
    withLock(lockPath, async () => {
      const data = await read()
      const result = await edit(data)
      await writeFileAtomic(path, `${JSON.stringify(data, null, 2)}\n`)
      return result
    }),
  )
  queue.push(update)
  updateQueues.set(lockPath, queue)

  try {
    return await update
  } finally {
    queue.shift()
    if (queue.length === 0) updateQueues.delete(lockPath)
  }
}

async function withLock<Result>(lockPath: string, work: () => Promise<Result>): Promise<Result> {
  await acquireLock(lockPath)

  // A disk that fails this fails the work too, which reports it.
  const touch = () => utimes(lockPath, new Date(), new Date()).catch(() => {})
  const timer = setInterval(touch, lockTouchIntervalMs).unref()

  try {
    return await work()
  } finally {
    clearInterval(timer)
    await rm(lockPath, { force: true })
  }
}

/** Times the wait itself, because the file's age is wrong after the clock jumps, or on a network drive. */
async function acquireLock(lockPath: string): Promise<void> {
  let seen = { lockedAt: Number.NaN, sinceMs: 0 }

  for (;;) {
    try {
      return await writeFile(lockPath, '', { flag: 'wx', mode: 0o600 })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error

      const lockedAt = statSync(lockPath, { throwIfNoEntry: false })?.mtimeMs ?? Number.NaN
      if (lockedAt !== seen.lockedAt) seen = { lockedAt, sinceMs: performance.now() }

      if (performance.now() - seen.sinceMs > staleLockMs) await rm(lockPath, { force: true })
      else await sleep(lockPollIntervalMs)
    }
  }
}
