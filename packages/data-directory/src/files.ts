import { lchown, open, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

/** A marker file in the data folder. Its modification time is the time of the last `bazaar backup`. */
export const lastBackupFile = 'last-copy'

/** While the data folder has this file, the log is not upgraded to a newer format, so that a rollback stays possible. */
export const keepFormatFile = 'keep-format'

/** File operations for small files. Simulated tests replace them with a fake disk. Errors have a `code` such as `ENOENT`. */
export interface FileStorage {
  read(path: string): Promise<string>
  /** Makes a file, and replaces a file that is already there. Resolves once the text is on disk. */
  create(path: string, text: string | Uint8Array, mode: number): Promise<void>
  /** Resolves once the new name is on disk. */
  rename(from: string, to: string): Promise<void>
  remove(path: string): Promise<void>
}

export const localFileStorage: FileStorage = {
  read: path => readFile(path, 'utf8').catch(error => failNamed(error, path)),
  async create(path, text, mode) {
    // Removes any old file or symbolic link first, so that the write creates a new file and never follows a link.
    await rm(path, { force: true })
    await writeFile(path, text, { mode, flush: true, flag: 'wx' })
    await chownToDirectoryOwner(path)
  },
  async rename(from, to) {
    await rename(from, to)
    await syncDirectory(dirname(to))
  },
  remove: path => rm(path, { force: true }),
}

/** When run as root, hands a new file over to the owner of its folder, because the shop runs as that user and must read it. */
export async function chownToDirectoryOwner(path: string): Promise<void> {
  if (process.getuid?.() !== 0) return
  const { uid, gid } = await stat(dirname(path))
  await lchown(path, uid, gid)
}

/**
 * Replaces a small file, or makes it. Even after a power cut, the file has the old text or the new one, and nothing in between.
 * Two calls for one path must not overlap, because they share a temporary file.
 */
export async function writeFileAtomic(
  path: string,
  text: string | Uint8Array,
  mode = 0o600,
  disk = localFileStorage,
): Promise<void> {
  const next = `${path}.new`
  try {
    await disk.create(next, text, mode)
    await disk.rename(next, path)
  } catch (error) {
    await disk.remove(next).catch(() => {})
    throw error
  }
}

/** Resolves once new files and new names in the folder are on disk. */
export async function syncDirectory(path: string): Promise<void> {
  const folder = await open(path, 'r')
  try {
    await folder.sync()
  } finally {
    await folder.close()
  }
}

/** Rethrows a file error with the path in its message. Node omits the path if a file can be opened but not read. */
function failNamed(error: NodeJS.ErrnoException, path: string): never {
  if (error.path !== undefined) throw error
  throw Object.assign(new Error(`${error.message} ${path}`, { cause: error }), { code: error.code })
}

/** The content of a small JSON file, or `empty` if there is no such file. An error never quotes the file, which may have secrets. */
export async function readJsonFile<Data>(path: string, empty: Data): Promise<Data> {
  try {
    return JSON.parse(await readFile(path, 'utf8'))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return empty

    const { message, syscall = 'read' } = error as NodeJS.ErrnoException
    throw Object.assign(
      new Error(`${path} cannot be read: ${error instanceof SyntaxError ? 'it is not JSON' : message}`),
      {
        syscall,
      },
    )
  }
}

/** A lock file that is older than this was left by a dead process, because changing a file takes only milliseconds. */
const changeMaxMs = 5000

/** How often to check whether another process has released the lock file. */
const lookMs = 20

/** Edits a small JSON file under a lock file (`<path>.tmp`), because both the command line and the front-end may edit it. */
export async function updateJsonFile<Data extends object, Result>(
  path: string,
  read: () => Promise<Data>,
  edit: (data: Data) => Result,
): Promise<Result> {
  const claim = `${path}.tmp`
  await take(claim)
  try {
    const data = await read()
    const result = edit(data)
    await writeFileAtomic(path, `${JSON.stringify(data, null, 2)}\n`)
    return result
  } finally {
    await rm(claim, { force: true })
  }
}

async function take(claim: string): Promise<void> {
  for (;;) {
    try {
      return await writeFile(claim, '', { flag: 'wx', mode: 0o600 })
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
      const since = (await stat(claim).catch(() => null))?.mtimeMs ?? Date.now()
      if (Date.now() - since > changeMaxMs) await rm(claim, { force: true })
      else await sleep(lookMs)
    }
  }
}
