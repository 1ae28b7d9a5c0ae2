import { once } from 'node:events'
import { chmodSync, linkSync, renameSync, rmSync } from 'node:fs'
import { connect, type Server } from 'node:net'
import { dirname, join, relative } from 'node:path'

/** The maximum number of attempts to listen on a Unix socket. A stale socket file is removed between attempts. */
const maxClaimAttempts = 5

/** Makes this process's temporary socket names unique. */
let removalCount = 0

/** Listens at this path, replacing a dead process's socket. Returns false if a live process is listening there. */
export async function claimSocket(server: Server, path: string): Promise<boolean> {
  for (let attempt = 0; attempt < maxClaimAttempts; attempt += 1) {
    if (await tryListen(server, path)) {
      chmodSync(path, 0o600)
      return true
    }
    if (!(await removeStaleSocket(path))) return false
  }

  return false
}

/** Removes the socket file of a dead process. Returns false if a server is listening on the socket. */
export async function removeStaleSocket(path: string): Promise<boolean> {
  if (await hasListener(path)) return false

  removalCount += 1
  // The name is short because socket paths have a length limit.
  const tempPath = join(dirname(path), `.${process.pid}-${removalCount}`)
  try {
    renameSync(path, tempPath)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return true
    throw error
  }

  try {
    // A server may have claimed the socket between the first check and the rename. If so, put its socket file back.
    const isAlive = await hasListener(tempPath)
    if (isAlive) linkSync(tempPath, path)
    return !isAlive
  } finally {
    rmSync(tempPath)
  }
}

async function tryListen(server: Server, path: string): Promise<boolean> {
  try {
    server.listen(path)
    await once(server, 'listening')
    return true
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code === 'EADDRINUSE') return false
    if (code !== 'ENOTSUP' && code !== 'EPERM') throw error

    throw new SocketPathError(
      `the file system of ${dirname(path)} can't hold Unix sockets (${code}): ` +
        'choose another data directory with --data; on WSL, choose one outside /mnt, such as ~/bazaar-data',
    )
  }
}

/** True if a process listens here. A busy or paused one counts, too: connections to it wait or fail with `EAGAIN`. */
export function hasListener(path: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const probe = connect(path)
    probe.once('connect', () => {
      probe.destroy()
      resolve(true)
    })
    probe.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNREFUSED' || error.code === 'ENOENT') resolve(false)
      else if (error.code === 'EAGAIN') resolve(true)
      else reject(error)
    })
  })
}

/** One byte less than `sun_path`, which has 108 bytes on Linux (unix(7)) and 104 on macOS. */
export const maxSocketPathBytes = process.platform === 'linux' ? 107 : 103

/** Thrown if the data directory can't hold a Unix socket, because of its file system or the length of its path. */
export class SocketPathError extends Error {
  override readonly name = 'SocketPathError'
}

/** The path of a process's socket: absolute if it fits, otherwise relative. Throws if both are too long. */
export function socketPath(dataDir: string, name: string): string {
  const absolutePath = join(dataDir, `${name}.sock`)
  if (Buffer.byteLength(absolutePath) <= maxSocketPathBytes) return absolutePath

  const relativePath = relative(process.cwd(), absolutePath)
  if (Buffer.byteLength(relativePath) <= maxSocketPathBytes) return relativePath

  throw new SocketPathError(
    `the socket path ${absolutePath} is ${Buffer.byteLength(absolutePath)} bytes long, but the limit is ${maxSocketPathBytes}: ` +
      'choose a shorter data directory, or a shorter TMPDIR if the directory is temporary',
  )
}
